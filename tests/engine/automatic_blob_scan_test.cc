// Scans pay for the merges of blob files, within the limits on compactions for
// reads. Those that wait for the disk pay sooner.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/read/lost_time.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "table/format/blob_reference.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"

namespace lissom::automatic_blob::scan_test {
namespace {

// Reports the offset of each read of the file with this name.
class WatchedReads final : public ForwardingFileSystem {
 public:
  WatchedReads(std::shared_ptr<FileSystem> files, std::string name)
      : ForwardingFileSystem(std::move(files)), name_(std::move(name)) {}

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    auto file = base().OpenForRead(path, context);
    if (!file.ok() || !path.ends_with(name_)) return file;
    return std::make_unique<File>(*std::move(file), *this);
  }

  std::function<void(uint64_t offset)> on_read;  // May be null.

 private:
  class File final : public RandomAccessFile {
   public:
    File(std::unique_ptr<RandomAccessFile> file, const WatchedReads& owner)
        : file_(std::move(file)), owner_(owner) {}

    absl::StatusOr<std::string_view> Read(
        uint64_t offset, size_t size, char* scratch,
        const IoContext& context) const override {
      if (owner_.on_read != nullptr) owner_.on_read(offset);
      return file_->Read(offset, size, scratch, context);
    }
    absl::StatusOr<uint64_t> Size() const override { return file_->Size(); }

   private:
    const std::unique_ptr<RandomAccessFile> file_;
    const WatchedReads& owner_;
  };

  const std::string name_;
};

class AutomaticBlobScanTest : public AutomaticBlobTest {
 protected:
  // Begins with one adopted file of about 5 MB. The sizes of its values vary,
  // because their offsets decide which reads are samples.
  void Load() {
    options_.write_buffer_size = 16 * kMiB;
    options_.disable_auto_compactions = false;
    Create();
    for (int i = 0; i < 1200; ++i)
      Put(i * 77 % 1200, 1, 4000 + random_.Uniform(1000));
    ASSERT_EQ(Flush(), kAdopted);
    const std::string name = *BlobFilesOf(*db_).begin();
    blob_file_ = std::stoull(name);
    options_.file_system = watched_ =
        std::make_shared<WatchedReads>(faults_, name);
    Reopen();
  }

  void Scan(int first, int count) {
    {
      const std::unique_ptr<Iterator> it =
          db_->NewIterator({.fill_cache = false});
      for (it->Seek(Key(first)); it->Valid() && --count > 0;) it->Next();
      EXPECT_OK(it->status());
    }
    RunJobs();
  }

  // Scans until the values have been merged, while each read of a value takes
  // `read_time`. Returns how many of these reads were samples.
  uint64_t SamplesUntilMerged(absl::Duration read_time) {
    uint64_t samples = 0;
    watched_->on_read = [&](uint64_t offset) {
      clock_->Advance(read_time);
      if (IsBlobStepSample({.file = blob_file_, .offset = offset})) ++samples;
    };
    // The scans are short, because an old iterator would prevent the merge.
    for (int scan = 0; scan < 10'000; ++scan) {
      Scan(scan * 40 % 1200, 40);
      if (db_->GetMetrics().blob_bytes_written == 0) continue;
      watched_->on_read = nullptr;
      return samples;
    }
    watched_->on_read = nullptr;
    ADD_FAILURE() << "the values were not merged";
    return samples;
  }

  uint64_t blob_file_ = 0;
  std::shared_ptr<WatchedReads> watched_;
};

TEST_F(AutomaticBlobScanTest, AReadOf20To200MicrosecondsIsChargedAsAWait) {
  const struct {
    int64_t read_micros;
    uint64_t charged_micros;
  } cases[] = {{19, 0}, {20, 20}, {100, 100}, {5000, 200}};
  for (const auto& each : cases) {
    SCOPED_TRACE(each.read_micros);
    ASSERT_NO_FATAL_FAILURE(Load());
    // In units of 25 ns, moving 8 bytes takes 1. A sample stands for 64 steps,
    // each of which loses one microsecond in addition to its wait.
    const uint64_t moving = db_->GetMetrics().automatic_blob_file_bytes / 8;
    const uint64_t least = moving / ((1 + each.charged_micros) * 40 * 64);
    const uint64_t samples =
        SamplesUntilMerged(absl::Microseconds(each.read_micros));
    EXPECT_GE(samples, least);
    // The table has a cost too, and the reads of the merge are counted.
    EXPECT_LE(samples, least * 3 / 2 + 40);
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }
}

TEST_F(AutomaticBlobScanTest, GetsCauseNoMerge) {
  Load();
  for (int i = 0; i < 30'000; ++i) {
    std::string value;
    ASSERT_OK(db_->Get({.fill_cache = false}, Key(i % 1200), &value));
  }
  Settle();
  EXPECT_EQ(db_->GetMetrics().blob_bytes_written, 0u);
}

TEST_F(AutomaticBlobScanTest, ScansMergeEachValueOnceAlsoAcrossRestarts) {
  UseSmallTables();
  const uint64_t bytes = LoadInterleaved(20, 1250);
  const uint64_t before = Written();
  for (int open = 0; open < 4; ++open) {
    Reopen();
    // The first two rounds read only a part of the keys.
    const int count = open < 2 ? 700 * (open + 1) : 6400;
    for (int scan = 0; scan < 15; ++scan) Scan(0, count);
  }
  EXPECT_GT(Written() - before, bytes * 3 / 4);
  EXPECT_LT(Written() - before, bytes * 5 / 4);
  EXPECT_LE(Depth(), 10u);
  Put(0);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

// The first merges leave garbage, whose collection must not scatter the rest.
TEST_F(AutomaticBlobScanTest, SteadyScansLeaveFewFilesForEachTable) {
  UseSmallTables();
  options_.target_file_size_base = 4 * kTableBytes;
  CompactEagerly();
  LoadInterleaved(30, 1000);
  options_.adaptive_compaction = true;
  Reopen();
  const size_t tables = db_->GetLiveTables()->size();
  for (int scan = 0; scan < 12; ++scan) Scan(0, 30 * 400);
  EXPECT_LE(db_->GetLiveTables()->size(), tables);
  EXPECT_LE(AutomaticFiles(), 2 * db_->GetLiveTables()->size());
  ExpectIntact();
}

TEST_F(AutomaticBlobScanTest, AFewValuesDoNotMakeReadsRewriteALargeTable) {
  options_.disable_auto_compactions = false;
  options_.compression = {Compression::None()};
  CompactEagerly();
  Create();
  Put(0, 300, 1000);
  ASSERT_EQ(Flush(), kAdopted);
  Put(299, 6000, 600);
  Settle();
  options_.adaptive_compaction = true;
  Reopen();
  const uint64_t before = Written();
  for (int scan = 0; scan < 300; ++scan) Scan(0, 300);
  EXPECT_EQ(Written(), before);
}

TEST_F(AutomaticBlobScanTest, ScansMergeNothingWithoutSpaceOrIfTurnedOff) {
  for (const int obstacle : {0, 1, 2, 3}) {
    options_.disable_auto_compactions = false;
    options_.max_space_bytes = 0;
    options_.adaptive_compaction = obstacle != 1;
    const uint64_t bytes = LoadInterleaved(8, 1250);
    if (obstacle == 2) options_.max_space_bytes = bytes * 5 / 4;
    Reopen();
    if (obstacle == 3) disk_->set_capacity(disk_->used() + bytes);
    for (int scan = 0; scan < 20; ++scan) Scan(0, 2560);
    EXPECT_EQ(db_->GetMetrics().blob_bytes_written > 0, obstacle == 0)
        << obstacle;
  }
}

}  // namespace
}  // namespace lissom::automatic_blob::scan_test
