# What belongs to an open database as a whole.
lissom_library(core
  COLD db_core.cc db_metrics.cc
  DEPS lissom::family lissom::write lissom::read lissom::compaction lissom::files lissom::metrics
    lissom::version lissom::memtable lissom::filename lissom::util)
