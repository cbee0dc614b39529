#include "src/rocksdb/metrics/totals.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>

namespace lissom::rocksdb_c {
namespace {

uint64_t Without(uint64_t whole, uint64_t part) {
  return whole - std::min(part, whole);
}

uint64_t HitsFromLevel(const Metrics& metrics, size_t level) {
  uint64_t hits = 0;
  for (; level < Metrics::kLevels; ++level) {
    hits += metrics.levels[level].get_hits;
  }
  return hits;
}

double SumOfSquares(const LatencySummary& nanos) {
  return static_cast<double>(nanos.count) *
         (std::pow(nanos.deviation, 2) + std::pow(MeanOf(nanos), 2));
}

// Percentiles cannot be added, so the largest one stands for all databases.
void AddSamples(const LatencySummary& from, LatencySummary& to) {
  if (from.count == 0) return;
  const double squares = SumOfSquares(from) + SumOfSquares(to);
  to.min = to.count == 0 ? from.min : std::min(to.min, from.min);
  to.count += from.count;
  to.sum += from.sum;
  to.p50 = std::max(to.p50, from.p50);
  to.p90 = std::max(to.p90, from.p90);
  to.p95 = std::max(to.p95, from.p95);
  to.p99 = std::max(to.p99, from.p99);
  to.p999 = std::max(to.p999, from.p999);
  to.max = std::max(to.max, from.max);
  const double variance =
      squares / static_cast<double>(to.count) - std::pow(MeanOf(to), 2);
  to.deviation = static_cast<uint64_t>(std::sqrt(std::max(variance, 0.0)));
}

}  // namespace

double MeanOf(const LatencySummary& nanos) {
  if (nanos.count == 0) return 0;
  return static_cast<double>(nanos.sum) / static_cast<double>(nanos.count);
}

Totals::Totals() {
  Add(Metrics());
  Add(ReadCounts());
}

void Totals::Add(const Metrics& metrics) {
  AddWrites(metrics);
  AddReads(metrics);
  AddTables(metrics);
  AddLatencies(metrics);
}

void Totals::Add(const ReadCounts& reads) {
  tickers_["bytes.read"] += reads.get_bytes;
  tickers_["number.multiget.bytes.read"] += reads.multiget_bytes;
  tickers_["db.iter.bytes.read"] += reads.iterator_bytes;
  tickers_["number.db.next"] += reads.nexts;
  tickers_["number.db.prev"] += reads.prevs;
}

void Totals::AddWrites(const Metrics& m) {
  tickers_["number.keys.written"] += m.keys_written;
  tickers_["bytes.written"] += m.bytes_written;
  tickers_["wal.synced"] += m.wal_syncs;
  tickers_["wal.bytes"] += m.wal_bytes;
  for (const StallMetrics& stall : m.stalls) {
    tickers_["stall.micros"] += stall.micros;
  }
  tickers_["flush.write.bytes"] += m.flush_bytes;
  tickers_["compact.read.bytes"] += m.compaction_read_bytes;
  tickers_["compact.write.bytes"] += m.compaction_written_bytes;
  tickers_["compaction.key.drop.user"] += m.entries_filtered;
  tickers_["number.merge.failures"] += m.merge_failures;
}

void Totals::AddReads(const Metrics& m) {
  tickers_["number.keys.read"] += m.gets;
  tickers_["number.multiget.get"] += m.multigets;
  tickers_["number.multiget.keys.read"] += m.multiget_keys;
  tickers_["memtable.hit"] += m.memtable_hits;
  tickers_["memtable.miss"] +=
      Without(m.keys_found + m.keys_not_found, m.memtable_hits);
  tickers_["l0.hit"] += m.levels[0].get_hits;
  tickers_["l1.hit"] += m.levels[1].get_hits;
  tickers_["l2andup.hit"] += HitsFromLevel(m, 2);
  tickers_["number.db.seek"] += m.seeks;
  tickers_["num.iterator.created"] += m.iterators_created;
  tickers_["num.iterator.deleted"] +=
      Without(m.iterators_created, m.open_iterators);
}

void Totals::AddTables(const Metrics& m) {
  tickers_["no.file.opens"] += m.table_opens;
  tickers_["no.file.closes"] += Without(m.table_opens, m.open_tables);
  tickers_["no.file.errors"] += m.failed_table_opens;

  const uint64_t positives = HitsFromLevel(m, 0) + m.filter_false_positives;
  tickers_["bloom.filter.useful"] += m.filter_useful;
  tickers_["bloom.filter.full.positive"] += positives;
  tickers_["bloom.filter.full.true.positive"] += HitsFromLevel(m, 0);

  tickers_["block.cache.hit"] += m.block_cache_hits;
  tickers_["block.cache.miss"] += m.block_cache_misses;
  tickers_["block.cache.data.hit"] += m.block_cache_hits - m.index_cache_hits;
  tickers_["block.cache.data.miss"] +=
      m.block_cache_misses - m.index_cache_misses;
  // An index and its filter are one block. A small table reads it when it is
  // opened, and then needs no lookups. So that its rate of hits is not zero,
  // each use of a filter that has needed no read is a hit.
  const uint64_t misses = m.index_cache_misses + m.table_opens;
  const uint64_t hits =
      std::max(m.index_cache_hits,
               Without(positives + m.filter_useful, m.index_cache_misses));
  tickers_["block.cache.index.hit"] += hits;
  tickers_["block.cache.index.miss"] += misses;
  tickers_["block.cache.filter.hit"] += hits;
  tickers_["block.cache.filter.miss"] += misses;
}

void Totals::AddLatencies(const Metrics& m) {
  AddSamples(m.get_latency, histograms_["db.get.micros"]);
  AddSamples(m.multiget_latency, histograms_["db.multiget.micros"]);
  AddSamples(m.seek_latency, histograms_["db.seek.micros"]);
  AddSamples(m.write_latency, histograms_["db.write.micros"]);
  AddSamples(m.wal_sync_latency, histograms_["wal.file.sync.micros"]);
  AddSamples(m.flush_latency, histograms_["db.flush.micros"]);
  AddSamples(m.compaction_latency, histograms_["compaction.times.micros"]);
}

void Totals::RaiseTo(const Totals& earlier) {
  for (auto& [name, value] : tickers_) {
    value = std::max(value, earlier.Ticker(name));
  }
}

void Totals::Subtract(const Totals& earlier) {
  for (auto& [name, value] : tickers_) {
    value = Without(value, earlier.Ticker(name));
  }
  for (auto& [name, nanos] : histograms_) {
    const LatencySummary before = earlier.Histogram(name);
    nanos.count = Without(nanos.count, before.count);
    nanos.sum = Without(nanos.sum, before.sum);
    if (nanos.count == 0) nanos = {};
  }
}

uint64_t Totals::AdvanceTicker(std::string_view name, const Totals& later) {
  const auto found = tickers_.find(name);
  if (found == tickers_.end()) return 0;
  const uint64_t now = later.Ticker(name);
  return Without(now, std::exchange(found->second, now));
}

uint64_t Totals::Ticker(std::string_view name) const {
  const auto found = tickers_.find(name);
  return found == tickers_.end() ? 0 : found->second;
}

LatencySummary Totals::Histogram(std::string_view name) const {
  const auto found = histograms_.find(name);
  return found == histograms_.end() ? LatencySummary() : found->second;
}

}  // namespace lissom::rocksdb_c
