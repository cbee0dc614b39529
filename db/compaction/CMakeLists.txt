# Decides which tables to merge next, and merges them.
lissom_library(compaction
  COLD
    blob_picker.cc
    compaction.cc
    compaction_job.cc
    compaction_memory.cc
    compaction_scheduler.cc
    dead_tables.cc
    fit_plan.cc
    hidden_bytes.cc
    level_rules.cc
    level_targets.cc
    manual_compaction.cc
    part_runner.cc
    plan_maker.cc
    plan_parts.cc
    rules.cc
    shortcuts.cc
    skipped_range.cc
    space_rules.cc
    steps.cc
    table_trim.cc
  DEPS lissom::output lissom::memtable lissom::version lissom::filename
    lissom::table lissom::util)
