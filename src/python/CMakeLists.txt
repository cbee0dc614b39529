# The Python package: lissom/ and the module lissom._core.
lissom_library(python_parts
  SRCS exceptions.cc file_writer.cc interpreter.cc keys.cc management.cc module.cc scan.cc
    scope.cc store.cc view.cc waiting.cc
  DEPS lissom::db)
target_include_directories(lissom_python_parts SYSTEM PUBLIC ${Python3_INCLUDE_DIRS})
execute_process(
  COMMAND ${Python3_EXECUTABLE} -c "import sysconfig; print(sysconfig.get_config_var('SOABI'))"
  OUTPUT_VARIABLE abi OUTPUT_STRIP_TRAILING_WHITESPACE)
# One build serves Python 3.15 and all later versions that have the GIL. Free-threaded Python
# needs a build of its own, because its stable ABI lacks the mutex that ModuleLock uses.
if(NOT abi MATCHES "^cpython-[0-9]+t")
  set(abi abi3)
  target_compile_definitions(lissom_python_parts PRIVATE Py_LIMITED_API=0x030F0000)
endif()

# The build directory gets the whole package, so PYTHONPATH can point there.
set(package ${CMAKE_CURRENT_BINARY_DIR}/lissom)
add_library(lissom_python MODULE $<TARGET_OBJECTS:lissom_python_parts>)
target_link_libraries(lissom_python PRIVATE lissom::db lissom_flags)
if(APPLE)
  # The interpreter that loads the module has Python's functions.
  target_link_options(lissom_python PRIVATE
    LINKER:-exported_symbols_list,${CMAKE_CURRENT_SOURCE_DIR}/exports.txt LINKER:-undefined,dynamic_lookup)
else()
  target_link_options(lissom_python PRIVATE
    LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
endif()
set_target_properties(lissom_python PROPERTIES PREFIX "" OUTPUT_NAME _core SUFFIX .${abi}.so
  LIBRARY_OUTPUT_DIRECTORY ${package} LINKER_LANGUAGE CXX)
file(GLOB files CONFIGURE_DEPENDS lissom/*.py lissom/*.pyi lissom/py.typed)
foreach(file ${files})
  cmake_path(GET file FILENAME name)
  configure_file(${file} ${package}/${name} COPYONLY)
endforeach()

# What build_backend.py packs.
add_custom_target(lissom_wheel_contents)
add_dependencies(lissom_wheel_contents lissom_python)
if(TARGET lissom_cli)
  add_dependencies(lissom_wheel_contents lissom_cli)
endif()

set(LISSOM_PYTHON_DIR lib/python3/dist-packages CACHE STRING
  "Where `cmake --install` puts the Python package, below the prefix")
if(LISSOM_INSTALL AND LISSOM_BUILD_PYTHON)
  install(TARGETS lissom_python DESTINATION ${LISSOM_PYTHON_DIR}/lissom COMPONENT python)
  install(FILES ${files} DESTINATION ${LISSOM_PYTHON_DIR}/lissom COMPONENT python)
endif()
