// What scans of values in blob files ask of the disk and of the cache.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/forwarding_file_system.h"
#include "tests/engine/large_value_db.h"
#include "util/status_macros.h"

namespace lissom::blob_scan_test {
namespace {

// A disk behind a kernel that caches pages and reads nothing ahead by itself.
struct Disk final : ForwardingFileSystem {
  static constexpr uint64_t kPage = 4096;
  struct Counts {
    std::set<std::pair<const void*, uint64_t>> pages;
    uint64_t reads = 0;     // System calls.
    uint64_t requests = 0;  // Calls that have needed the disk.
    uint64_t waits = 0;     // The reads among them.
    std::map<const void*, size_t> last_read;  // Its size, for each blob file.
    size_t max_buffered = 0;                  // The largest sum of these.
  };

  struct File final : ForwardingRandomAccessFile {
    File(std::unique_ptr<RandomAccessFile> base, Disk& its_disk, bool blob)
        : ForwardingRandomAccessFile(std::move(base)),
          disk(its_disk),
          is_blob(blob) {}

    absl::StatusOr<std::string_view> Read(uint64_t offset, size_t size,
                                          char* scratch,
                                          const IoContext& io) const override {
      if (size > disk.max_read) return absl::InternalError("a bad sector");
      Counts& counts = disk.counts;
      ++counts.reads;
      if (Fetch(offset, size)) ++counts.waits;
      if (is_blob) counts.last_read[this] = size;
      size_t sum = 0;
      for (const auto& [file, bytes] : counts.last_read) sum += bytes;
      counts.max_buffered = std::max(counts.max_buffered, sum);
      return base().Read(offset, size, scratch, io);
    }
    void ReadBatch(std::span<ReadRequest> requests,
                   const IoContext& io) const override {
      // NOLINTNEXTLINE(bugprone-parent-virtual-call): only that one calls Read.
      RandomAccessFile::ReadBatch(requests, io);
    }
    void Prefetch(uint64_t offset, uint64_t size,
                  const IoContext&) const override {
      Fetch(offset, size);
    }
    bool Fetch(uint64_t offset, uint64_t size) const {
      bool is_new = false;
      for (uint64_t page = offset / kPage; page * kPage < offset + size; ++page)
        is_new |= disk.counts.pages.emplace(this, page).second;
      if (is_new) ++disk.counts.requests;
      return is_new;
    }

    Disk& disk;
    const bool is_blob;
  };

  using ForwardingFileSystem::ForwardingFileSystem;
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& io) override {
    LISSOM_ASSIGN_OR_RETURN(auto file, base().OpenForRead(path, io));
    return std::make_unique<File>(std::move(file), *this,
                                  path.ends_with(".blob"));
  }

  Counts counts;
  size_t max_read = SIZE_MAX;  // Longer reads fail.
};

class BlobScan : public LargeValueDb {
 protected:
  BlobScan() {
    options_.min_blob_size = 500;
    options_.compression = {Compression::None()};
    options_.block_cache_size = size_t{64} << 20;
  }

  // Each key goes to one of `files` flushes at random. With `shuffled`, it is
  // written in no order.
  void Load(size_t keys, size_t files, size_t size, bool shuffled = false) {
    Create();
    values_.assign(keys, "");
    std::vector<std::vector<size_t>> flushes(files);
    for (size_t i = 0; i < keys; ++i) {
      std::vector<size_t>& flush = flushes[random_.Uniform(files)];
      flush.push_back(i);
      if (shuffled)
        std::swap(flush.back(), flush[random_.Uniform(flush.size())]);
    }
    for (const std::vector<size_t>& flush : flushes) {
      for (const size_t i : flush)
        ASSERT_OK(db_->Put({}, Key(i), values_[i] = Noise(size)));
      ASSERT_OK(db_->Flush());
    }
    Reopen();
  }
  void Reopen() {
    db_.reset();
    Options options = options_;
    options.file_system = disk_ = std::make_shared<Disk>(options_.file_system);
    db_ = DB::Open(options, "/db").value();
  }

  // Checks `count` values from `first` on, with nothing in the kernel's cache.
  Disk::Counts Scan(size_t first, size_t count, bool forward = true,
                    const ReadOptions& options = {.fill_cache = false}) {
    disk_->counts = {};
    const auto it = db_->NewIterator(options);
    size_t i = forward ? first : first + count - 1;
    for (it->Seek(Key(i)); it->Valid(); forward ? it->Next() : it->Prev()) {
      EXPECT_TRUE(it->value() == values_[i]) << i;
      i = forward ? i + 1 : i - 1;
      if (--count == 0) break;
    }
    EXPECT_EQ(count, 0u) << it->status();
    return disk_->counts;
  }

  std::vector<std::string> values_;
  std::shared_ptr<Disk> disk_;
};

TEST_F(BlobScan, ASortedFileNeedsAtMostTwiceTheRequestsOfATable) {
  for (const size_t size : {600, 1500, 12'000, 100'000}) {
    const size_t keys = 12'000'000 / size;
    options_.min_blob_size = 0;
    Load(keys, 1, size);
    const uint64_t of_table = Scan(0, keys).requests;
    options_.min_blob_size = 500;
    Load(keys, 1, size);
    for (const bool forward : {true, false}) {
      const Disk::Counts counts = Scan(0, keys, forward);
      EXPECT_LE(counts.requests, 2 * of_table) << size << " " << forward;
      if (size < 4000) EXPECT_LT(counts.reads, keys / 10) << size;
    }
  }
}

TEST_F(BlobScan, ReadsAheadInEachOf32FilesWithinItsMemory) {
  constexpr size_t kKeys = 40'000;
  Load(kKeys, 32, 1000);
  for (const bool forward : {true, false}) {
    const Disk::Counts counts = Scan(0, kKeys, forward);
    EXPECT_LT(counts.requests, kKeys / 30);
    EXPECT_LT(counts.reads, kKeys / 8);
    EXPECT_LE(counts.max_buffered, size_t{1} << 20);
  }
  options_.block_cache_size = size_t{2} << 20;
  Reopen();
  const Disk::Counts counts = Scan(0, kKeys);
  EXPECT_LT(counts.requests, kKeys / 30);
  EXPECT_LE(counts.max_buffered, size_t{96} << 10);
}

TEST_F(BlobScan, ReadsAheadInEachOfHundredsOfFiles) {
  constexpr size_t kKeys = 40'000;
  Load(kKeys, 300, 1000);
  EXPECT_LT(Scan(0, kKeys).requests, kKeys / 8);
}

TEST_F(BlobScan, ALongScanBypassesTheCacheUnlessItIsRepeatedAndFits) {
  constexpr size_t kKeys = 10'000;
  const auto lookups = [this] {
    const Metrics metrics = db_->GetMetrics();
    return metrics.block_cache_hits + metrics.block_cache_misses;
  };
  Load(kKeys, 1, 1000);
  Scan(0, kKeys, true, {});
  EXPECT_LT(lookups(), kKeys / 10);
  EXPECT_EQ(db_->GetMetrics().blob_bytes_read, kKeys * 1016);
  Scan(0, kKeys, true, {});
  EXPECT_EQ(Scan(0, kKeys, true, {}).reads, 0u);

  options_.block_cache_size = size_t{2} << 20;
  Reopen();
  for (int pass = 0; pass < 4; ++pass) Scan(0, kKeys, true, {});
  EXPECT_LT(lookups(), 4 * kKeys / 4);
}

TEST_F(BlobScan, ALongScanStopsAtACorruptValueInItsWindow) {
  Load(1000, 1, 1000);
  auto& files = static_cast<MemoryFileSystem&>(*options_.file_system);
  const std::string path = "/db/" + db_->GetLiveTables()->at(0).blob_files[0];
  std::string bytes = files.GetBytes(path).value();
  bytes[bytes.find(values_[500]) + 7] ^= 1;
  ASSERT_OK(files.SetBytes(path, bytes));
  Reopen();
  const auto it = db_->NewIterator({});
  size_t count = 0;
  for (it->SeekToFirst(); it->Valid(); it->Next())
    ASSERT_TRUE(it->value() == values_[count++]);
  EXPECT_EQ(count, 500u);
  EXPECT_TRUE(absl::IsDataLoss(it->status())) << it->status();
}

TEST_F(BlobScan, AShortRangeReadsNeighboursTogetherAndLittleElse) {
  Load(5000, 1, 1000);
  Scan(1999, 1, true, {});  // Opens the files.
  for (const bool forward : {true, false}) {
    const Disk::Counts counts = Scan(2000, 50, forward);
    EXPECT_LE(counts.reads, 8u);
    EXPECT_LE(counts.pages.size() * Disk::kPage, 100'000u);
  }
}

TEST_F(BlobScan, AShortRangeReadsNeighboursTogetherInEachOfAFewFiles) {
  Load(5000, 3, 1000);
  Scan(2000, 60, true, {.fill_cache = false});  // Opens the files.
  EXPECT_LE(Scan(2000, 60).reads, 20u);
}

TEST_F(BlobScan, AFileInNoOrderIsNotReadBeyondItsValues) {
  options_.min_blob_size = Options::kAutoBlobSize;
  Load(5000, 1, 4000, /*shuffled=*/true);
  ASSERT_EQ(db_->GetMetrics().automatic_blob_files, 1u);
  const Disk::Counts counts = Scan(1000, 500);
  EXPECT_LT(counts.pages.size(), 500 * 2 + 100u);
  EXPECT_LT(counts.waits, 30u);
}

TEST_F(BlobScan, AMultiGetReadsNeighboursTogetherUnlessThatFails) {
  Load(100, 1, 1000);
  Scan(0, 1, true, {});  // Now the table's block is in the cache.
  std::vector<std::string> texts;
  for (const size_t i : {5, 3, 4, 6, 20, 30, 31}) texts.push_back(Key(i));
  const std::vector<std::string_view> keys(texts.begin(), texts.end());
  for (const auto& [max_read, reads] :
       {std::pair<size_t, uint64_t>(SIZE_MAX, 3), {1100, 7}}) {
    disk_->counts = {};
    disk_->max_read = max_read;
    std::vector<PinnedValue> values(keys.size());
    std::vector<absl::Status> statuses(keys.size());
    db_->MultiGet({.fill_cache = false}, keys, values, statuses);
    EXPECT_EQ(disk_->counts.reads, reads);
    for (size_t i = 0; i < keys.size(); ++i) {
      ASSERT_OK(statuses[i]);
      EXPECT_TRUE(values[i].view() == values_[std::stoul(texts[i]) % 1000]);
    }
  }
}

TEST_F(BlobScan, AWindowThatCannotBeReadFailsNoValue) {
  Load(1000, 1, 5000);
  disk_->max_read = 6000;
  Scan(0, 200);
}

TEST_F(BlobScan, APageThatIsReadTwiceIsCachedAndASingleScanIsNot) {
  for (const size_t min_blob_size : {Options::kAutoBlobSize, size_t{500}}) {
    options_.min_blob_size = min_blob_size;
    Load(5000, 2, 1500);
    Scan(2000, 3000, true, {});
    EXPECT_LT(db_->GetMetrics().block_cache_usage, 500'000u);
    for (int pass = 0; pass < 3; ++pass) {
      for (size_t page = 0; page < 20; ++page) {
        const uint64_t reads = Scan(page * 50, 50, page % 2 == 0, {}).reads;
        EXPECT_EQ(reads == 0, pass == 2) << page << " in pass " << pass;
      }
    }
  }
}

// Windows must never show the bytes of another place.
TEST_F(BlobScan, RandomWalksShowTheRightValues) {
  options_.min_blob_size = Options::kAutoBlobSize;
  options_.block_cache_size = size_t{4} << 20;
  Load(3000, 5, 1200);
  ASSERT_OK(db_->SetOptions({{"min_blob_size", "100"}}));
  for (int flush = 0; flush < 3; ++flush) {
    for (int n = 0; n < 700; ++n) {
      const size_t i = random_.Uniform(values_.size());
      values_[i] = Noise(random_.Uniform(2u << random_.Uniform(14)));
      ASSERT_OK(db_->Put({}, Key(i), values_[i]));
    }
    ASSERT_OK(db_->Flush());
  }
  const auto it = db_->NewIterator({});
  for (int walk = 0; walk < 100; ++walk) {
    size_t i = random_.Uniform(values_.size());
    it->Seek(Key(i));
    bool forward = walk % 2 == 0;
    for (uint64_t left = random_.Uniform(1500); left > 0 && it->Valid();
         --left) {
      ASSERT_TRUE(it->value() == values_[i]) << i;
      if (random_.Uniform(200) == 0) forward = !forward;
      forward ? it->Next() : it->Prev();
      i = forward ? i + 1 : i - 1;
    }
    ASSERT_OK(it->status());
  }
}

}  // namespace
}  // namespace lissom::blob_scan_test
