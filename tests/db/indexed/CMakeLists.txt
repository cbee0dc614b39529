lissom_test(batch_index_test DEPS lissom::db)
lissom_test(indexed_batch_test DEPS lissom::db)
