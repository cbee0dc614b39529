# Saves what can be saved of a damaged database.
lissom_library(repair
  COLD
    blob_salvage.cc
    log_salvage.cc
    lost_directory.cc
    manifest_remains.cc
    repair.cc
    repair_job.cc
    table_merge.cc
    table_salvage.cc
    table_survey.cc
  DEPS lissom::checkpoint lissom::open lissom::options lissom::flush lissom::recovery
    lissom::files lissom::output lissom::version lissom::batch lissom::wal lissom::filename
    lissom::table lissom::util PkgConfig::zstd)
