#include "db/backup/backup_file.h"

#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "db/options/saved_text.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/hash.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

constexpr size_t kWord = sizeof(uint64_t);
constexpr size_t kBackupHeaderBytes = 10 * kWord;
constexpr char kOptionsTag = 124;
constexpr char kOldOptionsTag = 127;
constexpr char kRocksDbOptionsTag = 126;
constexpr char kDatabaseTag = 125;
constexpr char kSeriesTag = 123;
constexpr size_t kIdDigits = 32;

struct CheckedBackup {
  BackupInfo info;
  std::string body;
};

absl::StatusOr<CheckedBackup> ReadCheckedBackup(FileSystem& files,
                                                const std::string& path,
                                                uint64_t id) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  char scratch[4096];  // One read is enough for a small backup.
  LISSOM_ASSIGN_OR_RETURN(const std::string_view start,
                          file->Read(0, sizeof scratch, scratch, {}));
  const auto word = [start](size_t i) {
    return DecodeFixed64(start.data() + i * kWord);
  };
  if (start.size() < kBackupHeaderBytes || !start.starts_with(kBackupMagic) ||
      word(9) != Hash64(start.substr(0, 9 * kWord))) {
    return CorruptionError(path, 0, "the header of the backup is corrupt");
  }
  const uint64_t blob_files = word(1) >> 32;
  if (static_cast<uint32_t>(word(1)) != 0) {
    return absl::UnimplementedError(
        absl::StrCat(path, ": this backup was made by a newer lissom"));
  }
  if (word(2) != id) {
    return CorruptionError(path, 2 * kWord,
                           "the file belongs to a different backup");
  }
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  if (word(8) > size || size - word(8) != kBackupHeaderBytes + kWord ||
      word(5) > word(8) / kWord || blob_files > word(8) / kWord - word(5)) {
    return CorruptionError(path, size, "the file has the wrong size");
  }
  std::string buffer;
  std::string_view rest = start.substr(kBackupHeaderBytes);
  if (start.size() < size) {
    buffer.resize(size - kBackupHeaderBytes);
    LISSOM_ASSIGN_OR_RETURN(
        rest, file->Read(kBackupHeaderBytes, buffer.size(), buffer.data(), {}));
  }
  const std::string_view body = rest.substr(0, word(8));
  if (rest.size() != word(8) + kWord ||
      DecodeFixed64(rest.data() + body.size()) != Hash64(body, word(9))) {
    return CorruptionError(path, kBackupHeaderBytes, "checksum mismatch");
  }
  return CheckedBackup{
      .info = {.id = id,
               .time = absl::FromUnixMicros(static_cast<int64_t>(word(3))),
               .last_sequence = word(4),
               .tables = word(5),
               .bytes = word(6),
               .copied_bytes = word(7),
               .blob_files = blob_files},
      .body = std::string(body)};
}

absl::StatusOr<ManifestState> StateOfEdit(std::string_view bytes) {
  LISSOM_ASSIGN_OR_RETURN(VersionEdit edit, VersionEdit::Decode(bytes));
  ManifestNumbers numbers;
  LISSOM_RETURN_IF_ERROR(numbers.Apply(edit));
  if (!numbers.complete()) return absl::DataLossError("the edit is incomplete");
  ManifestState state = numbers.ToState();
  state.tables = std::move(edit.added);
  state.blob_remains = std::move(edit.blob_remains);
  return state;
}

void AppendBackupField(char tag, std::string_view value, std::string& body) {
  body += tag;
  AppendLengthPrefixed(&body, value);
}

// Removes the field from the start of `body`, if it is there.
std::optional<std::string> TakeBackupField(char tag, std::string_view& body) {
  if (!body.starts_with(tag)) return std::nullopt;
  Decoder in(body.substr(1));
  std::string_view value;
  if (!in.ReadLengthPrefixed(&value)) return std::nullopt;
  body = in.rest();
  return std::string(value);
}

// Returns the content without the state and the files.
BackupContent FieldsOf(const CheckedBackup& checked) {
  BackupContent content = {.info = checked.info};
  BackupInfo& info = content.info;
  std::string_view body = checked.body;
  body.remove_prefix((info.tables + info.blob_files) * kWord);
  content.options = TakeBackupField(kOptionsTag, body).value_or("");
  if (const auto old = TakeBackupField(kOldOptionsTag, body)) {
    content.options = FromOldText(*old);
  }
  content.rocksdb_options = TakeBackupField(kRocksDbOptionsTag, body);
  const std::string database = TakeBackupField(kDatabaseTag, body).value_or("");
  if (database.size() >= kIdDigits) {
    info.database_id = database.substr(0, kIdDigits);
    info.database_path = database.substr(kIdDigits);
  } else if (const auto edit = VersionEdit::Decode(body); edit.ok()) {
    info.database_id = DigitsOfId(edit->database_id.value_or(FileId()));
  }
  info.series = TakeBackupField(kSeriesTag, body).value_or(info.database_id);
  return content;
}

}  // namespace

std::string DigitsOfId(const FileId& id) {
  return absl::StrCat(absl::Hex(id.high, absl::kZeroPad16),
                      absl::Hex(id.low, absl::kZeroPad16));
}

uint64_t FingerprintOf(const BackupInfo& info) {
  return Hash64(absl::StrCat(info.database_id, " ", info.id, " ",
                             info.last_sequence, " ",
                             absl::ToUnixMicros(info.time)));
}

std::string StoredFile::Name() const {
  return absl::StrCat(DigitsOfId(data.id), "-", data.size, "-",
                      absl::Hex(hash, absl::kZeroPad16),
                      data.is_blob ? ".blob" : ".sst");
}

absl::StatusOr<std::string> EncodeBackup(const BackupContent& content) {
  const VersionEdit edit = SnapshotOf(content.state);
  if (const absl::Status valid = ManifestNumbers().Apply(edit); !valid.ok()) {
    return absl::InternalError(valid.message());
  }
  LISSOM_ASSIGN_OR_RETURN(const std::string record, EncodeChecked(edit));
  std::string body;
  for (const StoredFile& file : content.files) AppendFixed64(&body, file.hash);
  if (!content.options.empty()) {
    AppendBackupField(kOptionsTag, content.options, body);
  }
  if (content.rocksdb_options.has_value()) {
    AppendBackupField(kRocksDbOptionsTag, *content.rocksdb_options, body);
  }
  const BackupInfo& info = content.info;
  AppendBackupField(kDatabaseTag, info.database_id + info.database_path, body);
  AppendBackupField(kSeriesTag, info.series, body);
  body += record;
  std::string bytes(kBackupMagic);
  for (const uint64_t word :
       {info.blob_files << 32, info.id,
        static_cast<uint64_t>(absl::ToUnixMicros(info.time)),
        info.last_sequence, info.tables, info.bytes, info.copied_bytes,
        uint64_t{body.size()}}) {
    AppendFixed64(&bytes, word);
  }
  const uint64_t checksum = Hash64(bytes);
  AppendFixed64(&bytes, checksum);
  bytes += body;
  AppendFixed64(&bytes, Hash64(body, checksum));
  return bytes;
}

absl::StatusOr<BackupInfo> ReadBackupInfo(FileSystem& files,
                                          const std::string& path,
                                          uint64_t id) {
  LISSOM_ASSIGN_OR_RETURN(const CheckedBackup checked,
                          ReadCheckedBackup(files, path, id));
  return FieldsOf(checked).info;
}

absl::StatusOr<BackupContent> ReadBackup(FileSystem& files,
                                         const std::string& path, uint64_t id) {
  LISSOM_ASSIGN_OR_RETURN(const CheckedBackup checked,
                          ReadCheckedBackup(files, path, id));
  std::string_view body = checked.body;
  BackupContent content = FieldsOf(checked);
  const uint64_t count = checked.info.tables + checked.info.blob_files;
  absl::StatusOr<ManifestState> state = StateOfEdit(body.substr(count * kWord));
  if (absl::IsUnimplemented(state.status())) {
    return absl::UnimplementedError(
        absl::StrCat(path, ": ", state.status().message()));
  }
  const std::vector<DataFile> all =
      state.ok() ? DataFilesOf(state->tables) : std::vector<DataFile>();
  if (!state.ok() || all.size() != count) {
    return CorruptionError(path, kBackupHeaderBytes,
                           "does not describe a database");
  }
  for (const DataFile& data : all) {
    content.files.push_back({.data = data, .hash = DecodeFixed64(body.data())});
    body.remove_prefix(kWord);
  }
  content.state = *std::move(state);
  return content;
}

}  // namespace lissom
