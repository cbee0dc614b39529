// What a call of the kind Call::Kind::kList asks for, and what it gets. The
// keys of a database are in the order of their hash slots, then of their bytes.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_KEY_PAGE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_KEY_PAGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/record/strong_record.h"

namespace lissom::cluster {

inline constexpr uint16_t kMaxPageRecords = 1000;

// Both hash slots are of one partition.
struct PageRequest {
  HashSlot first_slot = 0;
  HashSlot last_slot = 0;
  uint16_t records = 0;  // How many each owner lists at most, from 1 on.
  // The caller will delete the keys. So the worker may delete all keys of these
  // hash slots itself, and list none (single_server_flush.h).
  bool deletes = false;

  bool operator==(const PageRequest&) const = default;
};

// A place in the order of the keys.
struct KeyPosition {
  HashSlot slot = 0;
  std::string key = {};  // Empty: the hash slot begins here.

  bool operator==(const KeyPosition&) const = default;
};

struct ListedKey {
  std::string key = {};
  ValueType type = ValueType::kString;
  // The owners disagree, so only a read can tell whether the key exists.
  bool is_unsure = false;
};

struct KeyPage {
  std::vector<ListedKey> keys = {};  // In order.
  size_t records = 0;                // With those of deleted and expired keys.
  // Where the next page begins. nullopt: the hash slots have no more keys.
  std::optional<KeyPosition> next = std::nullopt;
  // An owner has passed a record of another database.
  bool has_other_databases = false;
  size_t deleted = 0;  // PageRequest::deletes has deleted at least so many.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_KEY_PAGE_H_
