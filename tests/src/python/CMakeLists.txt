# The tests run in a Python that has the module linked in, so the engine need not be built
# for a shared object. They also run on an installed package: python3 -m unittest ...
lissom_program(interpreter DEPS lissom::python_parts Python3::Python)
set_target_properties(interpreter PROPERTIES OUTPUT_NAME lissom_python)

set(environment PYTHONPATH=${PROJECT_SOURCE_DIR}/src/python:${CMAKE_CURRENT_SOURCE_DIR}
  PYTHONDONTWRITEBYTECODE=1)
if("address" IN_LIST LISSOM_SANITIZE)
  list(APPEND environment PYTHONMALLOC=malloc)  # So that it sees Python's objects, too.
endif()
foreach(test cpython_test manual_test misuse_test package_test)
  add_test(NAME src/python/${test} COMMAND interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py)
  set_tests_properties(src/python/${test} PROPERTIES
    ENVIRONMENT "${environment}" LABELS threads TIMEOUT 300)
endforeach()
