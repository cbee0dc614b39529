lissom_test(lock_table_test DEPS lissom::locks THREADS)
