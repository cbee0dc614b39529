# The tests that look at the tree as a whole. Included by tests/CMakeLists.txt.

# Includes point down. The test runs none of the library's code, so a sanitizer has
# nothing to look at.
if(NOT LISSOM_SANITIZE)
  lissom_test(layering_test ALONE)
  target_compile_definitions(layering_test PRIVATE
    LISSOM_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endif()

if(NOT LISSOM_SANITIZE)
  add_test(NAME systems/dev_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/systems/dev_test.sh)
endif()

# The library's static libraries, whichever folders exist.
set(libraries)
set(folders util table db src/testing)
if(LISSOM_CLUSTER)
  list(APPEND folders src/cluster)
endif()
foreach(folder ${folders})
  lissom_targets(${PROJECT_SOURCE_DIR}/${folder} found STATIC_LIBRARY)
  list(APPEND libraries ${found})
endforeach()

# Files, time, randomness and threads are asked for in one file each.
if(CMAKE_NM)
  lissom_test(one_door_test DEPS lissom::child_process)
  add_dependencies(one_door_test ${libraries})
  set(list ${CMAKE_CURRENT_BINARY_DIR}/one_door_libraries.txt)
  set(files ${libraries})
  list(TRANSFORM files REPLACE "(.+)" "$<TARGET_FILE:\\1>")
  list(JOIN files "\n" files)
  file(GENERATE OUTPUT ${list} CONTENT "${files}\n")
  target_compile_definitions(one_door_test PRIVATE
    LISSOM_NM="${CMAKE_NM}" LISSOM_LIBRARIES_FILE="${list}")
endif()

# support/test_main.cc does not let a test pass that runs nothing, or that starts a
# thread without saying so.
add_test(NAME support/test_main_file COMMAND util_threads_executor_test --file=other_test.cc)
set_tests_properties(support/test_main_file PROPERTIES WILL_FAIL ON)
if(NOT LISSOM_SANITIZE)
  add_test(NAME support/test_main_threads COMMAND util_threads_executor_test --no_threads)
  set_tests_properties(support/test_main_threads PROPERTIES
    PASS_REGULAR_EXPRESSION "This test starts a thread")
endif()

# Each header compiles alone and has a guard. Building headers_test is the test; doing
# it again under a sanitizer would say nothing new.
if(LISSOM_SANITIZE)
  return()
endif()
file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ${PROJECT_SOURCE_DIR}/include/*.h ${PROJECT_SOURCE_DIR}/util/*.h ${PROJECT_SOURCE_DIR}/table/*.h
  ${PROJECT_SOURCE_DIR}/db/*.h ${PROJECT_SOURCE_DIR}/src/testing/*.h)
if(LISSOM_CLUSTER)
  file(GLOB cluster_headers CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
    ${PROJECT_SOURCE_DIR}/src/cluster/*/*.h)
  list(APPEND headers ${cluster_headers})
endif()
list(TRANSFORM headers REPLACE "^include/" "")

# One source includes all of them twice, so that a missing guard shows.
set(sources ${CMAKE_CURRENT_BINARY_DIR}/headers/all.cc)
set(includes ${headers} ${headers})
list(TRANSFORM includes REPLACE "(.+)" "#include \"\\1\"")
list(JOIN includes "\n" includes)
file(CONFIGURE OUTPUT ${sources} CONTENT "${includes}\n")

# `./dev check includes` compiles each source apart, which shows that its first include
# compiles alone. Each other header, and each public one, gets a source that includes
# nothing else.
foreach(library ${libraries})
  get_target_property(folder ${library} SOURCE_DIR)
  get_target_property(own_sources ${library} SOURCES)
  foreach(source ${own_sources})
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder})
    if(EXISTS ${source})  # Not so if the build generates it.
      file(STRINGS ${source} first REGEX "^#include" LIMIT_COUNT 1)
      if(first MATCHES "\"((util|table|db|src)/.*)\"")
        list(REMOVE_ITEM headers ${CMAKE_MATCH_1})
      endif()
    endif()
  endforeach()
endforeach()
foreach(header ${headers})
  string(REPLACE "/" "_" source ${header})
  set(source ${CMAKE_CURRENT_BINARY_DIR}/headers/${source}.cc)
  file(CONFIGURE OUTPUT ${source} CONTENT "#include \"${header}\"\n")
  list(APPEND sources ${source})
endforeach()
add_library(headers_test OBJECT ${sources})
target_link_libraries(headers_test PRIVATE lissom_api ${libraries} lissom_flags)
target_compile_options(headers_test PRIVATE -Wpedantic -O0 -g0)
