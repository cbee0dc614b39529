# One server of a cluster with its sockets: what a program opens.
lissom_library(member
  COLD alarm_log.cc alarms.cc ask_others.cc certificate_alarms.cc changed_directory.cc
    cluster_status.cc directory_log.cc disk_use.cc link_watch.cc single_server_directory.cc member.cc
    member_options.cc member_place.cc own_records.cc rejoin.cc restore_member.cc settling.cc
    hand_over.cc old_directory.cc
    api/call_counts.cc api/call_queue.cc api/callback_thread.cc api/cluster.cc api/cluster_keys.cc
    api/cluster_scan.cc api/key_operations.cc
    status/member_metrics.cc status/overview.cc status/prometheus.cc status/status_page.cc
    status/status_text.cc
  DEPS lissom::cluster_node lissom::cluster_restore lissom::types lissom::links)
target_link_libraries(lissom_member PRIVATE nlohmann_json::nlohmann_json)
