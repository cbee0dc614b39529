lissom_test(forwarder_test DEPS lissom::cluster_worker)
lissom_test(leader_inquiry_test DEPS lissom::cluster_frames lissom::cluster_worker)
lissom_test(message_check_test DEPS lissom::cluster_worker)
lissom_test(worker_test DEPS lissom::cluster_worker)
