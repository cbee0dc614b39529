#include "src/rocksdb/statistics.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/rocksdb/database.h"
#include "src/rocksdb/options.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

// The numbers are those of RocksDB 11.8. They are not in its C header, and
// change between its versions.
template <typename Value>
struct Statistic {
  uint32_t number;
  const char* name;
  Value Metrics::*member;
};

constexpr Statistic<uint64_t> kTickers[] = {
    {0, "block.cache.miss", &Metrics::block_cache_misses},
    {1, "block.cache.hit", &Metrics::block_cache_hits},
    {35, "bloom.filter.useful", &Metrics::filter_useful},
    {45, "memtable.hit", &Metrics::memtable_hits},
    {53, "compaction.key.drop.user", &Metrics::entries_filtered},
    {58, "number.keys.written", &Metrics::keys_written},
    {59, "number.keys.read", &Metrics::gets},
    {61, "bytes.written", &Metrics::bytes_written},
    {63, "number.db.seek", &Metrics::seeks},
    {72, "num.iterator.created", &Metrics::iterators_created},
    {74, "no.file.opens", &Metrics::table_opens},
    {78, "number.multiget.get", &Metrics::multigets},
    {79, "number.multiget.keys.read", &Metrics::multiget_keys},
    {82, "number.merge.failures", &Metrics::merge_failures},
    {84, "wal.synced", &Metrics::wal_syncs},
    {85, "wal.bytes", &Metrics::wal_bytes},
    {94, "compact.read.bytes", &Metrics::compaction_read_bytes},
    {95, "compact.write.bytes", &Metrics::compaction_written_bytes},
    {96, "flush.write.bytes", &Metrics::flush_bytes},
};

constexpr Statistic<LatencySummary> kHistograms[] = {
    {0, "db.get.micros", &Metrics::get_latency},
    {1, "db.write.micros", &Metrics::write_latency},
    {2, "compaction.times.micros", &Metrics::compaction_latency},
    {7, "wal.file.sync.micros", &Metrics::wal_sync_latency},
    {10, "db.multiget.micros", &Metrics::multiget_latency},
    {15, "db.seek.micros", &Metrics::seek_latency},
    {50, "db.flush.micros", &Metrics::flush_latency},
};

// Percentiles cannot be added, so the largest one stands for all databases.
void AddMetrics(const Metrics& more, Metrics& sum) {
  for (const auto& ticker : kTickers) sum.*ticker.member += more.*ticker.member;
  for (const auto& histogram : kHistograms) {
    const LatencySummary& from = more.*histogram.member;
    LatencySummary& to = sum.*histogram.member;
    to.count += from.count;
    to.p50 = std::max(to.p50, from.p50);
    to.p99 = std::max(to.p99, from.p99);
    to.max = std::max(to.max, from.max);
  }
}

template <typename Value, size_t kCount>
Value StatisticOf(const rocksdb_options_t& options,
                  const Statistic<Value> (&known)[kCount], uint32_t number) {
  for (const Statistic<Value>& statistic : known) {
    if (statistic.number == number && options.statistics != nullptr) {
      return options.statistics->Sum().*statistic.member;
    }
  }
  return {};
}

double Micros(uint64_t nanos) { return static_cast<double>(nanos) / 1000; }

// Programs look for RocksDB's headings, and for its lines of totals.

std::string FamilyStats(const DB& db, const ColumnFamily& family) {
  return absl::StrCat("\n** Compaction Stats [", std::string(family.name()),
                      "] **\n", Check(db.GetProperty(family, "lissom.stats")));
}

std::string DatabaseStats(const Metrics& metrics) {
  constexpr double kGigabyte = 1 << 30;
  return absl::StrFormat(
      "\n** DB Stats **\n"
      "Cumulative writes: %d writes, %d keys, %d commit groups, ingest: %.2f "
      "GB\n"
      "Cumulative WAL: %d writes, %d syncs, written: %.2f GB\n",
      metrics.batches_written, metrics.keys_written, metrics.wal_writes,
      static_cast<double>(metrics.bytes_written) / kGigabyte,
      metrics.wal_writes, metrics.wal_syncs,
      static_cast<double>(metrics.wal_bytes) / kGigabyte);
}

}  // namespace

void Statistics::Add(const DB& db) {
  const std::lock_guard lock(mu_);
  open_.insert(&db);
}

void Statistics::Remove(const DB& db) {
  const std::lock_guard lock(mu_);
  if (open_.erase(&db) != 0) AddMetrics(db.GetMetrics(), of_closed_);
}

Metrics Statistics::Sum() const {
  const std::lock_guard lock(mu_);
  Metrics sum = of_closed_;
  for (const DB* db : open_) AddMetrics(db->GetMetrics(), sum);
  return sum;
}

void OptionsEnableStatistics(rocksdb_options_t* options) {
  options->statistics = std::make_shared<Statistics>();
  options->statistics_level = rocksdb_statistics_level_except_detailed_timers;
}

char* OptionsStatisticsGetString(rocksdb_options_t* options) {
  if (options->statistics == nullptr) return nullptr;
  const Metrics sum = options->statistics->Sum();
  std::string text;
  for (const auto& ticker : kTickers) {
    absl::StrAppend(&text, "rocksdb.", ticker.name,
                    " COUNT : ", sum.*ticker.member, "\n");
  }
  for (const auto& histogram : kHistograms) {
    const LatencySummary& nanos = sum.*histogram.member;
    absl::StrAppend(&text, "rocksdb.", histogram.name,
                    " P50 : ", Micros(nanos.p50), " P99 : ", Micros(nanos.p99),
                    " P100 : ", Micros(nanos.max), " COUNT : ", nanos.count,
                    "\n");
  }
  return CopyText(text);
}

uint64_t OptionsStatisticsGetTickerCount(rocksdb_options_t* options,
                                         uint32_t number) {
  return StatisticOf(*options, kTickers, number);
}

void OptionsStatisticsGetHistogramData(
    rocksdb_options_t* options, uint32_t number,
    rocksdb_statistics_histogram_data_t* data) {
  data->nanos = StatisticOf(*options, kHistograms, number);
}

double StatisticsHistogramDataGetMedian(
    rocksdb_statistics_histogram_data_t* data) {
  return Micros(data->nanos.p50);
}
double StatisticsHistogramDataGetP99(
    rocksdb_statistics_histogram_data_t* data) {
  return Micros(data->nanos.p99);
}
double StatisticsHistogramDataGetMax(
    rocksdb_statistics_histogram_data_t* data) {
  return Micros(data->nanos.max);
}
uint64_t StatisticsHistogramDataGetCount(
    rocksdb_statistics_histogram_data_t* data) {
  return data->nanos.count;
}

// --- Properties and sizes

char* PropertyValueCf(rocksdb_t* handle, rocksdb_column_family_handle_t* named,
                      const char* name) {
  const ColumnFamily& family = handle->HandleOf(named);
  const std::string_view wanted = name;
  const bool has_both = wanted == "rocksdb.stats";
  std::string stats;
  if (has_both || wanted == "rocksdb.cfstats") {
    stats = FamilyStats(*handle->db, family);
  }
  if (has_both || wanted == "rocksdb.dbstats") {
    stats += DatabaseStats(handle->db->GetMetrics());
  }
  if (!stats.empty()) return CopyText(stats);
  const auto text = handle->db->GetProperty(family, name);
  return text.ok() ? CopyText(*text) : nullptr;
}

int PropertyIntCf(rocksdb_t* handle, rocksdb_column_family_handle_t* family,
                  const char* name, uint64_t* value) {
  const auto number =
      handle->db->GetIntProperty(handle->HandleOf(family), name);
  if (!number.ok()) return -1;
  *value = *number;
  return 0;
}

void ApproximateSizesCf(rocksdb_t* handle,
                        rocksdb_column_family_handle_t* family, int count,
                        const char* const* begins, const size_t* begin_sizes,
                        const char* const* ends, const size_t* end_sizes,
                        uint64_t* sizes) {
  std::vector<KeyRange> ranges(static_cast<size_t>(count));
  for (size_t i = 0; i < ranges.size(); ++i) {
    ranges[i] = {{begins[i], begin_sizes[i]}, {ends[i], end_sizes[i]}};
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
