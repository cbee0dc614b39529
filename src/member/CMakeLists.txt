# One server of a cluster with its sockets: what a program opens.
lissom_library(member
  COLD alarms.cc call_counts.cc disk_use.cc status_text.cc
    ask_others.cc cluster.cc cluster_status.cc directory_log.cc link_watch.cc lone_directory.cc member.cc
    host_address.cc member_options.cc member_place.cc numeric_address.cc rejoin.cc restore_member.cc
    callback_thread.cc cluster_keys.cc key_operations.cc
    alarm_log.cc certificate_alarms.cc changed_directory.cc cluster_scan.cc
    member_metrics.cc overview.cc prometheus.cc settling.cc status_page.cc
  DEPS lissom::cluster_node lissom::cluster_restore lissom::commands lissom::links)
target_link_libraries(lissom_member PRIVATE nlohmann_json::nlohmann_json)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # With -O3 GCC 12 sees it in options that are moved.
  target_compile_options(lissom_member PRIVATE -Wno-maybe-uninitialized)
endif()
