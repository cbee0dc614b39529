lissom_test(sweeper_test DEPS lissom::cluster_worker)
