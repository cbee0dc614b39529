lissom_test(options_file_test DEPS lissom::db lissom::test_support)
lissom_test(tuner_test DEPS lissom::db lissom::test_support THREADS)
lissom_test(use_saved_options_test DEPS lissom::db lissom::test_support)
