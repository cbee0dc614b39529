lissom_test(external_file_test DEPS lissom::db THREADS)
lissom_test(sst_file_writer_test DEPS lissom::db)
