# Writes a sorted stream of entries to tables that are ready to be installed.
lissom_library(output
  SRCS
    blob_output.cc
    deeper_levels.cc
    entry_filter.cc
    expiry_profile.cc
    operand_writer.cc
    table_output.cc
    value_rules.cc
  COLD cache_use.cc covers.cc limited_file.cc
  DEPS
    lissom::blob lissom::history lissom::tables lissom::version lissom::table lissom::filename lissom::util)
