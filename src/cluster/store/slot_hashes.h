// SlotHashes keeps a hash for each hash slot of a worker: the XOR of the hashes
// of its records, of both databases. If two servers have the same hash, they
// have the same records in that hash slot. (It is the level of a Merkle tree
// that is kept.)
//
// After a start it counts the stored records, a piece at a time and in the
// order of their keys, while writes go on:
//
//     counted                        |  not counted yet
//     a write changes the hash       |  a write does not: it will be counted
//     -------------------------------+-------------------------------------
//                                  next_
//
// The hash of a hash slot is known when all of its records were counted.
//
// The hashes depend on a seed that clients do not know. Otherwise they could
// write different records whose hashes cancel out.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_STORE_SLOT_HASHES_H_
#define LISSOM_SRC_CLUSTER_STORE_SLOT_HASHES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "src/cluster/map/hash_slot.h"

namespace lissom::cluster {

// The records of a hash slot are divided by the hashes of their keys.
inline constexpr uint32_t kBucketsPerSlot = 256;

struct RecordHash {
  uint8_t bucket = 0;  // Of the key alone.
  uint64_t hash = 0;   // Of the key and the record.
};
// `record` is as it is stored. Its local byte does not count.
RecordHash HashRecord(uint64_t seed, std::string_view stored_key,
                      std::string_view record);

class SlotHashes {
 public:
  // Gets a stored entry. False: it wants no more.
  using Visitor =
      absl::FunctionRef<bool(std::string_view key, std::string_view value)>;
  // Shows what is stored and committed, in order, from the key `begin` on.
  using Visit =
      absl::FunctionRef<absl::Status(std::string_view begin, Visitor visitor)>;

  // Knows no hash.
  SlotHashes() = default;
  // `keeps`: whether the worker has this hash slot, and its server owns it. The
  // others are ignored.
  SlotHashes(uint64_t seed, std::function<bool(HashSlot)> keeps)
      : seed_(seed), keeps_(std::move(keeps)) {}

  uint64_t seed() const { return seed_; }

  // Counts about `max_bytes` more of the stored records. Errors: those of
  // `visit`. It may be called again then.
  absl::Status Count(size_t max_bytes, Visit visit);
  // Whether the hashes of all hash slots that it keeps are known.
  bool complete() const { return next_ == kEnd; }

  // A write was committed. `change` is the XOR of the hashes of the record
  // before it (0: there was none) and after it.
  void Change(std::string_view stored_key, uint64_t change);

  // 0: the hash slot has no records. nullopt: its hash is not known yet.
  std::optional<uint64_t> Of(HashSlot slot) const;

  struct SlotHash {
    HashSlot slot = 0;
    uint64_t hash = 0;
  };
  // Of the hash slots from `first` on and before `end` that have records.
  // nullopt: some of these hashes are not known yet.
  std::optional<std::vector<SlotHash>> Between(uint32_t first,
                                               uint32_t end) const;

 private:
  static constexpr char kEnd[] = "e";  // After all records.

  std::string PrefixOfNextKept(HashSlot after) const;

  uint64_t seed_ = 0;
  std::function<bool(HashSlot)> keeps_;
  absl::btree_map<HashSlot, uint64_t> hashes_;
  std::string next_ = "d";  // Records with lower stored keys were counted.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_STORE_SLOT_HASHES_H_
