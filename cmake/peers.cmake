# The stores that lissom_compare measures lissom beside, from Debian's packages.
# Sets LISSOM_HAS_PEERS; where one is missing, LISSOM_MISSING_PEERS names its
# package and the comparison is left out. LISSOM_ROCKSDB_PREFIX selects another RocksDB.
find_path(LISSOM_JSON_INCLUDE nlohmann/json.hpp)
find_path(LISSOM_ROCKSDB_INCLUDE rocksdb/db.h)
find_library(LISSOM_ROCKSDB rocksdb)
find_path(LISSOM_LEVELDB_INCLUDE leveldb/db.h)
find_library(LISSOM_LEVELDB leveldb)
find_path(LISSOM_LMDB_INCLUDE lmdb.h)
find_library(LISSOM_LMDB lmdb)
mark_as_advanced(LISSOM_JSON_INCLUDE LISSOM_ROCKSDB_INCLUDE LISSOM_ROCKSDB
  LISSOM_LEVELDB_INCLUDE LISSOM_LEVELDB LISSOM_LMDB_INCLUDE LISSOM_LMDB)

set(LISSOM_ROCKSDB_PREFIX "" CACHE PATH "An installation of RocksDB to use instead of the system's")
if(LISSOM_ROCKSDB_PREFIX)
  find_library(rocksdb_in_prefix librocksdb.so PATHS ${LISSOM_ROCKSDB_PREFIX}
    PATH_SUFFIXES lib lib64 lib/${CMAKE_LIBRARY_ARCHITECTURE} NO_DEFAULT_PATH NO_CACHE)
  set(LISSOM_ROCKSDB_INCLUDE ${LISSOM_ROCKSDB_PREFIX}/include)
  if(NOT rocksdb_in_prefix OR NOT EXISTS ${LISSOM_ROCKSDB_INCLUDE}/rocksdb/db.h)
    message(FATAL_ERROR "${LISSOM_ROCKSDB_PREFIX} is not a RocksDB installation: "
      "it must have include/rocksdb/db.h and lib/librocksdb.so")
  endif()
  # RocksDB may need the libraries beside it, such as a newer libstdc++. But lissom and
  # the other engines must keep those that they were built with, above all zstd. So the
  # programs search a folder of links that leaves these out.
  set(links ${PROJECT_BINARY_DIR}/rocksdb_libraries)
  cmake_path(GET rocksdb_in_prefix PARENT_PATH folder)
  file(GLOB libraries RELATIVE ${folder} ${folder}/*.so.*)
  list(FILTER libraries EXCLUDE REGEX "^lib(zstd|xxhash|absl|leveldb|lmdb)")
  file(REMOVE_RECURSE ${links})
  file(MAKE_DIRECTORY ${links})
  foreach(library librocksdb.so ${libraries})
    file(CREATE_LINK ${folder}/${library} ${links}/${library} SYMBOLIC)
  endforeach()
  # GNU ld would look for RocksDB's symbols in the compiler's own, older libstdc++.
  set(LISSOM_ROCKSDB ${links}/librocksdb.so -Wl,--allow-shlib-undefined)
endif()

set(LISSOM_MISSING_PEERS)
if(NOT LISSOM_JSON_INCLUDE)
  list(APPEND LISSOM_MISSING_PEERS nlohmann-json3-dev)
endif()
if(NOT LISSOM_ROCKSDB OR NOT LISSOM_ROCKSDB_INCLUDE)
  list(APPEND LISSOM_MISSING_PEERS librocksdb-dev)
endif()
if(NOT LISSOM_LEVELDB OR NOT LISSOM_LEVELDB_INCLUDE)
  list(APPEND LISSOM_MISSING_PEERS libleveldb-dev)
endif()
if(NOT LISSOM_LMDB OR NOT LISSOM_LMDB_INCLUDE)
  list(APPEND LISSOM_MISSING_PEERS liblmdb-dev)
endif()
list(JOIN LISSOM_MISSING_PEERS ", " LISSOM_MISSING_PEERS)
if(LISSOM_MISSING_PEERS STREQUAL "")
  set(LISSOM_HAS_PEERS ON)
else()
  set(LISSOM_HAS_PEERS OFF)
endif()
