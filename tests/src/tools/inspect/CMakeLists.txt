lissom_test(blob_dump_test DEPS lissom::inspect lissom::blob)
lissom_test(dump_test DEPS lissom::inspect lissom::db THREADS)
