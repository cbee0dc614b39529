// Estimates, events and metrics count the values in blob files, and values that
// compress are stored compressed.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "gtest/gtest.h"
#include "lissom/event_listener.h"
#include "tests/engine/large_value_db.h"

namespace lissom::large_value_sizes_test {
namespace {

using LargeValueSizes = LargeValueDb;

TEST_F(LargeValueSizes, EstimatesOfRandomRangesAreAsAccurateAsDocumented) {
  options_.compression = {Compression::None()};
  options_.target_file_size_base = 256 << 10;
  for (const size_t min_blob_size : {Options::kAutoBlobSize, size_t{500}}) {
    options_.min_blob_size = min_blob_size;
    Create();
    // Runs of small values alternate with runs of large ones.
    std::vector<size_t> sizes;
    for (int run = 0; run < 40; ++run) {
      sizes.insert(sizes.end(), 1 + random_.Uniform(1000), 200);
      const size_t large = size_t{2000} << random_.Uniform(8);
      sizes.insert(sizes.end(), 1 + random_.Uniform(1'000'000 / large), large);
    }
    constexpr size_t kFlushes = 3;
    for (size_t flush = 0; flush < kFlushes; ++flush) {
      for (size_t i = flush; i < sizes.size(); i += kFlushes)
        ASSERT_OK(db_->Put({}, Key(i), Noise(sizes[i])));
      ASSERT_OK(db_->Flush());
    }
    ASSERT_GT(db_->GetMetrics().blob_files, 0u);
    for (int round = 0; round < 600; ++round) {
      if (round == 300) ASSERT_OK(db_->CompactRange({}, {}, {}));
      const size_t begin = random_.Uniform(sizes.size());
      const size_t end = std::min(
          sizes.size(), begin + random_.Uniform(4u << random_.Uniform(14)));
      double real = 0;
      for (size_t i = begin; i < end; ++i)
        real += static_cast<double>(sizes[i] + 20);  // With its key.
      const std::string first = Key(begin);
      const std::string limit = Key(end);
      const KeyRange range = {first, limit};
      const uint64_t estimate = db_->ApproximateSizes({&range, 1})->front();
      // After the compaction, the block at an end may have a large value.
      const bool has_large_blocks = db_->GetMetrics().blob_files == 0;
      const double blocks = has_large_blocks ? 300'000 : kFlushes * 5000;
      ASSERT_NEAR(static_cast<double>(estimate), real, 0.3 * real + blocks)
          << begin << " to " << end << " in round " << round;
    }
  }
}

struct Totals final : EventListener {
  void OnFlushCompleted(const FlushEvent& event) override {
    written += event.written_bytes;
  }
  void OnCompactionCompleted(const CompactionEvent& event) override {
    written += event.written_bytes;
    if (!event.move) read += event.read_bytes;
  }

  uint64_t written = 0;
  uint64_t read = 0;
};

TEST_F(LargeValueSizes, EventsAndLevelsCountBlobFiles) {
  const auto totals = std::make_shared<Totals>();
  options_.listeners = {totals};
  options_.min_blob_size = 1000;
  Create();
  for (const uint64_t step : {1, 2}) {
    for (uint64_t i = 0; i < 200; i += step)
      ASSERT_OK(db_->Put({}, Key(i), Noise(4000)));
    ASSERT_OK(db_->Flush());
  }
  ASSERT_OK(db_->CompactRange({}, {}, {}));
  const Metrics metrics = db_->GetMetrics();
  ASSERT_OK(db_->Close());
  ASSERT_GT(metrics.blob_bytes_read, 0u);
  LevelMetrics sum;
  for (const LevelMetrics& level : metrics.levels) {
    sum.bytes += level.bytes;
    sum.read_bytes += level.read_bytes;
    sum.written_bytes += level.written_bytes;
  }
  EXPECT_LT(metrics.flush_bytes, 100'000u);  // These are only the tables.
  EXPECT_EQ(totals->written, metrics.flush_bytes +
                                 metrics.compaction_written_bytes +
                                 metrics.blob_bytes_written);
  EXPECT_EQ(totals->read,
            metrics.compaction_read_bytes + metrics.blob_bytes_read);
  EXPECT_EQ(sum.written_bytes, totals->written);
  EXPECT_EQ(sum.read_bytes, totals->read);
  EXPECT_GT(sum.bytes, 200 * 4000u);
}

TEST_F(LargeValueSizes, ValuesThatResembleTheirNeighboursStayInTables) {
  for (const Compression compression :
       {Compression::Auto(), Compression::Zstd(1)}) {
    for (const bool are_revisions : {true, false}) {
      options_.compression = {compression};
      Create();
      std::string value;
      for (uint64_t i = 0; i < 5000; ++i) {
        if (!are_revisions || i % 10 == 0) value = Noise(1100);
        value.replace(random_.Uniform(1000), 8, Noise(8));
        ASSERT_OK(db_->Put({}, Key(i), value));
      }
      ASSERT_OK(db_->Flush());
      const Metrics metrics = db_->GetMetrics();
      EXPECT_EQ(metrics.blob_files, are_revisions ? 0u : 1u);
      EXPECT_LT(metrics.table_bytes, 5000 * 1100u / 2);
    }
  }
}

TEST_F(LargeValueSizes, AutomaticCompressionShrinksNumbersInText) {
  for (const size_t size : {3000, 30'000, 300'000}) {
    Create();
    for (uint64_t i = 0; i < 1'500'000 / size; ++i) {
      std::string value = R"({"embedding": [)";
      while (value.size() < size) {
        absl::StrAppendFormat(&value, "%s0.0%016d, ",
                              random_.Uniform(2) == 0 ? "-" : "",
                              random_.Uniform(10'000'000'000'000'000));
      }
      ASSERT_OK(db_->Put({}, Key(i), value + "0]}"));
    }
    ASSERT_OK(db_->Flush());
    EXPECT_LT(db_->GetMetrics().estimated_live_bytes, 1'000'000u) << size;
    // This accepts smaller savings, but must not prefer them.
    ASSERT_OK(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
    EXPECT_LT(db_->GetMetrics().estimated_live_bytes, 1'000'000u) << size;
    EXPECT_OK(db_->VerifyChecksums());
  }
}

}  // namespace
}  // namespace lissom::large_value_sizes_test
