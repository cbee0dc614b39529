# The tables and blob files of a database, and which of them are open.
lissom_library(data_files
  SRCS blob_file.cc blob_remains.cc blob_set.cc blob_windows.cc open_tables.cc
    table_file.cc
  COLD blob_format.cc blob_writer.cc ingest_mark.cc merge_cost.cc skip_samples.cc
    lone_table.cc table_check.cc view_ages.cc
  DEPS lissom::wal lissom::filename lissom::table lissom::util)
