# A second database that shares the tables of an open one.
lissom_library(checkpoint
  COLD
    checkpoint.cc
    checkpointer.cc
    read_only_checkpoint.cc
  DEPS lissom::jobs lissom::open lissom::options lissom::flush lissom::recovery lissom::files
    lissom::read lissom::version lissom::util)
