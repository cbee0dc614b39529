# Admits, stalls and resumes writes, changes options, and closes a database.
lissom_library(control
  SRCS backpressure.cc slowdown.cc submitter.cc
  COLD clock_jump.cc closer.cc disk_allowance.cc error_handler.cc family_manager.cc
    flush_triggers.cc idle_watch.cc memtable_budget.cc
    memtable_sealer.cc metrics_reporter.cc
    tuner.cc
  DEPS lissom::jobs lissom::open lissom::core lissom::family lissom::options lissom::write lissom::compaction
    lissom::files lissom::batch lissom::metrics lissom::version lissom::filename lissom::util)
