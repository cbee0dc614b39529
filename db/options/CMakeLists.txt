# Checks options, and derives the sizes that the user has not set.
lissom_library(options
  COLD family_options.cc options_check.cc
  DEPS lissom::version lissom::table lissom::util)
