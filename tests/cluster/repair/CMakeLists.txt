lissom_test(anti_entropy_test DEPS lissom::cluster_worker lissom::cluster_frames COMPUTES)
