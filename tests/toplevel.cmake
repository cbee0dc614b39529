# The tests that look at the tree as a whole. Included by tests/CMakeLists.txt.

# Includes point down. The test runs none of the library's code, so a sanitizer has
# nothing to look at.
if(NOT LISSOM_SANITIZE)
  lissom_test(layering_test ALONE)
  target_compile_definitions(layering_test PRIVATE
    LISSOM_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endif()

if(NOT LISSOM_SANITIZE)
  add_test(NAME message_words_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/message_words_test.sh)
  add_test(NAME systems/dev_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/systems/dev_test.sh)
endif()

# The library's static libraries, whichever folders exist.
set(libraries)
set(folders util table db src/testing)
if(LISSOM_CLUSTER)
  list(APPEND folders src/distributed/cluster)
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
