lissom_library(cluster_control
  COLD beats.cc council.cc map_keeper.cc
  DEPS lissom::cluster_map lissom::cluster_wire lissom::util)
