# The headers that most sources include, compiled once for all of them: sources
# then compile in half the time. Only the builds for tests have this. In a
# release build a source that forgot an include does not compile.

# lissom_precompiled(name FLAGS ...): these headers, as a compilation with FLAGS sees
# them. A header of the system is the source, because clang looks for the source at
# the path of the checkout that compiled it.
function(lissom_precompiled name)
  find_file(LISSOM_GMOCK gmock/gmock.h REQUIRED)
  add_library(${name} OBJECT ${LISSOM_GMOCK})
  set_source_files_properties(${LISSOM_GMOCK} PROPERTIES LANGUAGE CXX)
  target_link_libraries(${name} PRIVATE GTest::gmock absl::statusor absl::synchronization lissom_flags)
  set_target_properties(${name} PROPERTIES
    CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
  target_compile_options(${name} PRIVATE ${ARGN} "SHELL:-x c++-header")
  foreach(header algorithm array atomic chrono condition_variable deque filesystem fstream functional
          map memory mutex optional set span sstream string string_view thread utility variant vector
          absl/container/flat_hash_map.h absl/container/inlined_vector.h absl/status/statusor.h
          absl/strings/str_cat.h absl/strings/str_format.h absl/strings/str_join.h
          absl/strings/str_split.h absl/synchronization/mutex.h absl/time/clock.h)
    target_compile_options(${name} PRIVATE "SHELL:-include ${header}")
  endforeach()
  set(result $<TARGET_OBJECTS:${name}>)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    target_compile_options(${name} PRIVATE "SHELL:-Xclang -fno-pch-timestamp" -fpch-instantiate-templates)
    set(use "SHELL:-include-pch ${result}")
  else()
    # GCC takes HEADER.gch in place of HEADER. If a source has flags that do not
    # suit it, GCC reads the header itself, which is empty.
    set(header ${PROJECT_BINARY_DIR}/${name}.h)
    file(CONFIGURE OUTPUT ${header} CONTENT "")
    add_custom_command(OUTPUT ${header}.gch
      COMMAND ${CMAKE_COMMAND} -E copy ${result} ${header}.gch DEPENDS ${result})
    set(result ${header}.gch)
    set(use "SHELL:-include ${header}" -fpch-preprocess
      $<TARGET_PROPERTY:GTest::gtest,INTERFACE_COMPILE_OPTIONS>)
  endif()
  # The compilations of a target wait for custom targets, but not for objects.
  add_custom_target(${name}_ready DEPENDS ${result})
  set_target_properties(${name} PROPERTIES LISSOM_USE "${use}")
endfunction()

function(lissom_use_precompiled target name)
  if(TARGET ${name})
    add_dependencies(${target} ${name}_ready)
    get_target_property(use ${name} LISSOM_USE)
    target_compile_options(${target} PRIVATE ${use})
    set_target_properties(${target} PROPERTIES
      CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
  endif()
endfunction()

# LISSOM_CHECKS tells a build for tests from one that a user may install.
if(LISSOM_BUILD_TESTS AND LISSOM_CHECKS AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo"
   AND NOT BUILD_SHARED_LIBS AND NOT CMAKE_POSITION_INDEPENDENT_CODE)
  find_package(GTest REQUIRED)
  if(CMAKE_CXX_COMPILER_ID MATCHES "^(GNU|Clang)$")
    # Both compilers demand that the headers are optimised if their user is.
    lissom_precompiled(lissom_precompiled)
    lissom_precompiled(lissom_precompiled_unoptimized -O0)
  endif()
endif()
