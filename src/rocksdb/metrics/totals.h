// Totals has the values of RocksDB's counters ("tickers") and histograms, and
// derives them from lissom's metrics. Names lack "rocksdb.".
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_ROCKSDB_METRICS_TOTALS_H_
#define LISSOM_SRC_ROCKSDB_METRICS_TOTALS_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <string_view>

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

class Totals {
 public:
  Totals();  // Afterwards nothing but a copy allocates memory.

  void Add(const Metrics& metrics);
  void Add(const ReadCounts& reads);
  // Raises each ticker to its value in `earlier`. Some are differences of
  // metrics, and may fall while a call is counted in only one of these.
  void RaiseTo(const Totals& earlier);
  // Takes away the tickers of `earlier`, and the counts and sums of its
  // histograms. Their other figures stay, unless no sample is left.
  void Subtract(const Totals& earlier);
  // Copies one ticker from `later`, and returns by how much it has grown.
  uint64_t AdvanceTicker(std::string_view name, const Totals& later);

  // Both return zeros for what lissom does not count.
  uint64_t Ticker(std::string_view name) const;
  LatencySummary Histogram(std::string_view name) const;

 private:
  void AddWrites(const Metrics& m);
  void AddReads(const Metrics& m);
  void AddTables(const Metrics& m);
  void AddLatencies(const Metrics& m);

  // The keys are literals.
  std::map<std::string_view, uint64_t> tickers_;
  std::map<std::string_view, LatencySummary> histograms_;
};

double MeanOf(const LatencySummary& nanos);  // 0 if there is no sample.

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_METRICS_TOTALS_H_
