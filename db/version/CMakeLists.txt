# The tables of each level, and the manifest that makes them durable.
lissom_library(version
  SRCS level_iterator.cc version.cc
  COLD level_summary.cc manifest.cc retired_files.cc synced_edit.cc version_builder.cc
    version_edit.cc version_set.cc
  DEPS lissom::data_files lissom::wal lissom::filename lissom::table lissom::util)
