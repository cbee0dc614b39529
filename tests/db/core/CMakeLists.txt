lissom_test(db_core_test DEPS lissom::db)
