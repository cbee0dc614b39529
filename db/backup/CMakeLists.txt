# Checkpoints and backups, which share the tables of a database.
lissom_library(backup
  COLD backup_directory.cc backup_engine.cc backup_file.cc backup_writer.cc checked_copy.cc
    checkpoint.cc checkpointer.cc rocksdb_options_file.cc stored_file_index.cc
  DEPS lissom::jobs lissom::open lissom::core lissom::family lissom::options lissom::read lissom::files
    lissom::output lissom::version lissom::filename lissom::table lissom::util)
