// The functions that return properties. Most are lissom's own.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "db/bindings.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

// Programs look for RocksDB's headings, and for its lines of totals.

std::string FamilyStats(const DB& db, const ColumnFamily& family) {
  return absl::StrCat("\n** Compaction Stats [", std::string(family.name()),
                      "] **\n", Check(db.GetProperty(family, "lissom.stats")));
}

std::string DatabaseStats(const Metrics& metrics) {
  constexpr double kGigabyte = 1 << 30;
  return absl::StrFormat(
      "\n** DB Stats **\n"
      "Cumulative writes: %d writes, %d keys, %d commit groups, ingest: %.2f "
      "GB\n"
      "Cumulative WAL: %d writes, %d syncs, written: %.2f GB\n",
      metrics.batches_written, metrics.keys_written, metrics.wal_writes,
      static_cast<double>(metrics.bytes_written) / kGigabyte,
      metrics.wal_writes, metrics.wal_syncs,
      static_cast<double>(metrics.wal_bytes) / kGigabyte);
}

// Programs see automatic blob files as tables.
Metrics CountingAutomaticFilesAsTables(Metrics metrics) {
  metrics.table_bytes += metrics.automatic_blob_file_bytes;
  metrics.blob_files -= metrics.automatic_blob_files;
  metrics.blob_file_bytes -= metrics.automatic_blob_file_bytes;
  // This is only an upper bound while a family has both kinds of blob files.
  metrics.dead_blob_bytes =
      std::min(metrics.dead_blob_bytes, metrics.blob_file_bytes);
  return metrics;
}

// Returns nullopt unless automatic blob files change the property.
std::optional<uint64_t> NumberWithAutomaticFiles(const DB& db,
                                                 const ColumnFamily& family,
                                                 std::string_view name) {
  constexpr std::string_view kTotal = "rocksdb.total-sst-files-size";
  static constexpr std::pair<std::string_view, uint64_t Metrics::*> kFields[] =
      {{kTotal, &Metrics::table_bytes},
       {"rocksdb.live-sst-files-size", &Metrics::table_bytes},
       {"rocksdb.num-blob-files", &Metrics::blob_files},
       {"rocksdb.live-blob-file-size", &Metrics::blob_file_bytes},
       {"rocksdb.live-blob-file-garbage-size", &Metrics::dead_blob_bytes}};
  for (const auto& [its_name, field] : kFields) {
    if (its_name != name) continue;
    // One property costs less than all metrics.
    if (db.GetIntProperty(family, "rocksdb.num-blob-files").value_or(0) == 0) {
      break;
    }
    const absl::StatusOr<Metrics> metrics = db.GetMetrics(family);
    if (!metrics.ok()) break;
    return CountingAutomaticFilesAsTables(*metrics).*field +
           (name == kTotal ? metrics->obsolete_bytes : 0);
  }
  return std::nullopt;
}

std::string BlobStats(const Metrics& metrics) {
  const uint64_t bytes = metrics.blob_file_bytes;
  const uint64_t live = bytes - std::min(bytes, metrics.dead_blob_bytes);
  return absl::StrCat(
      "Number of blob files: ", metrics.blob_files,
      "\nTotal size of blob files: ", bytes,
      "\nTotal size of garbage in blob files: ", metrics.dead_blob_bytes,
      "\nBlob file space amplification: ",
      live == 0 ? 0 : static_cast<double>(bytes) / static_cast<double>(live),
      "\n");
}

// Returns nullopt if there is no such property, or if it is a text.
std::optional<uint64_t> NumberOfProperty(const rocksdb_t& handle,
                                         const Family& family,
                                         std::string_view name) {
  // lissom does not count pinned blocks, and keeps no flushed memtables.
  if (name == "rocksdb.block-cache-pinned-usage") return 0;
  if (name == "rocksdb.block-cache-usage" &&
      family.options.table.cache != nullptr) {
    return family.options.table.cache->usage();
  }
  if (name == "rocksdb.num-immutable-mem-table-flushed") return 0;
  if (name == "rocksdb.is-file-deletions-enabled") {
    return bindings::HoldsFiles(*handle.db) ? 0 : 1;
  }
  if (name == "rocksdb.total-blob-file-size") {
    name = "rocksdb.live-blob-file-size";
  }
  if (const auto number =
          NumberWithAutomaticFiles(*handle.db, family.handle, name)) {
    return number;
  }
  const auto read = [&](std::string_view its_name) {
    const auto number = handle.db->GetIntProperty(family.handle, its_name);
    return number.ok() ? std::optional(*number) : std::nullopt;
  };
  std::optional<uint64_t> number = read(name);
  // Programs hold back their writes while this number is high, so it must not
  // count tables for which no compaction is coming.
  if (number.has_value() && (name == "rocksdb.num-files-at-level0" ||
                             name == "leveldb.num-files-at-level0")) {
    return bindings::Level0TablesOf(*handle.db, family.handle)
        .value_or(*number);
  }
  if (number.has_value() && name == "rocksdb.estimate-num-keys") {
    // lissom counts a delete in a memtable as a key, but it removes one.
    const uint64_t deletes =
        read("rocksdb.num-deletes-imm-mem-tables").value_or(0) +
        read("rocksdb.num-deletes-active-mem-table").value_or(0);
    *number -= std::min(*number, 2 * deletes);
  }
  // In RocksDB these two describe all families, even if no write is waiting.
  const bool is_rate = name == "rocksdb.actual-delayed-write-rate";
  if (number.has_value() && (is_rate || name == "rocksdb.is-write-stopped")) {
    for (const bindings::FamilyStall& stall : bindings::StallsOf(*handle.db)) {
      if (!is_rate) {
        if (stall.condition == StallCondition::kStopped) number = 1;
      } else if (const uint64_t rate = stall.bytes_per_second;
                 rate != 0 && (*number == 0 || rate < *number)) {
        number = rate;
      }
    }
  }
  return number;
}

}  // namespace

char* PropertyValueCf(rocksdb_t* handle, rocksdb_column_family_handle_t* named,
                      const char* name) {
  const ColumnFamily& family = handle->HandleOf(named);
  const std::string_view wanted = name;
  if (wanted == "rocksdb.options-statistics") {
    const Statistics* const statistics = handle->statistics.get();
    return statistics == nullptr ? nullptr : CopyText(statistics->Text());
  }
  if (wanted == "rocksdb.blob-stats") {
    return CopyText(BlobStats(
        CountingAutomaticFilesAsTables(Check(handle->db->GetMetrics(family)))));
  }
  const bool has_both = wanted == "rocksdb.stats";
  std::string stats;
  if (has_both || wanted == "rocksdb.cfstats") {
    stats = FamilyStats(*handle->db, family);
  }
  if (has_both || wanted == "rocksdb.dbstats") {
    stats += DatabaseStats(handle->db->GetMetrics());
  }
  if (!stats.empty()) return CopyText(stats);
  if (const auto number =
          NumberOfProperty(*handle, *handle->FamilyOf(named), wanted)) {
    return CopyText(std::to_string(*number));
  }
  const auto text = handle->db->GetProperty(family, name);
  return text.ok() ? CopyText(*text) : nullptr;
}

int PropertyIntCf(rocksdb_t* handle, rocksdb_column_family_handle_t* family,
                  const char* name, uint64_t* value) {
  const auto number =
      NumberOfProperty(*handle, *handle->FamilyOf(family), name);
  if (!number.has_value()) return -1;
  *value = *number;
  return 0;
}

}  // namespace lissom::rocksdb_c
