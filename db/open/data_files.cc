#include "db/open/data_files.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "util/error.h"

namespace lissom {

std::string DataFile::PathIn(const std::string& directory) const {
  return type_of_name() == FileType::kBlob ? BlobFileName(directory, number)
                                           : TableFileName(directory, number);
}

absl::Status DataFile::SizeError(const std::string& path,
                                 uint64_t found) const {
  return CorruptionError(
      path, std::min(found, size),
      absl::StrCat("the ", DataFileNoun(path, is_blob), " has ", found,
                   " bytes and should have ", size));
}

DataFile DataFileOf(const TableMetadata& table) {
  return {.number = table.number,
          .size = table.file_size(),
          .id = table.id,
          .trimmed_bytes = table.trimmed_bytes};
}

DataFile DataFileOf(const BlobFileInfo& blob) {
  return {.number = blob.number,
          .size = blob.size,
          .id = blob.id,
          .is_blob = true,
          .is_automatic = blob.is_automatic()};
}

std::vector<DataFile> DataFilesOf(
    std::span<const VersionEdit::NewTable> tables) {
  std::vector<DataFile> files;
  std::map<uint64_t, const BlobFileInfo*> blobs;
  for (const VersionEdit::NewTable& entry : tables) {
    files.push_back(DataFileOf(entry.table));
    for (const BlobUse& use : entry.table.blob_files) {
      blobs[use.file.number] = &use.file;
    }
  }
  for (const auto& [number, blob] : blobs) files.push_back(DataFileOf(*blob));
  return files;
}

const char* DataFileNoun(const std::string& path, bool is_blob) {
  return is_blob || path.ends_with(".blob") ? "blob file" : "table";
}

absl::Status GoneFileError(const std::string& path, bool is_blob) {
  return MissingFileError(
      path, absl::StrCat("the manifest lists this ",
                         DataFileNoun(path, is_blob), ", but it is missing"));
}

}  // namespace lissom
