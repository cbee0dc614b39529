lissom_test(numbers_test DEPS lissom::cluster_store)
lissom_test(store_test DEPS lissom::cluster_store THREADS)
lissom_test(stored_map_test DEPS lissom::cluster_store)
