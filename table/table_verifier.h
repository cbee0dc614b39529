// VerifyTable reads a whole table and checks
// - the checksum and the structure of every block,
// - that the keys are in order, and in the blocks that the index says,
// - that the filter lets every key and prefix pass, and a point read finds it,
// - that the properties are true,
// - that a table of SstFileWriter keeps the rules for these (table/FORMAT.md),
// - that blocks fill the file, so no byte is left unchecked.
#ifndef LISSOM_TABLE_TABLE_VERIFIER_H_
#define LISSOM_TABLE_TABLE_VERIFIER_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "table/format/entry_counts.h"
#include "table/format/format.h"
#include "table/properties.h"
#include "table/table_iterator.h"
#include "table/table_range_deletes.h"

namespace lissom {

// What was read and verified when the table was opened.
struct OpenedTable {
  const TableIndex& index;
  const TableProperties& properties;
  const Footer& footer;
  const TableRangeDeletes& range_deletes;
  // Not 0: the properties count entries that are gone, and are not checked.
  uint64_t trimmed_bytes = 0;
  // Its range deletes were cut at its first key, so the properties are not
  // checked either. If it is also trimmed, its index may begin later.
  bool is_partial = false;
};

// See TableReader::Verify.
absl::StatusOr<EntryCounts> VerifyTable(
    const OpenedTable& table, const TableReadOptions& options,
    absl::FunctionRef<absl::Status()> may_go_on);

}  // namespace lissom

#endif  // LISSOM_TABLE_TABLE_VERIFIER_H_
