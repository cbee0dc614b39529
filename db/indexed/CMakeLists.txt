# Reads of a batch together with the database.
lissom_library(indexed
  SRCS batch_index.cc batch_iterator.cc change_set.cc key_changes.cc
  COLD deleted_runs.cc indexed_batch.cc
  DEPS
    lissom_api lissom::core lissom::family lissom::read lissom::batch
    lissom::table lissom::util)
