#include "src/rocksdb/metrics/statistics.h"

#include <algorithm>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/rocksdb/metrics/statistic_names.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/options/options.h"
#include "src/rocksdb/written.h"
#include "util/excess.h"

namespace lissom::rocksdb_c {
namespace {

double Micros(uint64_t nanos) { return static_cast<double>(nanos) / 1000; }

uint64_t MicrosOfAll(const LatencySummary& nanos) {
  return (nanos.sum + 999) / 1000;
}

}  // namespace

Statistics::Statistics(Numbering numbering) : numbering_(numbering) {
  for (const TickerRule& rule : TickerRules()) {
    tickers_.emplace(rule.name, TickerState{&rule});
  }
  for (const HistogramRule& rule : HistogramRules()) {
    histograms_.emplace(rule.name, HistogramState{rule.operation});
  }
}

void Statistics::Add(const DB& db) {
  const MutexLock lock(mu_);
  open_.try_emplace(&db, db);
}

void Statistics::Remove(const DB& db) {
  const MutexLock lock(mu_);
  const auto removed = open_.extract(&db);
  if (removed.empty()) return;
  CountedDb& last = removed.mapped();
  last.is_closing = true;
  for (auto& [name, ticker] : tickers_) {
    if (const auto read = ticker.rule->of_database)
      ticker.of_closed += read(last);
  }
  for (auto& [name, histogram] : histograms_) {
    AddSamples(last.recorder.Latency(histogram.operation), histogram.of_closed);
  }
}

uint64_t Statistics::Ticker(std::string_view name) const {
  const MutexLock lock(mu_);
  const auto found = tickers_.find(name);
  if (found == tickers_.end()) return 0;
  return Total(found->second) - found->second.at_reset;
}

LatencySummary Statistics::Histogram(std::string_view name) const {
  const MutexLock lock(mu_);
  const auto found = histograms_.find(name);
  if (found == histograms_.end()) return {};
  LatencySummary nanos = Total(found->second);
  nanos.count = Excess(nanos.count, found->second.at_reset.count);
  nanos.sum = Excess(nanos.sum, found->second.at_reset.sum);
  return nanos.count == 0 ? LatencySummary() : nanos;
}

void Statistics::Reset() {
  const MutexLock lock(mu_);
  for (auto& [name, ticker] : tickers_) ticker.at_reset = Total(ticker);
  for (auto& [name, histogram] : histograms_)
    histogram.at_reset = Total(histogram);
}

uint64_t Statistics::TakeTicker(std::string_view name) {
  const MutexLock lock(mu_);
  const auto found = tickers_.find(name);
  if (found == tickers_.end()) return 0;
  const uint64_t total = Total(found->second);
  return total - std::exchange(found->second.at_reset, total);
}

uint64_t Statistics::Total(const TickerState& ticker) const {
  const TickerRule& rule = *ticker.rule;
  if (rule.of_reads != nullptr) return reads_.*rule.of_reads;
  uint64_t total = ticker.of_closed;
  for (const auto& [db, counted] : open_) total += rule.of_database(counted);
  return ticker.highest = std::max(ticker.highest, total);
}

LatencySummary Statistics::Total(const HistogramState& histogram) const {
  LatencySummary total = histogram.of_closed;
  for (const auto& [db, counted] : open_) {
    AddSamples(counted.recorder.Latency(histogram.operation), total);
  }
  return total;
}

std::string Statistics::Text() const {
  std::string text;
  for (const std::string& name : TickerNames()) {
    absl::StrAppend(&text, "rocksdb.", name, " COUNT : ", Ticker(name), "\n");
  }
  for (const std::string& name : HistogramNames()) {
    const LatencySummary nanos = Histogram(name);
    absl::StrAppendFormat(
        &text,
        "rocksdb.%s P50 : %f P95 : %f P99 : %f P100 : %f COUNT : %d SUM : %d\n",
        name, Micros(nanos.p50), Micros(nanos.p95), Micros(nanos.p99),
        Micros(nanos.max), nanos.count, MicrosOfAll(nanos));
  }
  return text;
}

void OptionsEnableStatistics(rocksdb_options_t* options) {
  options->statistics =
      std::make_shared<Statistics>(Numbering::OfEnvironment());
  options->statistics_level = rocksdb_statistics_level_except_detailed_timers;
}

char* OptionsStatisticsGetString(rocksdb_options_t* options) {
  if (options->statistics == nullptr) return nullptr;
  return CopyText(options->statistics->Text());
}

uint64_t OptionsStatisticsGetTickerCount(rocksdb_options_t* options,
                                         uint32_t number) {
  const Statistics* const statistics = options->statistics.get();
  if (statistics == nullptr) return 0;
  const std::string_view name = statistics->numbering().TickerName(number);
  return name.empty() ? 0 : statistics->Ticker(name);
}

void OptionsStatisticsGetHistogramData(
    rocksdb_options_t* options, uint32_t number,
    rocksdb_statistics_histogram_data_t* data) {
  data->nanos = {};
  const Statistics* const statistics = options->statistics.get();
  if (statistics == nullptr) return;
  const std::string_view name = statistics->numbering().HistogramName(number);
  if (!name.empty()) data->nanos = statistics->Histogram(name);
}

double StatisticsHistogramDataGetP95(
    rocksdb_statistics_histogram_data_t* data) {
  return Micros(data->nanos.p95);
}
double StatisticsHistogramDataGetAverage(
    rocksdb_statistics_histogram_data_t* data) {
  return MeanOf(data->nanos) / 1000;
}
uint64_t StatisticsHistogramDataGetSum(
    rocksdb_statistics_histogram_data_t* data) {
  return MicrosOfAll(data->nanos);
}
double StatisticsHistogramDataGetMedian(
    rocksdb_statistics_histogram_data_t* data) {
  return Micros(data->nanos.p50);
}
double StatisticsHistogramDataGetP99(
    rocksdb_statistics_histogram_data_t* data) {
  return Micros(data->nanos.p99);
}
double StatisticsHistogramDataGetStdDev(
    rocksdb_statistics_histogram_data_t* data) {
  return Micros(data->nanos.deviation);
}
double StatisticsHistogramDataGetMin(
    rocksdb_statistics_histogram_data_t* data) {
  return Micros(data->nanos.min);
}
double StatisticsHistogramDataGetMax(
    rocksdb_statistics_histogram_data_t* data) {
  return Micros(data->nanos.max);
}
uint64_t StatisticsHistogramDataGetCount(
    rocksdb_statistics_histogram_data_t* data) {
  return data->nanos.count;
}

// --- Sizes

void ApproximateSizesCf(rocksdb_t* handle,
                        rocksdb_column_family_handle_t* family, int count,
                        const char* const* begins, const size_t* begin_sizes,
                        const char* const* ends, const size_t* end_sizes,
                        uint64_t* sizes) {
  std::vector<KeyRange> ranges(static_cast<size_t>(count));
  for (size_t i = 0; i < ranges.size(); ++i) {
    ranges[i] = {{begins[i], begin_sizes[i]}, {ends[i], end_sizes[i]}};
  }
  std::deque<std::string> stored_keys;
  if (const auto& history = handle->FamilyOf(family)->history) {
    for (auto& [begin, end] : ranges) {
      begin = stored_keys.emplace_back(history->order().Before(begin));
      end = stored_keys.emplace_back(history->order().Before(end));
    }
  }
  const std::vector<uint64_t> found =
      Check(handle->db->ApproximateSizes(handle->HandleOf(family), ranges));
  std::copy(found.begin(), found.end(), sizes);
}

// --- Memory

void MemoryConsumersAddDb(rocksdb_memory_consumers_t* consumers,
                          rocksdb_t* handle) {
  consumers->databases.push_back(handle->db.get());
}

void MemoryConsumersAddCache(rocksdb_memory_consumers_t* consumers,
                             rocksdb_cache_t* handle) {
  consumers->caches.insert(handle->cache);
}

rocksdb_memory_usage_t* ApproximateMemoryUsageCreate(
    rocksdb_memory_consumers_t* consumers) {
  consumers->mark.Check();
  rocksdb_memory_usage_t usage;
  for (const DB* db : consumers->databases) {
    const Metrics metrics = db->GetMetrics();
    usage.memtable_bytes += metrics.memtable_bytes;
    usage.table_bytes += metrics.table_memory_bytes;
  }
  for (const auto& cache : consumers->caches) {
    usage.cache_bytes += cache->usage();
  }
  return new rocksdb_memory_usage_t(usage);
}

uint64_t ApproximateMemoryUsageGetMemTableTotal(rocksdb_memory_usage_t* usage) {
  return usage->memtable_bytes;
}
uint64_t ApproximateMemoryUsageGetMemTableUnflushed(
    rocksdb_memory_usage_t* usage) {
  return usage->memtable_bytes;
}
uint64_t ApproximateMemoryUsageGetMemTableReadersTotal(
    rocksdb_memory_usage_t* usage) {
  return usage->table_bytes;
}
uint64_t ApproximateMemoryUsageGetCacheTotal(rocksdb_memory_usage_t* usage) {
  return usage->cache_bytes;
}

}  // namespace lissom::rocksdb_c
