# The check that release 0.2.0 can read a message. The simulator uses it, too.
lissom_library(cluster_first_level SRCS first_level.cc DEPS lissom::cluster_frames)
target_link_libraries(lissom_cluster_first_level PRIVATE lissom::cluster_proto)

lissom_test(element_budget_test DEPS lissom::cluster_frames lissom::cluster_proto)
lissom_test(frames_test DEPS lissom::cluster_first_level lissom::cluster_proto)
lissom_test(bad_messages_test DEPS lissom::cluster_frames lissom::cluster_proto)
lissom_test(first_level_test DEPS lissom::cluster_first_level)
