// With default options, a flush keeps large values that do not compress out of
// its table (docs/large-values.md). These tests check which values and options
// lead to that.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"
#include "tests/support/records.h"

namespace lissom::automatic_blob::flush_test {
namespace {

class NoFilters final : public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    return nullptr;
  }
};

// Returns a record as YCSB's client makes it and its RocksDB binding stores it.
std::string YcsbRecord(Random& random) {
  constexpr uint64_t kMasks[] = {31, 63, 95};
  const std::string zeros(3, '\0');  // Lengths have four bytes.
  std::string record;
  for (int field = 0; field < 10; ++field) {
    absl::StrAppend(&record, zeros, "\x06", "field", field, zeros, "\x64");
    for (size_t i = 0; i < 100; ++i)
      record += static_cast<char>(' ' + (random.Next() & kMasks[i % 3]));
  }
  return record;
}

TEST_F(AutomaticBlobTest, YcsbRecordsStayUncompressedInTheirTable) {
  constexpr int kRecords = 3000;
  Create();
  for (int i = 0; i < kRecords; ++i)
    ASSERT_OK(db_->Put({}, Key(i), model_[Key(i)] = YcsbRecord(random_)));
  EXPECT_EQ(Flush(), kInTable);
  EXPECT_GE(db_->GetMetrics().table_bytes,
            kRecords * model_.begin()->second.size());
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, TextStaysInTheTable) {
  Create();
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_OK(db_->Put({}, Key(i), RandomRecord(random_, 0, kValueBytes)));
  }
  EXPECT_EQ(Flush(), kInTable);
}

TEST_F(AutomaticBlobTest, ValuesThatOnlyCompressTogetherStayInTheTable) {
  Create();
  const std::string value = IncompressibleBytes(random_, kValueBytes);
  for (int i = 0; i < kKeys; ++i) ASSERT_OK(db_->Put({}, Key(i), value));
  EXPECT_EQ(Flush(), kInTable);
}

// Pieces of the flush's sample that overlapped would seem to compress.
TEST_F(AutomaticBlobTest, AFewValuesAreSeparatedWhateverTheirSize) {
  Create();
  for (size_t count = 4; count <= 64; count += 4) {
    Put(0, static_cast<int>(count), 320'000 / count);
    EXPECT_EQ(Flush(), kAdopted) << count;
  }
}

TEST_F(AutomaticBlobTest, ValuesNeed1000BytesAndMustMakeUpMostOfTheFlush) {
  Create();
  Put(0, 400, 999);
  EXPECT_EQ(Flush(), kInTable);
  Put(0, 400, 1000);
  EXPECT_EQ(Flush(), kAdopted);
  Put(0, 50);  // These are less than 256 KiB.
  EXPECT_EQ(Flush(), kInTable);
  Put(0);
  Put(kKeys, 600, 900);
  EXPECT_EQ(Flush(), kInTable);
  Put(0);
  Put(kKeys, 100, 900);  // Too much of the WAL would be garbage.
  EXPECT_EQ(Flush(), kCopied);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, SomeOptionsPreventAdoptionOrSeparation) {
  const struct {
    void (*change)(Options&);
    std::string_view place;
  } cases[] = {
      {[](Options& o) { o.min_blob_size = 0; }, kInTable},
      {[](Options& o) { o.min_blob_size = 1000; }, "a requested file"},
      {[](Options& o) {
         o.compaction_filter_factory = std::make_shared<NoFilters>();
       },
       kInTable},
      {[](Options& o) { o.ttl = absl::Hours(1); }, kAdopted},
      {[](Options& o) { o.max_space_bytes = kLargeDisk; }, kInTable},
      {[](Options& o) { o.keep_wal_bytes = kMiB; }, kCopied},
      {[](Options& o) { o.use_direct_io_for_flush_and_compaction = true; },
       kCopied}};
  const Options usual = options_;
  for (const auto& each : cases) {
    SCOPED_TRACE(&each - cases);
    options_ = usual;
    each.change(options_);
    Create();
    Put(0);
    EXPECT_EQ(Flush(), each.place);
    ExpectContent(model_);
  }
}

TEST_F(AutomaticBlobTest, SetOptionsTurnsSeparationOffAndOn) {
  Create();
  ASSERT_OK(db_->SetOptions({{"min_blob_size", "0"}}));
  Put(0);
  EXPECT_EQ(Flush(), kInTable);
  ASSERT_OK(db_->SetOptions({{"min_blob_size", "auto"}}));
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
}

TEST_F(AutomaticBlobTest, OnASmallDiskValuesStayInTheTable) {
  options_.write_buffer_size = kMiB;
  Create(5 * kMiB);
  Put(0);
  EXPECT_EQ(Flush(), kInTable);
}

TEST_F(AutomaticBlobTest, ValuesThatExpireStayInTheTable) {
  options_.merge_operator = nullptr;
  Create();
  const absl::Time expiry = clock_->Now() + absl::Hours(1);
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_OK(db_->PutWithExpiry({}, Key(i), NewValue(i), expiry));
  }
  EXPECT_EQ(Flush(), kInTable);
  // One of them does not keep the other values from being separated.
  ASSERT_OK(db_->PutWithExpiry({}, Key(0), NewValue(0), expiry));
  Put(1);
  EXPECT_EQ(Flush(), kAdopted);
  EXPECT_EQ(db_->GetExpiry({}, Key(0)).value_or(absl::InfinitePast()), expiry);
  ExpectIntact();
}

}  // namespace
}  // namespace lissom::automatic_blob::flush_test
