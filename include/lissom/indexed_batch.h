// IndexedBatch is a WriteBatch that can be read together with a database. A
// read answers as if the batch had been written on top of the database's
// current state, or of ReadOptions::snapshot. DB::Write applies it like any
// other batch; it takes no locks and finds no conflicts (lissom/transaction.h).
//
//   lissom::IndexedBatch batch;
//   batch.DeleteRange("a", "m");
//   batch.Put("b", "new");
//   auto it = batch.NewIterator(*db);  // "b", then the keys from "m" on.
//
// A read first adds the new changes to an index, which has a copy of them.
// Errors: those of DB::Get and of WriteBatch::Validate, and kInvalidArgument if
// the batch has column families of another database.
// Thread-compatible, and a read counts as a change of the object.
//
// What reads cost:
// - Reading a batch of more than 16 changes, or iterating over any, builds an
//   index. It holds a copy of each change plus about 150 bytes. Adding a change
//   or rolling one back then costs O(log n).
// - An iterator steps over each expired put of the batch, and over each key
//   that the batch removes with Delete. Later iterators pass such deleted keys
//   with one seek. They must step again after a delete was rolled back, after a
//   write to the database unless they read a snapshot, and in a read-only
//   database.
// - A read merges all operands that the batch has for its key, unless
//   PartialMerge combines them into a short one.
#ifndef LISSOM_INDEXED_BATCH_H_
#define LISSOM_INDEXED_BATCH_H_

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
  IndexedBatch();  // Makes an empty batch.
  ~IndexedBatch();
  // Copies the changes of `other`, or takes them.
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

  // Returns an iterator over `db` and the batch, never null. It shows the batch
  // as it is now, also after Refresh, and may outlive it.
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
