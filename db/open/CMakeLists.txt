# Opens, recovers and destroys databases.
lissom_library(open
  COLD beside_writer.cc beside_writer_files.cc data_files.cc destroy.cc directory_state.cc leftovers.cc
    log_replay.cc mapped_tables.cc open.cc option_checks.cc options_io.cc
    own_files.cc paths.cc recovery.cc replay_memtables.cc resources.cc
  DEPS lissom::family lissom::options lissom::compaction lissom::files lissom::output lissom::batch
    lissom::version lissom::data_files lissom::memtable lissom::wal lissom::filename lissom::util)
