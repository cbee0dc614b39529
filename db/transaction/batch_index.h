// BatchIndex reads a WriteBatch together with a database.
//
// The index is a ChangeSet for each column family that is read, and an iterator
// has a copy of one. A read first takes back the changes that a rollback has
// removed from the batch, and adds the new ones. A Get of a short batch needs
// no index: it scans the batch.
//
// All calls must be for the same WriteBatch, and in the process that opened the
// database. They throw what allocations and comparators throw.
// Threads: thread-compatible.
#ifndef LISSOM_DB_TRANSACTION_BATCH_INDEX_H_
#define LISSOM_DB_TRANSACTION_BATCH_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/core/db_core.h"
#include "db/family/family.h"
#include "db/transaction/change_set.h"
#include "db/transaction/deleted_runs.h"
#include "db/transaction/key_changes.h"
#include "lissom/column_family.h"
#include "lissom/iterator.h"
#include "lissom/options.h"
#include "lissom/pinned_value.h"
#include "lissom/write_batch.h"
#include "table/format/internal_key.h"

namespace lissom {

// Where a Get puts its value. At most one of the two is set. With neither,
// it only says whether the key exists.
struct ValueOut {
  std::string* string = nullptr;
  PinnedValue* pinned = nullptr;
};

class BatchIndex {
 public:
  // As in IndexedBatch. The caller resets a PinnedValue after an error.
  absl::Status Get(WriteBatch& batch, const Family& family,
                   const ReadOptions& options, std::string_view key,
                   ValueOut out);
  // Does a Get for each key. The reads of the database overlap. Returns an
  // error that concerns all keys, or sets the status of each key. Requires: the
  // spans have the same length, and the values are empty.
  absl::Status MultiGet(WriteBatch& batch, const Family& family,
                        const ReadOptions& options,
                        std::span<const std::string_view> keys,
                        std::span<PinnedValue> values,
                        std::span<absl::Status> statuses);
  absl::StatusOr<std::unique_ptr<Iterator>> NewIterator(
      WriteBatch& batch, DbCore& core, const ReadOptions& options,
      const ColumnFamily& handle);

  size_t memory_bytes() const {
    return memory_bytes_ + places_.capacity() * sizeof(Place);
  }
  void Clear();

 private:
  // A change of a family that was not read since. Its order may be unknown.
  struct Pending {
    uint32_t key_at = 0;  // In the batch.
    uint32_t key_size = 0;
    uint32_t value_at = 0;
    uint32_t value_size = 0;
    EntryKind kind = EntryKind::kPut;
  };
  struct ReadState {  // What an iterator sees of the database.
    SequenceNumber sequence = 0;
    ExpiryTime time = 0;
    bool has_snapshot = false;
  };
  struct Part {  // Of one family.
    std::optional<ChangeSet> changes = std::nullopt;
    ChangeSet::History history = {};
    std::vector<Pending> pending = {};  // They are newer than `changes`.
    size_t bytes = 0;                   // Its share of memory_bytes_.
    std::shared_ptr<DeletedRuns> runs = nullptr;
    ReadState last_read = {};  // Of the last iterator that got `runs`.
  };
  struct Place {  // Of a change in the batch.
    uint32_t key_at = 0;
    uint32_t family = 0;
  };

  // Sets *changes to what the batch does to the key.
  absl::Status FindChanges(WriteBatch& batch, const Family& family,
                           std::string_view key, KeyChanges* changes);
  // Returns the changes of the family. Null: the batch has none.
  absl::StatusOr<const ChangeSet*> Update(WriteBatch& batch,
                                          const Family& family);
  // Returns the runs that hold for a new iterator. Null: it needs none.
  std::shared_ptr<DeletedRuns> RunsFor(const Family& family,
                                       const ReadState& read);
  void RollBackTo(size_t bytes);
  absl::Status AddNewChanges(std::string_view batch, const Family& family);
  void AddPending(std::string_view batch, const Family& family, Part& part);
  static void AddChange(const Family& family, EntryKind kind,
                        std::string_view key, std::string_view value,
                        Part& part);
  void Recount(Part& part);

  std::map<uint32_t, Part> parts_;
  uint64_t database_ = 0;   // Whose orders the sets have.
  uint64_t iterators_ = 0;  // How many were made.
  // How much of the batch was added.
  size_t bytes_ = 0;
  std::vector<Place> places_;
  size_t memory_bytes_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_BATCH_INDEX_H_
