lissom_test(worker_thread_test DEPS lissom::cluster_node ALONE THREADS)
lissom_test(vitals_test DEPS lissom::cluster_node)
lissom_test(cluster_clock_test DEPS lissom::cluster_node THREADS)
