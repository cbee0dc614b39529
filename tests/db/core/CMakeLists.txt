lissom_test(db_core_test DEPS lissom::db)
lissom_test(db_metrics_test DEPS lissom::core lissom::test_support)
