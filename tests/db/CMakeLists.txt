lissom_test(filename_test DEPS lissom::filename)
