// The counters and histograms that exporters and stream processors read.
#include <algorithm>
#include <cstdint>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "tests/src/rocksdb/c_fixture.h"

namespace lissom::statistics_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::ValueOf;

struct Line {
  std::string name;
  uint64_t count = 0;
  bool is_histogram = false;
};

std::vector<Line> LinesOf(rocksdb_options_t* options) {
  std::istringstream text(
      Owned(rocksdb_options_statistics_get_string(options), rocksdb_free)
          .get());
  std::vector<Line> lines;
  for (std::string line; std::getline(text, line);) {
    lines.push_back({line.substr(0, line.find(' ')),
                     std::stoull(line.substr(line.find("COUNT : ") + 8)),
                     line.find(" P50 : ") != std::string::npos});
  }
  return lines;
}

uint64_t CountOf(rocksdb_options_t* options, const std::string& name) {
  for (const Line& line : LinesOf(options)) {
    if (line.name == "rocksdb." + name) return line.count;
  }
  ADD_FAILURE() << "no line for " << name;
  return 0;
}

class CStatistics : public c_helpers::CFixture {
 protected:
  CStatistics() { rocksdb_options_enable_statistics(options_); }
  uint64_t Count(const std::string& name) { return CountOf(options_, name); }
};

TEST_F(CStatistics, TheTextHasAllNamesInTheOrderOfTheirNumbers) {
  ASSERT_EQ(OpenWith({"a", "bb", "ccc"}), "");
  Compact();
  EXPECT_EQ(Get("a") + Get("b") + Get("ccc"), "aabsentccc");
  Close();
  const auto data = Owned(rocksdb_statistics_histogram_data_create(),
                          rocksdb_statistics_histogram_data_destroy);
  uint32_t tickers = 0;
  uint32_t histograms = 0;
  for (const Line& line : LinesOf(options_)) {
    uint64_t count = 0;
    if (line.is_histogram) {
      rocksdb_options_statistics_get_histogram_data(options_, histograms++,
                                                    data.get());
      count = rocksdb_statistics_histogram_data_get_count(data.get());
    } else {
      count = rocksdb_options_statistics_get_ticker_count(options_, tickers++);
    }
    if (line.name == "rocksdb.no.file.closes") continue;  // It has no number.
    EXPECT_EQ(count, line.count) << line.name;
  }
  // Those of RocksDB 11.8, and those that it has dropped.
  EXPECT_EQ(tickers, 263u + 24);
  EXPECT_EQ(histograms, 80u + 9);
  EXPECT_EQ(Count("no.file.closes"), Count("no.file.opens"));
}

TEST_F(CStatistics, GetsCountTheirBytesAndWhereTheyHaveSearched) {
  ASSERT_EQ(OpenWith({"a", "ccc"}), "");
  ASSERT_EQ(Flush(), "");
  ASSERT_EQ(OpenWith({"dddd"}), "");
  for (const char* key : {"a", "b", "ccc", "ccc", "dddd"}) Get(key);
  const std::map<std::string, uint64_t> counts = {
      {"bytes.read", 11},
      {"memtable.hit", 1},
      {"memtable.miss", 4},
      {"bloom.filter.useful", 1},
      {"bloom.filter.full.positive", 3},
      {"bloom.filter.full.true.positive", 3},
      {"block.cache.data.miss", 1},
      {"block.cache.data.hit", 2},
      {"block.cache.filter.hit", 4},
      {"block.cache.index.hit", 4}};
  for (const auto& [name, count] : counts) {
    EXPECT_EQ(Count(name), count) << name;
  }
  const char* const key = "ccc";
  const size_t key_size = 3;
  char* value = nullptr;
  size_t size = 0;
  EXPECT_EQ(ErrorOf(rocksdb_multi_get, db_, read_, 1u, &key, &key_size, &value,
                    &size),
            "");
  rocksdb_free(value);
  EXPECT_EQ(Count("number.multiget.bytes.read"), 3u);
}

TEST_F(CStatistics, TheIndexOfALargeTableIsNoData) {
  ASSERT_EQ(Open(), "");
  for (int i = 1000; i < 3000; ++i) {
    ASSERT_EQ(Put(std::to_string(i), std::string(4000, 'v')), "");
  }
  ASSERT_EQ(Flush(), "");
  ASSERT_EQ(Open(), "");
  for (int i = 0; i < 4; ++i) Get("2000");
  EXPECT_EQ(Count("block.cache.data.miss"), 1u);
  EXPECT_EQ(Count("block.cache.data.hit"), 3u);
  EXPECT_GE(Count("block.cache.index.hit"), 3u);
  EXPECT_EQ(Count("block.cache.hit"), 3 + Count("block.cache.index.hit"));
  EXPECT_GT(Count("block.cache.index.miss"), Count("no.file.opens"));
}

TEST_F(CStatistics, IteratorsCountKeysAndValues) {
  ASSERT_EQ(OpenWith({"a", "bb", "ccc"}), "");
  auto iterator = NewIterator();
  rocksdb_iter_seek_to_first(iterator.get());
  EXPECT_EQ(Rest(iterator.get()), "abbccc");
  EXPECT_EQ(Count("db.iter.bytes.read"), 12u);
  rocksdb_iter_seek_to_last(iterator.get());
  rocksdb_iter_prev(iterator.get());
  iterator.reset();
  EXPECT_EQ(Count("db.iter.bytes.read"), 22u);
  EXPECT_EQ(Count("number.db.next"), 3u);
  EXPECT_EQ(Count("number.db.prev"), 1u);
}

TEST_F(CStatistics, ADatabaseCountsOnlyItsOwnLookupsInASharedCache) {
  const auto cache =
      Owned(rocksdb_cache_create_lru(size_t{1} << 30), rocksdb_cache_destroy);
  const auto table = Owned(rocksdb_block_based_options_create(),
                           rocksdb_block_based_options_destroy);
  rocksdb_block_based_options_set_block_cache(table.get(), cache.get());
  rocksdb_options_set_block_based_table_factory(options_, table.get());
  rocksdb_options_set_paranoid_checks(options_, 0);  // Opens read no table.
  const auto own =
      Owned(rocksdb_options_create_copy(options_), rocksdb_options_destroy);
  rocksdb_options_enable_statistics(own.get());
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Flush(), "");
  const auto open = [&](rocksdb_options_t* options) {
    return Owned(rocksdb_open_for_read_only(options, path_.c_str(), 0, nullptr),
                 rocksdb_close);
  };
  const auto with_same_statistics = open(options_);
  const auto with_own_statistics = open(own.get());
  for (int i = 0; i < 10; ++i) EXPECT_EQ(Get("a"), "a");
  EXPECT_EQ(ValueOf(rocksdb_get, with_own_statistics.get(), read_, "a", 1u),
            "a");
  EXPECT_EQ(Count("block.cache.hit") + Count("block.cache.miss"), 10u);
  EXPECT_EQ(CountOf(own.get(), "block.cache.hit"), 0u);
  EXPECT_EQ(CountOf(own.get(), "block.cache.miss"), 1u);
}

TEST_F(CStatistics, ATableThatDoesNotOpenIsAFileError) {
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Flush(), "");
  Close();
  for (const auto& file : std::filesystem::directory_iterator(path_)) {
    if (file.path().extension() != ".sst") continue;
    const std::string zeros(file.file_size(), '\0');
    std::ofstream(file.path()) << zeros;
  }
  rocksdb_options_set_paranoid_checks(options_, 0);
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(Get("a"), testing::StartsWith("Corruption"));
  EXPECT_GE(Count("no.file.errors"), 1u);
}

TEST_F(CStatistics, AHistogramCombinesTheSamplesOfItsDatabases) {
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(OpenWith({"b"}), "");
  const auto data = Owned(rocksdb_statistics_histogram_data_create(),
                          rocksdb_statistics_histogram_data_destroy);
  constexpr uint32_t kWrites = 1;
  rocksdb_options_statistics_get_histogram_data(options_, kWrites, data.get());
  const double min = rocksdb_statistics_histogram_data_get_min(data.get());
  const double max = rocksdb_statistics_histogram_data_get_max(data.get());
  EXPECT_GT(min, 0);
  EXPECT_NEAR(rocksdb_statistics_histogram_data_get_average(data.get()),
              (min + max) / 2, 0.01);
  EXPECT_NEAR(rocksdb_statistics_histogram_data_get_std_dev(data.get()),
              (max - min) / 2, 0.01);
}

// Returns the CPU time of the fastest of several runs.
template <typename Run>
int64_t LeastCpuNanos(Run run) {
  const auto now = [] {
    timespec time = {};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
  };
  int64_t least = INT64_MAX;
  for (int i = 0; i < 10; ++i) {
    const int64_t begin = now();
    run();
    least = std::min(least, now() - begin);
  }
  return least;
}

TEST_F(CStatistics, ATickerReadsOnlyItsOwnMetricsOfEachDatabase) {
  constexpr uint64_t kDatabases = 20;
  std::vector<decltype(Owned(db_, rocksdb_close))> all;
  all.reserve(kDatabases);
  while (all.size() < kDatabases) {
    const std::string path = path_ + std::to_string(all.size());
    all.push_back(
        Owned(rocksdb_open(options_, path.c_str(), nullptr), rocksdb_close));
    ASSERT_EQ(ErrorOf(rocksdb_put, all.back().get(), write_, "k", 1u, "v", 1u),
              "");
    EXPECT_EQ(Count("number.keys.written"), all.size());
  }
  const int64_t all_tickers = LeastCpuNanos([&] {
    for (uint32_t number = 0; number < 263; ++number) {
      rocksdb_options_statistics_get_ticker_count(options_, number);
    }
  });
  // This property reads all metrics of its database once. If each ticker did
  // that, they would take about 40 times as long.
  const int64_t all_metrics = LeastCpuNanos([&] {
    for (const auto& db : all)
      rocksdb_free(rocksdb_property_value(db.get(), "rocksdb.dbstats"));
  });
  EXPECT_LT(all_tickers, 5 * all_metrics);
  all.clear();
  EXPECT_EQ(Count("number.keys.written"), kDatabases);
}

}  // namespace
}  // namespace lissom::statistics_test
