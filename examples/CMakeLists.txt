# Small programs for users to copy. Each also runs as a test, with a directory that
# does not exist yet.
set(examples quickstart batch_and_snapshot scan_prefix custom_comparator
    merge_counter embedded_service read_your_own_options checkpoint
    column_families indexed_batch transactions expiry compaction_filter prefix_reads
    set_options large_values bulk_load backup follower repair)
if(LISSOM_CLUSTER)
  list(APPEND examples cluster_node cluster_counters)
endif()
if(TARGET lissom_rocksdb_parts)
  list(APPEND examples rocksdb_program)
endif()
foreach(example ${examples})
  if(example STREQUAL rocksdb_program)
    lissom_program(${example} DEPS lissom::rocksdb_parts)
  else()
    lissom_program(${example} DEPS lissom::lissom)
  endif()
  if(LISSOM_BUILD_TESTS)
    set(directory ${CMAKE_CURRENT_BINARY_DIR}/${example}.db)
    add_test(NAME examples/${example}.fresh
             COMMAND ${CMAKE_COMMAND} -E rm -rf ${directory})
    add_test(NAME examples/${example} COMMAND ${example} ${directory})
    set_tests_properties(examples/${example}.fresh PROPERTIES
                         FIXTURES_SETUP ${example}_fresh)
    set_tests_properties(examples/${example} PROPERTIES TIMEOUT 60
                         FIXTURES_REQUIRED ${example}_fresh)
  endif()
endforeach()
if(LISSOM_CLUSTER)
  target_link_libraries(cluster_node PRIVATE lissom::cluster)
  target_link_libraries(cluster_counters PRIVATE lissom::cluster)
endif()

if(LISSOM_BUILD_TESTS)
  add_test(NAME examples/readme COMMAND ${CMAKE_COMMAND}
           -DSOURCE=${PROJECT_SOURCE_DIR} -P ${CMAKE_CURRENT_SOURCE_DIR}/readme_check.cmake)
endif()
