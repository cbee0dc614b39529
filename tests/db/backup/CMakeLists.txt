lissom_test(backup_engine_test DEPS lissom::db lissom::filename)
lissom_test(blob_files_test DEPS lissom::db)
lissom_test(checkpoint_test DEPS lissom::db lissom::filename)
lissom_test(checkpointer_test DEPS lissom::db_parts)
