// The natives of Statistics, Metadata and MemoryUtil.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "src/java/native/fields.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"

namespace lissom::java {
namespace {

using SharedStatistics = std::shared_ptr<c::Statistics>;

SharedStatistics* NewStatistics() {
  return new SharedStatistics(
      std::make_shared<c::Statistics>(c::Numbering::OfEnvironment()));
}

void AttachStatistics(SharedStatistics* shared, rocksdb_options_t* options) {
  options->statistics = *shared;
  options->statistics_level = rocksdb_statistics_level_except_detailed_timers;
}

uint64_t ReadTicker(SharedStatistics* shared, const std::string& name,
                    bool resets) {
  return resets ? (*shared)->TakeTicker(name) : (*shared)->Sum().Ticker(name);
}

Fields ReadHistogram(SharedStatistics* shared, const std::string& name) {
  const LatencySummary nanos = (*shared)->Sum().Histogram(name);
  Fields fields;
  AddFields(fields, nanos.count, nanos.sum, nanos.p50, nanos.p95, nanos.p99,
            nanos.deviation, nanos.max, nanos.min);
  return fields;
}

void ResetStatistics(SharedStatistics* shared) { (*shared)->Reset(); }

std::string TextOfStatistics(SharedStatistics* shared) {
  return (*shared)->Text();
}

const Natives kStatisticsNatives(
    "Statistics",
    {Native<NewStatistics>("create"), Native<Delete<SharedStatistics>>("free"),
     Native<AttachStatistics>("attach"), Native<ReadTicker>("ticker"),
     Native<ReadHistogram>("histogram"), Native<ResetStatistics>("resetAll"),
     Native<TextOfStatistics>("text")});

Fields DescribeTables(rocksdb_t* database,
                      rocksdb_column_family_handle_t* family, bool of_all) {
  const DB& db = *database->db;
  const ColumnFamily& its = database->HandleOf(family);
  Fields fields;
  AddFields(fields, its.name());
  for (const LiveTable& table :
       c::Check(of_all ? db.GetLiveTables() : db.GetLiveTablesOf(its))) {
    AddFields(fields, table.file_name, table.bytes, table.smallest_sequence,
              table.largest_sequence, table.smallest_key, table.largest_key,
              table.entries, table.deletions, table.family, table.level);
  }
  return fields;
}

std::string NameOfManifest(FileSystem& files, const std::string& directory) {
  char buffer[128];
  const auto current = c::Check(files.OpenForRead(directory + "/CURRENT", {}));
  const std::string_view line =
      c::Check(current->Read(0, sizeof(buffer), buffer, {}));
  const size_t begin = line.find("MANIFEST");
  if (begin == line.npos) throw c::Error("Corruption: CURRENT is corrupt");
  return std::string(line.substr(begin, line.find(' ', begin) - begin));
}

// Returns the size of the manifest, and the names of all that a copy needs.
Fields DescribeFiles(rocksdb_t* database, bool flushes) {
  // Only a database that can write has saved options.
  if (flushes && database->saved_options != nullptr) {
    for (const auto& family : database->families.All()) {
      c::Check(database->db->Flush({}, family->handle));
    }
  }
  database->SettleSavedOptions();
  FileSystem& files = *database->files;
  const std::string manifest = NameOfManifest(files, database->path);
  // The size comes first, so that the list has all files that this part names.
  const uint64_t size =
      c::Check(files.GetFileInfo(database->path + "/" + manifest)).size;
  std::vector<std::string> names = {"/CURRENT", "/" + manifest};
  for (const auto& name : c::Check(files.ListDirectory(database->path))) {
    if (name.ends_with(".sst") || name.ends_with(".blob") ||
        name.ends_with(".log") || name == "rocksdb-options") {
      names.push_back("/" + name);
    }
  }
  Fields fields;
  AddFields(fields, size, names);
  return fields;
}

Fields DescribeLogs(rocksdb_t* database) {
  const uint64_t first_alive = database->db->GetMetrics().min_log_number;
  FileSystem& files = *database->files;
  Fields fields;
  for (const auto& name : c::Check(files.ListDirectory(database->path))) {
    absl::string_view digits = name;
    uint64_t number = 0;
    if (!absl::ConsumeSuffix(&digits, ".log") ||
        !absl::SimpleAtoi(digits, &number)) {
      continue;
    }
    const std::string path = database->path + "/" + name;
    auto info = files.GetFileInfo(path);
    if (!info.ok() && !c::Exists(files, path)) continue;  // It was flushed.
    AddFields(fields, number >= first_alive, name, number,
              c::Check(std::move(info)).size);
  }
  return fields;
}

const Natives kMetadataNatives("Metadata", {Native<DescribeLogs>("logs"),
                                            Native<DescribeTables>("tables"),
                                            Native<DescribeFiles>("files")});

Fields DescribeMemory(rocksdb_t* database) {
  const Metrics metrics = database->db->GetMetrics();
  Fields fields;
  AddFields(fields, metrics.memtable_bytes, metrics.table_memory_bytes);
  return fields;
}

const Natives kMemoryNatives("MemoryUtil", {Native<DescribeMemory>("usage")});

}  // namespace
}  // namespace lissom::java
