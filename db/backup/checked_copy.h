// CopyChecked copies a table and verifies the checksum of every block in the
// same pass. Blocks fill the file, so no byte is left unchecked. It neither
// decompresses blocks nor compares keys, so it needs no comparator, and is
// nearly as fast as a plain copy. It does the same with the records of a blob
// file.
#ifndef LISSOM_DB_BACKUP_CHECKED_COPY_H_
#define LISSOM_DB_BACKUP_CHECKED_COPY_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/open/data_files.h"
#include "lissom/file_system.h"

namespace lissom {

struct TableToCopy {
  const RandomAccessFile& file;
  const std::string& path;  // For errors.
  const DataFile& table;    // What the file should be.
};

// Appends the table to `copy`, and syncs and closes that. Null: it only
// verifies. Calls `may_go_on` for each MiB, and stops with its error.
// kDataLoss: the file is damaged, or is another table. Memory: a MiB and the
// largest block.
absl::Status CopyChecked(const TableToCopy& from, WritableFile* copy,
                         absl::FunctionRef<absl::Status()> may_go_on);

// Returns a hash of the first and the last bytes of the table. kDataLoss: the
// file has another size.
absl::StatusOr<uint64_t> HashOfEnds(const TableToCopy& from);

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_CHECKED_COPY_H_
