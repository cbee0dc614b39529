# Helpers of the build: lissom_library, lissom_test, lissom_benchmark and
# lissom_program. Flags sit on targets, never on the directory.

if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_CXX_STANDARD 20)
  set(CMAKE_CXX_STANDARD_REQUIRED ON)
  set(CMAKE_CXX_EXTENSIONS OFF)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  find_program(LISSOM_CCACHE ccache)
  if(LISSOM_CCACHE)
    # With paths relative to the checkout, every checkout on a machine shares
    # what one of them has compiled. DEPEND saves a run of the preprocessor.
    set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
      CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
      CCACHE_SLOPPINESS=pch_defines,time_macros ${LISSOM_CCACHE})
  endif()
  find_program(LISSOM_MOLD mold)
  if(LISSOM_MOLD)
    add_link_options(-fuse-ld=mold)
  endif()
endif()

# Everything that all our targets are compiled with; hung on each target.
add_library(lissom_flags INTERFACE)
target_compile_features(lissom_flags INTERFACE cxx_std_20)
target_compile_options(lissom_flags INTERFACE
  -Wall -Wextra
  $<$<BOOL:${LISSOM_WERROR}>:-Werror>
  # A project that takes lissom in and names no build type gets it optimised.
  $<$<STREQUAL:$<CONFIG>,>:-O2>
  # GCC 12 takes std::string::insert and assign for overlapping copies (PR105329).
  $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>
  # GCC guesses that an iterator's child is of the one class it can see, and puts
  # copies of that class's moves into themselves: twice the code of a merge.
  $<$<CXX_COMPILER_ID:GNU>:-fno-devirtualize-speculatively>
  $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
target_compile_definitions(lissom_flags INTERFACE
  $<$<BOOL:${LISSOM_CHECKS}>:LISSOM_CHECKS=1>
  $<$<BOOL:${BUILD_SHARED_LIBS}>:LISSOM_SHARED>)
target_include_directories(lissom_flags INTERFACE ${PROJECT_SOURCE_DIR})
if(LISSOM_SANITIZE)
  list(JOIN LISSOM_SANITIZE "," sanitizers)
  target_compile_options(lissom_flags INTERFACE
    -fsanitize=${sanitizers} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(lissom_flags INTERFACE -fsanitize=${sanitizers})
endif()

# lissom_library(name SRCS ... COLD ... DEPS ...): the static library of one folder.
# DEPS are linked publicly: what a header of ours shows, its users need. COLD are
# the sources that run once an open, a flush or a compaction: they are not worth
# the bytes that -O3 takes more than -Os. In a release they are compiled as one
# source: alone each would bring its own copy of the inline functions they share.
function(lissom_library name)
  cmake_parse_arguments(arg "" "" "SRCS;COLD;DEPS" ${ARGN})
  if(CMAKE_BUILD_TYPE STREQUAL "Release" AND arg_COLD)
    cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR
               BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE folder)
    list(TRANSFORM arg_COLD REPLACE "(.+)" "#include \"${folder}/\\1\"")
    list(JOIN arg_COLD "\n" includes)
    set(arg_COLD ${CMAKE_CURRENT_BINARY_DIR}/${name}_cold.cc)
    file(CONFIGURE OUTPUT ${arg_COLD} CONTENT "${includes}\n" @ONLY)
  endif()
  add_library(lissom_${name} STATIC ${arg_SRCS} ${arg_COLD})
  add_library(lissom::${name} ALIAS lissom_${name})
  target_link_libraries(lissom_${name} PUBLIC ${arg_DEPS} PRIVATE lissom_flags)
  target_include_directories(lissom_${name} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
  set_source_files_properties(${arg_COLD} PROPERTIES COMPILE_OPTIONS "$<$<CONFIG:Release>:-Os>")
  # Only what LISSOM_EXPORT marks is seen from outside of what this ends up in.
  set_target_properties(lissom_${name} PROPERTIES
    CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
  # lissom_product joins the objects. With unique symbols the inline data of the
  # standard library in them could not be joined with those of a user's program.
  target_compile_options(lissom_${name} PRIVATE
    $<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Release>>:-fno-gnu-unique>)
  if(BUILD_SHARED_LIBS)
    set_target_properties(lissom_${name} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  endif()
  lissom_use_precompiled(lissom_${name} lissom_precompiled)
endfunction()

# lissom_test(coding_test DEPS ... [LABELS slow] [TIMEOUT s] [COMPUTES] [PLAIN_GCC]):
# one gtest program from <name>.cc in this folder. The target and the ctest entry
# have the folder's path below tests/, as in util_coding_test and util/coding_test.
# COMPUTES: most of its time is spent in its own code. PLAIN_GCC: GCC compiles it
# without the precompiled headers. With them, GCC 12 gives false warnings about the
# bounds of some temporary strings (-Warray-bounds, -Wstringop-overread).
function(lissom_test name)
  cmake_parse_arguments(arg "COMPUTES;PLAIN_GCC" "TIMEOUT" "SRCS;DEPS;LABELS;ARGS" ${ARGN})
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR
             BASE_DIRECTORY ${PROJECT_SOURCE_DIR}/tests OUTPUT_VARIABLE folder)
  set(path ${folder}/${name})
  if(folder STREQUAL ".")
    set(path ${name})
  endif()
  string(REPLACE "/" "_" target ${path})
  add_executable(${target} ${name}.cc ${arg_SRCS})
  target_link_libraries(${target} PRIVATE ${arg_DEPS} lissom::fake_file_systems
    GTest::gmock GTest::gtest_main lissom_flags)
  # The work is done in the libraries. What a compiler takes longer for a test's
  # own code is a third of its time with -O2, and half with sanitizers and -O1.
  if(LISSOM_SANITIZE AND NOT arg_COMPUTES)
    target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O0>)
    lissom_use_precompiled(${target} lissom_precompiled_tests)
  else()
    target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
    if(NOT (arg_PLAIN_GCC AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU"))
      lissom_use_precompiled(${target} lissom_precompiled)
    endif()
  endif()
  # With -O1 GCC 12 sees it in constants that are copied (std::vector's).
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
  add_test(NAME ${path} COMMAND ${target} --gtest_brief=1 ${arg_ARGS})
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  set_tests_properties(${path} PROPERTIES TIMEOUT ${arg_TIMEOUT} LABELS "${arg_LABELS}")
endfunction()

# lissom_benchmark(skiplist_bench DEPS ...): one Google Benchmark program.
function(lissom_benchmark name)
  cmake_parse_arguments(arg "" "" "DEPS" ${ARGN})
  add_executable(${name} ${name}.cc)
  target_link_libraries(${name} PRIVATE ${arg_DEPS} benchmark::benchmark lissom_flags)
endfunction()

# lissom_program(quickstart DEPS ...): one plain program from <name>.cc.
function(lissom_program name)
  cmake_parse_arguments(arg "" "" "DEPS" ${ARGN})
  add_executable(${name} ${name}.cc)
  target_link_libraries(${name} PRIVATE ${arg_DEPS} lissom_flags)
endfunction()
