# lissom_bench runs db_bench's and YCSB's workloads on a whole database.
# lissom_compare uses the same workloads.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/benchmarks)
lissom_library(bench_workloads
  SRCS runner.cc value_source.cc worker.cc workload.cc
       mixed_workloads.cc read_workloads.cc upkeep_workloads.cc write_workloads.cc ycsb_workloads.cc
       zipfian.cc
  DEPS lissom::util absl::function_ref absl::status absl::statusor absl::strings)
lissom_library(bench_engine SRCS lissom_engine.cc DEPS lissom::db lissom::util)
find_package(nlohmann_json REQUIRED)
lissom_library(bench_report
  COLD bench_flags.cc flag_parser.cc json_report.cc machine.cc progress.cc
       repeat.cc text_report.cc
  DEPS lissom::bench_engine lissom::bench_workloads absl::str_format
       nlohmann_json::nlohmann_json)
add_executable(lissom_bench lissom_bench.cc)
target_link_libraries(lissom_bench PRIVATE lissom::bench_report lissom_flags)
