# Helpers of the build: lissom_library, lissom_benchmark and lissom_program
# (lissom_test is in tests/declare.cmake). Flags sit on targets, never on the
# directory.

include(batches)
include(link_order)

if(PROJECT_IS_TOP_LEVEL)
  set(CMAKE_CXX_STANDARD 23)
  set(CMAKE_CXX_STANDARD_REQUIRED ON)
  set(CMAKE_CXX_EXTENSIONS OFF)
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  find_program(LISSOM_CCACHE ccache)
  if(LISSOM_CCACHE)
    # With paths relative to the checkout, every checkout on a machine shares
    # what one of them has compiled. DEPEND saves a run of the preprocessor.
    # The locale does not count, so that ./dev shares with a build by hand.
    # Huge pages for the compiler's heap save most of its page faults.
    set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
      GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=16777216
      CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
      CCACHE_SLOPPINESS=locale,pch_defines,time_macros ${LISSOM_CCACHE})
  endif()
  # Only the tests have so many programs that mold saves time. A release must be the same
  # whether or not the tests have installed it.
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
    find_program(LISSOM_MOLD mold)
  else()
    set(LISSOM_MOLD OFF)
  endif()
  if(LISSOM_MOLD)
    # A compiler for another processor, or one with its own linker, may not find it.
    include(CheckLinkerFlag)
    check_linker_flag(CXX -fuse-ld=mold LISSOM_MOLD_LINKS)
  endif()
  if(LISSOM_MOLD AND LISSOM_MOLD_LINKS)
    add_link_options(-fuse-ld=mold)
  else()
    set(LISSOM_MOLD OFF)
  endif()
endif()

set(lissom_werror ${LISSOM_WERROR})
if(LISSOM_WERROR STREQUAL "AUTO")
  cmake_host_system_information(RESULT lissom_system QUERY DISTRIB_ID DISTRIB_VERSION_ID)
  if(NOT "${lissom_system};${CMAKE_CXX_COMPILER_ID};${CMAKE_CXX_COMPILER_VERSION}"
     MATCHES "^debian;12;Clang;22\\.")
    set(lissom_werror OFF)
  endif()
endif()

# Everything that all our targets are compiled with; hung on each target.
add_library(lissom_flags INTERFACE)
target_compile_features(lissom_flags INTERFACE cxx_std_23)  # The public headers need only C++20.
target_compile_options(lissom_flags INTERFACE
  -Wall -Wextra
  $<$<BOOL:${lissom_werror}>:-Werror>
  # A project that takes lissom in and names no build type gets it optimised.
  $<$<STREQUAL:$<CONFIG>,>:-O2>
  # Debian 12's Abseil includes <ciso646>, which has a #warning.
  -Wno-cpp
  # GCC guesses that an iterator's child is of the one class it can see, and puts
  # copies of that class's moves into themselves: twice the code of a merge.
  $<$<CXX_COMPILER_ID:GNU>:-fno-devirtualize-speculatively>
  $<$<CXX_COMPILER_ID:Clang>:-Wthread-safety>)
# The engine catches std::bad_alloc and uses dynamic_cast, whatever a parent project or a
# packager switches off. Its users do not get these flags.
string(TOUPPER "CMAKE_CXX_FLAGS_${CMAKE_BUILD_TYPE}" lissom_flags_of_type)
if(NOT PROJECT_IS_TOP_LEVEL
   OR "${CMAKE_CXX_FLAGS} ${${lissom_flags_of_type}}" MATCHES "-fno-(exceptions|rtti)")
  target_compile_options(lissom_flags INTERFACE "SHELL:-fexceptions -frtti")
endif()
target_compile_definitions(lissom_flags INTERFACE
  $<$<BOOL:${LISSOM_CHECKS}>:LISSOM_CHECKS=1>
  $<$<BOOL:${BUILD_SHARED_LIBS}>:LISSOM_SHARED>)
target_include_directories(lissom_flags INTERFACE ${PROJECT_SOURCE_DIR})
if(LISSOM_SANITIZE)
  list(JOIN LISSOM_SANITIZE "," sanitizers)
  target_compile_options(lissom_flags INTERFACE
    -fsanitize=${sanitizers} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(lissom_flags INTERFACE -fsanitize=${sanitizers})
  if("address" IN_LIST LISSOM_SANITIZE AND NOT BUILD_SHARED_LIBS)
    # Relocating the sanitizers' tables takes a quarter of a program's start.
    target_link_options(lissom_flags INTERFACE $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
  endif()
endif()

# lissom_cold_sources(target SOURCE...) adds sources that only pass calls on, or that run
# seldom: once for an open, a flush, a new map of the cluster or a typed command. They
# are not worth the time and the bytes that -O3 takes more than -Os. In a release they
# are always a batch of their own: alone each would bring its own copy of the inline
# functions they share.
function(lissom_cold_sources target)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR NOT ARGN)
    target_sources(${target} PRIVATE ${ARGN})
    return()
  endif()
  set(batch ${CMAKE_CURRENT_BINARY_DIR}/${target}_cold.cc)
  lissom_write_batch(${batch} ${CMAKE_CURRENT_SOURCE_DIR} ${ARGN})
  target_sources(${target} PRIVATE ${batch})
  set_source_files_properties(${batch} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
    COMPILE_OPTIONS "-Os;${LISSOM_BATCH_OPTIONS}")
endfunction()

# lissom_library(name SRCS ... COLD ... DEPS ...): the static library of one folder.
# DEPS are linked publicly: what a header of ours shows, its users need. COLD are
# sources for lissom_cold_sources.
function(lissom_library name)
  cmake_parse_arguments(arg "" "" "SRCS;COLD;DEPS" ${ARGN})
  add_library(lissom_${name} STATIC ${arg_SRCS})
  lissom_cold_sources(lissom_${name} ${arg_COLD})
  add_library(lissom::${name} ALIAS lissom_${name})
  target_link_libraries(lissom_${name} PUBLIC ${arg_DEPS} PRIVATE lissom_flags)
  target_include_directories(lissom_${name} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
  # Only what LISSOM_EXPORT marks is seen from outside of what this ends up in.
  set_target_properties(lissom_${name} PROPERTIES
    CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
  # GCC would export inline data of the standard library as unique symbols, and dlclose
  # never unloads a shared object that has one.
  target_compile_options(lissom_${name} PRIVATE
    $<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Release>>:-fno-gnu-unique>)
  if(BUILD_SHARED_LIBS)
    set_target_properties(lissom_${name} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  endif()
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

# lissom_targets(folder result TYPE...): the targets of these types in a folder and
# below it.
function(lissom_targets folder result)
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  get_property(folders DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  set(found)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    if(type IN_LIST ARGN)
      list(APPEND found ${target})
    endif()
  endforeach()
  foreach(below ${folders})
    lissom_targets(${below} more ${ARGN})
    list(APPEND found ${more})
  endforeach()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# Optimising takes most of a compiler's time, so the builds for tests spend it only
# where tests run long: in the engine and the cluster. Code that only presents results,
# or puts a server together, gets -O0. Other targets get -O1, or what their property LISSOM_OPTIMIZATION says.
function(lissom_optimize_for_tests target)
  get_target_property(level ${target} LISSOM_OPTIMIZATION)
  get_target_property(folder ${target} SOURCE_DIR)
  cmake_path(RELATIVE_PATH folder BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
  if(NOT level AND (folder MATCHES "^(examples|src/demo|src/distributed/member|src/tools/report|src/tools/inspect)(/|$)"
                    OR target MATCHES "^lissom_(cli|compare_result|bench_report|http|lissomd_parts|tls)$"))
    set(level -O0)
  elseif(NOT level AND NOT folder MATCHES "^(util|table|db|src/distributed/cluster|src/testing)(/|$)")
    set(level -O1)
  endif()
  if(level)
    set_target_properties(${target} PROPERTIES LISSOM_OPTIMIZATION ${level})
    target_compile_options(${target} PRIVATE ${level})
  endif()
  if(TARGET lissom_precompiled${level})
    lissom_use_precompiled(${target} lissom_precompiled${level})
  else()
    lissom_use_precompiled(${target} lissom_precompiled)
  endif()
endfunction()

# Decides how each library and program is compiled. It is called when all of them
# have their sources.
function(lissom_finish_targets)
  lissom_targets(${PROJECT_SOURCE_DIR} targets STATIC_LIBRARY EXECUTABLE)
  foreach(target ${targets})
    if(LISSOM_BATCHES)
      lissom_compile_as_batch(${target})
    endif()
    if(TARGET lissom_precompiled)
      lissom_optimize_for_tests(${target})
    elseif(TARGET lissom_precompiled_hot)
      lissom_use_precompiled_in_release(${target})
    endif()
  endforeach()
  if(TARGET lissom_precompiled AND LISSOM_MOLD)
    lissom_targets(${PROJECT_SOURCE_DIR} programs EXECUTABLE)
    foreach(program ${programs})
      lissom_link_optimized_first(${program})
    endforeach()
  endif()
endfunction()
