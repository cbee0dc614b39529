// With default options, a flush keeps large values that do not compress out of
// its table (docs/large-values.md). It adopts the WAL as their blob file, or
// copies them into a new one. These tests check which of the three it does.
// promises_test checks the erasure from such files.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "db/wal/log_format.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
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

TEST_F(AutomaticBlobTest, AFlushAdoptsAWalOfLargeValuesAndWritesNoneAgain) {
  Create();
  for (int flush = 0; flush < 3; ++flush) {
    Put(flush * kKeys, kKeys, kValueBytes, {.sync = flush == 1});
    EXPECT_EQ(Flush(), kAdopted) << flush;
  }
  uint64_t bytes = 0;
  for (const std::string& name : BlobFilesOf(*db_))
    bytes += BytesOf(name).size();
  const Metrics metrics = db_->GetMetrics();
  EXPECT_EQ(metrics.blob_files, 3u);
  EXPECT_EQ(metrics.automatic_blob_files, 3u);
  EXPECT_EQ(metrics.automatic_blob_file_bytes, bytes);
  EXPECT_EQ(metrics.blob_bytes_written, 0u);
  EXPECT_LT(faults_->bytes_appended(IoContext::Kind::kTable), bytes / 20);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AnAdoptedWalKeepsNoPreallocatedSpace) {
  for (const bool sync : {false, true}) {
    Create();
    Put(0, kKeys, kValueBytes, {.sync = sync});
    ASSERT_EQ(Flush(), kAdopted);
    const std::string name = *BlobFilesOf(*db_).begin();
    const uint64_t size = BytesOf(name).size();
    db_.reset();
    const uint64_t before = disk_->used();
    ASSERT_OK(disk_->RemoveFile("/db/" + name, {}));
    EXPECT_EQ(before - disk_->used(), size) << sync;
  }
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
      {[](Options& o) { o.ttl = absl::Hours(1); }, kInTable},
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

TEST_F(AutomaticBlobTest, ValuesWithoutAWalAreCopied) {
  Create();
  Put(0, kKeys, kValueBytes, {.disable_wal = true});
  EXPECT_EQ(Flush(), kCopied);
  EXPECT_GT(db_->GetMetrics().blob_bytes_written, kKeys * kValueBytes);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AFewValuesWithoutAWalStayInTheTableOfAnAdoption) {
  Create();
  Put(0);
  Put(kKeys, 2, kValueBytes, {.disable_wal = true});
  Put(kKeys + 2);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AWalWithChangesOfAnotherFamilyIsNotAdopted) {
  Create();
  const ColumnFamily other = db_->CreateColumnFamily({}, "other").value();
  Put(0, 1);
  ASSERT_OK(db_->Flush());
  Put(0);
  ASSERT_OK(db_->Delete({}, other, "key"));
  EXPECT_EQ(Flush(), kCopied);
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  // The other family can adopt a WAL too, once it has one to itself.
  const std::string value = IncompressibleBytes(random_, 300'000);
  const uint64_t copied = db_->GetMetrics().blob_bytes_written;
  ASSERT_OK(db_->Put({}, other, "key", value));
  ASSERT_OK(db_->Flush());
  EXPECT_EQ(db_->GetMetrics(other).value().automatic_blob_files, 1u);
  EXPECT_EQ(db_->GetMetrics().blob_bytes_written, copied);
  EXPECT_TRUE(db_->Get(other, "key").value_or("") == value);
  ASSERT_OK(db_->DropColumnFamily(other));
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, OverwritesInTheMemtableCountAsGarbage) {
  Create();
  for (const auto& [overwritten, place] :
       {std::pair(5, kAdopted), std::pair(25, kCopied),
        std::pair(2 * kKeys, kInTable)}) {
    Put(0);
    for (int i = 0; i < overwritten; ++i) Put(i % kKeys, 1);
    EXPECT_EQ(Flush(), place) << overwritten;
    ExpectContent(model_);
  }
}

TEST_F(AutomaticBlobTest, WithoutHardLinksValuesAreCopiedAndThreeTriesAreMade) {
  Create();
  int tries = 0;
  links_->link = [&tries](const std::string&, const std::string&) {
    ++tries;
    return absl::UnimplementedError("no hard links");
  };
  for (int flush = 0; flush < 5; ++flush) {
    Put(flush * kKeys);
    EXPECT_EQ(Flush(), kCopied) << flush;
  }
  links_->link = nullptr;
  EXPECT_EQ(tries, 3);
  EXPECT_EQ(db_->GetMetrics().background_errors, 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AfterAFailedLinkValuesAreCopiedAndNoLinkStays) {
  Create();
  for (const auto effect : {Fault::Effect::kNothing, Fault::Effect::kDone}) {
    Put(0);
    const uint64_t fault =
        faults_->Arm({.op = FileOp::kLink, .effect = effect});
    EXPECT_EQ(Flush(), kCopied);
    EXPECT_EQ(faults_->hits(fault), 1u);
  }
  Put(kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

// A file system that encrypts each kind of file with its own key does that.
TEST_F(AutomaticBlobTest, IfALinkHasOtherBytesValuesAreCopied) {
  Create();
  for (const size_t unchanged : {size_t{0}, kLogHeaderBytes + 100}) {
    links_->link = [this, unchanged](const std::string& from,
                                     const std::string& to) {
      std::string bytes = memory_->GetBytes(from).value();
      std::fill(bytes.begin() + static_cast<ptrdiff_t>(unchanged), bytes.end(),
                'x');
      return memory_->SetBytes(to, bytes);
    };
    Put(0);
    EXPECT_EQ(Flush(), kCopied) << unchanged;
  }
  links_->link = nullptr;
  ExpectIntact();
}

}  // namespace
}  // namespace lissom::automatic_blob::flush_test
