# Programs and the cluster layer. They use the public headers. Tools and demonstrations
# may also use the headers of the engine, and the cluster layer those of util.
if(LISSOM_CLUSTER)
  add_subdirectory(distributed)
endif()
add_subdirectory(tools)
if(LISSOM_BUILD_TOOLS OR LISSOM_BUILD_BENCHMARKS)
  add_subdirectory(demo)
endif()
