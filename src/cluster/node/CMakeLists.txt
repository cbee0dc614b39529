lissom_library(cluster_node
  SRCS node_keys.cc ordered_calls.cc result_groups.cc vitals.cc worker_thread.cc worker_threads.cc
    worker_turn.cc bypass.cc health_checks.cc inbox.cc open_calls.cc watchdog.cc
  COLD address_book.cc level_rise.cc lone_start.cc relocation.cc
    autoscaling.cc backups.cc controller.cc map_updates.cc membership.cc node.cc node_place.cc
    dead_bytes.cc range_compactor.cc standing.cc sweeps.cc
  DEPS lissom::cluster_backup lissom::cluster_control lissom::cluster_worker lissom::cluster_store lissom::db)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # With -O3 GCC 12 sees it in optional texts that are moved.
  target_compile_options(lissom_cluster_node PRIVATE -Wno-maybe-uninitialized)
endif()
