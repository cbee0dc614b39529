lissom_test(call_rules_test DEPS lissom::cluster_worker)
lissom_test(eventual_rules_test DEPS lissom::cluster_worker)
lissom_test(peers_test DEPS lissom::cluster_worker)
lissom_test(quorum_calls_test DEPS lissom::cluster_worker)
