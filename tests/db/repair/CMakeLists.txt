lissom_test(blob_salvage_test DEPS lissom::repair)
lissom_test(repair_test DEPS lissom::db lissom::filename)
