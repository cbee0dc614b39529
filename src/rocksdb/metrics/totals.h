// The rules by which RocksDB's counters ("tickers") and histograms follow from
// lissom's metrics. Names lack "rocksdb.". Programs ask for one ticker at a
// time, so each rule reads only the metrics that it needs.
#ifndef LISSOM_SRC_ROCKSDB_METRICS_TOTALS_H_
#define LISSOM_SRC_ROCKSDB_METRICS_TOTALS_H_

#include <atomic>
#include <cstdint>
#include <span>
#include <string_view>

#include "db/bindings.h"
#include "lissom/db.h"
#include "lissom/metrics.h"

namespace lissom::rocksdb_c {

// What the engine does not count, because every read would pay for it. Any
// thread may add to these.
struct ReadCounts {
  std::atomic<uint64_t> get_bytes = 0;       // Of values.
  std::atomic<uint64_t> multiget_bytes = 0;  // Of values.
  std::atomic<uint64_t> iterator_bytes = 0;  // Of keys and values.
  std::atomic<uint64_t> nexts = 0;
  std::atomic<uint64_t> prevs = 0;
};

// A database whose metrics are read.
struct CountedDb : bindings::MetricSources {
  explicit CountedDb(const DB& its)
      : MetricSources(bindings::MetricSourcesOf(its)), db(its) {}

  const DB& db;
  bool is_closing = false;  // Its tables and iterators count as closed.
};

// A ticker comes either from each database or from the ReadCounts. Some are
// differences of metrics, and may fall while a call is counted in only one.
struct TickerRule {
  std::string_view name;
  uint64_t (*of_database)(const CountedDb&) = nullptr;
  std::atomic<uint64_t> ReadCounts::*of_reads = nullptr;
};
struct HistogramRule {
  std::string_view name;
  Operation operation;
};
// The tickers and histograms that lissom counts. All others are zero.
std::span<const TickerRule> TickerRules();
std::span<const HistogramRule> HistogramRules();

// Percentiles cannot be added, so the largest one stands for all databases.
void AddSamples(const LatencySummary& from, LatencySummary& to);
double MeanOf(const LatencySummary& nanos);  // 0 if there is no sample.

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_METRICS_TOTALS_H_
