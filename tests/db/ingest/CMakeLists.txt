lissom_test(ingester_test DEPS lissom::db THREADS_IN Threads)
lissom_test(placement_test DEPS lissom::ingest lissom::test_support)
lissom_test(staged_tables_test DEPS lissom::db)
