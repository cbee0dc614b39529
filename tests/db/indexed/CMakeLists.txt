lissom_test(batch_index_test DEPS lissom::db)
lissom_test(change_set_test DEPS lissom::indexed)
lissom_test(indexed_batch_test DEPS lissom::db)
