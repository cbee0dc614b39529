// The data files of a database are its tables, and the blob files that these
// refer to. Code that checks, links or copies files treats both kinds alike.
#ifndef LISSOM_DB_OPEN_DATA_FILES_H_
#define LISSOM_DB_OPEN_DATA_FILES_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "db/data_files/table_file.h"
#include "db/filename.h"
#include "db/version/version_edit.h"
#include "table/format/blob_reference.h"
#include "util/file_id.h"

namespace lissom {

struct DataFile {
  uint64_t number = 0;
  uint64_t size = 0;
  FileId id = {};
  bool is_blob = false;
  uint64_t trimmed_bytes = 0;  // At its start. They may be zeros.
  bool is_automatic = false;   // A blob file that is named like a table.

  FileType type_of_name() const {
    return is_blob && !is_automatic ? FileType::kBlob : FileType::kTable;
  }
  std::string PathIn(const std::string& directory) const;
  // kDataLoss: the file at `path` has `found` bytes instead of `size`.
  absl::Status SizeError(const std::string& path, uint64_t found) const;
};

DataFile DataFileOf(const TableMetadata& table);
DataFile DataFileOf(const BlobFileInfo& blob);

// Returns the tables in their order, and then each of their blob files once, by
// number.
std::vector<DataFile> DataFilesOf(
    std::span<const VersionEdit::NewTable> tables);

// "table" or "blob file", according to the name. That does not show an
// automatic blob file, so a caller that has a DataFile passes its `is_blob`.
const char* DataFileNoun(const std::string& path, bool is_blob = false);

// kDataLoss (kMissingFile): the manifest names this data file, and it is gone.
absl::Status GoneFileError(const std::string& path, bool is_blob = false);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_DATA_FILES_H_
