#include "db/repair/lost_directory.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "db/backup/checked_copy.h"
#include "db/filename.h"
#include "db/open/paths.h"
#include "lissom/status.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/whole_file.h"

namespace lissom {
namespace {

// Every release takes it for a damaged CURRENT of its own.
constexpr std::string_view kUnfinishedRepair = "lissom unfinished repair\n";
// In the order of HurtRange::Kind.
constexpr const char* kKindNames[] = {"lost", "older values", "unconfirmed"};

// As ReadWholeFile, but a short read is an error.
absl::StatusOr<std::string> ReadExactly(FileSystem& files,
                                        const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  std::string scratch(size, '\0');
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                          file->Read(0, size, scratch.data(), {}));
  if (bytes.size() == size) return std::string(bytes);
  return CorruptionError(path, bytes.size(), "file is truncated");
}

std::string ReportText(const RepairReport& report) {
  const auto key = [](const std::optional<std::string>& limit) -> std::string {
    return limit.has_value() ? "\"" + absl::CHexEscape(*limit) + "\"" : "-";
  };
  std::string text;
  for (const HurtRange& range : report.hurt) {
    absl::StrAppend(&text, kKindNames[static_cast<size_t>(range.kind)], "\t",
                    absl::CHexEscape(range.family), "\t", key(range.first),
                    "\t", key(range.last), "\t", absl::CHexEscape(range.reason),
                    "\n");
  }
  for (const std::string& name : report.moved_files) {
    absl::StrAppend(&text, "moved\t", name, "\n");
  }
  return text;
}

// False: it is not a line of ReportText.
bool ParseReportLine(absl::string_view line, RepairReport& report) {
  std::vector<std::string> fields;
  for (const absl::string_view field : absl::StrSplit(line, '\t')) {
    if (!absl::CUnescape(field, &fields.emplace_back())) return false;
  }
  if (fields.size() == 2 && fields[0] == "moved") {
    report.moved_files.push_back(fields[1]);
    return ParseFileName(fields[1]).has_value();
  }
  const auto* const kind =
      std::find(std::begin(kKindNames), std::end(kKindNames), fields[0]);
  if (fields.size() != 5 || kind == std::end(kKindNames)) return false;
  const auto key = [](const std::string& field) -> std::optional<std::string> {
    if (field.size() < 2) return std::nullopt;
    return field.substr(1, field.size() - 2);
  };
  report.hurt.push_back(
      {.kind = static_cast<HurtRange::Kind>(kind - std::begin(kKindNames)),
       .family = fields[1],
       .first = key(fields[2]),
       .last = key(fields[3]),
       .reason = fields[4]});
  return true;
}

}  // namespace

std::string LostDirectory::Path() const {
  return absl::StrCat(Root(), "/", absl::Dec(number_, absl::kZeroPad6));
}

absl::StatusOr<LostDirectory::Last> LostDirectory::Inspect() {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo root, files_.GetFileInfo(Root()));
  if (root.type != FileInfo::Type::kDirectory) return Last::kEnded;
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files_.ListDirectory(Root()));
  for (const std::string& name : names) {
    uint32_t number = 0;
    if (!absl::SimpleAtoi(name, &number)) continue;
    number_ = std::max<uint64_t>(number_, number);
  }
  LISSOM_ASSIGN_OR_RETURN(const bool has_new, FileExists(files_, NewPath()));
  if (!has_new) return Last::kEnded;
  const std::string path = CurrentFileName(database_);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo current, files_.GetFileInfo(path));
  if (current.size == kUnfinishedRepair.size()) {
    LISSOM_ASSIGN_OR_RETURN(const std::string body, ReadExactly(files_, path));
    if (body == kUnfinishedRepair) return Last::kUnfinished;
  }
  LISSOM_ASSIGN_OR_RETURN(const bool has_report,
                          FileExists(files_, Path() + "/REPORT"));
  is_reusable_ = !has_report;
  return has_report ? Last::kUnreported : Last::kEnded;
}

absl::StatusOr<std::string> LostDirectory::Begin() {
  if (is_reusable_) {
    LISSOM_RETURN_IF_ERROR(RemoveNew());
  } else if (number_ == 0 || !files_.RemoveDirectory(Path()).ok()) {
    ++number_;  // The last directory is not an empty one.
  }
  may_abandon_ = true;
  for (const std::string& path : {Root(), Path(), NewPath()}) {
    LISSOM_RETURN_IF_ERROR(MakeDirectory(files_, path).status());
  }
  return NewPath();
}

absl::Status LostDirectory::RemoveNew() {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files_.ListDirectory(NewPath()));
  for (const std::string& name : names) {
    LISSOM_RETURN_IF_ERROR(files_.RemoveFile(NewPath() + "/" + name, {}));
  }
  return files_.RemoveDirectory(NewPath());
}

void LostDirectory::Abandon() {
  if (!may_abandon_) return;
  // What stays is removed by the next repair. Only empty directories go.
  Quietly([this] {
    RemoveNew().IgnoreError();
    files_.RemoveDirectory(Path()).IgnoreError();
    files_.RemoveDirectory(Root()).IgnoreError();
  });
}

absl::Status LostDirectory::Commit(const ManifestState& state,
                                   const FileId& manifest_id,
                                   const RepairReport& report) {
  const VersionEdit edit = SnapshotOf(state);
  // A manifest that Open would refuse must not be written.
  LISSOM_RETURN_IF_ERROR(ManifestNumbers().Apply(edit));
  LISSOM_ASSIGN_OR_RETURN(const std::string record, EncodeChecked(edit));
  LISSOM_RETURN_IF_ERROR(
      WriteWholeFile(files_, NewPath() + "/REPORT", ReportText(report)));
  const std::string current = CurrentFileName(database_);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files_.GetFileInfo(current));
  if (info.type == FileInfo::Type::kFile) {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> old,
                            files_.OpenForRead(current, {}));
    LISSOM_RETURN_IF_ERROR(CopyUnchecked(*old, current, info.size, files_,
                                         NewPath() + "/CURRENT.old",
                                         absl::OkStatus));
  }
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<ManifestWriter> manifest,
      ManifestWriter::Install(files_, NewPath(), state.manifest_number,
                              manifest_id, record));
  LISSOM_RETURN_IF_ERROR(manifest->Close());
  for (const std::string& path : {Path(), Root(), database_}) {
    LISSOM_RETURN_IF_ERROR(files_.SyncDirectory(path));
  }
  return ReplaceCurrent(kUnfinishedRepair);
}

absl::Status LostDirectory::ReplaceCurrent(std::string_view body) {
  const std::string temp = CurrentTempFileName(database_, 1);
  LISSOM_RETURN_IF_ERROR(RemoveIfExists(files_, temp));
  absl::Status status = WriteWholeFile(files_, temp, body);
  if (status.ok()) {
    may_abandon_ = false;
    status = files_.RenameFile(temp, CurrentFileName(database_), {});
  }
  // If this fails, the next open removes the file.
  if (!status.ok()) files_.RemoveFile(temp, {}).IgnoreError();
  return status;
}

// A power cut during a rename from one directory to another may lose both
// names. So the file keeps its old name.
absl::Status LostDirectory::LinkIfThere(const std::string& from,
                                        const std::string& to) {
  LISSOM_ASSIGN_OR_RETURN(const bool exists, FileExists(files_, from));
  if (!exists) return absl::OkStatus();
  absl::Status linked = files_.LinkFile(from, to, {});
  if (IsLinkImpossible(linked)) return Copy(from, to);
  return absl::IsAlreadyExists(linked) ? absl::OkStatus() : linked;
}

// If the file cannot be read or has no space, a rename is all that is left.
absl::Status LostDirectory::Copy(const std::string& from,
                                 const std::string& to) {
  LISSOM_ASSIGN_OR_RETURN(const bool is_done, FileExists(files_, to));
  if (is_done) return absl::OkStatus();
  const std::string temp = CurrentTempFileName(to.substr(0, to.rfind('/')), 1);
  LISSOM_RETURN_IF_ERROR(RemoveIfExists(files_, temp));
  const auto copy = [&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const auto file, files_.OpenForRead(from, {}));
    LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
    return CopyUnchecked(*file, from, size, files_, temp, absl::OkStatus);
  };
  // Leaves space for the small files that complete the repair.
  constexpr uint64_t kSlackBytes = uint64_t{1} << 20;
  absl::Status copied = copy();
  if (copied.ok() &&
      files_.FreeBytes(database_).value_or(UINT64_MAX) > kSlackBytes)
    return files_.RenameFile(temp, to, {});
  LISSOM_RETURN_IF_ERROR(RemoveIfExists(files_, temp));
  const ErrorDetail cause = DetailOf(copied).value_or(ErrorDetail{});
  if (!copied.ok() && cause.kind != ErrorKind::kNoSpace && cause.file != from)
    return copied;
  return files_.RenameFile(from, to, {});
}

// Each step can be repeated.
absl::StatusOr<RepairReport> LostDirectory::Finish() {
  const std::string lost = Path() + "/";
  const std::string fresh = NewPath() + "/";
  const std::string home = database_ + "/";
  LISSOM_RETURN_IF_ERROR(files_.SyncDirectory(database_));
  LISSOM_RETURN_IF_ERROR(LinkIfThere(fresh + "REPORT", lost + "REPORT"));
  LISSOM_RETURN_IF_ERROR(LinkIfThere(fresh + "CURRENT.old", lost + "CURRENT"));
  LISSOM_ASSIGN_OR_RETURN(RepairReport report, ReadReport());
  std::erase(report.moved_files, "CURRENT");
  for (const std::string& name : report.moved_files) {
    LISSOM_RETURN_IF_ERROR(LinkIfThere(home + name, lost + name));
  }
  LISSOM_RETURN_IF_ERROR(files_.SyncDirectory(Path()));
  for (const std::string& name : report.moved_files) {
    LISSOM_RETURN_IF_ERROR(RemoveIfExists(files_, home + name));
  }
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files_.ListDirectory(NewPath()));
  for (const std::string& name : names) {
    if (ParseFileName(name).has_value() && name != "CURRENT") {
      LISSOM_RETURN_IF_ERROR(LinkIfThere(fresh + name, home + name));
    }
  }
  LISSOM_RETURN_IF_ERROR(files_.SyncDirectory(database_));
  LISSOM_ASSIGN_OR_RETURN(const uint64_t manifest,
                          ReadCurrent(files_, NewPath()));
  LISSOM_RETURN_IF_ERROR(ReplaceCurrent(FormatCurrent(manifest)));
  return Report();
}

absl::StatusOr<RepairReport> LostDirectory::Report() {
  LISSOM_RETURN_IF_ERROR(files_.SyncDirectory(database_));
  LISSOM_ASSIGN_OR_RETURN(RepairReport report, ReadReport());
  // If it stays, the next repair only returns the same report again.
  Quietly([this] {
    if (RemoveNew().ok()) files_.SyncDirectory(Path()).IgnoreError();
  });
  return report;
}

absl::StatusOr<RepairReport> LostDirectory::ReadReport() {
  const std::string path = Path() + "/REPORT";
  LISSOM_ASSIGN_OR_RETURN(const std::string text, ReadExactly(files_, path));
  RepairReport report = {.repaired = true, .lost_directory = Path()};
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (line.empty() || ParseReportLine(line, report)) continue;
    return CorruptionError(path,
                           static_cast<uint64_t>(line.data() - text.data()),
                           "has content that a repair does not write");
  }
  return report;
}

}  // namespace lissom
