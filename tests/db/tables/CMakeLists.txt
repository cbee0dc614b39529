lissom_test(open_tables_test DEPS lissom::tables lissom::output THREADS)
lissom_test(table_file_test DEPS lissom::tables lissom::output THREADS)
lissom_test(reopened_file_test DEPS lissom::db ALONE)
