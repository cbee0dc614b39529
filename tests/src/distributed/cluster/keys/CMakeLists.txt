lissom_test(expirer_test DEPS lissom::cluster_frames lissom::cluster_worker)
lissom_test(key_names_test DEPS lissom::cluster_worker)
lissom_test(single_server_flush_test DEPS lissom::cluster_worker)
