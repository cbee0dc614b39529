#include "src/tools/cli/state_json.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "nlohmann/json.hpp"
#include "src/tools/cli/text.h"

namespace lissom::tools {
namespace {

using Json = nlohmann::ordered_json;

Json ToJson(const LatencySummary& m) {
  return {
      {"count", m.count}, {"p50", m.p50},   {"p90", m.p90},
      {"p99", m.p99},     {"p999", m.p999}, {"max", m.max},
  };
}

Json ToJson(const StallMetrics& m, StallCause cause) {
  return {
      {"cause", std::string(StallCauseName(cause))},
      {"count", m.count},
      {"micros", m.micros},
      {"p99_micros", m.p99_micros},
      {"max_micros", m.max_micros},
  };
}

// Returns the metrics that are single numbers.
Json Numbers(const Metrics& m) {
  return {
      {"keys_written", m.keys_written},
      {"batches_written", m.batches_written},
      {"bytes_written", m.bytes_written},
      {"wal_writes", m.wal_writes},
      {"wal_bytes", m.wal_bytes},
      {"wal_syncs", m.wal_syncs},
      {"gets", m.gets},
      {"multigets", m.multigets},
      {"multiget_keys", m.multiget_keys},
      {"keys_found", m.keys_found},
      {"keys_not_found", m.keys_not_found},
      {"memtable_hits", m.memtable_hits},
      {"filter_useful", m.filter_useful},
      {"filter_false_positives", m.filter_false_positives},
      {"iterators_created", m.iterators_created},
      {"seeks", m.seeks},
      {"nexts", m.nexts},
      {"unread_iterator_errors", m.unread_iterator_errors},
      {"flushes", m.flushes},
      {"flush_bytes", m.flush_bytes},
      {"compactions", m.compactions},
      {"compaction_read_bytes", m.compaction_read_bytes},
      {"compaction_written_bytes", m.compaction_written_bytes},
      {"compaction_entries_in", m.compaction_entries_in},
      {"compaction_entries_out", m.compaction_entries_out},
      {"compaction_entries_dropped", m.compaction_entries_dropped},
      {"background_errors", m.background_errors},
      {"rate_limited_bytes", m.rate_limited_bytes},
      {"rate_limit_wait_micros", m.rate_limit_wait_micros},
      {"merge_failures", m.merge_failures},
      {"hidden_tables_removed", m.hidden_tables_removed},
      {"block_cache_hits", m.block_cache_hits},
      {"block_cache_misses", m.block_cache_misses},
      {"block_cache_evictions", m.block_cache_evictions},
      {"block_cache_usage", m.block_cache_usage},
      {"block_cache_capacity", m.block_cache_capacity},
      {"table_opens", m.table_opens},
      {"active_memtable_bytes", m.active_memtable_bytes},
      {"active_memtable_entries", m.active_memtable_entries},
      {"memtable_bytes", m.memtable_bytes},
      {"memtable_entries", m.memtable_entries},
      {"memtables", m.memtables},
      {"open_iterators", m.open_iterators},
      {"snapshots", m.snapshots},
      {"oldest_snapshot_sequence", m.oldest_snapshot_sequence},
      {"running_flushes", m.running_flushes},
      {"running_compactions", m.running_compactions},
      {"pending_compaction_bytes", m.pending_compaction_bytes},
      {"tables", m.tables},
      {"table_bytes", m.table_bytes},
      {"range_deletes", m.range_deletes},
      {"obsolete_bytes", m.obsolete_bytes},
      {"estimated_live_bytes", m.estimated_live_bytes},
      {"estimated_keys", m.estimated_keys},
      {"open_tables", m.open_tables},
      {"table_memory_bytes", m.table_memory_bytes},
      {"table_metadata_bytes", m.table_metadata_bytes},
      {"wal_files", m.wal_files},
      {"wal_file_bytes", m.wal_file_bytes},
      {"min_log_number", m.min_log_number},
      {"live_versions", m.live_versions},
      {"base_level", m.base_level},
      {"flush_pending", m.flush_pending},
      {"compaction_pending", m.compaction_pending},
      {"writes_stopped", m.writes_stopped},
      {"delayed_write_rate", m.delayed_write_rate},
      {"writes_refused", m.writes_refused},
      {"blob_bytes_written", m.blob_bytes_written},
      {"blob_bytes_read", m.blob_bytes_read},
      {"blob_files", m.blob_files},
      {"blob_file_bytes", m.blob_file_bytes},
      {"dead_blob_bytes", m.dead_blob_bytes},
      {"write_amplification", m.WriteAmplification()},
      {"write_amplification_with_wal", m.WriteAmplificationWithWal()},
      {"space_amplification", m.SpaceAmplification()},
      {"compression_ratio", m.CompressionRatio()},
      {"cache_hit_rate", m.CacheHitRate()},
  };
}

Json ToJson(const LevelMetrics& m, size_t level) {
  return {
      {"level", level},
      {"tables", m.tables},
      {"bytes", m.bytes},
      {"raw_bytes", m.raw_bytes},
      {"target_bytes", m.target_bytes},
      {"score", m.score},
      {"get_hits", m.get_hits},
      {"compactions", m.compactions},
      {"moves", m.moves},
      {"read_bytes", m.read_bytes},
      {"written_bytes", m.written_bytes},
      {"micros", m.micros},
      {"compression_ratio", m.CompressionRatio()},
  };
}

// Adds the member `name`, or `name`_hex if the bytes are not UTF-8.
void AddText(const std::string& name, const std::string& bytes, Json* json) {
  if (IsUtf8(bytes)) {
    (*json)[name] = bytes;
  } else {
    (*json)[name + "_hex"] = ToBareHex(bytes);
  }
}

std::vector<VersionEdit::Family> FamiliesOf(const ManifestState& manifest) {
  std::vector<VersionEdit::Family> families = {
      {.name = "default",
       .comparator = manifest.comparator,
       .merge_operator = MergeOperatorOf(manifest)}};
  for (const VersionEdit::Family& family : manifest.families) {
    if (family.id != 0) families.push_back(family);
  }
  return families;
}

std::string TextOf(const Json& json) { return json.dump(2) + "\n"; }

}  // namespace

std::string MetricsJson(const Metrics& m) {
  Json json = Numbers(m);
  json["levels"] = Json::array();
  for (size_t level = 0; level < m.levels.size(); ++level) {
    json["levels"].push_back(ToJson(m.levels[level], level));
  }
  json["stalls"] = Json::array();
  for (size_t cause = 0; cause < m.stalls.size(); ++cause) {
    json["stalls"].push_back(
        ToJson(m.stalls[cause], static_cast<StallCause>(cause)));
  }
  json["get_latency"] = ToJson(m.get_latency);
  json["multiget_latency"] = ToJson(m.multiget_latency);
  json["write_latency"] = ToJson(m.write_latency);
  json["seek_latency"] = ToJson(m.seek_latency);
  json["wal_sync_latency"] = ToJson(m.wal_sync_latency);
  json["flush_latency"] = ToJson(m.flush_latency);
  json["compaction_latency"] = ToJson(m.compaction_latency);
  return TextOf(json);
}

std::string ShapeJson(const Metrics& metrics, const LiveData& live) {
  Json levels = Json::array();
  for (size_t level = 0; level < metrics.levels.size(); ++level) {
    const LevelMetrics& m = metrics.levels[level];
    levels.push_back({{"level", level},
                      {"tables", m.tables},
                      {"bytes", m.bytes},
                      {"raw_bytes", m.raw_bytes},
                      {"target_bytes", m.target_bytes},
                      {"score", m.score}});
  }
  Json json = {{"levels", levels},
               {"tables", metrics.tables},
               {"table_bytes", metrics.table_bytes},
               {"memtable_entries", metrics.memtable_entries},
               {"estimated_keys", live.keys},
               {"estimated_live_bytes", live.bytes},
               {"base_level", metrics.base_level}};
  if (metrics.blob_files != 0) {
    json["blob_files"] = metrics.blob_files;
    json["blob_file_bytes"] = metrics.blob_file_bytes;
  }
  return TextOf(json);
}

std::string PropertyJson(const std::string& name, uint64_t value) {
  return TextOf({{name, Json(value)}});
}

std::string PropertyJson(const std::string& name, const std::string& value) {
  return TextOf({{name, Json(value)}});
}

std::string FamiliesJson(const ManifestState& manifest,
                         const EntryCounts* in_logs) {
  struct Tables {
    uint64_t count = 0;
    uint64_t bytes = 0;
  };
  std::map<uint32_t, Tables> tables;
  for (const VersionEdit::NewTable& added : manifest.tables) {
    Tables& its = tables[added.table.family];
    ++its.count;
    its.bytes += added.table.size;
  }
  Json list = Json::array();
  for (const VersionEdit::Family& family : FamiliesOf(manifest)) {
    Json json;
    AddText("name", family.name, &json);
    json["id"] = family.id;
    AddText("comparator", family.comparator, &json);
    if (!family.merge_operator.empty()) {
      AddText("merge_operator", family.merge_operator, &json);
    }
    json["tables"] = tables[family.id].count;
    json["table_bytes"] = tables[family.id].bytes;
    json["entries_in_logs"] = nullptr;
    if (in_logs != nullptr && in_logs->contains(family.id)) {
      json["entries_in_logs"] = in_logs->at(family.id);
    }
    list.push_back(std::move(json));
  }
  return TextOf(list);
}

}  // namespace lissom::tools
