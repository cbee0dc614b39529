lissom_test(transfer_test DEPS lissom::cluster_worker lissom::cluster_frames COMPUTES)
