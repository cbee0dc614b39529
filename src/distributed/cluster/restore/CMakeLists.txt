lissom_library(cluster_restore
  COLD merge_sources.cc repair_space.cc restore.cc restore_plan.cc restore_source.cc source_damage.cc
  DEPS lissom::cluster_node lissom::db)
