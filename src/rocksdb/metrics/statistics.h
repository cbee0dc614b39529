// RocksDB's statistics, as far as lissom's metrics have them.
#ifndef LISSOM_SRC_ROCKSDB_METRICS_STATISTICS_H_
#define LISSOM_SRC_ROCKSDB_METRICS_STATISTICS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lissom/db.h"
#include "src/rocksdb/metrics/statistic_numbers.h"
#include "src/rocksdb/metrics/totals.h"
#include "src/rocksdb/resources/resources.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

// Adds up the metrics of all databases that were opened with one handle of
// options. Thread-safe.
class Statistics {
 public:
  explicit Statistics(Numbering numbering);

  Numbering numbering() const { return numbering_; }  // That of the program.
  ReadCounts& reads() { return reads_; }
  // `db` must live until it is removed.
  void Add(const DB& db);
  void Remove(const DB& db);
  // Both return zeros for what lissom does not count. A ticker is never lower
  // than an earlier result, unless it was reset.
  uint64_t Ticker(std::string_view name) const;
  LatencySummary Histogram(std::string_view name) const;
  // Resets the tickers, and the counts and sums of the histograms. Their other
  // values include the earlier samples again when there is a new one.
  void Reset();
  uint64_t TakeTicker(std::string_view name);  // Returns it, and resets it.
  std::string Text() const;  // In the form of RocksDB, with all of its names.

 private:
  struct TickerState {
    const TickerRule* rule;
    uint64_t of_closed = 0;
    uint64_t at_reset = 0;
    mutable uint64_t highest = 0;
  };
  struct HistogramState {
    Operation operation;
    LatencySummary of_closed = {};
    LatencySummary at_reset = {};
  };

  // Both ignore resets.
  uint64_t Total(const TickerState& ticker) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  LatencySummary Total(const HistogramState& histogram) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Numbering numbering_;
  ReadCounts reads_;
  mutable Mutex mu_;
  std::map<const DB*, CountedDb> open_ ABSL_GUARDED_BY(mu_);
  std::map<std::string_view, TickerState> tickers_ ABSL_GUARDED_BY(mu_);
  std::map<std::string_view, HistogramState> histograms_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::rocksdb_c

struct rocksdb_statistics_histogram_data_t {
  lissom::LatencySummary nanos;
};

struct rocksdb_memory_consumers_t {
  std::vector<const lissom::DB*> databases;
  std::set<std::shared_ptr<lissom::rocksdb_c::Cache>> caches;
  lissom::rocksdb_c::Mark mark;
};

struct rocksdb_memory_usage_t {
  uint64_t memtable_bytes = 0;
  uint64_t table_bytes = 0;
  uint64_t cache_bytes = 0;
};

#endif  // LISSOM_SRC_ROCKSDB_METRICS_STATISTICS_H_
