# Closing a database.
lissom_library(close COLD closer.cc
  DEPS lissom::tuning lissom::locks lissom::control lissom::jobs lissom::write lissom::files lissom::util)
