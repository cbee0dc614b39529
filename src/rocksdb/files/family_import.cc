// Creates a column family from exports. family_export.h describes the design.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/rocksdb/files/family_export.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/written.h"
#include "util/hash.h"

namespace lissom::rocksdb_c {
namespace {

constexpr const char* kImportMarkerPrefix = "rocksdb-import-";

void CheckExportsAreDisjoint(Exports exports, const Comparator& comparator) {
  const auto before = [&](std::string_view a, std::string_view b) {
    return comparator.Compare(a, b) < 0;
  };
  std::vector<std::pair<std::string_view, std::string_view>> ranges;
  for (const auto* metadata : exports) {
    const std::vector<LiveTable>& tables = metadata->files.tables;
    if (tables.empty()) continue;
    const std::string_view first =
        std::ranges::min_element(tables, before, &LiveTable::smallest_key)
            ->smallest_key;
    const std::string_view last =
        std::ranges::max_element(tables, before, &LiveTable::largest_key)
            ->largest_key;
    for (const auto& [other_first, other_last] : ranges) {
      if (before(last, other_first) || before(other_last, first)) continue;
      Reject("CFs have overlapping ranges");
    }
    ranges.emplace_back(first, last);
  }
}

// Returns the paths of the files, in the order in which to ingest them.
std::vector<std::string> PathsToImport(Exports exports, FileSystem& files) {
  std::vector<LiveTable> tables;
  for (const auto* metadata : exports) {
    metadata->files.mark.Check();
    for (size_t i = 0; LiveTable table : metadata->files.tables) {
      if (!table.file_name.starts_with('/')) table.file_name.insert(0, "/");
      table.file_name.insert(0, metadata->files.DirectoryOf(i++));
      if (!Exists(files, table.file_name)) {
        throw Error("IO error: No such file or directory: " + table.file_name);
      }
      tables.push_back(std::move(table));
    }
  }
  // Files from SstFileWriter may overlap, and the newer one must come later.
  std::ranges::stable_sort(tables, {}, [](const LiveTable& table) {
    return std::tuple(-table.level, table.largest_sequence);
  });
  std::vector<std::string> paths;
  paths.reserve(tables.size());
  for (LiveTable& table : tables) paths.push_back(std::move(table.file_name));
  return paths;
}

void CheckImport(const rocksdb_t& handle, const rocksdb_options_t& options,
                 Exports exports) {
  handle.CheckRefusal();
  if (handle.saved_options == nullptr) {
    Refuse("Not supported operation in read only mode");
  }
  if (options.order.has_timestamps) {
    Refuse("the import of a column family with timestamps");
  }
  for (const auto* metadata : exports) {
    if (metadata->comparator == options.order.name) continue;
    Reject("Comparator name mismatch: the export has " + metadata->comparator);
  }
  // Unsupported options must fail now, before there is a marker.
  const ColumnFamilyOptions translated =
      TranslateFamily({"", &options}, handle.refusal);
  if (exports.size() > 1) {
    CheckExportsAreDisjoint(exports, *translated.comparator);
  }
  if (handle.file_manager != nullptr) handle.file_manager->CheckSpace();
}

bool IsEmpty(const DB& db, const ColumnFamily& family) {
  const Metrics metrics = Check(db.GetMetrics(family));
  return metrics.memtable_entries == 0 && metrics.table_bytes == 0;
}

// Returns what an open family cannot change, and what its answers depend on.
// Callbacks can be told apart only by their names, if at all.
auto FixedPartOf(const rocksdb_options_t& options) {
  const auto& merge = options.merge_operator;
  const auto& prefix = options.prefix_extractor;
  return std::tuple(
      options.order.name, std::string(merge == nullptr ? "" : merge->Name()),
      options.filter.has_value(), options.filter_factory != nullptr,
      prefix != nullptr, prefix == nullptr ? std::nullopt : prefix->length,
      prefix != nullptr && prefix->is_capped);
}

absl::Status IngestExports(rocksdb_t& handle, const ColumnFamily& family,
                           const std::vector<std::string>& paths,
                           bool moves_files) {
  std::vector<std::pair<ColumnFamily, std::string>> files;
  files.reserve(paths.size());
  for (const std::string& path : paths) files.emplace_back(family, path);
  return handle.db->IngestExternalFiles({.move_files = moves_files}, files);
}

}  // namespace

std::shared_ptr<const Family> ImportFamily(rocksdb_t& handle,
                                           const std::string& name,
                                           const rocksdb_options_t& options,
                                           Exports exports, bool moves_files) {
  CheckImport(handle, options, exports);
  FileSystem& files = *handle.files;
  const std::string marker = absl::StrCat(handle.path, "/", kImportMarkerPrefix,
                                          absl::Hex(Hash64(name)));
  const std::string exists = "Column family already exists: " + name;
  const absl::StatusOr<ColumnFamily> old = handle.db->GetColumnFamily(name);
  if (old.ok() && !(Exists(files, marker) && IsEmpty(*handle.db, *old))) {
    Reject(exists);
  }
  const std::vector<std::string> paths = PathsToImport(exports, files);
  // The lock keeps a second import from filling the family of a running one.
  const auto lock = files.LockFile(marker);
  if (HasKind(lock.status(), ErrorKind::kLocked)) Reject(exists);
  Check(lock.status());
  Check(files.SyncDirectory(handle.path));
  rocksdb_column_family_handle_t target;
  if (old.ok()) {
    // Another import may have finished since the first check.
    target.family = handle.families.Find(old->id());
    if (target.family == nullptr || !IsEmpty(*handle.db, *old)) Reject(exists);
    if (FixedPartOf(target.family->options) != FixedPartOf(options)) {
      Reject(exists + ". It is empty, but open with other options, so drop it");
    }
  } else {
    target.family = CreateFamily(handle, {name, &options});
    handle.saved_options->SetFamily(name, options);
  }
  const absl::Status status =
      IngestExports(handle, target.family->handle, paths, moves_files);
  if (old.ok()) Check(status);  // The family and the marker stay.
  try {
    if (!status.ok()) DropColumnFamily(&handle, &target);
  } catch (const Error&) {
    // The family stays as after a crash, and so does the marker.
    Throw(status);
  }
  // If the marker stays, it only lets an import fill an empty family.
  files.RemoveFile(marker, {}).IgnoreError();
  Check(status);
  handle.NoteNewTables();
  handle.AwaitListeners();
  return target.family;
}

void RemoveImportMarkers(FileSystem& files, const std::string& directory) {
  const auto names = files.ListDirectory(directory);
  if (!names.ok()) return;  // It has been removed already.
  for (const std::string& name : *names) {
    if (!name.starts_with(kImportMarkerPrefix)) continue;
    Check(files.RemoveFile(absl::StrCat(directory, "/", name), {}));
  }
}

rocksdb_column_family_handle_t* CreateColumnFamilyWithImport(
    rocksdb_t* handle, rocksdb_options_t* options, const char* name,
    rocksdb_import_column_family_options_t* how,
    rocksdb_export_import_files_metadata_t* metadata) {
  const rocksdb_export_import_files_metadata_t* const exports[] = {metadata};
  auto family = std::make_unique<rocksdb_column_family_handle_t>();
  family->family =
      ImportFamily(*handle, name, *options, exports, how->move_files != 0);
  return family.release();
}

}  // namespace lissom::rocksdb_c
