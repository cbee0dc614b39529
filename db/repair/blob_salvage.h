// BlobSalvage finds the blob files that are damaged or missing, and saves their
// good values.
//
// Whole files stay, and the new tables refer to them. Any other file leaves the
// database. So each table that refers to it is written again, with the values
// that can still be read in place of their references. Each record has its own
// checksum, so damage costs only the values that it has hit.
//
// Threads: thread-compatible. It only reads, and keeps one file open.
#ifndef LISSOM_DB_REPAIR_BLOB_SALVAGE_H_
#define LISSOM_DB_REPAIR_BLOB_SALVAGE_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/data_files/blob_format.h"
#include "db/repair/repair_job.h"
#include "util/memory/page_buffer.h"

namespace lissom {

class BlobSalvage {
 public:
  explicit BlobSalvage(const RepairJob& job) : job_(job) {}

  // Are all blob files of the table whole? Reads every byte of those that it
  // has not seen before.
  absl::StatusOr<bool> AreWhole(const TableMetadata& table);

  // `key` and `value` are a kBlobReference of `table`. If its file is not
  // whole, they become a put of the value, which lives until the next call.
  // kDataLoss: the value is lost, and both are unchanged.
  absl::Status Rescue(const TableMetadata& table, InternalKeyView& key,
                      std::string_view& value);

 private:
  absl::StatusOr<bool> IsWhole(const BlobFileInfo& info);
  // The result is valid until the next call.
  absl::StatusOr<BlobSource> Open(const BlobFileInfo& info);

  const RepairJob& job_;
  // By all that a table says of the file: a foreign table may say other things.
  std::map<std::array<uint64_t, 4>, bool> is_whole_;
  std::string path_;
  std::unique_ptr<RandomAccessFile> file_;  // Of path_, or null.
  PageBuffer record_;
  std::string value_;
};

}  // namespace lissom

#endif  // LISSOM_DB_REPAIR_BLOB_SALVAGE_H_
