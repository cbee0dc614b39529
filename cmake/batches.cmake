# A batch (or unity source) is a generated source that includes all sources of a
# target. The compiler then reads their headers and instantiates their templates only
# once, which takes less than half the time. The price: within a target, two sources
# cannot use the same name for different things, not even in unnamed namespaces.
#
# CMake's own UNITY_BUILD writes absolute paths, so checkouts could not share what
# ccache has compiled.

# GCC warns of classes with members from an unnamed namespace unless they are in the
# file that it was given, because it takes all other files for headers.
set(LISSOM_BATCH_OPTIONS $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)

# GCC stops inlining when a large source has grown by 40 %, and a batch is large. A Get
# would then take a twelfth more instructions than from separate sources.
set(LISSOM_BATCH_INLINING
  $<$<AND:$<CXX_COMPILER_ID:GNU>,$<NOT:$<BOOL:${LISSOM_CHECKS}>>>:--param=inline-unit-growth=150>)

# lissom_write_batch(batch folder SOURCE...): the sources are relative to the folder.
function(lissom_write_batch batch folder)
  set(includes "")
  foreach(source ${ARGN})
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder} NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    string(APPEND includes "#include \"${source}\"  // NOLINT(bugprone-suspicious-include)\n")
  endforeach()
  file(CONFIGURE OUTPUT ${batch} CONTENT "${includes}" @ONLY)
endfunction()

# Replaces the sources of a target by TARGET_batch.cc. A source that has the property
# SKIP_UNITY_BUILD_INCLUSION stays apart.
function(lissom_compile_as_batch target)
  get_target_property(sources ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  get_target_property(binary_folder ${target} BINARY_DIR)
  list(FILTER sources INCLUDE REGEX "\\.cc$")
  set(joined)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder} OUTPUT_VARIABLE path)
    get_property(apart SOURCE ${path} TARGET_DIRECTORY ${target} PROPERTY SKIP_UNITY_BUILD_INCLUSION)
    if(NOT apart)
      list(APPEND joined ${source})
    endif()
  endforeach()
  list(LENGTH joined count)
  if(count LESS 2)
    return()
  endif()
  set(batch ${binary_folder}/${target}_batch.cc)
  lissom_write_batch(${batch} ${folder} ${joined})
  get_target_property(sources ${target} SOURCES)
  list(REMOVE_ITEM sources ${joined})
  set_property(TARGET ${target} PROPERTY SOURCES ${batch} ${sources})
  target_compile_options(${target} PRIVATE ${LISSOM_BATCH_OPTIONS})
  set_property(SOURCE ${batch} TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS ${LISSOM_BATCH_INLINING})
endfunction()
