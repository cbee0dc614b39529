# Finds Python for the bindings, and says which of their folders are built:
# LISSOM_PYTHON_PARTS and LISSOM_ROCKSDB_PARTS. The tests use the engine of their own
# build for both, so they need no second one.
set(LISSOM_PYTHON_PARTS ${LISSOM_BUILD_PYTHON})
set(LISSOM_ROCKSDB_PARTS ${LISSOM_BUILD_ROCKSDB})
set(lissom_python_components Interpreter)  # It generates RocksDB's functions.
if(LISSOM_BUILD_TESTS AND LISSOM_TEST_BINDINGS)
  set(LISSOM_PYTHON_PARTS ON)
  set(LISSOM_ROCKSDB_PARTS ON)
  # Python loads the engine as a shared object. With CMake's own setting, programs would get
  # -fPIE instead, and could not share the precompiled headers.
  target_compile_options(lissom_flags INTERFACE -fPIC)
endif()
if(LISSOM_PYTHON_PARTS)
  list(APPEND lissom_python_components Development.Module)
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
# ./dev installs the Python libraries of the tests and benchmarks into this environment.
if(NOT Python3_EXECUTABLE AND EXISTS ${PROJECT_SOURCE_DIR}/build/tools/bin/python3)
  set(Python3_EXECUTABLE ${PROJECT_SOURCE_DIR}/build/tools/bin/python3)
endif()
find_package(Python3 3.15 QUIET COMPONENTS ${lissom_python_components})
if(NOT Python3_FOUND)
  message(FATAL_ERROR "This build needs Python 3.15 or later, with these parts: ${lissom_python_components}")
endif()
if(LISSOM_BUILD_JAVA OR LISSOM_TEST_BINDINGS)
  include(java/headers)
endif()
