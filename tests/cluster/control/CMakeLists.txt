lissom_test(heartbeats_test DEPS lissom::cluster_control)
lissom_test(map_consensus_test DEPS lissom::cluster_control)
lissom_test(map_keeper_test DEPS lissom::cluster_control)
lissom_test(scaler_test DEPS lissom::cluster_control)
