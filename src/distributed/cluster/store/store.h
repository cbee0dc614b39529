// Store is what a worker keeps on disk: the records of all databases, and
// promised ballots. The writes of a turn are buffered, and later reads of that
// turn see them. Commit writes them as one atomic, durable batch.
//
// Store also provides hashes of hash slots and of records, so that servers can
// find differences without sending the data.
//
// It keeps an index of the strong records by their expiry, in the same batches
// as the records. The index is local: it is neither hashed nor sent. It lacks
// no entry, but an entry may outlive a record that was damaged or cleared.
//
// Threads: thread-compatible; each worker has its own over the shared database.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_STORE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_STORE_H_

#include <bit>
#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/record/database.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/cluster/record/versions.h"
#include "src/distributed/cluster/store/expiry_schedule.h"
#include "src/distributed/cluster/store/slot_hashes.h"
#include "util/coding.h"

namespace lissom::cluster {

// Returns the time under which the index by expiry has a record; nullopt: it is
// not there, or the record is damaged.
std::optional<uint64_t> IndexedExpiry(std::string_view stored_key,
                                      std::optional<std::string_view> record);

class Store {
 public:
  // The order of bytes. The first eight, with the hash slot, mostly decide.
  struct KeyLess {
    bool operator()(const std::string& a, const std::string& b) const {
      if (a.size() < 8 || b.size() < 8) return a < b;
      const uint64_t head_a = std::byteswap(DecodeFixed64(a.data()));
      const uint64_t head_b = std::byteswap(DecodeFixed64(b.data()));
      return head_a != head_b ? head_a < head_b : a < b;
    }
  };
  // By stored key. nullopt: the key is deleted.
  using Changes = std::map<std::string, std::optional<std::string>, KeyLess>;
  // Ranges [begin, end) of stored keys, as a map from begin to end.
  using Ranges = std::map<std::string, std::string>;

  virtual ~Store() = default;

  // Returns a record with a zero stamp if the key has none. Errors: those of
  // the database and of DecodeStrongRecord.
  absl::StatusOr<StrongRecord> Get(std::string_view key,
                                   Database database = Database::kStrong);
  // Stores the record, unless there is one with the same stamp or a higher one.
  // Errors: those of Get. After an error nothing is stored.
  absl::Status Put(std::string_view key, const StrongRecord& record,
                   Database database = Database::kStrong);

  // A strong record that was read in order to be replaced.
  class Loaded {
   public:
    Loaded() = default;
    Loaded(const Loaded&) = delete;
    Loaded& operator=(const Loaded&) = delete;

    // It has a zero stamp if the key has no record. It points into this object.
    const StrongRecordView& record() const { return record_; }
    bool is_stored() const { return bytes_.has_value(); }

   private:
    friend class Store;

    std::string stored_key_;
    std::optional<std::string> bytes_;
    StrongRecordView record_;
  };
  // Like Get. After an error `loaded` must not be used.
  absl::Status Load(std::string_view key, Database database, Loaded* loaded);
  // These replace the record, whatever the stamps are, or remove it without a
  // tombstone. They read nothing. Requires: the key has not changed since Load,
  // so at most one of them follows each Load.
  void Overwrite(Loaded* loaded, const StrongRecord& record);
  void Erase(Loaded* loaded);

  // Says which records are about to be read, in this order. Reading them
  // together is faster, if they are in memory. It changes no result.
  static constexpr size_t kMaxReadAhead = 32;
  void ReadAhead(std::span<std::string> stored_keys);

  // Get and Put for the eventual database, but PutVersions always replaces the
  // stored copy. GetVersions returns StoredVersions() if there is no copy.
  absl::StatusOr<StoredVersions> GetVersions(std::string_view key);
  absl::Status PutVersions(std::string_view key, const StoredVersions& copy);
  absl::Status DeleteVersions(std::string_view key);

  // The stored keys of records whose reads have failed with kDataLoss, and that
  // were not replaced since. It keeps a limited number, and only in memory.
  const std::set<std::string>& damaged() const { return damaged_; }
  // Stores `record`, which is encoded, in place of a damaged one. Requires:
  // `stored_key` is in damaged().
  void ReplaceDamaged(const std::string& stored_key, std::string record);
  // Reads an unreadable hash slot again. If that succeeds, its hash is right
  // again.
  void Recount(HashSlot slot);

  struct SlotRange {
    uint32_t first = 0;
    uint32_t end = 0;  // The first hash slot that is not in it.
  };
  // Returns the next committed key of the eventual database after `after`, in
  // the order of hash slots and keys, or the first key if `after` is nullopt.
  // Returns nullopt at the end of `slots`.
  absl::StatusOr<std::optional<std::string>> NextKey(
      const SlotRange& slots, const std::optional<std::string>& after);

  // Calls `visitor` for each committed record with a stored key in [begin,
  // end), until it returns false.
  absl::Status VisitRecords(std::string_view begin, std::string_view end,
                            SlotHashes::Visitor visitor) {
    return Scan(begin, end, visitor);
  }
  // Whether no record of these hash slots is committed.
  absl::StatusOr<bool> IsEmpty(const SlotRange& slots);
  enum class Fate { kDelete, kKeep, kStop };
  // Visits the same records as VisitRecords, and deletes those for which
  // `judge` returns kDelete. One change deletes any number of adjacent records.
  // Returns the stored key for which `judge` returned kStop, or nullopt if the
  // scan reached `end`. After an error nothing is deleted.
  absl::StatusOr<std::optional<std::string>> DeleteRecords(
      std::string_view begin, std::string_view end,
      absl::FunctionRef<Fate(std::string_view stored_key,
                             std::string_view record)>
          judge);

  struct Cleared {
    bool has_deleted = false;
    bool has_other_databases = false;
  };
  // Deletes all records of a database in these hash slots, and reads only one
  // for each hash slot and database. The listener is not called. Returns
  // nullopt and does nothing if records there have changed since the last
  // Commit or cannot be read, or if the hashes could not be kept.
  std::optional<Cleared> Clear(const SlotRange& slots, Database database);

  // Returns the stored form of a record; nullopt: there is none.
  absl::StatusOr<std::optional<std::string>> GetStored(
      const std::string& stored_key) {
    return Find(stored_key);
  }
  // `listener` is called for each record that is put, and with an empty record
  // for DeleteVersions and Erase. Null: there is none.
  using Listener =
      std::function<void(std::string_view stored_key, std::string_view record)>;
  void OnStored(Listener listener) { on_stored_ = std::move(listener); }
  // Replaces `present`, which GetStored has returned, with what a sweep leaves
  // of it. The listener is not called.
  void Shrink(const std::string& stored_key, const std::string& present,
              std::optional<std::string> remains);
  // The next Commit makes all earlier ones durable, even in a store that does
  // not sync each of them.
  void SyncAtCommit() { must_sync_ = true; }

  // Commit notes the new entries of the index by expiry there. VisitRecords
  // reads the index.
  ExpirySchedule& expiries() { return expiries_; }
  // Deletes an entry whose record no longer has that expiry.
  void DeleteExpiryEntry(std::string entry) {
    changes_.insert_or_assign(std::move(entry), std::nullopt);
  }

  // Returns the ballot that this server has promised for a partition, or zeros.
  absl::StatusOr<Ballot> Promised(PartitionNumber partition);
  void Promise(PartitionNumber partition, const Ballot& ballot);

  // Rule T8: the eventual tombstones of the partition that a sweep may have
  // removed are older than this time. 0: there are none, or it is unreadable.
  uint64_t SweptBefore(PartitionNumber partition);
  // No effect if `time_ms` is not later than SweptBefore.
  void NoteSweptBefore(PartitionNumber partition, uint64_t time_ms);

  // Returns by how many bytes the records have shrunk since the last call, also
  // by being deleted. Shrink does not count: a sweep has its own compactions.
  uint64_t TakeFreedBytes() { return std::exchange(freed_bytes_, 0); }

  // Whether Commit has anything to do.
  bool has_changes() const {
    return must_sync_ || !changes_.empty() || !deleted_.empty();
  }
  // The size of the records that were put since the last Commit.
  size_t uncommitted_bytes() const { return uncommitted_bytes_; }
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
  // Calls `visitor` for the committed records of a hash slot in all databases,
  // in the order of their stored keys, from `from` on, until it returns false.
  absl::Status Visit(HashSlot slot, std::string_view from,
                     absl::FunctionRef<bool(const Entry&)> visitor);

 protected:
  // nullopt: there is no such key.
  virtual absl::StatusOr<std::optional<std::string>> Read(
      const std::string& key) = 0;
  // Calls `take` in order for those of `keys` that are small and cheap to read,
  // with the index and the result of Read.
  using Taker =
      absl::FunctionRef<void(size_t, std::optional<std::string_view>)>;
  virtual void ReadCached(std::span<const std::string> /*keys*/,
                          Taker /*take*/) {}
  // Calls `visitor` for the committed entries in [begin, end), in order.
  // Entries after `end` must cost nothing. Otherwise, once a server has deleted
  // many partitions, a search for the next record would read the tombstones of
  // all following partitions.
  virtual absl::Status Scan(std::string_view begin, std::string_view end,
                            SlotHashes::Visitor visitor) = 0;
  // Deletes the keys in `deleted`, and then makes the changes. Atomic and
  // durable.
  virtual absl::Status Write(const Ranges& deleted, const Changes& changes) = 0;
  // For stores whose Write is not durable at once.
  virtual absl::Status Sync() { return absl::OkStatus(); }

 private:
  // Adjacent records.
  struct Run {
    struct Record {
      std::string stored_key = {};
      uint64_t hash = 0;
      std::optional<uint64_t> expiry_ms = std::nullopt;
      size_t bytes = 0;  // With the key.
    };
    std::vector<Record> records;
    std::string end;  // No other record lies between the run and this key.
  };

  // Returns the key's new value, or nullptr if the key has not changed since
  // the last Commit.
  const std::optional<std::string>* Changed(const std::string& key) const;
  absl::StatusOr<std::optional<std::string>> Find(const std::string& key);
  // Updates damaged_ with the result of reading and decoding a record.
  void NoteRead(const std::string& stored_key, const absl::Status& read);
  void DeleteRun(Run* run);
  void AddRange(const std::string& begin, std::string end);
  // `before` is the present record. nullopt: there is none. Replace does not
  // change the index; ReplaceAndIndex finds the expiries in the records.
  void Replace(std::string stored_key, const std::optional<std::string>& before,
               std::optional<std::string> after);
  void ReplaceAndIndex(std::string stored_key,
                       const std::optional<std::string>& before,
                       std::optional<std::string> after);
  void MoveExpiry(std::string_view stored_key,
                  const std::optional<uint64_t>& before,
                  const std::optional<uint64_t>& after);
  absl::Status ReplaceRecord(const std::string& stored_key,
                             std::optional<std::string> record);

  // Committed records from ReadAhead, until the next Commit. Those before
  // next_ahead_ are used up.
  std::vector<std::pair<std::string, std::optional<std::string>>> ahead_;
  size_t next_ahead_ = 0;
  // The writes since the last Commit. changes_ is applied after deleted_.
  Ranges deleted_;
  Changes changes_;
  // What Commit applies to hashes_, by stored key. A key may occur repeatedly.
  // The keys point into changes_ and keys_in_ranges_.
  std::vector<std::pair<std::string_view, uint64_t>> hash_changes_;
  std::forward_list<std::string> keys_in_ranges_;  // The records in deleted_.
  std::vector<SlotRange> emptied_;  // Their hashes become 0 before that.
  size_t uncommitted_bytes_ = 0;
  ExpirySchedule expiries_;
  SlotHashes hashes_;
  Listener on_stored_;
  bool must_sync_ = false;
  uint64_t freed_bytes_ = 0;
  std::set<std::string> damaged_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_STORE_H_
