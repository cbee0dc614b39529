lissom_test(db_core_test DEPS lissom::db)
lissom_test(keyspace_test DEPS lissom::family lissom::test_support)
