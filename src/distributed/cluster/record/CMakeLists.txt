lissom_library(cluster_record
  SRCS ballot.cc context.cc new_version.cc record_bytes.cc strong_record.cc vector_clock.cc versions.cc
  DEPS lissom::util)
