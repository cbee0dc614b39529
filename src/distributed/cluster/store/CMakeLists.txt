lissom_library(cluster_store
  SRCS db_store.cc expiry_schedule.cc large_keys.cc slot_hashes.cc store.cc stored_keys.cc
  COLD key_estimate.cc numbers.cc outside_change.cc stored_map.cc
  DEPS lissom::cluster_map lissom::cluster_record lissom::db absl::flat_hash_map)
