# From options and a path to the files of a database; and destroying these.
lissom_library(open
  COLD destroy.cc open.cc options_io.cc paths.cc resources.cc
  DEPS lissom::options lissom::family lissom::recovery lissom::files lissom::flush lissom::compaction
    lissom::version lissom::util)
