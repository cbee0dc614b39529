# The locks of transactions and ingestions.
lissom_library(locks
  SRCS lock_table.cc locked_keys.cc
  DEPS lissom::batch lissom::version lissom::table lissom::util)
