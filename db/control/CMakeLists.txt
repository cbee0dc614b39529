# When memtables are sealed, and when writes wait or are refused.
lissom_library(control
  COLD
    memtable_sealer.cc
  DEPS
    lissom::jobs lissom::family lissom::options lissom::compaction lissom::write lissom::files
    lissom::metrics lissom::batch lissom::util)
