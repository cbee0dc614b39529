# The background work of an open database.
lissom_library(jobs
  COLD
    background_job.cc
    db_state.cc
  DEPS lissom::family lissom::flush lissom::compaction lissom::files lissom::metrics lissom::util)
