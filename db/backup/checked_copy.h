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

inline constexpr IoContext kCheckpointIo = {
    .kind = IoContext::Kind::kTable,
    .priority = IoContext::Priority::kCompaction};

struct TableToCopy {
  const RandomAccessFile& file;
  const std::string& path;  // For errors.
  const DataFile& table;    // What the file should be.
};

// Appends the table to `copy`, and syncs and closes that. Null: it only
// verifies. Calls `may_go_on` for each MiB, and stops with its error.
// kDataLoss: the file is corrupt, or is another table. Memory: a MiB and the
// largest block.
absl::Status CopyChecked(const TableToCopy& from, WritableFile* copy,
                         absl::FunctionRef<absl::Status()> may_go_on);

// Creates the file `to` with the first `size` bytes of `file`, and syncs it. It
// is for files that the caller verifies afterwards, or that may be corrupt.
// `from` is the name of `file` in errors.
absl::Status CopyUnchecked(const RandomAccessFile& file,
                           const std::string& from, uint64_t size,
                           FileSystem& files, const std::string& to,
                           absl::FunctionRef<absl::Status()> may_go_on);

// kDataLoss: the file at `path` does not have the size and the id of `data`.
absl::Status CheckIdentity(FileSystem& files, const std::string& path,
                           const DataFile& data);

// Returns a hash of the first and the last bytes of the table. kDataLoss: the
// file has another size.
absl::StatusOr<uint64_t> HashOfEnds(const TableToCopy& from);

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_CHECKED_COPY_H_
