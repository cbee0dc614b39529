# Adds tables that were written apart to an open database.
lissom_library(ingest
  COLD
    ingester.cc
    placement.cc
    staged_tables.cc
  DEPS
    lissom::core lissom::control lissom::sst_file lissom::locks lissom::jobs
    lissom::open lissom::family lissom::compaction lissom::write lissom::files lissom::output
    lissom::version lissom::filename lissom::util)
