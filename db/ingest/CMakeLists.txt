# Writes tables without a database, and adds them to an open one.
lissom_library(ingest
  COLD external_file.cc huge_tables.cc ingester.cc placement.cc sst_file_writer.cc staged_tables.cc
    table_removal.cc
  DEPS lissom::control lissom::jobs lissom::open lissom::core lissom::family lissom::options lissom::write
    lissom::compaction lissom::files lissom::output lissom::version lissom::data_files
    lissom::batch lissom::filename lissom::table lissom::util)
