#include "db/core/db_metrics.h"

#include <algorithm>
#include <set>
#include <vector>

#include "db/compaction/level_targets.h"
#include "db/filename.h"
#include "db/metrics/tree_metrics.h"
#include "util/memory/block_cache.h"

namespace lissom {
namespace {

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
  metrics->block_cache_evictions += cache.counters().evictions;
  metrics->block_cache_usage += cache.usage();
  metrics->block_cache_capacity += cache.capacity();
}

void AddTargets(const Version& version, const ColumnFamilyOptions& options,
                Metrics* metrics) {
  const LevelTargets targets = ComputeLevelTargets(version, options);
  metrics->base_level = static_cast<uint64_t>(targets.base_level);
  for (size_t n = 0; n < Metrics::kLevels; ++n) {
    LevelMetrics& level = metrics->levels[n];
    // 1 stands for the target of the last level of an empty database.
    level.target_bytes = targets.bytes[n] == 1 ? 0 : targets.bytes[n];
    // The last level has no score: there is no deeper level for its tables.
    if (level.target_bytes != 0 && n + 1 < Metrics::kLevels) {
      level.score = static_cast<double>(level.bytes) /
                    static_cast<double>(level.target_bytes);
    }
  }
  metrics->levels[0].score =
      static_cast<double>(metrics->levels[0].tables) /
      static_cast<double>(options.level0_file_num_compaction_trigger);
}

// Adds what describes the tree of a column family.
void AddTree(const Metrics& one, Metrics* sum) {
  sum->tables += one.tables;
  sum->table_bytes += one.table_bytes;
  sum->blob_files += one.blob_files;
  sum->blob_file_bytes += one.blob_file_bytes;
  sum->dead_blob_bytes += one.dead_blob_bytes;
  sum->range_deletes += one.range_deletes;
  sum->estimated_live_bytes += one.estimated_live_bytes;
  sum->estimated_keys += one.estimated_keys;
  for (size_t n = 0; n < Metrics::kLevels; ++n) {
    const LevelMetrics& from = one.levels[n];
    LevelMetrics& to = sum->levels[n];
    to.tables += from.tables;
    to.bytes += from.bytes;
    to.raw_bytes += from.raw_bytes;
    to.target_bytes += from.target_bytes;
    to.score = std::max(to.score, from.score);
  }
}

}  // namespace

void AddTreeMetrics(std::span<const MeasuredTree> trees,
                    const TableSource& source, Metrics* metrics) {
  std::set<const BlockCache*> caches;
  for (const MeasuredTree& tree : trees) {
    const BlockCache& cache =
        tree.cache == nullptr ? *source.cache : *tree.cache;
    if (caches.insert(&cache).second) AddCache(cache, metrics);
  }
  AddTableCounters(*source.counters, metrics);
  SetTreeMetrics(*trees.front().version, metrics);
  AddTargets(*trees.front().version, trees.front().options, metrics);
  for (const MeasuredTree& tree : trees.subspan(1)) {
    Metrics one;
    SetTreeMetrics(*tree.version, &one);
    AddTargets(*tree.version, tree.options, &one);
    AddTree(one, metrics);
  }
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
        tables->back().blob_files.push_back(
            BlobFileName("", use.file.number).substr(1));
      }
    }
  }
}

}  // namespace lissom
