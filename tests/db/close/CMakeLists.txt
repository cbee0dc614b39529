lissom_test(closer_test DEPS lissom::db THREADS)
