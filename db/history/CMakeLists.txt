# What the versions of a user key mean. Most of it is inline.
lissom_library(history
  COLD operand_chain.cc operand_run.cc
  DEPS lissom::table lissom::util)
