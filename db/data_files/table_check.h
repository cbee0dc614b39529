// Functions for a table file that no manifest describes: one that is to be
// ingested, or one of a database that is being repaired.
//
// Errors: kDataLoss with the file and the offset if it is missing, damaged or
//   not a table; kUnimplemented if it has a newer format; I/O errors.
#ifndef LISSOM_DB_DATA_FILES_TABLE_CHECK_H_
#define LISSOM_DB_DATA_FILES_TABLE_CHECK_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/data_files/table_file.h"
#include "lissom/file_system.h"
#include "table/properties.h"
#include "util/file_id.h"

namespace lissom {

// How a check reads a file from its start to its end.
inline constexpr TableReadOptions kWholeTable = {
    .fill_cache = false,
    .readahead_bytes = size_t{256} << 10,
    .io = {.kind = IoContext::Kind::kTable,
           .priority = IoContext::Priority::kCompaction}};

// What a table says about itself.
struct TableIdentity {
  FileId id;
  uint64_t size = 0;
  TableProperties properties = {};
};

// Reads the footer and the properties, and verifies their checksums.
absl::StatusOr<TableIdentity> ReadTableIdentity(FileSystem& file_system,
                                                const std::string& path);

// Reads every byte of the table and checks it (table/table_verifier.h). Returns
// what a manifest would say of it, without number, creation time, covers and
// expiry_due.
// Calls `may_go_on` before each block, and stops with its error.
// kInvalidArgument: the table has another order.
absl::StatusOr<TableMetadata> CheckTableFile(
    FileSystem& file_system, const std::string& path, const KeyOrder& order,
    const TableIdentity& identity, absl::FunctionRef<absl::Status()> may_go_on);

// How many sequences a table of SstFileWriter takes: two if it has both entries
// and range deletes, else one.
inline uint64_t SequencesOf(const TableMetadata& table) {
  return table.largest_sequence - table.smallest_sequence + 1;
}

// Moves the sequences of such a table so that its largest one is `sequence`.
// The file does not change. Requires: sequence >= SequencesOf(*table).
void AssignSequence(SequenceNumber sequence, TableMetadata* table);

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_TABLE_CHECK_H_
