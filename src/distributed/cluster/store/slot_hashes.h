// SlotHashes keeps a hash for each hash slot of a worker: the XOR of the hashes
// of its records in all databases. If two servers have the same hash, they
// have the same records in that hash slot. This is the only level of the Merkle
// tree that is kept in memory.
//
// After a start it counts the stored records, which means that it adds them to
// the hashes. It does so a piece at a time, in key order, while writes go on:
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
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_SLOT_HASHES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_SLOT_HASHES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "src/distributed/cluster/map/hash_slot.h"

namespace lissom::cluster {

// The records of a hash slot are divided into buckets by their keys' hashes.
inline constexpr uint32_t kBucketsPerSlot = 256;

struct RecordHash {
  uint8_t bucket = 0;  // Of the key alone.
  uint64_t hash = 0;   // Of the key and the record.
};
// `record` is the stored form. Its local byte is not hashed.
RecordHash HashRecord(uint64_t seed, std::string_view stored_key,
                      std::string_view record);

// Whether a read has failed because of a damaged file or a bad sector, so that
// it will probably fail again.
bool IsUnreadable(const absl::Status& error);

class SlotHashes {
 public:
  // Is called with a stored entry. Returns false to stop the scan.
  using Visitor =
      absl::FunctionRef<bool(std::string_view key, std::string_view value)>;
  // Calls `visitor` for the committed entries, in order, from the key `begin`.
  using Visit =
      absl::FunctionRef<absl::Status(std::string_view begin, Visitor visitor)>;

  // An object made this way knows no hashes.
  SlotHashes() = default;
  // `keeps` returns whether the worker has a hash slot, and its server owns it.
  // Other hash slots are ignored.
  SlotHashes(uint64_t seed, std::function<bool(HashSlot)> keeps)
      : seed_(seed), keeps_(std::move(keeps)) {}

  uint64_t seed() const { return seed_; }
  bool keeps_any() const { return keeps_ != nullptr; }

  // Counts about `max_bytes` more of the stored records. Errors: those of
  // `visit`. Count may be called again after an error. If the error shows
  // damage, that call continues behind the hash slot, which is unreadable.
  absl::Status Count(size_t max_bytes, Visit visit);
  // Whether the hashes of all hash slots that it keeps are known.
  bool complete() const { return next_ == kEnd; }

  // A write was committed. `change` is the XOR of the hashes of the record
  // before it (0: there was none) and after it.
  void Change(std::string_view stored_key, uint64_t change);

  // A write was committed that has deleted all records in [first, end).
  void Empty(uint32_t first, uint32_t end);

  // The hash slots whose hashes are wrong, because records could not be read.
  const std::set<HashSlot>& unreadable() const { return unreadable_; }
  void NoteUnreadable(HashSlot slot);
  // The hash slot could be read again, and has this hash. Requires: complete().
  void Correct(HashSlot slot, uint64_t hash);

  // Returns 0 if the hash slot has no records, nullopt if its hash is not known
  // yet.
  std::optional<uint64_t> Of(HashSlot slot) const;

  struct SlotHash {
    HashSlot slot = 0;
    uint64_t hash = 0;
  };
  // Returns the hashes of the hash slots in [first, end) that have records, or
  // nullopt if some of these hashes are not known yet.
  std::optional<std::vector<SlotHash>> Between(uint32_t first,
                                               uint32_t end) const;

 private:
  static constexpr char kEnd[] = "e";  // After all records.

  std::string PrefixOfNextKept(HashSlot after) const;

  uint64_t seed_ = 0;
  std::function<bool(HashSlot)> keeps_;
  absl::btree_map<HashSlot, uint64_t> hashes_;
  std::set<HashSlot> unreadable_;
  std::string next_ = "d";  // Records with lower stored keys were counted.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_SLOT_HASHES_H_
