# Backups of databases, which share their tables.
lissom_library(backup
  COLD
    backup_directory.cc
    backup_engine.cc
    backup_file.cc
    backup_writer.cc
    checked_copy.cc
    stored_file_index.cc
  DEPS lissom::core lissom::checkpoint lissom::open lissom::files lissom::version
    lissom::filename lissom::table lissom::util)
