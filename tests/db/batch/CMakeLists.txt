lissom_test(batch_format_test DEPS lissom::batch)
target_compile_definitions(db_batch_batch_format_test PRIVATE
  LISSOM_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
lissom_test(entry_groups_test DEPS lissom::batch)
lissom_test(write_batch_test DEPS lissom::batch)
