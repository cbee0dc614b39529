lissom_test(packed_block_test DEPS lissom::table)
lissom_test(packed_table_test DEPS lissom::table THREADS)
lissom_test(dictionary_chooser_test DEPS lissom::table)
lissom_test(value_packer_test DEPS lissom::table)
