// How Get and iterators read a key that has many merge operands. Both first
// collect operands in an OperandRun, which is fastest for a few. If there are
// more, they drop it and call FoldLongChain. That begins at a value that an
// earlier read has left (fold_cache.h), and folds in steps
// (db/history/operand_chain.h).
#ifndef LISSOM_DB_READ_LONG_CHAIN_H_
#define LISSOM_DB_READ_LONG_CHAIN_H_

#include <cstddef>
#include <string_view>

#include "absl/status/statusor.h"
#include "db/history/operand_run.h"
#include "db/read/blob_reader.h"
#include "db/read/fold_cache.h"
#include "lissom/merge_operator.h"
#include "table/format/internal_key.h"
#include "table/internal_iterator.h"
#include "table/table_reader.h"
#include "util/threads/ref_counted.h"

namespace lissom {

inline constexpr size_t kMaxShortChain = 16;
// The memory for the operands of one step of a read.
inline constexpr size_t kReadStepBytes = size_t{1} << 20;

// May a read add another operand to `run`? If not, the chain is long.
inline bool HasRoom(const OperandRun& run) {
  return run.operands().size() < kMaxShortChain && run.bytes() < kReadStepBytes;
}

struct LongChain {
  InternalIterator& versions;  // Has all versions of the key.
  const KeyOrder& order;
  const BlobReader& blobs;    // Of the same View.
  std::string_view key;       // Must not point into `versions`.
  SequenceNumber newest = 0;  // The newest operand that the reader sees.
  // The newest range delete over the key that the reader sees. 0: there is
  // none, or `versions` marks the entries that are removed.
  SequenceNumber removed_by = 0;
  const MergeOperator* merge_operator = nullptr;  // As for OperandRun.
  FoldCache* cache = nullptr;                     // May be null.
};

// Returns the value of the key. Afterwards the next move of chain.versions must
// be a seek. Errors: those of the iterator, `blobs` and OperandRun::FoldOnto,
// and kDeadlineExceeded. Requires: the caller is in no epoch.
absl::StatusOr<Ref<const FoldedValue>> FoldLongChain(
    const LongChain& chain, const TableReadOptions& options);

}  // namespace lissom

#endif  // LISSOM_DB_READ_LONG_CHAIN_H_
