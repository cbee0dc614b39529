# When memtables are sealed, and when writes wait or are refused.
lissom_library(control
  COLD
    disk_allowance.cc
    error_handler.cc
    flush_triggers.cc
    idle_watch.cc
    memtable_budget.cc
    memtable_sealer.cc
    space_admission.cc
    write_controller.cc
  DEPS
    lissom::jobs lissom::family lissom::options lissom::compaction lissom::write lissom::files
    lissom::metrics lissom::batch lissom::util)
