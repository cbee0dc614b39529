lissom_test(history_test DEPS lissom::report lissom::db THREADS)
lissom_test(key_axis_test DEPS lissom::report lissom::test_support)
lissom_test(live_data_test DEPS lissom::report lissom::db THREADS)
lissom_test(report_test DEPS lissom::report lissom::db lissom::test_support THREADS)
