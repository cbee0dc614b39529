// BatchIndex reads a WriteBatch together with a database.
//
// The index is a memtable for each column family that is read. The sequence of
// a change is its place in the batch, so an iterator does not see later ones.
// A read first adds what is new in the batch. If changes were removed from the
// batch after they were added here, the index begins again, and iterators keep
// the old memtables. A Get of a short batch needs no index: it scans the batch.
//
// All calls must be for the same WriteBatch, and in the process that opened the
// database. They throw what allocations and comparators throw.
// Threads: thread-compatible.
#ifndef LISSOM_DB_INDEXED_BATCH_INDEX_H_
#define LISSOM_DB_INDEXED_BATCH_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/db_core.h"
#include "db/family/family.h"
#include "db/memtable/memtable.h"
#include "lissom/column_family.h"
#include "lissom/iterator.h"
#include "lissom/options.h"
#include "lissom/pinned_value.h"
#include "lissom/write_batch.h"
#include "table/internal_key.h"
#include "util/ref_counted.h"

namespace lissom {

// Where a Get puts its value. One of the two is set.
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
  absl::StatusOr<std::unique_ptr<Iterator>> NewIterator(
      WriteBatch& batch, DbCore& core, const ReadOptions& options,
      const ColumnFamily& handle);

  size_t memory_bytes() const { return memory_bytes_; }
  void Clear();

 private:
  // A change of a family that was not read since. Its order may be unknown.
  struct Pending {
    uint32_t sequence = 0;
    uint32_t key_at = 0;  // In the batch.
    uint32_t key_size = 0;
    uint32_t value_at = 0;
    uint32_t value_size = 0;
    EntryKind kind = EntryKind::kPut;
  };
  struct Part {  // Of one family.
    Ref<Memtable> memtable = nullptr;
    std::vector<Pending> pending = {};
    size_t bytes = 0;  // Its share of memory_bytes_.
  };

  // Returns the memtable of the family. Null: the batch does not change it.
  absl::StatusOr<const Memtable*> Update(WriteBatch& batch,
                                         const Family& family);
  absl::Status AddNewChanges(std::string_view batch, const Family& family);
  void AddPending(std::string_view batch, const Family& family, Part& part);
  void Recount(Part& part);

  std::map<uint32_t, Part> parts_;
  uint64_t database_ = 0;  // Whose orders the memtables have.
  // How much of the batch was added.
  size_t bytes_ = 0;
  uint32_t count_ = 0;
  size_t memory_bytes_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_INDEXED_BATCH_INDEX_H_
