#include "db/open/own_files.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/data_files/blob_format.h"
#include "db/data_files/file_origin.h"
#include "db/data_files/table_check.h"
#include "db/open/data_files.h"
#include "db/open/directory_state.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Returns the first or last `count` bytes of a file, filled up with zeros.
// Nullopt: it is a directory or the like. Opening a pipe could block.
absl::StatusOr<std::optional<std::string>> ReadEdge(FileSystem& files,
                                                    const std::string& path,
                                                    size_t count, bool at_end) {
  std::string scratch(count, '\0');
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) return scratch;
  if (info.type != FileInfo::Type::kFile) return std::nullopt;
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  const uint64_t offset = at_end && info.size > count ? info.size - count : 0;
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                          file->Read(offset, count, scratch.data(), {}));
  return std::string(bytes).append(count - bytes.size(), '\0');
}

// The first bytes of a file, which cover the header of a log or blob file.
constexpr size_t kBytesWithId = 64;

// All zeros if the header is corrupt, because the id may then have any origin.
FileId IdInHeader(std::string_view start) {
  const char* const at =
      start.data() + (start.starts_with(kBlobMagic) ? 8 : 24);
  const FileId id = {DecodeFixed64(at), DecodeFixed64(at + 8)};
  for (const size_t checksum_at : {32u, 48u, 56u}) {
    if (DecodeFixed64(start.data() + checksum_at) ==
        FileChecksum(id, 0, start.substr(0, checksum_at)))
      return id;
  }
  return {};
}

// Only its end says what a table is, so a torn one may have any bytes.
absl::StatusOr<FileEvidence> EvidenceOfTable(FileSystem& files,
                                             const std::string& path,
                                             FoundFile& file) {
  constexpr std::string_view kRocksDb = "\xf7\xcf\xf4\x85\xb7\x41\xe2\x88";
  constexpr std::string_view kLevelDb = "\x57\xfb\x80\x8b\x24\x75\x47\xdb";
  // First, because the writer may finish the file at any moment.
  LISSOM_ASSIGN_OR_RETURN(const FileInfo mark,
                          files.GetFileInfo(WriterMarkFileName(path)));
  if (mark.type != FileInfo::Type::kAbsent) return FileEvidence::kWriter;
  // An adopted WAL may end with a user's value, which may look like any table.
  LISSOM_ASSIGN_OR_RETURN(
      const std::optional<std::string> start,
      ReadEdge(files, path, kBytesWithId, /*at_end=*/false));
  if (start.has_value() && BeginsLikeBlobFile(*start)) {
    file.is_automatic_blob = true;
    file.id = IdInHeader(*start);
    return FileEvidence::kFormat;
  }
  LISSOM_ASSIGN_OR_RETURN(const std::optional<std::string> end,
                          ReadEdge(files, path, 8, /*at_end=*/true));
  if (!end.has_value()) return FileEvidence::kForeign;
  const std::string& magic = *end;
  if (magic == kRocksDb || magic == kLevelDb) return FileEvidence::kForeign;
  if (magic != "lissomtb") return FileEvidence::kNone;
  const absl::StatusOr<TableIdentity> table = ReadTableIdentity(files, path);
  if (table.ok() && table->properties.external) return FileEvidence::kWriter;
  if (table.ok()) file.id = table->id;
  if (table.ok() || absl::IsDataLoss(table.status()) ||
      absl::IsUnimplemented(table.status())) {
    return FileEvidence::kFormat;
  }
  return table.status();
}

absl::StatusOr<FileEvidence> EvidenceOfBytes(FileSystem& files,
                                             const std::string& path,
                                             FoundFile& file) {
  if (file.type == FileType::kTable) return EvidenceOfTable(files, path, file);
  return EvidenceOfHeader(files, path,
                          file.type == FileType::kBlob  ? "lissombl"
                          : file.type == FileType::kWal ? "lissomwl"
                                                        : "lissommf",
                          file.number, &file.id);
}

// Without a whole manifest, what only a database writes counts as a proof.
absl::Status ExamineFile(FileSystem& files, const std::string& path,
                         bool has_manifest, FoundFile& file) {
  const absl::StatusOr<FileEvidence> read = EvidenceOfBytes(files, path, file);
  file.evidence = read.value_or(FileEvidence::kNone);
  if (!absl::IsDataLoss(read.status())) file.unread = read.status();
  if (has_manifest || absl::IsPermissionDenied(file.unread)) {
    return absl::OkStatus();
  }
  if (file.evidence != FileEvidence::kFormat) return file.unread;
  if (file.type == FileType::kBlob || file.type == FileType::kTable) {
    file.evidence = FileEvidence::kProof;
  }
  return absl::OkStatus();
}

std::set<std::pair<FileType, uint64_t>> NamedBy(const ManifestState& state) {
  std::set<std::pair<FileType, uint64_t>> named;
  named.emplace(FileType::kManifest, state.manifest_number);
  for (const auto& log : state.logs) named.emplace(FileType::kWal, log.number);
  for (const DataFile& file : DataFilesOf(state.tables)) {
    named.emplace(file.type_of_name(), file.number);
  }
  return named;
}

bool IsNeeded(const ParsedFileName& file, const ManifestState& manifest,
              const std::set<std::pair<FileType, uint64_t>>& named) {
  switch (file.type) {
    case FileType::kTable:
    case FileType::kBlob:
    case FileType::kIngestMark:
      return named.contains({FileType::kTable, file.number}) ||
             named.contains({FileType::kBlob, file.number});
    case FileType::kWal:
      return file.number >= manifest.min_log_number;
    case FileType::kManifest:
    case FileType::kSyncedEdit:
      return file.number == manifest.manifest_number;
    case FileType::kCurrentTemp:
    case FileType::kOptionsTemp:
      return false;
    default:
      return true;
  }
}

}  // namespace

bool MayBeOfUser(FileType type) {
  return type == FileType::kWal || type == FileType::kManifest ||
         type == FileType::kTable || type == FileType::kBlob;
}

absl::StatusOr<FileEvidence> EvidenceOfHeader(FileSystem& files,
                                              const std::string& path,
                                              std::string_view magic,
                                              uint64_t number, FileId* id) {
  LISSOM_ASSIGN_OR_RETURN(
      const std::optional<std::string> start,
      ReadEdge(files, path, kBytesWithId, /*at_end=*/false));
  if (!start.has_value()) return FileEvidence::kForeign;
  const bool has_number = DecodeFixed64(start->data() + 16) == number;
  if (start->starts_with(magic)) {
    if (id != nullptr) *id = IdInHeader(*start);
    return has_number ? FileEvidence::kProof : FileEvidence::kFormat;
  }
  const bool is_torn =
      std::equal(magic.begin(), magic.end(), start->begin(),
                 [](char wanted, char c) { return c == wanted || c == '\0'; });
  return is_torn || has_number ? FileEvidence::kNone : FileEvidence::kForeign;
}

std::vector<uint64_t> FoundFiles::NeededLogs() const {
  std::vector<uint64_t> logs;
  for (const FoundFile& file : own) {
    if (file.type == FileType::kWal && file.is_needed) {
      logs.push_back(file.number);
    }
  }
  return logs;
}

std::string FoundFiles::DescribeForeign() const {
  constexpr size_t kMaxNames = 20;
  std::string text = "ignoring files that do not belong to the database:";
  for (size_t i = 0; i < std::min(foreign.size(), kMaxNames); ++i) {
    absl::StrAppend(&text, " ", foreign[i].name);
  }
  if (foreign.size() <= kMaxNames) return text;
  return absl::StrCat(text, " and ", foreign.size() - kMaxNames, " more");
}

void FoundFiles::ReserveNumbers(ManifestState& state) const {
  state.next_file_number = std::max(state.next_file_number, next_number);
  for (const FoundFile& file : foreign) {
    state.foreign_numbers.insert(file.number);
  }
}

absl::StatusOr<FoundFiles> SortOutFiles(FileSystem& files,
                                        const std::string& directory,
                                        const std::vector<std::string>& names,
                                        const ManifestState& known,
                                        bool is_whole, bool has_marks) {
  const auto named = NamedBy(known);
  auto not_found = named;
  FoundFiles found;
  uint64_t& next = found.next_number = known.next_file_number;
  // A manifest is replaced long before it has given out so many numbers. So
  // even a whole table beyond them is only a copy.
  constexpr uint64_t kMaxAfterManifest = 100 * kMaxNumberGap;
  const uint64_t copies_from =
      is_whole
          ? 0
          : kMaxAfterManifest +
                std::max(
                    next,
                    ReadCurrent(files, directory).value_or(kMaxFileNumber));
  const std::set<std::string_view> present(names.begin(), names.end());
  std::vector<FoundFile> all;
  for (const std::string& name : names) {
    const std::optional<ParsedFileName> parsed = ParseFileName(name);
    if (!parsed.has_value()) {
      found.other_names.push_back(name);
      continue;
    }
    FoundFile& file = all.emplace_back(FoundFile{*parsed, name});
    file.is_needed = IsNeeded(file, known, named);
    if (!MayBeOfUser(file.type)) continue;
    if (!IsFileNumber(file.number)) {
      file.evidence = FileEvidence::kForeign;
    } else if (not_found.erase({file.type, file.number}) == 0 &&
               !(file.type == FileType::kTable &&
                 present.contains(
                     IngestMarkFileName("", file.number).substr(1)))) {
      LISSOM_RETURN_IF_ERROR(ExamineFile(files,
                                         absl::StrCat(directory, "/", name),
                                         file.number >= copies_from, file));
    }
    if (HasOrigin(file.id) && NewIdFor(known.database_id, file.id) != file.id) {
      file.evidence = FileEvidence::kForeign;
    } else if (!has_marks && file.evidence == FileEvidence::kWriter &&
               file.number < copies_from) {
      file.evidence = FileEvidence::kProof;
    }
    if (file.evidence == FileEvidence::kProof) {
      next = std::max(next, file.number + 1);
    }
  }
  found.has_all_named = not_found.empty();
  std::sort(all.begin(), all.end(), [](const FoundFile& a, const FoundFile& b) {
    return std::tie(a.number, a.name) < std::tie(b.number, b.name);
  });
  // A checkpoint begins in an empty directory, and has no marks.
  const auto is_in_checkpoint = [&] {
    return std::ranges::count(names, kUnfinishedName) != 0 ||
           IsUnfinishedCheckpoint(files, directory);
  };
  const bool takes_all_tables = std::ranges::count(all, FileEvidence::kWriter,
                                                   &FoundFile::evidence) != 0 &&
                                is_in_checkpoint();
  for (FoundFile& file : all) {
    if (takes_all_tables && file.evidence == FileEvidence::kWriter) {
      file.evidence = FileEvidence::kFormat;
    }
    const bool is_ahead = file.number >= next + kMaxNumberGap;
    // An old table may have become obsolete just now, but a torn file is new.
    const bool is_behind = is_whole && file.evidence == FileEvidence::kNone &&
                           file.number + kMaxNumberGap < known.next_file_number;
    const bool is_own =
        file.evidence == FileEvidence::kProof ||
        (file.evidence >= FileEvidence::kNone && !is_ahead && !is_behind);
    if (is_own && !is_ahead) next = std::max(next, file.number + 1);
    (is_own ? found.own : found.foreign).push_back(std::move(file));
  }
  return found;
}

absl::StatusOr<FoundFiles> SortOutFiles(FileSystem& files,
                                        const std::string& directory,
                                        const std::vector<std::string>& names) {
  const absl::StatusOr<uint64_t> current = ReadCurrent(files, directory);
  if (!current.ok() && !absl::IsDataLoss(current.status())) {
    return current.status();
  }
  ManifestState known;
  known.manifest_number = current.value_or(kFirstManifestNumber);
  // A checkpoint begins in an empty directory, with the numbers of its source.
  known.next_file_number = IsUnfinishedCheckpoint(files, directory)
                               ? kMaxFileNumber
                               : known.manifest_number;
  // Where nothing shows that a database has lived, they are judged as a new one
  // would judge them.
  const bool is_new =
      std::none_of(names.begin(), names.end(), [](const std::string& name) {
        return name == "CURRENT" || name == "OPTIONS" ||
               name == kUnfinishedName;
      });
  LISSOM_ASSIGN_OR_RETURN(FoundFiles found,
                          SortOutFiles(files, directory, names, known, is_new));
  for (const auto* some : {&found.own, &found.foreign}) {
    for (const FoundFile& file : *some) {
      if (!absl::IsPermissionDenied(file.unread))
        LISSOM_RETURN_IF_ERROR(file.unread);
    }
  }
  return found;
}

absl::StatusOr<FoundFiles> ScanDirectory(FileSystem& files,
                                         const std::string& directory,
                                         const ManifestState* manifest) {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(directory));
  if (manifest == nullptr) return SortOutFiles(files, directory, names);
  return SortOutFiles(files, directory, names, *manifest, /*is_whole=*/true);
}

absl::StatusOr<std::vector<uint64_t>> ListNeededLogs(
    FileSystem& files, const std::string& directory,
    const ManifestState& manifest) {
  LISSOM_ASSIGN_OR_RETURN(std::vector<std::string> names,
                          files.ListDirectory(directory));
  std::erase_if(names, [&](const std::string& name) {
    const std::optional<ParsedFileName> file = ParseFileName(name);
    return !file.has_value() || file->type != FileType::kWal ||
           file->number < manifest.min_log_number;
  });
  LISSOM_ASSIGN_OR_RETURN(
      const FoundFiles found,
      SortOutFiles(files, directory, names, manifest, /*is_whole=*/true));
  return found.NeededLogs();
}

}  // namespace lissom
