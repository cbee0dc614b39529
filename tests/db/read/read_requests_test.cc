// What reads of a database request from its files before they need it.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "table/format/blob_reference.h"
#include "tests/db/read/expiry_world.h"
#include "tests/support/open_db.h"
#include "util/status_macros.h"

namespace lissom::read_requests_test {
namespace {

struct Counts {
  struct Range {
    const void* file;
    uint64_t begin;
    uint64_t end;
  };
  std::vector<Range> requests;
  uint64_t requested_bytes = 0;
  size_t waits = 0;  // Reads of bytes that were not requested.
};

class CountedFile final : public ForwardingRandomAccessFile {
 public:
  CountedFile(std::unique_ptr<RandomAccessFile> base, Counts& counts)
      : ForwardingRandomAccessFile(std::move(base)), counts_(counts) {}

  absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const override {
    uint64_t covered = offset;  // One read may span several requests.
    for (bool grows = true; grows && covered < offset + size;) {
      const uint64_t before = covered;
      for (const Counts::Range& range : counts_.requests) {
        if (range.file == this && range.begin <= covered)
          covered = std::max(covered, range.end);
      }
      grows = covered > before;
    }
    if (covered < offset + size) ++counts_.waits;
    return base().Read(offset, size, scratch, context);
  }
  void ReadBatch(std::span<ReadRequest> requests,
                 const IoContext& context) const override {
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): only that one calls Read.
    RandomAccessFile::ReadBatch(requests, context);
  }
  void Prefetch(uint64_t offset, uint64_t size,
                const IoContext&) const override {
    counts_.requests.push_back({this, offset, offset + size});
    counts_.requested_bytes += size;
  }

 private:
  Counts& counts_;
};

struct CountedFiles final : ForwardingFileSystem {
  using ForwardingFileSystem::ForwardingFileSystem;

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                            ForwardingFileSystem::OpenForRead(path, context));
    return std::make_unique<CountedFile>(
        std::move(file), path.ends_with(".blob") ? blobs : tables);
  }

  Counts blobs;
  Counts tables;
};

class ReadRequests : public ExpiryWorld {
 protected:
  static constexpr size_t kSize = 300;
  static constexpr uint64_t kRecord = kSize + kBlobFramingBytes;
  // Such values are too large to be read together with their neighbours.
  static constexpr size_t kLoneSize = 13'000;
  static constexpr uint64_t kLoneRecord = kLoneSize + kBlobFramingBytes;

  // The keys go to `files` tables and blob files in turn, which are open then.
  void Fill(int keys, int files, size_t size = kSize) {
    options_.min_blob_size = kSize;
    options_.block_cache_size = 0;
    options_.write_buffer_size = 16 << 20;
    options_.level0_file_num_compaction_trigger = 10;
    options_.file_system = counted_;
    db_ = OpenDb(options_);
    for (int file = 0; file < files; ++file) {
      for (int i = file; i < keys; i += files)
        Put(Key(i), std::string(size, 'v'));
      Flush();
      EXPECT_EQ(Get(Key(file)).size(), size);
    }
    blobs_ = {};
  }

  // Reads up to `max` values from one end, and returns how many it has read.
  int Walk(const ReadOptions& options, bool forward, int max = 1'000'000) {
    blobs_ = counted_->tables = {};
    const auto it = db_->NewIterator(options);
    int count = 0;
    forward ? it->SeekToFirst() : it->SeekToLast();
    while (it->Valid() && !it->value().empty() && ++count < max) {
      forward ? it->Next() : it->Prev();
    }
    Ok(it->status());
    return count;
  }

  const std::shared_ptr<CountedFiles> counted_ =
      std::make_shared<CountedFiles>(std::make_shared<MemoryFileSystem>());
  Counts& blobs_ = counted_->blobs;
};

TEST_F(ReadRequests, AMultiGetRequestsTheValuesOfAllOtherFiles) {
  Fill(12, 3);
  std::vector<std::string> texts(6);
  for (int i = 0; i < 6; ++i) texts[i] = Key(i);
  const std::vector<std::string_view> keys(texts.begin(), texts.end());
  std::vector<PinnedValue> values(keys.size());
  std::vector<absl::Status> statuses(keys.size());
  db_->MultiGet({}, keys, values, statuses);
  for (const absl::Status& status : statuses) Ok(status);
  EXPECT_EQ(blobs_.requested_bytes, 4 * kRecord);
  EXPECT_EQ(blobs_.waits, 1u);  // The two neighbours in the first file.
}

TEST_F(ReadRequests, AScanRequestsEachValueOnceBeforeItReadsIt) {
  Fill(3000, 3);
  for (const bool forward : {true, false}) {
    EXPECT_EQ(Walk({}, forward), 3000);
    EXPECT_LT(blobs_.waits, 40u) << forward;  // About one for each block.
    // When the scan becomes long, the next values of each file are repeated.
    EXPECT_LE(blobs_.requested_bytes, (3000 + 3 * 32) * kRecord);
    EXPECT_LT(blobs_.requests.size(), 400u);  // Neighbours are joined.
  }
}

TEST_F(ReadRequests, RequestsOfAScanGrowWithItAndEndAtItsBounds) {
  Fill(1000, 1, kLoneSize);
  for (const bool forward : {true, false}) {
    for (const int count : {1, 3, 10, 100}) {
      Walk({}, forward, count);
      const int ahead = std::min(2 * (count - 1), 32);
      EXPECT_LE(blobs_.requested_bytes, (count - 1 + ahead) * kLoneRecord)
          << count;
    }
    EXPECT_EQ(
        Walk({.iterate_lower_bound = Key(10), .iterate_upper_bound = Key(60)},
             forward),
        50);
    EXPECT_EQ(blobs_.requested_bytes, 48 * kLoneRecord) << forward;
  }
}

TEST_F(ReadRequests, AScanRequestsAtMostAMebibyteAhead) {
  constexpr uint64_t kLarge = 200 << 10;
  Fill(40, 1, kLarge);
  Walk({}, /*forward=*/true, 20);
  EXPECT_GT(blobs_.requested_bytes, 18 * kLarge);
  EXPECT_LT(blobs_.requested_bytes, 18 * kLarge + (1 << 20));
}

TEST_F(ReadRequests, SeeksAndUnpreparedValuesRequestNoValue) {
  Fill(100, 1, kLoneSize);
  EXPECT_EQ(Walk({.allow_unprepared_value = true}, /*forward=*/true), 100);
  const auto it = db_->NewIterator({});
  for (int i = 0; i < 100; i += 10) it->Seek(Key(i));
  EXPECT_EQ(blobs_.waits, 110u);
  EXPECT_EQ(blobs_.requested_bytes, 0u);
}

TEST_F(ReadRequests, TablesKnowTheBoundsOfAnIterator) {
  Fill(4000, 1, kSize - 1);
  for (const bool forward : {true, false}) {
    EXPECT_EQ(Walk({.iterate_lower_bound = Key(1000),
                    .iterate_upper_bound = Key(2000)},
                   forward),
              1000);
    EXPECT_GT(counted_->tables.requested_bytes, 700 * kSize);
    EXPECT_LT(counted_->tables.requested_bytes, 1000 * kSize);
  }
}

}  // namespace
}  // namespace lissom::read_requests_test
