lissom_library(write
  SRCS queue_stay.cc sync_gathering.cc write_commit.cc write_insert.cc write_path.cc write_throttle.cc
  COLD group_changes.cc write_checks.cc write_hold.cc write_logs.cc
  DEPS lissom::batch lissom::metrics lissom::wal lissom::util)
