#include "src/tools/inspect/blob_dump.h"

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "db/data_files/blob_format.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

std::string BlobHeaderLine(const std::string& path, const BlobFileInfo& info,
                           const DumpStyle& style) {
  if (!style.json) {
    return absl::StrCat(path, ": blob file",
                        info.is_adopted() ? " (an adopted WAL), " : ", ",
                        info.size, " bytes, id ", Shown(info.id));
  }
  JsonLine line;
  line.Add("type", "blob_file").Add("path", path).Add("bytes", info.size);
  line.Add("id", Shown(info.id));
  if (info.is_adopted()) line.Add("kind", "adopted");
  return std::move(line).Finish();
}

std::string BlobRecordLine(const BlobReference& record, std::string_view value,
                           const BlobDumpOptions& options) {
  if (!options.style.json) {
    return absl::StrFormat(
        "  %12d %10d %10d%s", record.offset, record.stored_size, record.size,
        options.values ? " = " + Shown(value, options.style) : "");
  }
  JsonLine line;
  line.Add("type", "record").Add("offset", record.offset);
  line.Add("bytes", record.stored_size).Add("raw_bytes", record.size);
  if (options.values) AddBytes(line, "value", value, options.style);
  return std::move(line).Finish();
}

}  // namespace

bool IsAutomaticBlobFile(FileSystem& files, const std::string& path) {
  constexpr IoContext kIo = {.kind = IoContext::Kind::kTable};
  if (!path.ends_with(".sst") || !CheckIsFile(files, path, "a table").ok()) {
    return false;
  }
  const auto file = files.OpenForRead(path, kIo);
  return file.ok() && ReadBlobFileInfo(**file, path, kIo).ok();
}

absl::Status DumpBlobFile(FileSystem& files, const std::string& path,
                          const BlobDumpOptions& options, LineSink& sink) {
  constexpr IoContext kIo = {.kind = IoContext::Kind::kTable};
  LISSOM_RETURN_IF_ERROR(CheckIsFile(files, path, "a blob file"));
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, kIo));
  LISSOM_ASSIGN_OR_RETURN(const BlobFileInfo info,
                          ReadBlobFileInfo(*file, path, kIo));
  // Its unused end would look like corruption.
  if (info.is_adopted() && path.ends_with(".log")) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": is a WAL file, not a blob file"));
  }
  sink(BlobHeaderLine(path, info, options.style));
  if (!options.style.json) sink("records: offset, bytes, raw bytes");
  std::string raw;
  const absl::Status status = CheckBlobFile(
      {.file = *file, .path = path, .info = info}, nullptr,
      [&](BlobReference record, std::string_view value) -> absl::Status {
        if (info.is_adopted()) {
          record.size = record.stored_size =
              static_cast<uint32_t>(value.size());
        }
        if (record.is_compressed()) {
          raw.resize(record.size);
          LISSOM_RETURN_IF_ERROR(InflateBlob(path, record, value, raw.data()));
          value = raw;
        }
        sink(BlobRecordLine(record, value, options));
        return sink.wanted() ? absl::OkStatus() : absl::CancelledError();
      });
  return absl::IsCancelled(status) ? absl::OkStatus() : status;
}

}  // namespace lissom::tools
