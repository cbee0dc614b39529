lissom_test(external_file_test DEPS lissom::db)
lissom_test(sst_file_writer_test DEPS lissom::db)
