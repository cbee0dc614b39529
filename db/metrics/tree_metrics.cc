#include "db/metrics/tree_metrics.h"

#include <algorithm>
#include <string_view>

namespace lissom {
namespace {

static_assert(Metrics::kLevels == Version::kLevels);

bool IsCovered(const Version& version, int level, const TableMetadata& table) {
  return level + 1 < Version::kLevels &&
         version.OverlapsBelow(level + 1, SpanOf(table));
}

uint64_t BytesWithBlobs(const TableMetadata& table) {
  return table.size + table.blob_bytes;
}

uint64_t LiveBytesOfSorted(const Version& version, int level) {
  uint64_t bytes = 0;
  for (const auto& table : version.level(level)) {
    if (IsCovered(version, level, table->meta())) continue;
    bytes += BytesWithBlobs(table->meta());
  }
  return bytes;
}

// The tables of level 0 may overlap. Of each group of tables that overlap (a
// knot), only the largest one counts.
uint64_t LiveBytesOfLevel0(const Version& version) {
  const KeyOrder& order = version.order();
  Version::Level tables = version.level(0);
  std::sort(tables.begin(), tables.end(), [&](const auto& a, const auto& b) {
    return order.CompareUser(a->meta().smallest.user_key,
                             b->meta().smallest.user_key) < 0;
  });
  uint64_t bytes = 0;
  uint64_t largest_of_knot = 0;
  std::string_view end_of_knot;
  bool in_knot = false;
  for (const auto& table : tables) {
    const TableMetadata& meta = table->meta();
    if (IsCovered(version, 0, meta)) continue;
    const bool joins =
        in_knot && order.CompareUser(meta.smallest.user_key, end_of_knot) <= 0;
    if (!joins) {
      bytes += largest_of_knot;
      largest_of_knot = 0;
    }
    largest_of_knot = std::max(largest_of_knot, BytesWithBlobs(meta));
    if (!joins || order.CompareUser(meta.largest.user_key, end_of_knot) > 0) {
      end_of_knot = meta.largest.user_key;
    }
    in_knot = true;
  }
  return bytes + largest_of_knot;
}

}  // namespace

void SetTreeMetrics(const Version& version, Metrics* metrics) {
  metrics->tables = 0;
  metrics->table_bytes = 0;
  metrics->range_deletes = 0;
  metrics->blob_files = version.blobs().files().size();
  metrics->blob_file_bytes = version.blobs().file_bytes();
  metrics->dead_blob_bytes = version.blobs().dead_bytes();
  metrics->estimated_live_bytes = LiveBytesOfLevel0(version);
  uint64_t entries = 0;
  uint64_t tombstones = 0;
  for (int level = 0; level < Version::kLevels; ++level) {
    LevelMetrics& to = metrics->levels[static_cast<size_t>(level)];
    to.tables = version.level(level).size();
    to.bytes = version.LevelBytes(level);
    to.raw_bytes = 0;
    for (const auto& table : version.level(level)) {
      const TableMetadata& meta = table->meta();
      to.raw_bytes += meta.raw_key_bytes + meta.raw_value_bytes;
      entries += meta.entries;
      tombstones += meta.tombstones;
      metrics->range_deletes += meta.range_deletes;
    }
    metrics->tables += to.tables;
    metrics->table_bytes += to.bytes;
    if (level > 0) {
      metrics->estimated_live_bytes += LiveBytesOfSorted(version, level);
    }
  }
  const uint64_t dead = std::min(entries, 2 * tombstones);
  metrics->estimated_keys = entries - dead + metrics->memtable_entries;
}

}  // namespace lissom
