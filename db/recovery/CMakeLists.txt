lissom_library(recovery
  COLD
    beside_writer_files.cc
    data_files.cc
    log_replay.cc
    obsolete_files.cc
    read_only_state.cc
    recovery.cc
    replay_memtables.cc
    table_keeper.cc
  DEPS lissom::version lissom::batch lissom::wal lissom::filename lissom::util)
