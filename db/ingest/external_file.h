// An external file is a table that SstFileWriter has written. Its range deletes
// have the sequence 1. Its entries have the sequence 2, and each key is there
// once. (If it has only range deletes, its one entry has the sequence 1.) So
// the range deletes never remove the file's own entries, by the same rule as in
// any other table. AssignSequence moves both sequences when it is ingested.
//
// A program that loads RocksDB's TtlDB appends a write time to each value: the
// seconds since 1970 as a fixed32. An ingestion into a TtlDB requires and
// removes these bytes if the file has TableProperties::has_write_times. Every
// new file of a user has it. Older files without it keep their whole values.
#ifndef LISSOM_DB_INGEST_EXTERNAL_FILE_H_
#define LISSOM_DB_INGEST_EXTERNAL_FILE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/data_files/table_check.h"
#include "db/data_files/table_file.h"
#include "lissom/file_system.h"
#include "lissom/sst_file.h"
#include "table/format/internal_key.h"

namespace lissom {

// Checks every byte of the file. Returns what the manifest has to say of it,
// without number, family, creation time, covers and AssignSequence. Its ends
// are its first and last key, not shortened ones. Calls `may_go_on` before each
// block, and stops with its error.
// kInvalidArgument: there is no such file, it is not a finished table, it is
// the table of a database, or it has another order. kDataLoss: it is damaged or
// not sorted. kUnimplemented: it has a newer format. `has_expiry`: it is a
// result of RewriteExternalFile with an expiry.
absl::StatusOr<TableMetadata> CheckExternalFile(
    FileSystem& file_system, const std::string& path, const KeyOrder& order,
    absl::FunctionRef<absl::Status()> may_go_on, bool has_expiry = false);

// When the puts of a rewritten file expire.
struct PutExpiry {
  ExpiryTime time = 0;  // 0: never.
  // If this is set, `time` is ignored. Each value loses its write time, and
  // expires this long after it. Zero: never.
  std::optional<absl::Duration> after_write_time = std::nullopt;

  bool changes_puts() const {
    return time != 0 || after_write_time.has_value();
  }
};

// As SstFileWriter::Create. `is_users`: the file is not one of a database.
absl::StatusOr<std::unique_ptr<SstFileWriter>> CreateExternalFile(
    const Options& options, const std::string& path, PutExpiry expiry,
    bool is_users = false);

// How RewriteExternalFile writes.
struct RewriteTerms {
  const Options& options;
  PutExpiry expiry = {};
  // A new file begins when the last one has this size.
  uint64_t piece_bytes = UINT64_MAX;
  // kResourceExhausted if the new files have more together.
  uint64_t max_bytes = UINT64_MAX;
  absl::FunctionRef<absl::StatusOr<std::string>()> next_path;
  absl::FunctionRef<absl::Status()> may_go_on;
};

// Checks the external file `from`, and writes its changes to new ones that do
// not overlap, in the order of their keys. Returns the result of the check. The
// errors are those of both functions above; finished files then stay.
absl::StatusOr<TableMetadata> RewriteExternalFile(const std::string& from,
                                                  const RewriteTerms& terms);

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_EXTERNAL_FILE_H_
