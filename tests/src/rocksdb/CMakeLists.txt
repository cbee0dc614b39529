lissom_test(functions_test THREADS DEPS lissom::rocksdb_parts lissom::util)
lissom_test(transaction_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(durability_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(saved_options_test THREADS DEPS lissom::rocksdb_parts)
target_compile_definitions(src_rocksdb_saved_options_test PRIVATE
  LISSOM_ROCKSDB_OPTIONS="${PROJECT_SOURCE_DIR}/tests/testdata/rocksdb-11.8.1-options.txt")
lissom_test(threads_test THREADS DEPS lissom::rocksdb_parts lissom::util)
lissom_test(errors_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(numbers_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(statistics_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(listener_test THREADS DEPS lissom::rocksdb_parts lissom::util)
lissom_test(close_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(adaptive_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(files_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(automatic_blob_files_test THREADS DEPS lissom::rocksdb_parts lissom::util)
lissom_test(ttl_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(family_export_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(memory_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(prefix_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(iterator_bounds_test THREADS DEPS lissom::rocksdb_parts)
lissom_test(timestamps_recovery_test THREADS DEPS lissom::rocksdb_parts lissom::util)
lissom_test(timestamps_test THREADS DEPS lissom::rocksdb_parts lissom::util)
lissom_test(cpp_callbacks_test THREADS ALONE DEPS lissom::rocksdb_parts lissom::util)
lissom_test(no_memory_test THREADS ALONE DEPS lissom::rocksdb_parts)
# It is alone because it defines classes with the names of those of the real RocksDB.
lissom_test(cpp_test THREADS ALONE DEPS lissom::rocksdb_parts)

lissom_test(cpp_objects_test THREADS ALONE DEPS lissom::rocksdb_parts)

pkg_check_modules(crypto REQUIRED IMPORTED_TARGET libcrypto)
lissom_test(released_bindings_test THREADS DEPS lissom::rocksdb_parts PkgConfig::crypto)
target_compile_definitions(src_rocksdb_released_bindings_test PRIVATE
  LISSOM_RELEASED_DATA="${PROJECT_SOURCE_DIR}/tests/testdata/released")
lissom_test(released_features_test THREADS DEPS lissom::rocksdb_parts PkgConfig::crypto)
target_compile_definitions(src_rocksdb_released_features_test PRIVATE
  LISSOM_RELEASED_DATA="${PROJECT_SOURCE_DIR}/tests/testdata/released")

# The system's RocksDB is not built for the thread sanitizer, which would report its atomics.
if(NOT "thread" IN_LIST LISSOM_SANITIZE)
  find_library(LISSOM_SYSTEM_ROCKSDB rocksdb REQUIRED)
  lissom_test(compare_test THREADS DEPS lissom::rocksdb_parts ${CMAKE_DL_LIBS})
  target_compile_definitions(src_rocksdb_compare_test PRIVATE
    LISSOM_SYSTEM_ROCKSDB="${LISSOM_SYSTEM_ROCKSDB}")
  lissom_test(timestamps_compare_test THREADS
    DEPS lissom::rocksdb_parts lissom::import ${CMAKE_DL_LIBS})
  target_compile_definitions(src_rocksdb_timestamps_compare_test PRIVATE
    LISSOM_SYSTEM_ROCKSDB="${LISSOM_SYSTEM_ROCKSDB}")

  # One program, with our headers and with RocksDB's.
  foreach(library lissom rocksdb)
    add_executable(cpp_calls_on_${library}
      cpp_random_calls.cc cpp_random_files.cc cpp_random_transactions.cc)
    set_target_properties(cpp_calls_on_${library} PROPERTIES LISSOM_OPTIMIZATION -O0)
  endforeach()
  target_link_libraries(cpp_calls_on_lissom PRIVATE lissom::rocksdb_parts lissom_flags)
  target_link_libraries(cpp_calls_on_rocksdb PRIVATE ${LISSOM_SYSTEM_ROCKSDB} lissom_flags)
  add_test(NAME src/rocksdb/cpp_compare_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/cpp_compare_test.sh
    $<TARGET_FILE:cpp_calls_on_rocksdb> $<TARGET_FILE:cpp_calls_on_lissom>)
  set_tests_properties(src/rocksdb/cpp_compare_test PROPERTIES TIMEOUT 300)
endif()

if(NOT LISSOM_SANITIZE)
  add_test(NAME src/rocksdb/generate_test
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/generate_test.py)
  set_tests_properties(src/rocksdb/generate_test PROPERTIES ENVIRONMENT CXX=${CMAKE_CXX_COMPILER})
endif()
