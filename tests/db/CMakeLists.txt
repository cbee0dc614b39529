lissom_test(db_close_test DEPS lissom::db THREADS)
lissom_test(filename_test DEPS lissom::filename)
