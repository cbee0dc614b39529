# A second database that shares the tables of an open one.
lissom_library(checkpoint
  COLD
    checkpoint.cc
    checkpointer.cc
  DEPS lissom::jobs lissom::open lissom::files lissom::version lissom::util)
