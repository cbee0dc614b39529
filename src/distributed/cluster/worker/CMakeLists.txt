# A worker and the seven folders of its parts. They are one library, because each batch of
# sources would compile the code for messages again.
lissom_library(cluster_worker
  SRCS message_check.cc worker.cc
    ../calls/call_rules.cc ../calls/client_calls.cc ../calls/eventual_rules.cc
    ../calls/leader_routes.cc ../calls/peers.cc ../calls/quorum_calls.cc ../calls/relay.cc
    ../calls/leader_watch.cc ../calls/token.cc
    ../eventual/copy_calls.cc ../eventual/quorum.cc ../eventual/version_calls.cc
    ../eventual/version_replica.cc
    ../keys/expirer.cc
    ../strong/call_group.cc ../strong/key_queue.cc ../strong/leader.cc ../strong/single_server_tombstones.cc
    ../strong/strong_replica.cc ../strong/succession.cc
  COLD forwarder.cc
    ../calls/growth.cc ../calls/listing.cc ../calls/waiting_puts.cc
    ../eventual/hinted_handoff.cc ../eventual/record_offers.cc
    ../keys/key_names.cc ../keys/key_pages.cc ../keys/key_walk.cc
    ../keys/single_server_flush.cc
    ../rebalance/removal.cc ../rebalance/transfer.cc
    ../repair/anti_entropy.cc ../repair/damage_repair.cc ../repair/exchange.cc
    ../repair/replica_check.cc
    ../strong/leader_inquiry.cc
    ../sweep/remains.cc ../sweep/sweep_coordinator.cc ../sweep/sweep_ledger.cc
    ../sweep/sweep_watch.cc ../sweep/sweeper.cc
  DEPS lissom::cluster_wire lissom::cluster_store)
