# Copies a database of RocksDB or LevelDB, for the verb import. Their libraries are
# loaded at run time.
lissom_library(import
  COLD family_copy.cc import.cc merge_rule.cc recorded_options.cc source_db.cc source_files.cc
    source_logs.cc source_versions.cc store_library.cc target_directory.cc ttl_values.cc
    wide_columns.cc
  DEPS lissom::db lissom::util lissom::text lissom::load_run absl::strings ${CMAKE_DL_LIBS})
