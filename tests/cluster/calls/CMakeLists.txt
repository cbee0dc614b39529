lissom_test(command_test DEPS lissom::cluster_worker)
lissom_test(eventual_command_test DEPS lissom::cluster_worker)
lissom_test(peers_test DEPS lissom::cluster_worker)
lissom_test(quorum_calls_test DEPS lissom::cluster_worker)
