# libFuzzer targets for the decoders. Only the preset asan links them. Other builds merely
# know how to compile them, which clang-tidy needs.
if("address" IN_LIST LISSOM_SANITIZE AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(can_fuzz ON)
  # The other tests use the same libraries, so that nothing is compiled twice. Tracing the
  # comparisons would slow the simulator down, so its libraries get only counters. So do
  # http and resp, whose few special bytes are in the seeds.
  set(counters -fsanitize-coverage=inline-8bit-counters,pc-table)
  foreach(library cluster_map cluster_record http resp table)
    target_compile_options(lissom_${library} PRIVATE ${counters})
  endforeach()
  foreach(library cluster_frames cluster_proto)
    target_compile_options(lissom_${library} PRIVATE ${counters},trace-cmp)
  endforeach()
endif()

# lissom_fuzzer(name runs library): `runs` is the number of inputs under ctest.
function(lissom_fuzzer name runs library)
  if(can_fuzz)
    add_executable(${name} ${name}.cc)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    add_test(NAME fuzz/${name} COMMAND ${name} -seed=1 -runs=${runs} -max_len=2048 -verbosity=0)
    set_tests_properties(fuzz/${name} PROPERTIES TIMEOUT 300)
  else()
    add_library(${name} OBJECT EXCLUDE_FROM_ALL ${name}.cc)
  endif()
  target_link_libraries(${name} PRIVATE ${library} lissom::util lissom_flags)
endfunction()

lissom_fuzzer(blocks_fuzzer 20000 lissom::table)
lissom_fuzzer(messages_fuzzer 20000 lissom::cluster_frames)
lissom_fuzzer(http_fuzzer 20000 lissom::http)
lissom_fuzzer(resp_fuzzer 20000 lissom::resp)
