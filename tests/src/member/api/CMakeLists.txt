lissom_test(call_queue_test DEPS lissom::member THREADS)
lissom_test(cluster_test DEPS lissom::member ALONE THREADS)
lissom_test(cluster_tls_test DEPS lissom::member THREADS)
lissom_test(cluster_keys_test DEPS lissom::member THREADS)
