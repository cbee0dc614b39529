# One program measures whole databases, the others single parts (with Google
# Benchmark). README.md says how to run them and how to read their results.
lissom_library(bench_workloads
  SRCS runner.cc value_source.cc worker.cc workload.cc
       mixed_workloads.cc read_workloads.cc upkeep_workloads.cc write_workloads.cc ycsb_workloads.cc
       zipfian.cc
  DEPS lissom::util absl::status absl::statusor absl::strings)
lissom_library(bench_engine SRCS lissom_engine.cc DEPS lissom::db lissom::util)
find_package(nlohmann_json REQUIRED)
lissom_library(bench_report
  SRCS bench_flags.cc flag_parser.cc json_report.cc machine.cc progress.cc
       repeat.cc text_report.cc
  DEPS lissom::bench_engine lissom::bench_workloads absl::str_format
       nlohmann_json::nlohmann_json)
target_compile_definitions(lissom_bench_report
  PRIVATE LISSOM_VERSION="${PROJECT_VERSION}")
add_executable(lissom_bench lissom_bench.cc)
target_link_libraries(lissom_bench PRIVATE lissom::bench_report lissom_flags)
add_executable(instruction_count instruction_count.cc)
target_link_libraries(instruction_count PRIVATE
  lissom::db lissom::util benchmark::benchmark lissom_flags)
lissom_benchmark(memtable_bench DEPS lissom::memtable lissom::util absl::btree absl::str_format)
lissom_benchmark(merge_bench DEPS lissom::output lissom::table)
lissom_benchmark(block_bench DEPS lissom::table)
lissom_benchmark(filter_bench DEPS lissom::table)
lissom_benchmark(table_bench DEPS lissom::table)
lissom_benchmark(read_bench DEPS lissom::read lissom::table)
lissom_benchmark(log_bench DEPS lissom::wal lissom::util)
lissom_benchmark(metrics_bench DEPS lissom::metrics lissom::util)
lissom_benchmark(cache_bench DEPS lissom::util)
lissom_benchmark(epoch_bench DEPS lissom::util)
lissom_benchmark(hash_bench DEPS lissom::util)
lissom_benchmark(write_batch_bench DEPS lissom::db)
lissom_benchmark(iterator_bench DEPS lissom::db lissom::util)
lissom_benchmark(shape_bench DEPS lissom::db lissom::util absl::str_format)
add_subdirectory(compare)
