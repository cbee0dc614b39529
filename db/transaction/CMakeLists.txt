# Transactions, and the search for their conflicts.
lissom_library(transaction
  SRCS change_finder.cc conflict_check.cc key_list.cc
  COLD scan_log.cc transaction_impl.cc
  DEPS
    lissom_api lissom::indexed lissom::submit lissom::locks lissom::core lissom::family
    lissom::write lissom::read lissom::batch lissom::version lissom::table lissom::util)
