lissom_test(keyspace_test DEPS lissom::family lissom::test_support)
