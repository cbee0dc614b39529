# The options of an open database: changing and saving them; and its live tables.
lissom_library(tuning
  COLD given_options.cc live_tables.cc options_file.cc tuner.cc
  DEPS lissom::jobs lissom::open lissom::family lissom::options lissom::files lissom::write lissom::version
    lissom::filename lissom::util)
