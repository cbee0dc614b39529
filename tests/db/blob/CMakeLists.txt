lissom_test(blob_format_test DEPS lissom::blob)
lissom_test(blob_life_test DEPS lissom::db)
