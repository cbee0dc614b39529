lissom_test(blob_dump_test DEPS lissom::inspect lissom::data_files)
lissom_test(dump_test DEPS lissom::inspect lissom::db THREADS)
