# lissom_test(coding_test DEPS ... [ALONE] [COMPUTES] [LONG] [THREADS] [TIMEOUT s]) declares
# the tests of <name>.cc in this folder. ctest names them after the file's path below
# tests/, as in util/coding_test.
#
#   ALONE     The file needs a program of its own: it forks, or replaces operator new.
#   COMPUTES  Most of its time is spent in its own code, which is therefore optimised.
#   LONG      It takes a minute or more, so only `ctest -C long` runs it, as .ci/long does.
#             Its short form, <name>.short, always runs, with LISSOM_SCALE=20.
#   THREADS   It starts threads, or has the library or another program start them. Only
#             these tests run under the thread sanitizer. Any other fails if it starts one.
#   THREADS_IN word...
#             As THREADS, but only for the tests whose names contain one of the words.
#             ctest runs them as <name>.threads.
#
# The files of a folder share a program, such as util_tests, and ctest runs it once for
# each file. To work on one file, build the program that has only this file, such as
# util_coding_test. Definitions, libraries and dependencies that are added to that
# target hold for the shared program, too.
function(lissom_test name)
  cmake_parse_arguments(arg "ALONE;COMPUTES;LONG;THREADS" "TIMEOUT" "DEPS;THREADS_IN" ${ARGN})
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR
             BASE_DIRECTORY ${PROJECT_SOURCE_DIR}/tests OUTPUT_VARIABLE folder)
  string(REGEX REPLACE "^\\./" "" folder ${folder}/)
  string(REPLACE "/" "_" prefix "${folder}")
  set(target ${prefix}${name})
  lissom_test_program(${target} ${arg_COMPUTES} ${name}.cc)
  target_link_libraries(${target} PRIVATE ${arg_DEPS})
  if("thread" IN_LIST LISSOM_SANITIZE AND NOT arg_THREADS AND NOT arg_THREADS_IN)
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    return()
  endif()

  set(program ${target})
  if(LISSOM_BATCHES AND NOT arg_ALONE)
    set(program ${prefix}tests)
    if(arg_COMPUTES)
      set(program ${prefix}computing_tests)
    endif()
    if(NOT TARGET ${program})
      lissom_test_program(${program} ${arg_COMPUTES})
    endif()
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    cmake_language(EVAL CODE "cmake_language(DEFER CALL lissom_join_test ${program} ${target})")
  endif()

  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  set(test ${folder}${name})
  set(command ${program} --gtest_brief=1 --file=${name}.cc)
  set(properties TIMEOUT ${arg_TIMEOUT})
  if(arg_THREADS_IN)
    list(JOIN arg_THREADS_IN "*:*" words)
    add_test(NAME ${test}.threads COMMAND ${command} --gtest_filter=*${words}*)
    set_tests_properties(${test}.threads PROPERTIES LABELS threads ${properties})
    if("thread" IN_LIST LISSOM_SANITIZE)
      return()
    endif()
    list(APPEND command --gtest_filter=-*${words}*)
  endif()
  if(arg_THREADS)
    list(APPEND properties LABELS threads)
  else()
    list(APPEND command --no_threads)
  endif()
  if(arg_COMPUTES OR arg_TIMEOUT GREATER 300)
    # ctest starts these first, so that it does not wait for one of them at the end.
    list(APPEND properties COST 100)
  endif()
  set(only_with)
  if(arg_LONG AND NOT LISSOM_SANITIZE)  # Under sanitizers all tests are scaled down.
    set(only_with CONFIGURATIONS long)
    add_test(NAME ${test}.short COMMAND ${command})
    set_tests_properties(${test}.short PROPERTIES ENVIRONMENT LISSOM_SCALE=20 ${properties})
  endif()
  add_test(NAME ${test} ${only_with} COMMAND ${command})
  set_tests_properties(${test} PROPERTIES ${properties})
endfunction()

# lissom_test_program(target computes SOURCE...)
function(lissom_test_program target computes)
  add_executable(${target} ${ARGN})
  target_link_libraries(${target} PRIVATE
    lissom::test_main lissom::fake_file_systems GTest::gmock lissom_flags)
  if(NOT computes)
    set_target_properties(${target} PROPERTIES LISSOM_OPTIMIZATION -O0)
  endif()
endfunction()

# Adds the test file of `target`, and all that it needs, to a shared program.
function(lissom_join_test program target)
  foreach(property SOURCES LINK_LIBRARIES COMPILE_DEFINITIONS INCLUDE_DIRECTORIES)
    get_property(present TARGET ${program} PROPERTY ${property})
    get_property(more TARGET ${target} PROPERTY ${property})
    list(APPEND present ${more})
    list(REMOVE_DUPLICATES present)
    set_property(TARGET ${program} PROPERTY ${property} ${present})
  endforeach()
  get_property(dependencies TARGET ${target} PROPERTY MANUALLY_ADDED_DEPENDENCIES)
  if(dependencies)
    add_dependencies(${program} ${dependencies})
  endif()
endfunction()
