lissom_test(indexed_batch_test DEPS lissom::db)
