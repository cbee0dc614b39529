#include "src/tools/report/report.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/beside_writer.h"
#include "db/open/own_files.h"
#include "db/open/recovery.h"
#include "db/options/family_options.h"
#include "lissom/db.h"
#include "src/tools/inspect/beside_writer.h"
#include "src/tools/new_file.h"
#include "src/tools/output.h"
#include "src/tools/report/html.h"
#include "src/tools/report/sections.h"
#include "src/tools/report/writer_facts.h"
#include "src/tools/text.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {

absl::StatusOr<ManifestState> ReadManifestBesideWriter(
    FileSystem& files, const std::string& directory) {
  ManifestState state;
  LISSOM_RETURN_IF_ERROR(RetryBesideWriter([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(state, ReadManifest(files, directory));
    return absl::OkStatus();
  }));
  return state;
}

namespace {

absl::Status CheckIsDatabase(FileSystem& files, const std::string& directory) {
  // kDataLoss: other files of a database are there, but not CURRENT.
  LISSOM_ASSIGN_OR_RETURN(const DirectoryState state,
                          InspectDirectory(files, directory));
  if (state == DirectoryState::kDatabase) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      directory, state == DirectoryState::kAbsent
                     ? ": no such directory"
                     : ": contains no database: there is no CURRENT"));
}

// Logs that the manifest still needs.
absl::Status CountLogs(FileSystem& files, ReportData* data) {
  LISSOM_ASSIGN_OR_RETURN(
      const std::vector<uint64_t> logs,
      ListNeededLogs(files, data->directory, data->manifest));
  for (const uint64_t number : logs) {
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(WalFileName(
                                                     data->directory, number)));
    ++data->log_files;
    data->log_bytes += info.size;
  }
  return absl::OkStatus();
}

absl::Status CheckParent(FileSystem& files, const std::string& path) {
  const size_t slash = path.rfind('/');
  if (slash == std::string::npos || slash == 0) return absl::OkStatus();
  const std::string parent = path.substr(0, slash);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(parent));
  if (info.type == FileInfo::Type::kDirectory) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(path, ": there is no directory ", parent));
}

// Returns an error if a report must not be written to `path`.
absl::Status CheckTarget(FileSystem& files, const std::string& path,
                         bool force) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) {
    return CheckParent(files, path);
  }
  if (info.type != FileInfo::Type::kFile) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": is not a file"));
  }
  if (force) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  std::array<char, kReportMark.size()> scratch{};
  LISSOM_ASSIGN_OR_RETURN(
      const std::string_view head,
      file->Read(0, scratch.size(), scratch.data(), IoContext{}));
  if (head == kReportMark) return absl::OkStatus();
  return absl::AlreadyExistsError(absl::StrCat(
      path, ": exists and is not a report; --force overwrites it"));
}

uint64_t BytesOfTables(const ReportData::Other& family) {
  uint64_t bytes = 0;
  for (const VersionEdit::NewTable& added : family.tables)
    bytes += added.table.size + added.table.blob_bytes;
  return bytes;
}

std::vector<ReportData::Other> FamiliesBySize(const ManifestState& manifest) {
  std::map<uint32_t, ReportData::Other> by_id;
  by_id[0].name = "default";  // The manifest has no name for it.
  for (const VersionEdit::Family& family : manifest.families) {
    if (family.id != 0) by_id[family.id].name = family.name;
    by_id[family.id].has_operands = !family.merge_operator.empty();
  }
  for (const VersionEdit::NewTable& added : manifest.tables) {
    by_id[added.table.family].tables.push_back(added);
  }
  std::multimap<uint64_t, ReportData::Other, std::greater<>> by_size;
  for (auto& [id, family] : by_id) {
    const uint64_t bytes = BytesOfTables(family);
    by_size.emplace(bytes, std::move(family));
  }
  std::vector<ReportData::Other> families;
  for (auto& [bytes, family] : by_size) families.push_back(std::move(family));
  return families;
}

ReportData::Inside LookInto(DB& db, const Options& options,
                            const std::string& directory,
                            const ReportData::Other& family,
                            const LiveDataLimits& limits) {
  ReportData::Inside inside;
  inside.status = [&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const ColumnFamily handle,
                            db.GetColumnFamily(family.name));
    LISSOM_ASSIGN_OR_RETURN(inside.metrics, db.GetMetrics(handle));
    const ColumnFamilyOptions& its = FamilyOptionsOf(options, family.name);
    if (family.has_operands && its.merge_operator == nullptr)
      return absl::OkStatus();
    const std::shared_ptr<FileSystem> files = options.file_system != nullptr
                                                  ? options.file_system
                                                  : FileSystem::Posix();
    LISSOM_ASSIGN_OR_RETURN(
        inside.live,
        MeasureLiveData(db, handle, *its.comparator,
                        {*files, directory, family.tables}, limits));
    return absl::OkStatus();
  }();
  return inside;
}

// kUnavailable: a writer has removed a table, and a new opening may help. All
// other errors are findings.
absl::Status LookIntoOthers(DB& db, const Options& options,
                            const std::string& directory,
                            std::vector<ReportData::Other>& others) {
  // A writer may have dropped some since the manifest was read.
  std::erase_if(others, [&db](const ReportData::Other& other) {
    return !db.GetColumnFamily(other.name).ok();
  });
  uint64_t total = 1;
  for (const ReportData::Other& other : others) total += BytesOfTables(other);
  for (ReportData::Other& other : others) {
    // Together they get about the limit of one family.
    LiveDataLimits limits;
    constexpr uint64_t kMinBytes = uint64_t{256} << 10;
    const double share =
        static_cast<double>(BytesOfTables(other)) / static_cast<double>(total);
    limits.file_bytes =
        kMinBytes +
        static_cast<uint64_t>(share * static_cast<double>(limits.file_bytes));
    other.inside = LookInto(db, options, directory, other, limits);
    if (absl::IsUnavailable(other.inside->status)) return other.inside->status;
  }
  return absl::OkStatus();
}

// Says which column family is drawn, if there is more than one.
std::string FamilyNote(const ReportData& data) {
  if (data.others.empty()) return "";
  const size_t named = std::min<size_t>(data.others.size(), 10);
  std::string html = absl::StrCat(
      "<p class=\"soft note\">The verdict covers the whole database. The keys, "
      "tables and levels below belong to <code>",
      KeyText(data.family, 80),
      "</code>; <code>--family</code> draws another: ");
  for (size_t i = 0; i < named; ++i) {
    absl::StrAppend(&html, i == 0 ? "" : ", ", KeyText(data.others[i].name, 80),
                    " (", BytesText(BytesOfTables(data.others[i])), ")");
  }
  if (named < data.others.size()) {
    absl::StrAppend(&html, " and ", Commas(data.others.size() - named),
                    " more");
  }
  return html + ".</p>\n";
}

std::string WriterSection(const ReportData& data) {
  std::string html =
      "<section id=\"writer\"><h2>Directory and writer</h2>\n<p class=\"soft\">"
      "These figures cover all column families. The writer counts from the "
      "time when it opened the database.</p>\n<dl>\n";
  for (const Fact& fact :
       WriterFacts(data.disk, data.history.latest, data.made)) {
    absl::StrAppend(&html, "<dt>", fact.label, "</dt><dd>", fact.text,
                    "</dd>\n");
  }
  return html + "</dl></section>\n";
}

}  // namespace

absl::Status KeepFamily(const std::string& name, ManifestState* manifest) {
  uint32_t id = 0;
  if (name != "default") {
    const auto family =
        std::find_if(manifest->families.begin(), manifest->families.end(),
                     [&name](const auto& other) { return other.name == name; });
    if (family == manifest->families.end()) {
      return absl::FailedPreconditionError(
          absl::StrCat("there is no column family ", ToReadable(name, 64)));
    }
    id = family->id;
    manifest->comparator = family->comparator;
  }
  std::erase_if(manifest->families, [id](const VersionEdit::Family& family) {
    return family.id != id;
  });
  std::erase_if(manifest->tables, [id](const VersionEdit::NewTable& added) {
    return added.table.family != id;
  });
  return absl::OkStatus();
}

absl::StatusOr<ReportData> CollectReport(FileSystem& files,
                                         const std::string& directory,
                                         const std::string& family,
                                         absl::Time now) {
  LISSOM_RETURN_IF_ERROR(CheckIsDatabase(files, directory));
  ReportData data{.directory = directory, .family = family, .made = now};
  LISSOM_ASSIGN_OR_RETURN(data.manifest,
                          ReadManifestBesideWriter(files, directory));
  LISSOM_ASSIGN_OR_RETURN(data.disk,
                          MeasureDiskUse(files, directory, data.manifest));
  data.others = FamiliesBySize(data.manifest);
  if (family.empty()) data.family = data.others.front().name;
  std::erase_if(data.others, [&data](const ReportData::Other& other) {
    return other.name == data.family;
  });
  LISSOM_RETURN_IF_ERROR(KeepFamily(data.family, &data.manifest));
  LISSOM_RETURN_IF_ERROR(CountLogs(files, &data));
  LISSOM_ASSIGN_OR_RETURN(data.history, ReadHistory(files, directory));
  return data;
}

void LookInside(const Options& options, ReportData* data) {
  const bool has_operands = std::any_of(
      data->manifest.families.begin(), data->manifest.families.end(),
      [](const auto& family) { return !family.merge_operator.empty(); });
  const ReportData::Other drawn = {.name = data->family,
                                   .has_operands = has_operands,
                                   .tables = data->manifest.tables};
  const absl::Status status = RetryUnavailable([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                            DB::OpenReadOnly(options, data->directory));
    for (const std::string& name : db->ColumnFamilyNames()) {
      LISSOM_RETURN_IF_ERROR(db->GetColumnFamily(name).status());
    }
    data->inside = LookInto(*db, options, data->directory, drawn, {});
    if (absl::IsUnavailable(data->inside->status)) return data->inside->status;
    return LookIntoOthers(*db, options, data->directory, data->others);
  });
  if (KindOf(status) == ErrorKind::kComparator) return;
  if (!status.ok() && !data->inside.has_value())
    data->inside = ReportData::Inside{.status = status};
}

std::string RenderReport(const ReportData& data) {
  const std::string name = KeyText(data.directory, 200);
  std::string page(kReportMark);
  absl::StrAppend(
      &page, "<html lang=\"en\"><head><meta charset=\"utf-8\">\n",
      "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">",
      "\n<title>", name, " – lissom report</title>\n<style>\n", PageStyle(),
      "</style></head>\n<body><main>\n<header><p class=\"kind\">lissom report",
      "</p><h1>", name, "</h1>\n<p class=\"soft\">",
      absl::FormatTime("%e %B %Y, %H:%M UTC", data.made, absl::UTCTimeZone()),
      data.family == "default" ? ""
                               : " · column family " + KeyText(data.family, 80),
      " · manifest ", data.manifest.manifest_number, " · keys ordered by ",
      KeyText(data.manifest.comparator, 80), "</p></header>\n",
      VerdictSection(data), FamilyNote(data), Tiles(data), TreeSection(data),
      LevelsSection(data), WriterSection(data), WriteAmplificationSection(data),
      HistorySection(data),
      "<footer class=\"soft\">Nothing in the database was changed. Times are "
      "UTC; sizes are those of files.</footer>\n"
      "</main></body></html>\n");
  return page;
}

absl::Status WriteReport(const std::string& path, std::string_view page,
                         bool force) {
  const std::shared_ptr<FileSystem> files = FileSystem::Posix();
  LISSOM_RETURN_IF_ERROR(CheckTarget(*files, path, force));
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files->GetFileInfo(path));
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<NewFile> file,
      NewFile::Create(path, force || info.type == FileInfo::Type::kFile));
  Output out(file->fd(), path);
  out.Write(page);
  LISSOM_RETURN_IF_ERROR(out.Flush());
  return file->Commit();
}

}  // namespace lissom::tools
