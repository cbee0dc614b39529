lissom_test(node_keys_test DEPS lissom::cluster_node THREADS)
lissom_test(node_test DEPS lissom::cluster_node ALONE THREADS)
lissom_test(slow_compactions_test DEPS lissom::cluster_node THREADS)
lissom_test(released_cluster_test DEPS lissom::cluster_node THREADS)
target_compile_definitions(src_distributed_cluster_node_released_cluster_test PRIVATE
  LISSOM_RELEASED_DATA="${PROJECT_SOURCE_DIR}/tests/testdata/released")
