lissom_library(cluster_agreement
  SRCS clock_agreement.cc slowness_check.cc
  COLD heartbeats.cc map_consensus.cc map_keeper.cc scaler.cc
    disk_reports.cc report_table.cc
  DEPS lissom::cluster_map lissom::cluster_wire lissom::util)
