#include "src/tools/inspect/dump.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "src/text/encodings.h"
#include "src/tools/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
std::string Shown(std::string_view bytes, const DumpStyle& style) {
  if (style.hex) return ToHex(bytes);
  const std::string text = ToReadable(bytes);
  return '"' + absl::StrReplaceAll(text, {{"\"", "\\x22"}}) + '"';
}

void AddBytes(JsonLine& line, const std::string& name, std::string_view bytes,
              const DumpStyle& style) {
  if (style.hex || !IsUtf8(bytes)) {
    line.Add(name + "_hex", ToBareHex(bytes));
  } else {
    line.Add(name, bytes);
  }
}

std::string Shown(const FileId& id) {
  return absl::StrFormat("%016x-%016x", id.high, id.low);
}

std::string KindName(EntryKind kind) {
  switch (kind) {
    case EntryKind::kPut:
      return "put";
    case EntryKind::kDelete:
      return "delete";
    case EntryKind::kRangeDelete:
      return "range delete";
    case EntryKind::kMerge:
      return "merge";
    case EntryKind::kLogData:
      return "note";
    case EntryKind::kPutWithExpiry:
      return "put with expiry";
    case EntryKind::kBlobReference:
      return "blob reference";
    case EntryKind::kIngestMarker:
      return "ingestion";
    default:
      return absl::StrCat("kind ", static_cast<int>(kind));
  }
}

std::string ShownTime(ExpiryTime time) {
  if (time == kNeverExpires) return "never";
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E*SZ", FromExpiryTime(time),
                          absl::UTCTimeZone());
}

ExpiryTime TakeExpiry(EntryKind kind, std::string_view* value) {
  if (kind != EntryKind::kPutWithExpiry) return 0;
  const ExpiryTime time = ExpiryOf(*value);
  if (time != 0) *value = WithoutExpiry(*value);
  return time;
}

std::string Shown(const BlobUse& use) {
  return absl::StrCat("blob file ", use.file.number, ", ", use.bytes, " of ",
                      use.file.size, " bytes, ",
                      use.file.is_adopted()     ? "adopted WAL, "
                      : use.file.is_automatic() ? "automatic, "
                                                : "",
                      "id ", Shown(use.file.id));
}

std::string BlobUseJson(JsonLine line, const BlobUse& use) {
  line.Add("blob_file", use.file.number).Add("bytes", use.file.size);
  line.Add("used_bytes", use.bytes).Add("id", Shown(use.file.id));
  if (use.file.is_automatic()) {
    line.Add("kind", use.file.is_adopted() ? "adopted" : "automatic");
  }
  return std::move(line).Finish();
}

std::string Counted(uint64_t count, std::string_view noun) {
  return absl::StrCat(count, " ", ToAbsl(noun), count == 1 ? "" : "s");
}

absl::Status CheckIsFile(FileSystem& files, const std::string& path,
                         std::string_view noun) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  switch (info.type) {
    case FileInfo::Type::kFile:
      return absl::OkStatus();
    case FileInfo::Type::kAbsent:
      return absl::InvalidArgumentError(absl::StrCat(path, ": no such file"));
    case FileInfo::Type::kDirectory:
      return absl::InvalidArgumentError(
          absl::StrCat(path, ": is a directory, not ", ToAbsl(noun)));
    case FileInfo::Type::kOther:
      break;
  }
  return absl::InvalidArgumentError(
      absl::StrCat(path, ": is not a regular file, so not ", ToAbsl(noun)));
}

std::string_view BaseName(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

std::string PlainMessage(const absl::Status& status) {
  return std::string(status.message().data(), status.message().size());
}

}  // namespace lissom::tools
