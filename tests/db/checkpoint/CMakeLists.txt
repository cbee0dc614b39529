lissom_test(checkpoint_test DEPS lissom::db lissom::filename)
