# The sources of the imports are written by RocksDB and LevelDB themselves. The thread
# sanitizer cannot follow their threads, and an import has none of its own.
include(peers)
if(NOT LISSOM_HAS_PEERS OR "thread" IN_LIST LISSOM_SANITIZE)
  return()
endif()

lissom_program(make_source DEPS ${LISSOM_ROCKSDB} ${LISSOM_LEVELDB})
target_include_directories(make_source SYSTEM PRIVATE
  ${LISSOM_ROCKSDB_INCLUDE} ${LISSOM_LEVELDB_INCLUDE})

lissom_test(import_test DEPS lissom::import lissom::child_process THREADS)
add_dependencies(src_tools_import_import_test make_source)
target_compile_definitions(src_tools_import_import_test PRIVATE
  LISSOM_MAKE_SOURCE="$<TARGET_FILE:make_source>")
