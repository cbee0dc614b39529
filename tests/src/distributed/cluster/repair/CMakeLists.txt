lissom_test(anti_entropy_test DEPS lissom::cluster_worker lissom::cluster_frames COMPUTES)
lissom_test(damage_repair_test DEPS lissom::cluster_worker lissom::cluster_frames COMPUTES)
