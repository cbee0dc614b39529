// The metrics of an open database: what its components have counted, and the
// current values that only DbImpl can read.
#include "db/db_metrics.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "db/compaction/level_targets.h"
#include "db/db_impl.h"
#include "db/metrics/metrics_line.h"
#include "db/metrics/properties.h"
#include "db/metrics/tree_metrics.h"
#include "util/block_cache.h"
#include "util/guarded.h"

namespace lissom {
namespace {

void AddCache(const BlockCache& cache, Metrics* metrics) {
  const BlockCache::Counters counters = cache.counters();
  metrics->block_cache_hits = counters.hits;
  metrics->block_cache_misses = counters.misses;
  metrics->block_cache_evictions = counters.evictions;
  metrics->block_cache_usage = cache.usage();
  metrics->block_cache_capacity = cache.capacity();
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
  AddCache(*source.cache, metrics);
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

void DbImpl::AddMemtables(Keyspace& keyspace, Metrics* metrics) {
  if (keyspace.active()) {
    metrics->active_memtable_bytes += keyspace.active()->memory_bytes();
    metrics->active_memtable_entries += keyspace.active()->entries();
  }
  for (const Ref<const Memtable>& memtable : keyspace.Memtables()) {
    metrics->memtable_bytes += memtable->memory_bytes();
    metrics->memtable_entries += memtable->entries();
    ++metrics->memtables;
  }
  metrics->running_compactions +=
      static_cast<uint64_t>(keyspace.compactions().running());
  metrics->flush_pending = metrics->flush_pending || !keyspace.sealed().empty();
  metrics->pending_compaction_bytes +=
      keyspace.compactions().PendingBytes(*keyspace.version());
}

void DbImpl::AddGauges(Metrics* metrics) {
  metrics->running_flushes = static_cast<uint64_t>(flushes_.job().running());
  metrics->compaction_pending = compactions_.job().scheduled();
  metrics->writes_stopped = controller_.writes_stopped();
  metrics->wal_files = logs_.count();
}

Metrics DbImpl::GetMetrics(const Family* only) {
  Metrics metrics;
  metrics_.ReadInto(&metrics);
  // They keep the options that `trees` refer to.
  FamilySet::Families families;
  std::vector<MeasuredTree> trees;
  uint64_t iterators = 0;
  {
    MutexLock lock(mu_);
    AddGauges(&metrics);
    families_.ForEach([&](const std::shared_ptr<Family>& family) {
      mu_.AssertHeld();
      Keyspace& keyspace = family->keyspace();
      if (family->id != 0) iterators += keyspace.reader().open_iterators();
      if (only != nullptr && only != family.get()) return;
      AddMemtables(keyspace, &metrics);
      families.push_back(family);
      trees.push_back(
          {.version = keyspace.version(), .options = keyspace.options()});
    });
  }
  // The family was dropped: its tree is empty.
  if (trees.empty()) {
    trees.push_back({.version = only->keyspace().version(),
                     .options = only->keyspace().options()});
  }
  AddTreeMetrics(trees, *parts_.source, &metrics);
  AddReaderMetrics(*snapshots_, families_.default_keyspace().reader(),
                   &metrics);
  metrics.open_iterators += iterators;
  metrics.obsolete_bytes = versions_.ObsoleteBytes();
  metrics.live_versions = versions_.LiveVersions();
  metrics.min_log_number = versions_.min_log_number();
  metrics.wal_file_bytes = writes_->wal_bytes();
  metrics.writes_refused = !writes_->latched().ok();
  const uint64_t price = writes_->throttle().nanos_per_kib();
  if (price != 0) {
    metrics.delayed_write_rate = uint64_t{1'000'000'000} * 1024 / price;
  }
  return metrics;
}

void DbImpl::LogMetrics(bool closing) noexcept {
  if (!closing) {
    const absl::Duration now = metrics_.Now();
    int64_t next = next_metrics_.load(std::memory_order_relaxed);
    // Infinite: the clock has thrown an exception.
    if (now == absl::InfiniteDuration() ||
        absl::ToInt64Microseconds(now) < next ||
        !next_metrics_.compare_exchange_strong(
            next, absl::ToInt64Microseconds(now + kMetricsLineInterval),
            std::memory_order_relaxed)) {
      return;
    }
  }
  Quietly([this] {
    log().Log(LogLevel::kInfo,
              MetricsAsJson(GetMetrics(nullptr), parts_.options.clock->Now()));
  });
}

absl::StatusOr<std::string> DbImpl::GetProperty(const Family* family,
                                                std::string_view name) {
  const Keyspace& keyspace =
      family == nullptr ? families_.default_keyspace() : family->keyspace();
  const Metrics metrics = GetMetrics(family);
  return PropertyText(name,
                      {.metrics = metrics, .version = *keyspace.version()});
}

absl::StatusOr<uint64_t> DbImpl::GetIntProperty(const Family* family,
                                                std::string_view name) {
  const Keyspace& keyspace =
      family == nullptr ? families_.default_keyspace() : family->keyspace();
  const Metrics metrics = GetMetrics(family);
  return PropertyInt(name,
                     {.metrics = metrics, .version = *keyspace.version()});
}

}  // namespace lissom
