#include "src/rocksdb/metrics/totals.h"

#include <algorithm>
#include <cmath>

#include "util/excess.h"

namespace lissom::rocksdb_c {
namespace {

using CacheRank = TableCounters::Rank;

template <Counter kCounter>
uint64_t CountOf(const CountedDb& db) {
  return db.recorder.Sum(kCounter);
}

template <int kFirstLevel>
uint64_t HitsFromLevel(const CountedDb& db) {
  uint64_t hits = 0;
  for (int level = kFirstLevel; level < static_cast<int>(Metrics::kLevels);
       ++level) {
    hits += db.recorder.Sum(LevelHits(level));
  }
  return hits;
}

// The next three read the whole before the part, so that calls in other threads
// cannot make the difference too large.

uint64_t MemtableMisses(const CountedDb& db) {
  const uint64_t keys = db.recorder.Sum(Counter::kKeysFound) +
                        db.recorder.Sum(Counter::kKeysNotFound);
  return Excess(keys, db.recorder.Sum(Counter::kMemtableHits));
}

uint64_t DeletedIterators(const CountedDb& db) {
  const uint64_t created = db.recorder.Sum(Counter::kIteratorsCreated);
  return Excess(created, db.is_closing ? 0 : bindings::OpenIteratorsOf(db.db));
}

uint64_t ClosedTables(const CountedDb& db) {
  const uint64_t opened = db.open_tables.opens();
  return Excess(opened, db.is_closing ? 0 : db.open_tables.count());
}

uint64_t FilterPositives(const CountedDb& db) {
  return HitsFromLevel<0>(db) + db.recorder.Sum(Counter::kFilterFalsePositives);
}

// An index and its filter are one block. A small table reads it when it is
// opened, and then needs no lookups. So that its rate of hits is not zero,
// each use of a filter that has needed no read is a hit.
uint64_t IndexHits(const CountedDb& db) {
  const uint64_t uses =
      FilterPositives(db) + db.recorder.Sum(Counter::kFilterUseful);
  return std::max(db.tables.hits(CacheRank::kIndex),
                  Excess(uses, db.tables.misses(CacheRank::kIndex)));
}
uint64_t IndexMisses(const CountedDb& db) {
  return db.tables.misses(CacheRank::kIndex) + db.open_tables.opens();
}
uint64_t DataHits(const CountedDb& db) {
  return db.tables.hits(CacheRank::kData);
}
uint64_t DataMisses(const CountedDb& db) {
  return db.tables.misses(CacheRank::kData);
}
uint64_t CacheHits(const CountedDb& db) {
  return DataHits(db) + db.tables.hits(CacheRank::kIndex);
}
uint64_t CacheMisses(const CountedDb& db) {
  return DataMisses(db) + db.tables.misses(CacheRank::kIndex);
}
uint64_t OpenedTables(const CountedDb& db) { return db.open_tables.opens(); }
uint64_t FailedOpens(const CountedDb& db) { return db.tables.failed_opens(); }

template <uint64_t (MetricsRecorder::*kGet)() const>
uint64_t Recorded(const CountedDb& db) {
  return (db.recorder.*kGet)();
}

constexpr TickerRule kTickerRules[] = {
    {"number.keys.written", CountOf<Counter::kKeysWritten>},
    {"bytes.written", CountOf<Counter::kBytesWritten>},
    {"wal.synced", CountOf<Counter::kWalSyncs>},
    {"wal.bytes", CountOf<Counter::kWalBytes>},
    {"stall.micros", Recorded<&MetricsRecorder::StallMicros>},
    {"flush.write.bytes", Recorded<&MetricsRecorder::flush_bytes>},
    {"compact.read.bytes", Recorded<&MetricsRecorder::compaction_read_bytes>},
    {"compact.write.bytes",
     Recorded<&MetricsRecorder::compaction_written_bytes>},
    {"compaction.key.drop.user", CountOf<Counter::kEntriesFiltered>},
    {"number.merge.failures", CountOf<Counter::kMergeFailures>},

    {"number.keys.read", CountOf<Counter::kGets>},
    {"bytes.read", nullptr, &ReadCounts::get_bytes},
    {"number.multiget.get", CountOf<Counter::kMultiGets>},
    {"number.multiget.keys.read", CountOf<Counter::kMultiGetKeys>},
    {"number.multiget.bytes.read", nullptr, &ReadCounts::multiget_bytes},
    {"memtable.hit", CountOf<Counter::kMemtableHits>},
    {"memtable.miss", MemtableMisses},
    {"l0.hit", CountOf<LevelHits(0)>},
    {"l1.hit", CountOf<LevelHits(1)>},
    {"l2andup.hit", HitsFromLevel<2>},

    {"num.iterator.created", CountOf<Counter::kIteratorsCreated>},
    {"num.iterator.deleted", DeletedIterators},
    {"number.db.seek", CountOf<Counter::kSeeks>},
    {"number.db.next", nullptr, &ReadCounts::nexts},
    {"number.db.prev", nullptr, &ReadCounts::prevs},
    {"db.iter.bytes.read", nullptr, &ReadCounts::iterator_bytes},

    {"no.file.opens", OpenedTables},
    {"no.file.closes", ClosedTables},
    {"no.file.errors", FailedOpens},
    {"bloom.filter.useful", CountOf<Counter::kFilterUseful>},
    {"bloom.filter.full.positive", FilterPositives},
    {"bloom.filter.full.true.positive", HitsFromLevel<0>},

    {"block.cache.hit", CacheHits},
    {"block.cache.miss", CacheMisses},
    {"block.cache.data.hit", DataHits},
    {"block.cache.data.miss", DataMisses},
    {"block.cache.index.hit", IndexHits},
    {"block.cache.index.miss", IndexMisses},
    {"block.cache.filter.hit", IndexHits},
    {"block.cache.filter.miss", IndexMisses},
};

constexpr HistogramRule kHistogramRules[] = {
    {"db.get.micros", Operation::kGet},
    {"db.multiget.micros", Operation::kMultiGet},
    {"db.seek.micros", Operation::kSeek},
    {"db.write.micros", Operation::kWrite},
    {"wal.file.sync.micros", Operation::kWalSync},
    {"db.flush.micros", Operation::kFlush},
    {"compaction.times.micros", Operation::kCompaction},
};

double SumOfSquares(const LatencySummary& nanos) {
  return static_cast<double>(nanos.count) *
         (std::pow(nanos.deviation, 2) + std::pow(MeanOf(nanos), 2));
}

}  // namespace

std::span<const TickerRule> TickerRules() { return kTickerRules; }
std::span<const HistogramRule> HistogramRules() { return kHistogramRules; }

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

double MeanOf(const LatencySummary& nanos) {
  if (nanos.count == 0) return 0;
  return static_cast<double>(nanos.sum) / static_cast<double>(nanos.count);
}

}  // namespace lissom::rocksdb_c
