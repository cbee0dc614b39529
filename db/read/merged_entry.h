// How an iterator finds the value of a key whose newest visible version is a
// merge operand. For Get see merged_lookup.h.
#ifndef LISSOM_DB_READ_MERGED_ENTRY_H_
#define LISSOM_DB_READ_MERGED_ENTRY_H_

#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/read/db_iterator.h"
#include "db/read/view.h"
#include "table/internal_iterator.h"
#include "table/table_reader.h"

namespace lissom {

struct MergedEntry {
  EntryCursor& versions;  // At the operand.
  std::string_view key;   // Must not point into `versions`.
  const IteratorCore& core;
  const View& view;
  const TableReadOptions& options;
  // If set, the caller seeks afterwards. Otherwise `versions` ends at an older
  // version of the key, or after the key.
  bool reverse = false;
  // `versions` shows entries that range deletes of the View have removed.
  bool shows_removed = false;
};

// Moves forward through the older versions, and sets *value. With a deadline it
// calls `step` for each of the first operands, and stops with its error. Other
// errors: those of FoldLongChain.
absl::Status FoldMergedEntry(const MergedEntry& entry,
                             absl::FunctionRef<absl::Status()> step,
                             std::string* value);

}  // namespace lissom

#endif  // LISSOM_DB_READ_MERGED_ENTRY_H_
