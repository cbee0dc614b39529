# Built only if the engines to compare with are installed.
if(NOT LISSOM_BUILD_BENCHMARKS OR NOT LISSOM_HAS_PEERS)
  return()
endif()
lissom_test(statistics_test DEPS lissom::compare_result)
lissom_test(processes_test DEPS lissom::compare_result)
lissom_test(result_test DEPS lissom::compare_result)
lissom_test(terminal_report_test DEPS lissom::compare_result)
lissom_test(engines_test DEPS lissom::compare_engines THREADS)
lissom_test(host_test DEPS lissom::compare_driver THREADS)
lissom_test(volume_test DEPS lissom::compare_driver THREADS)
lissom_test(transfers_test DEPS lissom::compare_driver THREADS)
lissom_test(plan_test DEPS lissom::compare_driver)
lissom_test(compare_flags_test DEPS lissom::compare_driver)
lissom_test(real_data_test DEPS lissom::compare_driver THREADS)
# These tests start the program lissom_compare.
lissom_test(full_parts_test DEPS lissom::compare_driver THREADS)
lissom_test(compare_real_test DEPS lissom::compare_driver THREADS)
lissom_test(compare_shapes_test DEPS lissom::compare_driver THREADS)
lissom_test(lissom_compare_test DEPS lissom::child_process lissom::compare_result THREADS)
add_dependencies(benchmarks_compare_full_parts_test lissom_compare)
add_dependencies(benchmarks_compare_compare_real_test lissom_compare)
add_dependencies(benchmarks_compare_compare_shapes_test lissom_compare)
add_dependencies(benchmarks_compare_lissom_compare_test lissom_compare)
foreach(test result terminal_report full_parts compare_real compare_shapes lissom_compare)
  target_compile_definitions(benchmarks_compare_${test}_test PRIVATE
    LISSOM_TESTDATA="${PROJECT_SOURCE_DIR}/tests/testdata/compare"
    LISSOM_COMPARE_PROGRAM="$<TARGET_FILE:lissom_compare>")
endforeach()
add_test(NAME benchmarks/compare/report_test
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/report_test.py
          $<TARGET_FILE:lissom_compare>)
set_tests_properties(benchmarks/compare/report_test PROPERTIES TIMEOUT 300)
