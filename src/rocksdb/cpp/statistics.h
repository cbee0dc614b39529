// The counters and histograms of the databases that share the object. It is
// thread-safe. Those that lissom does not have are zero.
#pragma once

#include <rocksdb/lissom/records.h>

namespace ROCKSDB_NAMESPACE {

class Statistics final {
 public:
  Statistics() { rocksdb_options_enable_statistics(handle_.get()); }

  uint64_t getTickerCount(uint32_t ticker) const {
    return rocksdb_cpp_read_ticker(
        handle_.get(), NameOf(lissom_c::kTickerNames, ticker), false);
  }
  uint64_t getAndResetTickerCount(uint32_t ticker) {
    return rocksdb_cpp_read_ticker(
        handle_.get(), NameOf(lissom_c::kTickerNames, ticker), true);
  }
  bool getTickerMap(std::map<std::string, uint64_t>* result) const {
    result->clear();
    for (uint32_t i = 0; *lissom_c::kTickerNames[i] != '\0'; ++i) {
      (*result)[std::string("rocksdb.") + lissom_c::kTickerNames[i]] =
          getTickerCount(i);
    }
    return true;
  }
  void histogramData(uint32_t histogram, HistogramData* result) const {
    const auto owner = lissom_c::Own(rocksdb_statistics_histogram_data_create(),
                                     rocksdb_statistics_histogram_data_destroy);
    auto* const data = owner.get();
    rocksdb_cpp_read_histogram(
        handle_.get(), NameOf(lissom_c::kHistogramNames, histogram), data);
    *result = {rocksdb_statistics_histogram_data_get_median(data),
               rocksdb_statistics_histogram_data_get_p95(data),
               rocksdb_statistics_histogram_data_get_p99(data),
               rocksdb_statistics_histogram_data_get_average(data),
               rocksdb_statistics_histogram_data_get_std_dev(data),
               rocksdb_statistics_histogram_data_get_max(data),
               rocksdb_statistics_histogram_data_get_count(data),
               rocksdb_statistics_histogram_data_get_sum(data),
               rocksdb_statistics_histogram_data_get_min(data)};
  }
  // Returns the histogram's line of ToString, without its name.
  std::string getHistogramString(uint32_t histogram) const {
    const std::string all = "\n" + ToString();
    const std::string name = std::string("\nrocksdb.") +
                             NameOf(lissom_c::kHistogramNames, histogram) +
                             " P50";
    const size_t line = all.find(name);
    if (line == std::string::npos) return "";
    const size_t begin = all.find(' ', line) + 1;
    return all.substr(begin, all.find('\n', begin) + 1 - begin);
  }
  Status Reset() {
    return lissom_c::Call(rocksdb_cpp_reset_statistics, handle_.get());
  }
  std::string ToString() const {
    return lissom_c::TakeText(
        rocksdb_options_statistics_get_string(handle_.get()));
  }

  // A database takes the level when it is opened.
  void set_stats_level(StatsLevel level) { level_ = level; }
  StatsLevel get_stats_level() const { return level_; }
  const rocksdb_options_t* LissomHandle() const { return handle_.get(); }

 private:
  template <size_t kCount>
  static const char* NameOf(const char* const (&names)[kCount],
                            uint32_t number) {
    return number < kCount ? names[number] : "";
  }

  const lissom_c::Owner<rocksdb_options_t> handle_ =
      lissom_c::Own(rocksdb_options_create(), rocksdb_options_destroy);
  std::atomic<StatsLevel> level_{kExceptDetailedTimers};
};

inline std::shared_ptr<Statistics> CreateDBStatistics() {
  return std::make_shared<Statistics>();
}

}  // namespace ROCKSDB_NAMESPACE
