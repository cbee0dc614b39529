// IndexedBatch is a WriteBatch that can be read together with a database. Reads
// return what they would if the batch had been written on top of the database's
// current state, or on top of ReadOptions::snapshot. DB::Write applies it like
// any other batch. Unlike a transaction (lissom/transaction.h), it takes no
// locks and detects no conflicts.
//
//   lissom::IndexedBatch batch;
//   batch.DeleteRange("a", "m");
//   batch.Put("b", "new");
//   auto it = batch.NewIterator(*db);  // "b", then the keys from "m" on.
//
// A read first adds any new changes to an index, which holds a copy of them.
// Errors: reads return the same errors as DB::Get and WriteBatch::Validate, and
// kInvalidArgument if the batch uses column families of another database.
// Threads: thread-compatible. A read counts as a modification of the object.
//
// The cost of reads:
// - Reading a batch of more than 16 changes, or iterating over a batch of any
//   size, builds the index. It takes about 150 bytes per change in addition to
//   the copy. Adding a change or rolling one back then costs O(log n).
// - An iterator steps over each expired put in the batch, and over each key
//   that the batch removes with Delete. Later iterators skip such deleted keys
//   with a single seek. They have to step over them again after a delete was
//   rolled back, after a write to the database (unless they read a snapshot),
//   and in a read-only database.
// - A read merges all operands that the batch has for its key, unless
//   PartialMerge combines them into one short operand.
#ifndef LISSOM_INDEXED_BATCH_H_
#define LISSOM_INDEXED_BATCH_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "lissom/column_family.h"
#include "lissom/export.h"
#include "lissom/iterator.h"
#include "lissom/options.h"
#include "lissom/pinned_value.h"
#include "lissom/write_batch.h"

namespace lissom {

class DB;

class LISSOM_EXPORT IndexedBatch final : public WriteBatch {
 public:
  IndexedBatch();  // Creates an empty batch.
  ~IndexedBatch();
  // Copies or moves the changes of `other`.
  IndexedBatch(const IndexedBatch& other);
  IndexedBatch& operator=(const IndexedBatch& other);
  IndexedBatch(IndexedBatch&& other) noexcept;
  IndexedBatch& operator=(IndexedBatch&& other) noexcept;

  // Reads a key as DB::Get would after the batch had been written to `db`.
  absl::Status Get(DB& db, const ReadOptions& options, std::string_view key,
                   std::string* value);
  absl::Status Get(DB& db, const ReadOptions& options, std::string_view key,
                   PinnedValue* value);
  absl::Status Get(DB& db, const ReadOptions& options,
                   const ColumnFamily& family, std::string_view key,
                   std::string* value);
  absl::Status Get(DB& db, const ReadOptions& options,
                   const ColumnFamily& family, std::string_view key,
                   PinnedValue* value);
  absl::Status Get(DB& db, const ReadOptions& options, std::string_view key,
                   std::nullptr_t) {
    return Get(db, options, key, static_cast<std::string*>(nullptr));
  }
  absl::Status Get(DB& db, const ReadOptions& options,
                   const ColumnFamily& family, std::string_view key,
                   std::nullptr_t) {
    return Get(db, options, family, key, static_cast<std::string*>(nullptr));
  }

  // Returns an iterator over `db` and the batch; the result is never null. The
  // iterator sees the batch as it is now, even after Refresh, and may outlive
  // the batch.
  std::unique_ptr<Iterator> NewIterator(DB& db,
                                        const ReadOptions& options = {});
  std::unique_ptr<Iterator> NewIterator(DB& db, const ReadOptions& options,
                                        const ColumnFamily& family);

 private:
  struct State;
  State& state();

  std::unique_ptr<State> state_;  // Null before the first read.
};

}  // namespace lissom

#endif  // LISSOM_INDEXED_BATCH_H_
