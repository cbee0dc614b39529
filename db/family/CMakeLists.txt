# The column families of an open database.
lissom_library(family
  COLD
    batch_checker.cc
    family_manager.cc
    family_registry.cc
    family_set.cc
  DEPS
    lissom::keyspace lissom::options lissom::compaction lissom::write lissom::batch lissom::version
    lissom::files lissom::metrics lissom::util)
