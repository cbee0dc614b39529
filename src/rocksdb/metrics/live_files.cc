#include "src/rocksdb/metrics/live_files.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "src/rocksdb/open/database.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

const LiveTable& TableAt(const rocksdb_livefiles_t* files, int index) {
  return files->tables.at(static_cast<size_t>(index));
}

uint64_t BytesOf(const rocksdb_livefiles_t& files) {
  uint64_t bytes = 0;
  for (const LiveTable& table : files.tables) bytes += table.bytes;
  return bytes;
}

// In RocksDB the ends of a table are keys with their timestamps. An entry with
// the state of the family is shown as the empty key.
void ShowTimestamps(const Family& family, std::vector<LiveTable>& tables) {
  const VersionOrder& order = family.history->order();
  for (LiveTable& table : tables) {
    if (table.family != family.handle.name()) continue;
    for (std::string* const end : {&table.smallest_key, &table.largest_key}) {
      if (!order.Parse(*end).has_value()) *end = order.Before("");
      end->pop_back();
    }
  }
}

// The callers cannot return an error. There is one only in a database that is
// closed or has no memory, whose other calls fail, too.
std::vector<LiveTable> SstFilesOrNone(const rocksdb_t& handle,
                                      const ColumnFamily* of_family) {
  std::vector<LiveTable> tables =
      ListSstFiles(handle, of_family).value_or(std::vector<LiveTable>());
  for (const auto& family : handle.families.All()) {
    if (family->history != nullptr) ShowTimestamps(*family, tables);
  }
  return tables;
}

// Widens the entry of a blob file, so that it covers `table`.
void CoverTable(const Comparator& order, const LiveTable& table,
                LiveTable& file) {
  file.level = std::max(file.level, table.level);
  if (order.Compare(table.smallest_key, file.smallest_key) < 0) {
    file.smallest_key = table.smallest_key;
  }
  if (order.Compare(table.largest_key, file.largest_key) > 0) {
    file.largest_key = table.largest_key;
  }
  file.smallest_sequence =
      std::min(file.smallest_sequence, table.smallest_sequence);
  file.largest_sequence =
      std::max(file.largest_sequence, table.largest_sequence);
}

// Returns the automatic blob files of `tables` by name.
std::map<std::string, LiveTable> AutomaticFilesOf(
    const rocksdb_t& handle, const std::vector<LiveTable>& tables) {
  std::map<std::string, std::shared_ptr<const Comparator>> orders;
  for (const auto& family : handle.families.All()) {
    orders.emplace(family->handle.name(), family->comparator);
  }
  std::map<std::string, LiveTable> files;
  for (const LiveTable& table : tables) {
    for (size_t i = 0; i < table.blob_files.size(); ++i) {
      const std::string& name = table.blob_files[i];
      if (!name.ends_with(".sst")) continue;
      if (const auto found = files.find(name); found != files.end()) {
        auto& order = orders[table.family];
        // A read-only program need not open all families.
        if (order == nullptr) order = BytewiseComparator();
        CoverTable(*order, table, found->second);
        continue;
      }
      files[name] = {.file_name = name,
                     .family = table.family,
                     .level = table.level,
                     .bytes = table.blob_file_bytes[i],
                     .smallest_key = table.smallest_key,
                     .largest_key = table.largest_key,
                     .smallest_sequence = table.smallest_sequence,
                     .largest_sequence = table.largest_sequence};
    }
  }
  return files;
}

}  // namespace

absl::StatusOr<std::vector<LiveTable>> ListSstFiles(
    const rocksdb_t& handle, const ColumnFamily* family) {
  absl::StatusOr<std::vector<LiveTable>> tables =
      family == nullptr ? handle.db->GetLiveTables()
                        : handle.db->GetLiveTablesOf(*family);
  if (!tables.ok()) return tables;
  for (auto& [name, file] : AutomaticFilesOf(handle, *tables))
    tables->push_back(std::move(file));
  return tables;
}

const rocksdb_livefiles_t* Livefiles(rocksdb_t* handle) {
  rocksdb_livefiles_t files = {handle->path, SstFilesOrNone(*handle, nullptr)};
  // In this list RocksDB's names begin with a slash.
  for (LiveTable& table : files.tables) table.file_name.insert(0, "/");
  return new rocksdb_livefiles_t(std::move(files));
}

int LivefilesCount(const rocksdb_livefiles_t* files) {
  return static_cast<int>(files->tables.size());
}
const char* LivefilesColumnFamilyName(const rocksdb_livefiles_t* files, int i) {
  return TableAt(files, i).family.c_str();
}
const char* LivefilesName(const rocksdb_livefiles_t* files, int i) {
  return TableAt(files, i).file_name.c_str();
}
const char* LivefilesDirectory(const rocksdb_livefiles_t* files, int i) {
  return files->DirectoryOf(static_cast<size_t>(i)).c_str();
}
int LivefilesLevel(const rocksdb_livefiles_t* files, int i) {
  return TableAt(files, i).level;
}
size_t LivefilesSize(const rocksdb_livefiles_t* files, int i) {
  return TableAt(files, i).bytes;
}
const char* LivefilesSmallestkey(const rocksdb_livefiles_t* files, int i,
                                 size_t* size) {
  *size = TableAt(files, i).smallest_key.size();
  return TableAt(files, i).smallest_key.data();
}
const char* LivefilesLargestkey(const rocksdb_livefiles_t* files, int i,
                                size_t* size) {
  *size = TableAt(files, i).largest_key.size();
  return TableAt(files, i).largest_key.data();
}
uint64_t LivefilesSmallestSeqno(const rocksdb_livefiles_t* files, int i) {
  return TableAt(files, i).smallest_sequence;
}
uint64_t LivefilesLargestSeqno(const rocksdb_livefiles_t* files, int i) {
  return TableAt(files, i).largest_sequence;
}
uint64_t LivefilesEntries(const rocksdb_livefiles_t* files, int i) {
  return TableAt(files, i).entries;
}
uint64_t LivefilesDeletions(const rocksdb_livefiles_t* files, int i) {
  return TableAt(files, i).deletions;
}

void LivefileSetColumnFamilyName(rocksdb_livefile_t* file, const char* name) {
  file->table.family = name;
}
void LivefileSetName(rocksdb_livefile_t* file, const char* name) {
  file->table.file_name = name;
}
void LivefileSetDirectory(rocksdb_livefile_t* file, const char* directory) {
  file->directory = directory;
}
void LivefileSetSmallestKey(rocksdb_livefile_t* file, std::string_view key) {
  file->table.smallest_key = key;
}
void LivefileSetLargestKey(rocksdb_livefile_t* file, std::string_view key) {
  file->table.largest_key = key;
}

void LivefilesAdd(rocksdb_livefiles_t* files, rocksdb_livefile_t* file) {
  const std::unique_ptr<rocksdb_livefile_t> owned(file);
  file->mark.Check();
  LiveTable& table = file->table;
  table.level = file->level;
  table.bytes = file->size;
  table.smallest_sequence = file->smallest_seqno;
  table.largest_sequence = file->largest_seqno;
  table.entries = file->num_entries;
  table.deletions = file->num_deletions;
  files->directories.resize(files->tables.size(), files->directory);
  files->directories.push_back(std::move(file->directory));
  files->tables.push_back(std::move(table));
}

rocksdb_column_family_metadata_t* GetColumnFamilyMetadataCf(
    rocksdb_t* handle, rocksdb_column_family_handle_t* family) {
  const ColumnFamily& its = handle->HandleOf(family);
  rocksdb_column_family_metadata_t metadata = {
      {handle->path, SstFilesOrNone(*handle, &its)}, std::string(its.name())};
  return new rocksdb_column_family_metadata_t(std::move(metadata));
}

uint64_t ColumnFamilyMetadataGetSize(rocksdb_column_family_metadata_t* family) {
  return BytesOf(*family);
}
size_t ColumnFamilyMetadataGetFileCount(
    rocksdb_column_family_metadata_t* family) {
  return family->tables.size();
}
char* ColumnFamilyMetadataGetName(rocksdb_column_family_metadata_t* family) {
  return CopyText(family->name);
}
size_t ColumnFamilyMetadataGetLevelCount(
    rocksdb_column_family_metadata_t* /*family*/) {
  return Metrics::kLevels;
}

rocksdb_level_metadata_t* ColumnFamilyMetadataGetLevelMetadata(
    rocksdb_column_family_metadata_t* family, size_t index) {
  if (index >= Metrics::kLevels) return nullptr;
  rocksdb_level_metadata_t level = {{family->directory, family->tables},
                                    static_cast<int>(index)};
  std::erase_if(level.tables, [&](const LiveTable& table) {
    return table.level != level.level;
  });
  return new rocksdb_level_metadata_t(std::move(level));
}

int LevelMetadataGetLevel(rocksdb_level_metadata_t* level) {
  return level->level;
}
uint64_t LevelMetadataGetSize(rocksdb_level_metadata_t* level) {
  return BytesOf(*level);
}
size_t LevelMetadataGetFileCount(rocksdb_level_metadata_t* level) {
  return level->tables.size();
}

rocksdb_sst_file_metadata_t* LevelMetadataGetSstFileMetadata(
    rocksdb_level_metadata_t* level, size_t index) {
  if (index >= level->tables.size()) return nullptr;
  return new rocksdb_sst_file_metadata_t{level->directory,
                                         level->tables[index]};
}

char* SstFileMetadataGetRelativeFilename(rocksdb_sst_file_metadata_t* file) {
  return CopyText(file->table.file_name);
}
char* SstFileMetadataGetDirectory(rocksdb_sst_file_metadata_t* file) {
  return CopyText(file->directory);
}
uint64_t SstFileMetadataGetSize(rocksdb_sst_file_metadata_t* file) {
  return file->table.bytes;
}
char* SstFileMetadataGetSmallestkey(rocksdb_sst_file_metadata_t* file,
                                    size_t* size) {
  return Copy(file->table.smallest_key, size);
}
char* SstFileMetadataGetLargestkey(rocksdb_sst_file_metadata_t* file,
                                   size_t* size) {
  return Copy(file->table.largest_key, size);
}

}  // namespace lissom::rocksdb_c
