# The tests load the package of this build. They also run on an installed package:
# python3 -m unittest ...
add_custom_target(python_tests_ready ALL)
add_dependencies(python_tests_ready lissom_wheel_contents)

set(environment PYTHONPATH=${PROJECT_BINARY_DIR}/src/python PYTHONDONTWRITEBYTECODE=1)
if(LISSOM_SANITIZE)
  # The sanitizer's runtime must be in the process from its start, and Python does not link it.
  set(runtime tsan)
  if("address" IN_LIST LISSOM_SANITIZE)
    set(runtime asan)
    list(APPEND environment PYTHONMALLOC=malloc)  # So that it sees Python's objects, too.
  endif()
  execute_process(COMMAND_ERROR_IS_FATAL ANY
    COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libclang_rt.${runtime}-${CMAKE_SYSTEM_PROCESSOR}.so
    OUTPUT_VARIABLE runtime OUTPUT_STRIP_TRAILING_WHITESPACE)
  list(APPEND environment LD_PRELOAD=${runtime})
endif()
set(tests build_backend_test cpython_test erasure_test manual_test misuse_test package_test)
if(LISSOM_BUILD_TOOLS)  # One of the samples is a dump, which the command line loads.
  list(APPEND tests released_bindings_test)
  list(APPEND environment LISSOM_PROGRAM=$<TARGET_FILE:lissom_cli>)
endif()
foreach(test ${tests})
  add_test(NAME src/python/${test} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py)
  set_tests_properties(src/python/${test} PROPERTIES
    ENVIRONMENT "${environment}" LABELS threads TIMEOUT 300)
endforeach()
