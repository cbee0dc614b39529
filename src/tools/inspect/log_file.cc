#include "src/tools/inspect/log_file.h"

#include <array>
#include <optional>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "db/data_files/blob_format.h"
#include "db/filename.h"
#include "src/tools/inspect/dump.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// The position of the log's number in the header. The number is read unchecked,
// because opening the log verifies it.
constexpr size_t kNumberAt = 16;
constexpr size_t kNumberEnd = kNumberAt + sizeof(uint64_t);

absl::StatusOr<uint64_t> NumberInHeader(FileSystem& files,
                                        const std::string& path, LogKind kind) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, LogIoContext(kind)));
  std::array<char, kNumberEnd> head{};
  LISSOM_ASSIGN_OR_RETURN(
      const std::string_view bytes,
      file->Read(0, head.size(), head.data(), LogIoContext(kind)));
  if (bytes.size() < kNumberEnd) return 0;
  return DecodeFixed64(bytes.data() + kNumberAt);
}

bool IsAdoptedWal(FileSystem& files, const std::string& path) {
  const IoContext io = LogIoContext(LogKind::kWal);
  const auto file = files.OpenForRead(path, io);
  if (!file.ok()) return false;
  const absl::StatusOr<BlobFileInfo> info = ReadBlobFileInfo(**file, path, io);
  return info.ok() && info->is_adopted();
}

}  // namespace

std::shared_ptr<FileSystem> Borrowed(FileSystem& files) {
  return {std::shared_ptr<void>(), &files};
}

absl::StatusOr<OpenedLog> OpenFrozenLog(BesideWriterFiles& files,
                                        const std::string& path, LogKind kind,
                                        uint64_t number) {
  OpenedLog log;
  LISSOM_ASSIGN_OR_RETURN(log.reader,
                          LogReader::Open(files, path, kind, number));
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, LogIoContext(kind)));
  LISSOM_ASSIGN_OR_RETURN(log.size, file->Size());
  return log;
}

absl::StatusOr<OpenedLog> OpenLog(FileSystem& files, const std::string& path,
                                  LogKind kind) {
  const char* noun = kind == LogKind::kWal ? "a WAL file" : "a manifest";
  const FileType type =
      kind == LogKind::kWal ? FileType::kWal : FileType::kManifest;
  LISSOM_RETURN_IF_ERROR(CheckIsFile(files, path, noun));
  const std::optional<ParsedFileName> name = ParseFileName(BaseName(path));
  uint64_t number = 0;
  if (name.has_value() && name->type == type) {
    number = name->number;
  } else if (name.has_value() &&
             !(kind == LogKind::kWal && name->type == FileType::kTable &&
               IsAdoptedWal(files, path))) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": is not ", noun, " by its name"));
  } else {
    LISSOM_ASSIGN_OR_RETURN(number, NumberInHeader(files, path, kind));
  }
  BesideWriterFiles frozen(Borrowed(files));
  LISSOM_RETURN_IF_ERROR(frozen.Freeze(path, LogIoContext(kind)).status());
  return OpenFrozenLog(frozen, path, kind, number);
}

}  // namespace lissom::tools
