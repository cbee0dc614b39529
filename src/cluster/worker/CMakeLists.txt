# A worker and the seven folders of its parts. They are one library, because each batch of
# sources would compile the code for messages again.
lissom_library(cluster_worker
  SRCS
    ../calls/client_calls.cc ../calls/command.cc ../calls/eventual_command.cc
    ../calls/leader_routes.cc ../calls/relay.cc ../strong/succession.cc
    ../calls/peers.cc ../calls/quorum_calls.cc
    ../calls/token.cc ../strong/call_group.cc ../strong/key_queue.cc
    ../strong/leader.cc ../strong/lone_tombstones.cc ../strong/strong_replica.cc
    ../eventual/quorum.cc
    ../eventual/copy_calls.cc ../eventual/version_calls.cc ../eventual/version_replica.cc
    ../keyspace/expirer.cc
    message_check.cc worker.cc
  COLD
    ../calls/listing.cc ../strong/leader_inquiry.cc
    ../eventual/hinted_handoff.cc
    ../keyspace/key_names.cc ../keyspace/key_pages.cc ../keyspace/key_walk.cc ../keyspace/lone_flush.cc
    ../rebalance/removal.cc ../rebalance/transfer.cc
    ../repair/damage_repair.cc ../repair/replica_check.cc forwarder.cc
    ../repair/anti_entropy.cc ../repair/exchange.cc
    ../sweep/remains.cc ../sweep/sweep_coordinator.cc ../sweep/sweep_ledger.cc
    ../sweep/sweep_watch.cc ../sweep/sweeper.cc
  DEPS lissom::cluster_wire lissom::cluster_store)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # With -O3 GCC 12 sees it in messages that are moved (std::variant's).
  target_compile_options(lissom_cluster_worker PRIVATE -Wno-maybe-uninitialized)
endif()
