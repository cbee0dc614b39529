# Some of these tests run the program lissom_bench, and need its path.
find_package(nlohmann_json REQUIRED)
function(lissom_bench_program_test name)
  lissom_test(${name} DEPS lissom::child_process ${ARGN} THREADS)
  add_dependencies(benchmarks_bench_${name} lissom_bench)
  target_compile_definitions(benchmarks_bench_${name} PRIVATE
    LISSOM_BENCH_PROGRAM="$<TARGET_FILE:lissom_bench>"
    LISSOM_BENCH_SCHEMA="${PROJECT_SOURCE_DIR}/benchmarks/lissom_bench.schema.json")
endfunction()
lissom_bench_program_test(bench_flags_test lissom::bench_report)
lissom_bench_program_test(workloads_test lissom::bench_workloads)
lissom_bench_program_test(lissom_bench_test nlohmann_json::nlohmann_json)
lissom_test(report_test DEPS lissom::bench_report)
lissom_test(runner_test DEPS lissom::bench_engine lissom::bench_workloads THREADS)
lissom_test(zipfian_test DEPS lissom::bench_workloads)
lissom_test(value_source_test DEPS lissom::bench_workloads)
