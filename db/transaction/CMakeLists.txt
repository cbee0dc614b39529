# Transactions, their conflicts, and reads of a batch together with the database.
lissom_library(transaction
  SRCS batch_index.cc batch_iterator.cc change_finder.cc change_set.cc commit_claims.cc
    conflict_check.cc group_changes.cc key_changes.cc key_list.cc
  COLD deleted_runs.cc indexed_batch.cc scan_log.cc transaction_impl.cc
  DEPS lissom::control lissom::core lissom::family lissom::write lissom::read lissom::batch lissom::version
    lissom::history lissom::table lissom::util)
