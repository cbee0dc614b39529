# A project that knows only RocksDB. rocksdb_prefix.sh builds it.
cmake_minimum_required(VERSION 3.16)
project(rocksdb_consumer CXX)

find_package(RocksDB 7.8 CONFIG REQUIRED)
add_executable(with_package ../../../examples/rocksdb_program.cc)
target_link_libraries(with_package PRIVATE RocksDB::rocksdb)

# Many projects search for the files themselves.
find_path(ROCKSDB_INCLUDE rocksdb/db.h)
find_library(ROCKSDB_LIBRARY rocksdb)
add_executable(with_search ../../../examples/rocksdb_program.cc)
target_compile_features(with_search PRIVATE cxx_std_17)
target_include_directories(with_search PRIVATE ${ROCKSDB_INCLUDE})
target_link_libraries(with_search PRIVATE ${ROCKSDB_LIBRARY})
