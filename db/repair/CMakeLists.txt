# Saves what can be saved of a damaged database.
lissom_library(repair
  COLD blob_salvage.cc log_salvage.cc lost_directory.cc manifest_remains.cc repair.cc repair_job.cc
    table_merge.cc table_salvage.cc table_survey.cc
  DEPS lissom::backup lissom::open lissom::options lissom::files lissom::output lissom::batch
    lissom::version lissom::wal lissom::filename lissom::table lissom::util lissom::zstd)
