lissom_test(log_format_test DEPS lissom::wal)
target_compile_definitions(db_wal_log_format_test PRIVATE
  LISSOM_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
lissom_test(log_reader_test DEPS lissom::wal)
lissom_test(log_writer_test DEPS lissom::wal ALONE)
lissom_test(mapped_log_test DEPS lissom::db THREADS)
