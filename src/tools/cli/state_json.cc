#include "src/tools/cli/state_json.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "db/metrics/metric_fields.h"
#include "nlohmann/json.hpp"
#include "src/text/encodings.h"
#include "src/tools/cli/saved_options.h"
#include "src/tools/text.h"

namespace lissom::tools {
namespace {

using Json = nlohmann::ordered_json;

// Returns true if a metric is the same for a reader as for the writer.
bool DescribesFiles(std::string_view metric) {
  static constexpr std::string_view kMetrics[] = {"automatic_blob_file_bytes",
                                                  "automatic_blob_files",
                                                  "base_level",
                                                  "blob_file_bytes",
                                                  "blob_files",
                                                  "bytes",
                                                  "compression_ratio",
                                                  "dead_blob_bytes",
                                                  "estimated_keys",
                                                  "estimated_live_bytes",
                                                  "memtable_deletes",
                                                  "memtable_entries",
                                                  "min_log_number",
                                                  "pending_compaction_bytes",
                                                  "range_deletes",
                                                  "raw_bytes",
                                                  "score",
                                                  "space_amplification",
                                                  "table_bytes",
                                                  "tables",
                                                  "target_bytes",
                                                  "wal_file_bytes",
                                                  "wal_files"};
  return std::ranges::find(kMetrics, metric) != std::end(kMetrics);
}

// Returns `json` with one more member for each field that describes files.
template <typename Struct, size_t kCount>
Json WithFields(Json json, const Struct& values,
                const MetricField<Struct> (&fields)[kCount]) {
  for (const MetricField<Struct>& field : fields) {
    if (!DescribesFiles(field.name)) continue;
    json[field.name] = std::visit(
        [&](auto member) { return Json(std::invoke(member, values)); },
        field.member);
  }
  return json;
}

// Adds the member `name`, or `name`_hex if the bytes are not UTF-8.
void AddText(const std::string& name, const std::string& bytes, Json* json) {
  if (IsUtf8(bytes)) {
    (*json)[name] = bytes;
  } else {
    (*json)[name + "_hex"] = ToBareHex(bytes);
  }
}

std::string TextOf(const Json& json) { return json.dump(2) + "\n"; }

}  // namespace

std::string StatsJson(const DatabaseStats& stats) {
  const Metrics& m = stats.stored;
  Json json = WithFields({}, m, kMetricFields);
  for (size_t level = 0; level < m.levels.size(); ++level) {
    json["levels"].push_back(
        WithFields({{"level", level}}, m.levels[level], kLevelFields));
  }
  json["directory"] = {{"bytes", stats.disk.total()},
                       {"data_bytes", stats.disk.data_bytes},
                       {"unused_bytes", stats.disk.unused_bytes},
                       {"wal_bytes", stats.disk.wal_bytes},
                       {"other_bytes", stats.disk.other_bytes},
                       {"locked", stats.disk.has_writer}};
  Json& writer = json["writer"];
  if (stats.writer.has_value()) {
    writer["age_seconds"] =
        absl::ToInt64Seconds(stats.now - stats.writer->time);
    for (const auto& [name, number] : stats.writer->numbers) {
      writer[name] = number;
    }
  }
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
    its.bytes += added.table.size + added.table.compacted_bytes;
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
