# A user's project in C++17, without exceptions and RTTI, for parents.sh. It fetches lissom
# from LISSOM_SOURCE, or else finds an installed one. With OWN_LIBRARIES it has targets of
# its own for Abseil, zstd and xxHash.
cmake_minimum_required(VERSION 4.4)
project(strict_parent LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # parents.sh runs single commands of the build.
add_compile_options(-fno-exceptions -fno-rtti)

if(OWN_LIBRARIES)
  find_package(absl REQUIRED)
  set(CMAKE_DISABLE_FIND_PACKAGE_absl ON)
  foreach(name zstd xxhash)
    file(CONFIGURE OUTPUT ${name}.cc CONTENT "")
    add_library(own_${name} STATIC ${PROJECT_BINARY_DIR}/${name}.cc)
    target_compile_definitions(own_${name} PUBLIC OWN_${name})
  endforeach()
  add_library(zstd::libzstd_static ALIAS own_zstd)
  add_library(xxHash::xxhash ALIAS own_xxhash)
endif()

if(LISSOM_SOURCE)
  include(FetchContent)
  FetchContent_Declare(lissom SOURCE_DIR ${LISSOM_SOURCE})
  FetchContent_MakeAvailable(lissom)
else()
  find_package(lissom CONFIG REQUIRED)
endif()
add_executable(consumer ../consumer/main.cc)
target_link_libraries(consumer PRIVATE lissom::lissom)
