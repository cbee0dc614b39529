// Store is what a worker keeps on disk: the records of both databases, and
// promised ballots. What a turn writes is gathered, seen by later reads of the
// turn, and written as one atomic, durable batch by Commit.
//
// It can also tell what a server has without sending it all: the hashes of
// hash slots and of records.
//
// Threads: thread-compatible; each worker has its own over the common database.
#ifndef LISSOM_SRC_CLUSTER_STORE_STORE_H_
#define LISSOM_SRC_CLUSTER_STORE_STORE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/cluster/map/map.h"
#include "src/cluster/record/strong_record.h"
#include "src/cluster/record/versions.h"
#include "src/cluster/store/slot_hashes.h"

namespace lissom::cluster {

class Store {
 public:
  // By stored key. nullopt: the key is deleted.
  using Changes = std::map<std::string, std::optional<std::string>>;
  // Ranges of stored keys: from the first one on, before the second one.
  using Ranges = std::map<std::string, std::string>;

  virtual ~Store() = default;

  // A stamp of zeros if there is no record. Errors: those of the database, and
  // those of DecodeStrongRecord.
  absl::StatusOr<StrongRecord> Get(std::string_view key);
  // Stores the record, unless there is one with the same stamp or a higher one.
  // Errors: those of Get, and then it has stored nothing.
  absl::Status Put(std::string_view key, const StrongRecord& record);

  // The same for the eventual database, but a copy replaces any other one.
  // StoredVersions() if there is none.
  absl::StatusOr<StoredVersions> GetVersions(std::string_view key);
  absl::Status PutVersions(std::string_view key, const StoredVersions& copy);
  absl::Status DeleteVersions(std::string_view key);

  struct SlotRange {
    uint32_t first = 0;
    uint32_t end = 0;  // The first hash slot that is not in it.
  };
  // The next committed key of the eventual database, in the order of hash slots
  // and keys. `after` is the last one that is known; nullopt: none is. Returns
  // nullopt at the end of `replicas`.
  absl::StatusOr<std::optional<std::string>> NextKey(
      const SlotRange& slots, const std::optional<std::string>& after);

  // Shows all committed records, by their stored keys, from `begin` on and
  // before `end`, until `visitor` returns false.
  absl::Status VisitRecords(std::string_view begin, std::string_view end,
                            SlotHashes::Visitor visitor) {
    return Scan(begin, end, visitor);
  }
  // Whether no record of these hash slots is committed.
  absl::StatusOr<bool> IsEmpty(const SlotRange& slots);
  enum class Fate { kDelete, kKeep, kStop };
  // Shows the same records as VisitRecords, and deletes those for which `judge`
  // returns kDelete. Neighbours are deleted with one change, however many they
  // are. Returns the stored key of the record at which kStop ended it; nullopt:
  // it came to `end`. After an error nothing is deleted.
  absl::StatusOr<std::optional<std::string>> DeleteRecords(
      std::string_view begin, std::string_view end,
      absl::FunctionRef<Fate(std::string_view stored_key,
                             std::string_view record)>
          judge);

  // The ballot that this server has promised for a partition; zeros: none.
  absl::StatusOr<Ballot> Promised(PartitionNumber partition);
  void Promise(PartitionNumber partition, const Ballot& ballot);

  // Writes what was put since the last Commit. After an error it is unknown
  // what is on disk: the worker must begin again, with a new Store.
  absl::Status Commit();

  // Begins to keep the hashes of hash slots; see SlotHashes. Requires: nothing
  // was put since the last Commit.
  void KeepHashes(uint64_t seed, std::function<bool(HashSlot)> keeps) {
    hashes_ = SlotHashes(seed, std::move(keeps));
  }
  // Reads about `max_bytes` more of the records, until hashes() is complete. It
  // may be called again after an error.
  absl::Status HashMore(size_t max_bytes);
  const SlotHashes& hashes() const { return hashes_; }

  struct Entry {
    std::string_view stored_key;
    std::string_view record;
    RecordHash hash;
  };
  // Shows the committed records of a hash slot, of both databases, in the order
  // of their stored keys, from `from` on, until `visitor` returns false.
  absl::Status Visit(HashSlot slot, std::string_view from,
                     absl::FunctionRef<bool(const Entry&)> visitor);

 protected:
  // nullopt: there is no such key.
  virtual absl::StatusOr<std::optional<std::string>> Read(
      const std::string& key) = 0;
  // Shows what is committed, in order, from the key `begin` on and before
  // `end`. What is behind `end` costs nothing. That matters when a server has
  // deleted many partitions: a search for the next record would read through
  // the tombstones of all that follow.
  virtual absl::Status Scan(std::string_view begin, std::string_view end,
                            SlotHashes::Visitor visitor) = 0;
  // Deletes the keys in `deleted`, and then makes the changes. Atomic and
  // durable.
  virtual absl::Status Write(const Ranges& deleted, const Changes& changes) = 0;

 private:
  // Neighbouring records.
  struct Run {
    // By stored key, with the hashes of the records.
    std::vector<std::pair<std::string, uint64_t>> records;
    std::string end;  // No other record is before this stored key.
  };

  // Returns what the key has become since the last Commit; nullptr: it has not
  // changed.
  const std::optional<std::string>* Changed(const std::string& key) const;
  absl::StatusOr<std::optional<std::string>> Find(const std::string& key);
  void DeleteRun(const Run& run);
  void AddRange(const std::string& begin, std::string end);
  // `before` is the present record. nullopt: there is none.
  void Replace(const std::string& stored_key,
               const std::optional<std::string>& before,
               std::optional<std::string> after);
  absl::Status ReplaceRecord(const std::string& stored_key,
                             std::optional<std::string> record);

  // Since the last Commit. Changes come after range deletes.
  Ranges deleted_;
  Changes changes_;
  // For hashes_, by stored key. A key may be there more than once.
  std::vector<std::pair<std::string, uint64_t>> hash_changes_;
  SlotHashes hashes_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_STORE_STORE_H_
