# `./dev cluster`: the servers of a cluster on this machine, and clients that check
# what they answer. It is not built without hiredis, which nothing else needs.
find_path(LISSOM_HIREDIS_INCLUDE hiredis/hiredis.h)
find_library(LISSOM_HIREDIS hiredis)
if(NOT LISSOM_HIREDIS_INCLUDE OR NOT LISSOM_HIREDIS)
  if(LISSOM_REQUIRE_SERVER AND LISSOM_BUILD_TESTS)
    message(FATAL_ERROR "The tests of lissom_cluster_demo need hiredis (Debian: libhiredis-dev)")
  endif()
  message(STATUS "lissom_cluster_demo is left out, without hiredis (libhiredis-dev)")
  return()
endif()

lissom_library(cluster_demo
  COLD bulk_writes.cc checked_cluster.cc checked_writers.cc known_key.cc local_cluster.cc
    moved_copies.cc network_cuts.cc package_load.cc redis_client.cc restored_backup.cc
    server_changes.cc server_failures.cc stored_copies.cc versioned_key.cc wait_until.cc
  DEPS lissom::child_process lissom::cluster_store lissom::db lissom::member lissom::package_index
    lissom::terminal lissom::util absl::status absl::statusor absl::strings absl::str_format
    absl::time)
target_link_libraries(lissom_cluster_demo PUBLIC Threads::Threads PRIVATE ${LISSOM_HIREDIS})
target_include_directories(lissom_cluster_demo SYSTEM PRIVATE ${LISSOM_HIREDIS_INCLUDE})

add_executable(lissom_cluster_demo_program cluster_demo.cc)
# Users' scripts know the program by this path.
set_target_properties(lissom_cluster_demo_program PROPERTIES OUTPUT_NAME lissom_cluster_demo
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/src/tools/cluster_demo)
target_link_libraries(lissom_cluster_demo_program PRIVATE
  lissom::cluster_demo lissom::arguments lissom_flags)
