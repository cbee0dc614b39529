# lissom_compare compares lissom with RocksDB, LevelDB and LMDB (README.md). It is
# not built if one of their packages is missing, because lissom itself does not
# need them.
if(NOT LISSOM_HAS_PEERS)
  message(STATUS "lissom_compare is left out, without ${LISSOM_MISSING_PEERS}")
  return()
endif()

# The results, and the reports made from them. Needs no engine.
lissom_library(compare_result
  SRCS reports.cc
  COLD machine.cc merge.cc processes.cc protocol.cc result.cc result_json.cc
       shape_summary.cc statistics.cc summary.cc terminal_report.cc volume_summary.cc
  DEPS lissom::util lissom::child_process lissom::terminal absl::status absl::statusor
       absl::strings absl::str_format absl::time)
# Only this source has the checkout's path, so that ccache can share the others.
set_source_files_properties(reports.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
set_property(SOURCE reports.cc APPEND PROPERTY COMPILE_DEFINITIONS
  LISSOM_PYTHON="${Python3_EXECUTABLE}" LISSOM_REPORT="${CMAKE_CURRENT_SOURCE_DIR}/report/report.py")

# An adapter for each engine, so that the same workloads run on all of them.
lissom_library(compare_engines
  SRCS engines.cc leveldb_engine.cc lmdb_engine.cc null_engine.cc rocksdb_engine.cc
  DEPS lissom::bench_engine lissom::compare_result
       ${LISSOM_ROCKSDB} ${LISSOM_LEVELDB} ${LISSOM_LMDB} ${CMAKE_DL_LIBS})
# Only the adapter sees that folder, which may have other headers too, such as zstd's.
if(NOT LISSOM_ROCKSDB_INCLUDE IN_LIST CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES)
  set_source_files_properties(rocksdb_engine.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
    COMPILE_OPTIONS "-isystem;${LISSOM_ROCKSDB_INCLUDE}")
endif()

# What is measured and when, and the processes that do it.
lissom_library(compare_driver
  SRCS host.cc measure.cc offered_load.cc real_data.cc real_workloads.cc shape_client.cc shapes.cc
       transfers.cc value_shapes.cc volume.cc volume_calls.cc volume_load.cc
  COLD calibrate.cc child.cc compare.cc compare_features.cc compare_flags.cc
       compare_full.cc compare_latency.cc compare_reads.cc compare_real.cc compare_shapes.cc
       compare_transactions.cc compare_uncached.cc compare_writers.cc compare_writes.cc
       compare_ycsb.cc databases.cc directory_size.cc interrupt.cc page_cache.cc plan.cc
       real_sources.cc
  DEPS lissom::compare_engines lissom::compare_result lissom::bench_workloads lissom::child_process
       lissom::package_index ${CMAKE_DL_LIBS})
# It defines functions of the C library that other sources of this target call.
set_source_files_properties(volume_calls.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

lissom_program(lissom_compare DEPS lissom::compare_driver)
