#include "db/metrics/properties.h"

#include <algorithm>
#include <array>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "db/metrics/metric_fields.h"
#include "db/metrics/stats_text.h"
#include "util/excess.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

constexpr std::string_view kOurPrefix = "lissom.";
constexpr std::array<std::string_view, 3> kPrefixes = {kOurPrefix, "rocksdb.",
                                                       "leveldb."};

// The name of a property without its prefix, and the function or member that
// gives its value. The value is a number or a text, and describes the whole
// database or one level.
struct Property {
  using NumberFn = uint64_t (*)(const PropertySource&);
  using TextFn = std::string (*)(const PropertySource&);
  using LevelTextFn = std::string (*)(const PropertySource&, int level);

  bool per_level() const {
    return std::holds_alternative<uint64_t LevelMetrics::*>(value) ||
           std::holds_alternative<LevelTextFn>(value);
  }
  bool is_number() const {
    return !std::holds_alternative<TextFn>(value) &&
           !std::holds_alternative<LevelTextFn>(value);
  }
  // The name as it is shown to users: "num-files-at-level<N>".
  std::string Shown() const {
    return absl::StrCat(ToAbsl(name), per_level() ? "<N>" : "");
  }

  std::string_view name;
  std::variant<uint64_t Metrics::*, bool Metrics::*, uint64_t LevelMetrics::*,
               NumberFn, TextFn, LevelTextFn>
      value;
  bool is_counter = false;  // See IsCounterProperty.
};

std::string Stats(const PropertySource& s) { return StatsText(s.metrics); }
std::string Stalls(const PropertySource& s) { return StallsText(s.metrics); }
std::string ListProperties(const PropertySource&);

template <typename Struct, size_t kCount>
void AddMetricLines(const std::string& prefix, const Struct& values,
                    const MetricField<Struct> (&fields)[kCount],
                    std::string& text) {
  for (const MetricField<Struct>& field : fields) {
    const auto add = [&](auto member) {
      absl::StrAppend(&text, prefix, field.name, " ",
                      std::invoke(member, values), "\n");
    };
    std::visit(add, field.member);
  }
}

// A line for each metric, with its name and its value, for programs.
std::string AllMetrics(const PropertySource& s) {
  std::string text;
  AddMetricLines("", s.metrics, kMetricFields, text);
  for (size_t i = 0; i < Metrics::kLevels; ++i) {
    AddMetricLines(absl::StrCat("levels.", i, "."), s.metrics.levels[i],
                   kLevelFields, text);
  }
  for (size_t i = 0; i < kStallCauses; ++i) {
    const std::string_view cause = StallCauseName(static_cast<StallCause>(i));
    AddMetricLines(absl::StrCat("stalls.", ToAbsl(cause), "."),
                   s.metrics.stalls[i], kStallFields, text);
  }
  for (const TimedOperation& operation : kTimedOperations) {
    AddMetricLines(absl::StrCat(operation.name, "."),
                   s.metrics.*operation.member, kLatencyFields, text);
  }
  return text;
}

// As in RocksDB, -1 means that the level has no tables.
std::string RatioOfLevel(const PropertySource& s, int level) {
  const LevelMetrics& metrics = s.metrics.levels[static_cast<size_t>(level)];
  if (metrics.bytes == 0) return "-1";
  return absl::StrFormat("%.3f", metrics.CompressionRatio());
}

uint64_t SealedMemtables(const PropertySource& s) {
  return Excess(s.metrics.memtables, 1);
}
uint64_t SealedEntries(const PropertySource& s) {
  return Excess(s.metrics.memtable_entries, s.metrics.active_memtable_entries);
}
uint64_t SealedDeletes(const PropertySource& s) {
  return s.metrics.memtable_deletes - s.metrics.active_memtable_deletes;
}
uint64_t MemoryUsage(const PropertySource& s) {
  return s.metrics.memtable_bytes + s.metrics.block_cache_usage +
         s.metrics.table_memory_bytes + s.metrics.table_metadata_bytes +
         s.metrics.lock_bytes + s.metrics.indexed_batch_bytes;
}
uint64_t AllTableBytes(const PropertySource& s) {
  return s.metrics.table_bytes + s.metrics.obsolete_bytes;
}
// In seconds since 1970. 0: there is none.
uint64_t OldestSnapshotTime(const PropertySource& s) {
  if (s.metrics.snapshots == 0) return 0;
  return static_cast<uint64_t>(
      absl::ToUnixSeconds(FromExpiryTime(s.earliest_snapshot())));
}

// The texts come first, then the numbers. All names are released.
std::vector<Property> MakeProperties() {
  return {
      {"stats", Stats},
      {"cfstats", Stats},
      {"cfstats-no-file-histogram", Stats},
      {"dbstats", Stats},
      {"cf-write-stall-stats", Stalls},
      {"db-write-stall-stats", Stalls},
      {"levelstats",
       [](const PropertySource& s) { return LevelsText(s.metrics); }},
      {"shape", [](const PropertySource& s) { return ShapeText(s.metrics); }},
      {"sstables",
       [](const PropertySource& s) { return TablesText(s.version); }},
      {"aggregated-table-properties",
       [](const PropertySource& s) { return AggregatedText(s.version, -1); }},
      {"aggregated-table-properties-at-level",
       [](const PropertySource& s, int level) {
         return AggregatedText(s.version, level);
       }},
      {"compression-ratio-at-level", RatioOfLevel},
      {"properties", ListProperties},
      {"metrics", AllMetrics},

      {"total-sst-files-size", AllTableBytes},
      {"approximate-memory-usage", MemoryUsage},
      {"size-all-mem-tables", &Metrics::memtable_bytes},
      {"num-immutable-mem-table", SealedMemtables},
      {"num-entries-imm-mem-tables", SealedEntries},
      {"num-deletes-imm-mem-tables", SealedDeletes},
      {"oldest-snapshot-time", OldestSnapshotTime},
      {"num-files-at-level", &LevelMetrics::tables},
      {"size-at-level", &LevelMetrics::bytes},
      {"background-errors", &Metrics::background_errors, /*is_counter=*/true},
      {"block-cache-usage", &Metrics::block_cache_usage},
      {"block-cache-capacity", &Metrics::block_cache_capacity},
      {"cur-size-active-mem-table", &Metrics::active_memtable_bytes},
      {"num-entries-active-mem-table", &Metrics::active_memtable_entries},
      {"cur-size-all-mem-tables", &Metrics::memtable_bytes},
      {"num-open-iterators", &Metrics::open_iterators},
      {"num-snapshots", &Metrics::snapshots},
      {"oldest-snapshot-sequence", &Metrics::oldest_snapshot_sequence},
      {"num-running-flushes", &Metrics::running_flushes},
      {"num-running-compactions", &Metrics::running_compactions},
      {"estimate-pending-compaction-bytes", &Metrics::pending_compaction_bytes},
      {"live-sst-files-size", &Metrics::table_bytes},
      {"obsolete-sst-files-size", &Metrics::obsolete_bytes},
      {"estimate-live-data-size", &Metrics::estimated_live_bytes},
      {"estimate-num-keys", &Metrics::estimated_keys},
      {"num-open-tables", &Metrics::open_tables},
      {"estimate-table-readers-mem", &Metrics::table_memory_bytes},
      {"num-wal-files", &Metrics::wal_files},
      {"wal-files-size", &Metrics::wal_file_bytes},
      {"min-log-number-to-keep", &Metrics::min_log_number},
      {"num-live-versions", &Metrics::live_versions},
      {"base-level", &Metrics::base_level},
      {"mem-table-flush-pending", &Metrics::flush_pending},
      {"compaction-pending", &Metrics::compaction_pending},
      {"is-write-stopped", &Metrics::writes_stopped},
      {"actual-delayed-write-rate", &Metrics::delayed_write_rate},
      {"num-blob-files", &Metrics::blob_files},
      {"live-blob-file-size", &Metrics::blob_file_bytes},
      {"live-blob-file-garbage-size", &Metrics::dead_blob_bytes},
      {"num-deletes-active-mem-table", &Metrics::active_memtable_deletes},
  };
}

const std::vector<Property>& Properties() {
  // Never destroyed.
  static const auto* properties = new std::vector<Property>(MakeProperties());
  return *properties;
}

std::string ListProperties(const PropertySource&) {
  std::string text;
  for (const Property& property : Properties()) {
    absl::StrAppend(&text, ToAbsl(kOurPrefix), property.Shown(),
                    property.is_number() ? "  number\n" : "  text\n");
  }
  return text;
}

// --- Names

struct Name {
  std::string_view prefix;  // With its dot; ours if the name has no known one.
  std::string_view rest;
  bool known_prefix = false;
};

Name Split(std::string_view name) {
  for (const std::string_view prefix : kPrefixes) {
    if (name.substr(0, prefix.size()) == prefix) {
      return {prefix, name.substr(prefix.size()), true};
    }
  }
  return {kOurPrefix, name, false};
}

absl::Status NoSuchProperty(std::string_view name) {
  // The given name may have any length. Our names have fewer than 64 bytes.
  const Name parts = Split(name.substr(0, 64));
  const auto nearest =
      std::ranges::min_element(Properties(), {}, [&](const Property& property) {
        return EditDistance(parts.rest, property.name);
      });
  return absl::InvalidArgumentError(absl::StrCat(
      "no property \"", Escape(name), "\"; the closest match is \"",
      ToAbsl(parts.prefix), nearest->Shown(),
      "\", and \"lissom.properties\" lists all properties"));
}

struct Found {
  const Property* property = nullptr;
  int level = -1;
};

absl::StatusOr<Found> Find(std::string_view name) {
  const Name parts = Split(name);
  if (!parts.known_prefix) return NoSuchProperty(name);
  for (const Property& property : Properties()) {
    if (!property.per_level()) {
      if (parts.rest == property.name) return Found{&property};
      continue;
    }
    if (parts.rest.substr(0, property.name.size()) != property.name) continue;
    const std::string_view level = parts.rest.substr(property.name.size());
    if (level.size() == 1 && level[0] >= '0' &&
        level[0] < '0' + Version::kLevels) {
      return Found{&property, level[0] - '0'};
    }
    return absl::InvalidArgumentError(absl::StrCat("property \"", Escape(name),
                                                   "\": levels are 0 to ",
                                                   Version::kLevels - 1));
  }
  return NoSuchProperty(name);
}

// Requires: the property is a number.
uint64_t NumberOf(const Found& found, const PropertySource& source) {
  const auto& value = found.property->value;
  if (const auto* member = std::get_if<uint64_t Metrics::*>(&value)) {
    return source.metrics.**member;
  }
  if (const auto* flag = std::get_if<bool Metrics::*>(&value)) {
    return source.metrics.**flag;
  }
  if (const auto* member = std::get_if<uint64_t LevelMetrics::*>(&value)) {
    return source.metrics.levels[static_cast<size_t>(found.level)].**member;
  }
  return std::get<Property::NumberFn>(value)(source);
}

}  // namespace

absl::StatusOr<std::string> PropertyText(std::string_view name,
                                         const PropertySource& source) {
  LISSOM_ASSIGN_OR_RETURN(const Found found, Find(name));
  const Property& property = *found.property;
  if (property.is_number()) return absl::StrCat(NumberOf(found, source));
  if (const auto* text = std::get_if<Property::TextFn>(&property.value)) {
    return (*text)(source);
  }
  return std::get<Property::LevelTextFn>(property.value)(source, found.level);
}

absl::StatusOr<uint64_t> PropertyInt(std::string_view name,
                                     const PropertySource& source) {
  LISSOM_ASSIGN_OR_RETURN(const Found found, Find(name));
  if (!found.property->is_number()) {
    return absl::InvalidArgumentError(
        absl::StrCat("property \"", Escape(name),
                     "\" is text, not a number: use GetProperty"));
  }
  return NumberOf(found, source);
}

bool IsCounterProperty(std::string_view name) {
  const absl::StatusOr<Found> found = Find(name);
  return found.ok() && found->property->is_counter;
}

}  // namespace lissom
