lissom_test(options_file_test DEPS lissom::db lissom::test_support)
lissom_test(tuner_test DEPS lissom::db lissom::test_support THREADS)
