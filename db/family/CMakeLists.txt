# The column families of an open database, writable or read-only.
lissom_library(family
  COLD batch_checker.cc family_registry.cc family_set.cc keyspace.cc
  DEPS lissom::options lissom::write lissom::read lissom::compaction lissom::files lissom::batch
    lissom::metrics lissom::version lissom::memtable lissom::util)
