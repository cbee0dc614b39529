lissom_test(hinted_handoff_test DEPS lissom::cluster_worker)
lissom_test(quorum_test DEPS lissom::cluster_worker)
lissom_test(record_offers_test DEPS lissom::cluster_frames lissom::cluster_worker)
