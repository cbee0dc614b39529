# Finds Python for the bindings, and says which of their folders are built:
# LISSOM_PYTHON_PARTS and LISSOM_ROCKSDB_PARTS. Tests and benchmarks link these parts
# statically, so they need no second build of the engine.
set(LISSOM_PYTHON_PARTS ${LISSOM_BUILD_PYTHON})
set(LISSOM_ROCKSDB_PARTS ${LISSOM_BUILD_ROCKSDB})
set(lissom_python_components Interpreter)  # It generates RocksDB's functions.
if(LISSOM_BUILD_PYTHON)
  list(APPEND lissom_python_components Development.Module)
endif()
if(LISSOM_BUILD_TESTS AND LISSOM_TEST_BINDINGS)
  set(LISSOM_PYTHON_PARTS ON)
  set(LISSOM_ROCKSDB_PARTS ON)
  list(APPEND lissom_python_components Development.Embed)
endif()
if(LISSOM_BUILD_BENCHMARKS OR LISSOM_BUILD_JAVA)
  set(LISSOM_ROCKSDB_PARTS ON)
endif()
if(NOT LISSOM_PYTHON_PARTS AND NOT LISSOM_ROCKSDB_PARTS)
  return()
endif()

if(LISSOM_BUILD_PYTHON OR LISSOM_BUILD_ROCKSDB OR LISSOM_BUILD_JAVA)
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)  # The engine goes into a shared object.
endif()
# The system's Python is the one that has the packages of cmake/packages.txt.
if(NOT Python3_EXECUTABLE AND EXISTS /usr/bin/python3 AND EXISTS /etc/debian_version)
  set(Python3_EXECUTABLE /usr/bin/python3)
endif()
find_package(Python3 3.11 COMPONENTS ${lissom_python_components})
if(NOT Python3_FOUND)
  message(FATAL_ERROR "This build needs Python 3.11 or later, with these parts: "
    "${lissom_python_components} (Debian: python3-dev)")
endif()
if(LISSOM_BUILD_JAVA OR LISSOM_TEST_BINDINGS)
  include(java/headers)
endif()
