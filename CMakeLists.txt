# lissom: an embeddable log-structured merge storage library.
# Each folder is a static library, which links only the layers below it
# (db/README.md, "The folders"). Users link lissom::lissom. `./dev` is the script
# that builds, tests and measures.
cmake_minimum_required(VERSION 3.25)
file(STRINGS include/lissom/version.h lissom_numbers REGEX "^#define LISSOM_VERSION_[A-Z]+ [0-9]+$")
string(REGEX MATCHALL "[0-9]+" lissom_numbers "${lissom_numbers}")
list(JOIN lissom_numbers "." lissom_numbers)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS include/lissom/version.h)
project(lissom VERSION ${lissom_numbers} LANGUAGES CXX
        DESCRIPTION "Embeddable log-structured merge storage library")

option(LISSOM_BUILD_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(LISSOM_BUILD_BENCHMARKS "Build the benchmarks" ${PROJECT_IS_TOP_LEVEL})
option(LISSOM_BUILD_TOOLS "Build the programs lissom and lissom_demo" ${PROJECT_IS_TOP_LEVEL})
option(LISSOM_BUILD_EXAMPLES "Build the examples" ${PROJECT_IS_TOP_LEVEL})
option(LISSOM_CLUSTER "Build the cluster layer: lissom::cluster and lissomd" OFF)
option(LISSOM_INSTALL "Have `cmake --install` install lissom" ${PROJECT_IS_TOP_LEVEL})
option(BUILD_SHARED_LIBS "Build lissom as a shared library" OFF)
option(LISSOM_CHECKS "Debug checks (LISSOM_DCHECK, sync points, invariants after every install)" OFF)
option(LISSOM_BATCHES "Compile the sources of each library and program as one source" ON)
# Only `./dev` turns this on, because a warning of a newer compiler must not stop
# the build of a user or a packager.
option(LISSOM_WERROR "Warnings are errors" OFF)
set(LISSOM_SANITIZE "" CACHE STRING "Sanitizers for every target: 'address;undefined' or 'thread'")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")
include(lissom)

if(NOT TARGET absl::status)  # A parent project may have its own Abseil.
  find_package(absl REQUIRED)
endif()
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(xxhash REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
include(precompiled)

add_subdirectory(include)
add_subdirectory(util)
add_subdirectory(table)
add_subdirectory(db)
add_subdirectory(src/testing)
if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(src)
elseif(LISSOM_CLUSTER)
  add_subdirectory(src/cluster)
  add_subdirectory(src/net)
  add_subdirectory(src/commands)
  add_subdirectory(src/member)
endif()
include(product)
if(LISSOM_BUILD_BENCHMARKS)
  include(peers)  # It also decides which tests there are.
endif()
if(LISSOM_BUILD_TESTS)
  enable_testing()
  find_package(GTest REQUIRED)
  add_subdirectory(tests)
endif()
if(LISSOM_BUILD_BENCHMARKS)
  find_package(benchmark REQUIRED)
  add_subdirectory(benchmarks)
endif()
if(LISSOM_BUILD_EXAMPLES)
  add_subdirectory(examples)
endif()
lissom_finish_targets()
