if(NOT TARGET lissom_cluster_demo)  # hiredis is missing.
  return()
endif()
foreach(name known_key_test moved_copies_test redis_client_test stored_copies_test versioned_key_test)
  lissom_test(${name} DEPS lissom::cluster_demo)
endforeach()
foreach(name checked_writers_test cluster_demo_test)
  lissom_test(${name} DEPS lissom::cluster_demo THREADS TIMEOUT 900)
  add_dependencies(src_demo_cluster_${name} lissomd lissom_cluster_demo_program)
  target_compile_definitions(src_demo_cluster_${name} PRIVATE
    LISSOMD_PROGRAM="$<TARGET_FILE:lissomd>"
    CLUSTER_DEMO_PROGRAM="$<TARGET_FILE:lissom_cluster_demo_program>")
endforeach()
