lissom_test(checkpoint_test DEPS lissom::db lissom::filename)
lissom_test(checkpointer_test DEPS lissom::db_parts)
