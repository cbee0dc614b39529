lissom_test(repair_test DEPS lissom::db lissom::filename)
