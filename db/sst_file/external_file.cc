#include "db/sst_file/external_file.h"

#include <memory>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "table/format.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

absl::Status NotExternal(const std::string& path, std::string_view what) {
  return PathError(ErrorKind::kForeignFiles, path, what);
}

// Tells a file of another kind from a damaged table.
absl::Status CheckEndsLikeTable(FileSystem& file_system,
                                const std::string& path) {
  // Opening a pipe could block.
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, file_system.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) {
    return PathError(ErrorKind::kMissingFile, path, "does not exist");
  }
  if (info.type != FileInfo::Type::kFile) {
    return NotExternal(path, "is not a file");
  }
  if (info.size >= Footer::kSize) {
    constexpr IoContext kIo = {.kind = IoContext::Kind::kTable};
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                            file_system.OpenForRead(path, kIo));
    char scratch[sizeof Footer::kMagic];
    LISSOM_ASSIGN_OR_RETURN(
        const std::string_view end,
        file->Read(info.size - sizeof scratch, sizeof scratch, scratch, kIo));
    if (end.size() == sizeof scratch &&
        DecodeFixed64(end.data()) == Footer::kMagic) {
      return absl::OkStatus();
    }
  }
  return NotExternal(path, "is not a file that SstFileWriter has finished");
}

}  // namespace

absl::StatusOr<TableMetadata> CheckExternalFile(
    FileSystem& file_system, const std::string& path, const KeyOrder& order,
    absl::FunctionRef<absl::Status()> may_go_on) {
  LISSOM_RETURN_IF_ERROR(CheckEndsLikeTable(file_system, path));
  LISSOM_ASSIGN_OR_RETURN(const TableIdentity identity,
                          ReadTableIdentity(file_system, path));
  const TableProperties& properties = identity.properties;
  // With a list of blob files it would make the database depend on these.
  if (!properties.external || !properties.blob_files.empty()) {
    return NotExternal(path,
                       "is a table of a database, not a file of SstFileWriter");
  }
  const std::string_view name = order.comparator().Name();
  if (properties.comparator != name) {
    return PathError(
        ErrorKind::kComparator, path,
        absl::StrCat("is ordered by ", Escape(properties.comparator),
                     ", not by ", Escape(name)));
  }
  // The verifier checks the rules for a table whose properties say `external`.
  return CheckTableFile(file_system, path, order, identity, may_go_on);
}

}  // namespace lissom
