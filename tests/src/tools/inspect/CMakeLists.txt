lissom_test(dump_test DEPS lissom::inspect lissom::db THREADS)
