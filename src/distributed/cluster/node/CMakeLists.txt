# A node, its threads and its controller. They are one library for the reason that
# ../worker/CMakeLists.txt gives.
lissom_library(cluster_node
  SRCS node_keys.cc
    ../threads/bypass.cc ../threads/health_checks.cc ../threads/inbox.cc ../threads/open_calls.cc
    ../threads/ordered_calls.cc ../threads/result_groups.cc ../threads/server_meter.cc
    ../threads/watchdog.cc ../threads/worker_thread.cc ../threads/worker_threads.cc
    ../threads/worker_turn.cc ../threads/space_guard.cc
  COLD node.cc
    ../controller/address_book.cc ../controller/autoscaling.cc ../controller/backups.cc
    ../controller/controller.cc ../controller/dead_bytes.cc ../controller/level_rise.cc
    ../controller/single_server_start.cc ../controller/map_updates.cc ../controller/membership.cc
    ../controller/node_place.cc ../controller/range_compactor.cc ../controller/relocation.cc
    ../controller/cluster_view.cc ../controller/sweeps.cc
  DEPS lissom::cluster_backup lissom::cluster_agreement lissom::cluster_worker lissom::cluster_store
    lissom::db)
