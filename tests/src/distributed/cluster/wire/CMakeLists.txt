lissom_test(element_budget_test DEPS lissom::cluster_frames lissom::cluster_proto)
lissom_test(frames_test DEPS lissom::cluster_frames lissom::cluster_proto)
lissom_test(bad_messages_test DEPS lissom::cluster_frames lissom::cluster_proto)
add_test(NAME src/distributed/cluster/wire/no_oneof_test
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/no_oneof_test.sh)
