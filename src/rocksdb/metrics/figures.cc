#include "src/rocksdb/metrics/figures.h"

#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/rocksdb/metrics/live_files.h"
#include "src/rocksdb/open/database.h"

namespace lissom::rocksdb_c {
namespace {

// The levels include the automatic blob files, as in the lists of files.
Metrics MetricsWithListedFiles(const rocksdb_t& db,
                               const ColumnFamily& family) {
  Metrics metrics = Check(db.db->GetMetrics(family));
  if (metrics.automatic_blob_files == 0) return metrics;
  for (LevelMetrics& level : metrics.levels) level.tables = level.bytes = 0;
  for (const LiveTable& file : Check(ListSstFiles(db, &family))) {
    LevelMetrics& level = metrics.levels[static_cast<size_t>(file.level)];
    ++level.tables;
    level.bytes += file.bytes;
  }
  return metrics;
}

// The figures of each level that has tables or had compactions, and their sums.
NamedFigures CompactionFigures(const Metrics& metrics) {
  std::map<std::string, double> figures;
  for (int number = 0; const LevelMetrics& level : metrics.levels) {
    const std::string prefix = absl::StrCat("compaction.L", number++, ".");
    const auto add = [&](const std::string& name, uint64_t value, double unit) {
      const double figure = static_cast<double>(value) / unit;
      figures["compaction.Sum." + name] += figure;
      if (level.tables + level.compactions > 0) figures[prefix + name] = figure;
    };
    add("NumFiles", level.tables, 1);
    add("SizeBytes", level.bytes, 1);
    add("CompCount", level.compactions, 1);
    add("CompSec", level.micros, 1e6);
    add("ReadGB", level.read_bytes, 1 << 30);
    add("WriteGB", level.written_bytes, 1 << 30);
  }
  NamedFigures pairs;
  for (const auto& [name, figure] : figures) {
    pairs.emplace_back(name, absl::StrFormat("%f", figure));
  }
  return pairs;
}

// The totals also include the causes for which RocksDB has no name.
NamedFigures StallFigures(const StallCounter::Counts& counts) {
  NamedFigures pairs;
  const auto add = [&](const std::string& condition, const auto& by_cause) {
    const auto add_cause = [&](const std::string& name, StallCause cause) {
      pairs.emplace_back(name + condition,
                         std::to_string(by_cause[static_cast<size_t>(cause)]));
    };
    add_cause("memtable-limit-", StallCause::kMemtables);
    add_cause("l0-file-count-limit-", StallCause::kLevel0Files);
    add_cause("pending-compaction-bytes-", StallCause::kPendingCompaction);
    uint64_t total = 0;
    for (const uint64_t count : by_cause) total += count;
    pairs.emplace_back("total-" + condition, std::to_string(total));
  };
  add("delays", counts.delays);
  add("stops", counts.stops);
  return pairs;
}

NamedFigures WriteFigures(const Metrics& metrics) {
  uint64_t stall_micros = 0;
  for (const StallMetrics& stall : metrics.stalls) stall_micros += stall.micros;
  return {{"db.user_bytes_written", std::to_string(metrics.bytes_written)},
          {"db.user_keys_written", std::to_string(metrics.keys_written)},
          {"db.user_write_stall_micros", std::to_string(stall_micros)},
          {"db.wal_bytes_written", std::to_string(metrics.wal_bytes)},
          {"db.wal_syncs", std::to_string(metrics.wal_syncs)}};
}

}  // namespace

NamedFigures MapPropertyOf(const rocksdb_t& db,
                           const rocksdb_column_family_handle_t* family,
                           std::string_view name) {
  if (name == "rocksdb.dbstats") return WriteFigures(db.db->GetMetrics());
  if (name != "rocksdb.cfstats") return {};
  const ColumnFamily& handle = db.HandleOf(family);
  NamedFigures figures = CompactionFigures(MetricsWithListedFiles(db, handle));
  if (db.stalls == nullptr) return figures;
  const NamedFigures stalls =
      StallFigures(db.stalls->CountsOf(std::string(handle.name())));
  figures.insert(figures.end(), stalls.begin(), stalls.end());
  return figures;
}

uint64_t SizeInTables(rocksdb_t* db, rocksdb_column_family_handle_t* family,
                      std::string_view begin, std::string_view end) {
  if (db->FamilyOf(family)->comparator->Compare(begin, end) >= 0) return 0;
  const KeyRange ranges[] = {{begin, end}};
  return Check(db->db->ApproximateSizes(db->HandleOf(family), ranges))[0];
}

// The engine does not tell where an entry is stored,
// so this counts those of the range, up to what the memtables have in all.
std::vector<int64_t> SizeInMemtables(rocksdb_t* db,
                                     rocksdb_column_family_handle_t* family,
                                     std::string_view begin,
                                     std::string_view end) {
  const Metrics max = Check(db->db->GetMetrics(db->HandleOf(family)));
  ReadOptions options;
  options.fill_cache = false;
  options.iterate_upper_bound = end;
  const auto iterator = db->db->NewIterator(options, db->HandleOf(family));
  uint64_t count = 0;
  uint64_t bytes = 0;
  for (iterator->Seek(begin); iterator->Valid(); iterator->Next(), ++count) {
    if (count == max.memtable_entries || bytes >= max.memtable_bytes) break;
    bytes += iterator->key().size();
    bytes += iterator->value().size();
  }
  Check(iterator->status());
  return {static_cast<int64_t>(count), static_cast<int64_t>(bytes)};
}

}  // namespace lissom::rocksdb_c
