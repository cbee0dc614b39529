# Writes sorted entries, or memtables, to tables that are ready to be installed.
lissom_library(output
  SRCS blob_output.cc deeper_levels.cc entry_filter.cc expiry_profile.cc operand_writer.cc
    table_output.cc value_rules.cc
  COLD cache_use.cc covers.cc flush_job.cc job_packing.cc limited_file.cc sequence_slice.cc table_cuts.cc
    value_survey.cc
  DEPS lissom::version lissom::data_files lissom::history lissom::memtable lissom::filename
    lissom::table lissom::util)
