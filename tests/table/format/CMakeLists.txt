lissom_test(blob_reference_test DEPS lissom::table)
lissom_test(table_ends_test DEPS lissom::table)
