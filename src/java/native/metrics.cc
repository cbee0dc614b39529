// The natives of Statistics, Metadata and MemoryUtil.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "db/bindings.h"
#include "src/java/native/fields.h"
#include "src/rocksdb/files/live_copy.h"
#include "src/rocksdb/metrics/live_files.h"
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
  return resets ? (*shared)->TakeTicker(name) : (*shared)->Ticker(name);
}

Fields ReadHistogram(SharedStatistics* shared, const std::string& name) {
  const LatencySummary nanos = (*shared)->Histogram(name);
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
  const ColumnFamily& its = database->HandleOf(family);
  Fields fields;
  AddFields(fields, its.name());
  for (const LiveTable& table :
       c::Check(c::ListSstFiles(*database, of_all ? nullptr : &its))) {
    AddFields(fields, table.file_name, table.bytes, table.smallest_sequence,
              table.largest_sequence, table.smallest_key, table.largest_key,
              table.entries, table.deletions, table.family, table.level);
  }
  return fields;
}

// Returns the size of the manifest, and the names of all that a copy needs.
Fields DescribeFiles(rocksdb_t* database, bool flushes) {
  const c::FilesToCopy files = c::ListFilesToCopy(database, flushes);
  Fields fields;
  AddFields(fields, files.manifest_bytes, files.names);
  return fields;
}

// Returns the logs that the manifest names, and the obsolete ones that are
// kept.
Fields DescribeLogs(rocksdb_t* database) {
  const bindings::NamedFiles named =
      c::Check(bindings::NamedFilesOf(*database->db));
  FileSystem& files = *database->files;
  Fields fields;
  for (const auto& name : c::Check(files.ListDirectory(database->path))) {
    absl::string_view digits = name;
    uint64_t number = 0;
    if (!absl::ConsumeSuffix(&digits, ".log") ||
        !absl::SimpleAtoi(digits, &number)) {
      continue;
    }
    const bool is_alive = number >= named.min_log_number;
    if (is_alive && std::ranges::count(named.logs, "/" + name) == 0) continue;
    const std::string path = database->path + "/" + name;
    auto info = files.GetFileInfo(path);
    if (!info.ok() && !c::Exists(files, path)) continue;  // It was flushed.
    AddFields(fields, is_alive, name, number, c::Check(std::move(info)).size);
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
