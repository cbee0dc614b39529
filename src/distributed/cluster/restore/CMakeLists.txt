lissom_library(cluster_restore
  COLD merge_sources.cc repair_space.cc restore.cc restore_plan.cc restore_source.cc source_damage.cc
  DEPS lissom::cluster_node lissom::db)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # With -O3 GCC 12 sees it in optional texts that are moved.
  target_compile_options(lissom_cluster_restore PRIVATE -Wno-maybe-uninitialized)
endif()
