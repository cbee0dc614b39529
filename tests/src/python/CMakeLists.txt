# The tests run in a Python that has the module linked in, so the engine need not be built
# for a shared object. They also run on an installed package: python3 -m unittest ...
lissom_program(interpreter DEPS lissom::python_parts Python3::Python)
set_target_properties(interpreter PROPERTIES OUTPUT_NAME lissom_python)

set(environment PYTHONPATH=${PROJECT_SOURCE_DIR}/src/python:${CMAKE_CURRENT_SOURCE_DIR}
  PYTHONDONTWRITEBYTECODE=1)
if("address" IN_LIST LISSOM_SANITIZE)
  list(APPEND environment PYTHONMALLOC=malloc)  # So that it sees Python's objects, too.
endif()
set(tests cpython_test erasure_test manual_test misuse_test package_test)
if(LISSOM_BUILD_TOOLS)  # One of the samples is a dump, which the command line loads.
  list(APPEND tests released_bindings_test)
  list(APPEND environment LISSOM_PROGRAM=$<TARGET_FILE:lissom_cli>)
endif()
foreach(test ${tests})
  add_test(NAME src/python/${test} COMMAND interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py)
  set_tests_properties(src/python/${test} PROPERTIES
    ENVIRONMENT "${environment}" LABELS threads TIMEOUT 300)
endforeach()
