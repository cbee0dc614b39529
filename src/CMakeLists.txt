# Programs and the cluster layer. They use the public headers. Tools and demonstrations
# may also use the headers of the engine, and the cluster layer those of util.

# lissom_optimize_little(target...): for code whose time is spent in the engine or in
# waiting. A release compiles it with -O1, which is quicker than with -O3.
function(lissom_optimize_little)
  foreach(target ${ARGN})
    # With -O1 GCC 12 sees uninitialized values in constants that are copied.
    target_compile_options(${target} PRIVATE
      $<$<CONFIG:Release>:-O1>
      $<$<AND:$<CONFIG:Release>,$<CXX_COMPILER_ID:GNU>>:-Wno-maybe-uninitialized>)
  endforeach()
endfunction()

if(LISSOM_CLUSTER)
  add_subdirectory(cluster)
  add_subdirectory(net)
  add_subdirectory(member)
  if(LISSOM_BUILD_TOOLS OR LISSOM_BUILD_TESTS)
    add_subdirectory(server)
  endif()
endif()
add_subdirectory(tools)
if(LISSOM_BUILD_TOOLS)
  add_subdirectory(demo)
endif()
