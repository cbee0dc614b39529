# The headers of the system that most sources include, compiled once for all of them.
# The builds for tests precompile many. A release with g++ takes only those that come with
# a status and a mutex. So does a release that embeds lissom, unless it uses a compiler
# cache, which would then cache nothing.

# lissom_precompiled(name HEADERS ... DEPS ... FLAGS ...): these headers, as a compilation
# with FLAGS sees them.
function(lissom_precompiled name)
  cmake_parse_arguments(arg "" "" "HEADERS;DEPS;FLAGS" ${ARGN})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # The last header is the source, because clang looks for the source at the path of
    # the checkout that compiled it.
    list(POP_BACK arg_HEADERS last)
    find_file(source ${last} REQUIRED NO_CACHE)
    # clang refuses the result after an upgrade of a header. The build would not notice
    # that, because dpkg gives a file the date of its package.
    if(EXISTS /var/lib/dpkg/status)
      set_source_files_properties(${source} PROPERTIES OBJECT_DEPENDS /var/lib/dpkg/status)
    endif()
  else()
    set(source ${PROJECT_BINARY_DIR}/${name}_source.h)
    file(CONFIGURE OUTPUT ${source} CONTENT "")
  endif()
  add_library(${name} OBJECT ${source})
  set_source_files_properties(${source} PROPERTIES LANGUAGE CXX)
  target_link_libraries(${name} PRIVATE ${arg_DEPS} absl::statusor lissom_flags)
  set_target_properties(${name} PROPERTIES
    CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
  target_compile_options(${name} PRIVATE ${arg_FLAGS} "SHELL:-x c++-header")
  foreach(header ${arg_HEADERS})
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
    set(use -include ${header} -fpch-preprocess)
    if(GTest::gmock IN_LIST arg_DEPS)
      list(APPEND use $<TARGET_PROPERTY:GTest::gtest,INTERFACE_COMPILE_OPTIONS>)
    endif()
  endif()
  # The compilations of a target wait for custom targets, but not for objects.
  add_custom_target(${name}_ready DEPENDS ${result})
  add_dependencies(${name}_ready ${name})  # make does not infer it from the file.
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

# In a release a target has sources of both kinds: for speed and for size.
function(lissom_use_precompiled_in_release target)
  add_dependencies(${target} lissom_precompiled_hot_ready lissom_precompiled_cold_ready)
  set_target_properties(${target} PROPERTIES
    CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
  # <string> switches these off for its own code, which GCC forgets in a precompiled header.
  # With -O3 they then give false alarms. The preset `test-gcc` keeps them.
  target_compile_options(${target} PRIVATE -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread)
  if(CMAKE_POSITION_INDEPENDENT_CODE)
    # A program would get -fPIE, with which GCC ignores headers that had -fPIC.
    set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
    target_compile_options(${target} PRIVATE -fPIC)
  endif()
  get_target_property(sources ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  list(FILTER sources INCLUDE REGEX "\\.cc$")
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder})
    get_property(options SOURCE ${source} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS)
    if(-Os IN_LIST options)
      get_target_property(use lissom_precompiled_cold LISSOM_USE)
    else()
      get_target_property(use lissom_precompiled_hot LISSOM_USE)
    endif()
    if(NOT -include IN_LIST options)  # Two targets may share a source.
      set_property(SOURCE ${source} TARGET_DIRECTORY ${target} APPEND PROPERTY COMPILE_OPTIONS ${use})
    endif()
  endforeach()
endfunction()

function(lissom_precompile_headers)
  set(common algorithm array atomic chrono condition_variable functional memory mutex optional span
    string string_view thread utility vector absl/strings/str_cat.h absl/time/time.h
    absl/status/statusor.h)
  # LISSOM_CHECKS tells a build for tests from one that a user may install.
  if(LISSOM_BUILD_TESTS AND LISSOM_CHECKS AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo"
     AND NOT CMAKE_POSITION_INDEPENDENT_CODE)
    find_package(GTest REQUIRED)
    set(all HEADERS ${common} deque filesystem fstream map set sstream variant
      absl/container/flat_hash_map.h absl/container/inlined_vector.h absl/strings/str_format.h
      absl/strings/str_join.h absl/strings/str_split.h absl/synchronization/mutex.h
      absl/time/clock.h gmock/gmock.h DEPS GTest::gmock absl::synchronization)
    # Both compilers demand that the headers are optimised if their user is, and clang 22
    # that the level is the same.
    lissom_precompiled(lissom_precompiled ${all})
    lissom_precompiled(lissom_precompiled-O0 ${all} FLAGS -O0)
    if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT CMAKE_CXX_FLAGS_RELWITHDEBINFO MATCHES "-O1")
      lissom_precompiled(lissom_precompiled-O1 ${all} FLAGS -O1)
    endif()
  elseif(CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU"
         AND (PROJECT_IS_TOP_LEVEL OR NOT CMAKE_CXX_COMPILER_LAUNCHER))
    # GCC takes the limits of inlining from the precompiled header, not from its user.
    lissom_precompiled(lissom_precompiled_hot HEADERS ${common} FLAGS ${LISSOM_BATCH_INLINING})
    lissom_precompiled(lissom_precompiled_cold HEADERS ${common} FLAGS -Os)
  endif()
endfunction()

if(CMAKE_CXX_COMPILER_ID MATCHES "^(GNU|Clang)$" AND NOT BUILD_SHARED_LIBS
   AND (PROJECT_IS_TOP_LEVEL OR NOT CMAKE_POSITION_INDEPENDENT_CODE))
  lissom_precompile_headers()
endif()
