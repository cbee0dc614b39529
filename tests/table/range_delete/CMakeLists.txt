lissom_test(range_delete_tree_test DEPS lissom::table COMPUTES THREADS_IN ReadersBeside)
lissom_test(range_deletes_test DEPS lissom::table COMPUTES)
