# The way of a batch from the user to the queue of writes.
lissom_library(submit
  SRCS submitter.cc
  DEPS
    lissom::core lissom::locks lissom::control lissom::family lissom::write lissom::files
    lissom::metrics lissom::batch lissom::util)
