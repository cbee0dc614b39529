#include "db/metrics/tree_metrics.h"

#include <algorithm>
#include <string_view>

namespace lissom {
namespace {

static_assert(Metrics::kLevels == Version::kLevels);

uint64_t BytesWithBlobs(const TableMetadata& table) {
  return table.size + table.blob_bytes;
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
    if (version.OverlapsBelow(1, SpanOf(meta))) continue;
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
  metrics->estimated_live_bytes =
      LiveBytesOfLevel0(version) + version.BottommostBytes();
  uint64_t entries = 0;
  uint64_t tombstones = 0;
  for (int level = 0; level < Version::kLevels; ++level) {
    LevelMetrics& to = metrics->levels[static_cast<size_t>(level)];
    to.tables = version.level(level).size();
    to.bytes = version.LevelBytes(level);
    const LevelSummary& summary = version.summary(level);
    to.raw_bytes = summary.raw_bytes;
    entries += summary.entries;
    tombstones += summary.tombstones;
    metrics->range_deletes += summary.range_deletes;
    metrics->tables += to.tables;
    metrics->table_bytes += to.bytes + summary.compacted_bytes;
  }
  const uint64_t dead = std::min(entries, 2 * tombstones);
  metrics->estimated_keys = entries - dead + metrics->memtable_entries;
}

}  // namespace lissom
