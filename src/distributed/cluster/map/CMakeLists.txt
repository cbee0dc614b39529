lissom_library(cluster_map
  SRCS map.cc hash_slot.cc
  COLD backup_pause.cc change.cc check_step.cc domains.cc map_bytes.cc placement.cc plan.cc sweep_step.cc voters.cc
    majority.cc
  DEPS lissom::util)
