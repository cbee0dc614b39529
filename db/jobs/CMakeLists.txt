# The background work of an open database.
lissom_library(jobs
  COLD background_job.cc compaction_agenda.cc compaction_manager.cc compaction_run.cc
    db_state.cc file_cleaner.cc flush_manager.cc flush_queue.cc job_output.cc range_compaction.cc
  DEPS lissom::open lissom::core lissom::family lissom::write lissom::compaction lissom::files lissom::output
    lissom::metrics lissom::util)
