lissom_library(write
  SRCS active_memtables.cc lock_table.cc locked_keys.cc queue_scope.cc sync_gathering.cc
    write_path.cc write_queue.cc write_throttle.cc
  COLD write_logs.cc
  DEPS lissom::batch lissom::metrics lissom::version lissom::wal lissom::table lissom::util)
