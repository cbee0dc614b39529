lissom_test(packed_block_test DEPS lissom::table)
lissom_test(packed_table_test DEPS lissom::table THREADS)
