#include "db/core/db_metrics.h"

#include <algorithm>
#include <set>
#include <vector>

#include "db/compaction/level_targets.h"
#include "db/data_files/blob_format.h"
#include "db/filename.h"
#include "util/memory/block_cache.h"

namespace lissom {
namespace {

static_assert(Metrics::kLevels == Version::kLevels);

uint64_t BytesWithBlobs(const TableMetadata& table) {
  return table.size + table.blob_bytes;
}

// The tables of level 0 may overlap. Of each group of tables that overlap, only
// the largest one counts.
uint64_t LiveBytesOfLevel0(const Version& version) {
  const KeyOrder& order = version.order();
  Version::Level tables = version.level(0);
  std::sort(tables.begin(), tables.end(), [&](const auto& a, const auto& b) {
    return order.CompareUser(a->meta().smallest.user_key,
                             b->meta().smallest.user_key) < 0;
  });
  uint64_t bytes = 0;
  uint64_t largest_of_group = 0;
  std::string_view end_of_group;
  bool in_group = false;
  for (const auto& table : tables) {
    const TableMetadata& meta = table->meta();
    if (version.OverlapsBelow(1, SpanOf(meta))) continue;
    const bool joins = in_group && order.CompareUser(meta.smallest.user_key,
                                                     end_of_group) <= 0;
    if (!joins) {
      bytes += largest_of_group;
      largest_of_group = 0;
    }
    largest_of_group = std::max(largest_of_group, BytesWithBlobs(meta));
    if (!joins || order.CompareUser(meta.largest.user_key, end_of_group) > 0) {
      end_of_group = meta.largest.user_key;
    }
    in_group = true;
  }
  return bytes + largest_of_group;
}

void AddTableCounters(const TableCounters& counters, Metrics* metrics) {
  using Rank = TableCounters::Rank;
  metrics->index_cache_hits = counters.hits(Rank::kIndex);
  metrics->index_cache_misses = counters.misses(Rank::kIndex);
  metrics->block_cache_hits =
      metrics->index_cache_hits + counters.hits(Rank::kData);
  metrics->block_cache_misses =
      metrics->index_cache_misses + counters.misses(Rank::kData);
  metrics->failed_table_opens = counters.failed_opens();
}

void AddCache(const BlockCache& cache, Metrics* metrics) {
  metrics->block_cache_evictions += cache.evictions();
  metrics->block_cache_usage += cache.usage();
  metrics->block_cache_capacity += cache.capacity();
}

}  // namespace

void AddVersionMetrics(const Version& version,
                       const ColumnFamilyOptions& options, Metrics* metrics) {
  const LevelTargets targets = ComputeLevelTargets(version, options);
  if (metrics->base_level == 0) {
    metrics->base_level = static_cast<uint64_t>(targets.base_level);
  }
  metrics->blob_files += version.blobs().files().size();
  metrics->blob_file_bytes += version.blobs().file_bytes();
  metrics->dead_blob_bytes += version.blobs().dead_bytes();
  metrics->automatic_blob_files += version.blobs().automatic_files();
  metrics->automatic_blob_file_bytes += version.blobs().automatic_bytes();
  metrics->estimated_live_bytes +=
      LiveBytesOfLevel0(version) + version.BottommostBytes();
  uint64_t entries = 0;
  uint64_t tombstones = 0;
  for (int n = 0; n < Version::kLevels; ++n) {
    const LevelSummary& summary = version.summary(n);
    const uint64_t tables = version.level(n).size();
    const uint64_t bytes = version.LevelBytes(n);
    entries += summary.entries;
    tombstones += summary.tombstones;
    metrics->range_deletes += summary.range_deletes;
    metrics->tables += tables;
    metrics->table_bytes += bytes + summary.compacted_bytes;
    LevelMetrics& level = metrics->levels[static_cast<size_t>(n)];
    level.tables += tables;
    level.bytes += bytes + summary.blob_bytes;
    level.raw_bytes += summary.raw_bytes + summary.blob_bytes;
    // 1 stands for the target of the last level of an empty database.
    const uint64_t target = targets.bytes[static_cast<size_t>(n)];
    if (target > 1) level.target_bytes += target;
    // The last level has no score: there is no deeper level for its tables.
    double score = 0;
    if (n == 0) {
      score = static_cast<double>(tables) /
              static_cast<double>(options.level0_file_num_compaction_trigger);
    } else if (target > 1 && n + 1 < Version::kLevels) {
      score = static_cast<double>(summary.weight) / static_cast<double>(target);
    }
    level.score = std::max(level.score, score);
  }
  metrics->estimated_keys += entries - std::min(entries, 2 * tombstones);
}

void AddTreeMetrics(std::span<const MeasuredTree> trees,
                    const TableSource& source, Metrics* metrics) {
  std::set<const BlockCache*> caches;
  for (const MeasuredTree& tree : trees) {
    const BlockCache& cache =
        tree.cache == nullptr ? *source.cache : *tree.cache;
    if (caches.insert(&cache).second) AddCache(cache, metrics);
    AddVersionMetrics(*tree.version, tree.options, metrics);
  }
  metrics->estimated_keys += metrics->memtable_entries;
  AddTableCounters(*source.counters, metrics);
  const OpenTables& open = *source.open_tables;
  metrics->table_opens = open.opens();
  metrics->open_tables = open.count();
  metrics->table_memory_bytes = open.bytes();
  metrics->table_metadata_bytes = open.metadata_bytes();
}

void AddReaderMetrics(SnapshotList& snapshots, const Reader& reader,
                      Metrics* metrics) {
  const std::vector<SequenceNumber> sequences = snapshots.ForJob();
  metrics->snapshots = snapshots.count();
  if (metrics->snapshots > 0) {
    metrics->oldest_snapshot_sequence = sequences.front();
  }
  metrics->open_iterators = reader.open_iterators();
}

void AddLiveTables(const Version& version, std::string_view family_name,
                   std::vector<LiveTable>* tables) {
  for (int level = 0; level < Version::kLevels; ++level) {
    for (const auto& table : version.level(level)) {
      const TableMetadata& meta = table->meta();
      tables->push_back({.file_name = TableFileName("", meta.number).substr(1),
                         .family = std::string(family_name),
                         .level = level,
                         .bytes = meta.file_size(),
                         .entries = meta.entries,
                         .deletions = meta.tombstones,
                         .smallest_key = meta.smallest.user_key,
                         .largest_key = meta.largest.user_key,
                         .smallest_sequence = meta.smallest_sequence,
                         .largest_sequence = meta.largest_sequence,
                         .blob_bytes = meta.blob_bytes});
      for (const BlobUse& use : meta.blob_files) {
        tables->back().blob_files.push_back(BlobPath("", use.file).substr(1));
        tables->back().blob_file_bytes.push_back(use.file.size);
      }
    }
  }
}

}  // namespace lissom
