foreach(test context_test new_version_test strong_record_test vector_clock_test versions_test)
  lissom_test(${test} DEPS lissom::cluster_record)
endforeach()
