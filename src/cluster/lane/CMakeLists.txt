lissom_library(cluster_lane
  SRCS client_calls.cc command.cc copy_calls.cc eventual_command.cc holder.cc lane.cc
    message_check.cc peers.cc quorum_calls.cc replica.cc version_calls.cc version_replica.cc
  COLD comparison.cc hand_over.cc listing.cc removal.cc sync.cc transfer.cc
  DEPS lissom::cluster_wire lissom::cluster_store)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # With -O3 GCC 12 sees it in messages that are moved (std::variant's).
  target_compile_options(lissom_cluster_lane PRIVATE -Wno-maybe-uninitialized)
endif()
