lissom_test(backup_engine_test DEPS lissom::db lissom::filename)
