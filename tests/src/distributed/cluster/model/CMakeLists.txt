# Searches over the rules themselves. The first two run without the code of
# src/distributed/cluster, the others over its records.
lissom_test(ballot_model_test DEPS lissom::util COMPUTES)
lissom_test(ownership_model_test DEPS lissom::util COMPUTES)
lissom_test(plain_sets_model_test DEPS lissom::cluster_record COMPUTES)
lissom_test(version_model_test DEPS lissom::cluster_record COMPUTES)
