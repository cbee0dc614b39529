// What a table reads of its file, when, and what it does when it may not: the
// windows of scans, the batches of MultiGet, reads from the cache only, reads
// with a deadline.
#include <algorithm>
#include <memory>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "table/hot_blocks.h"
#include "table/merging_iterator.h"
#include "table/table_reader.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/table/table_testing.h"

namespace lissom::table_io_test {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// What was asked of a file.
struct Asked {
  std::vector<std::pair<uint64_t, size_t>> reads;  // Offset and size.
  std::vector<size_t> batches;                     // Sizes of ReadBatch calls.
  std::vector<uint64_t> prefetched;                // Offsets.
  std::vector<absl::Duration> deadlines;           // Of reads.
  std::vector<uint64_t> prefetched_ends;
  std::string order;  // A letter for each Read and Prefetch.
  size_t waits = 0;   // Reads whose middle was not prefetched.

  bool WasPrefetched(uint64_t at) const {
    for (size_t i = 0; i < prefetched.size(); ++i) {
      if (prefetched[i] <= at && at < prefetched_ends[i]) return true;
    }
    return false;
  }
  size_t prefetched_bytes() const {
    size_t sum = 0;
    for (size_t i = 0; i < prefetched.size(); ++i)
      sum += prefetched_ends[i] - prefetched[i];
    return sum;
  }
  size_t bytes() const {
    size_t sum = 0;
    for (const auto& [offset, size] : reads) sum += size;
    return sum;
  }
};

class WatchedFile final : public RandomAccessFile {
 public:
  WatchedFile(std::shared_ptr<const std::string> bytes, Asked& asked)
      : file_(std::move(bytes)), asked_(asked) {}

  absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const override {
    asked_.order += 'r';
    asked_.reads.emplace_back(offset, size);
    asked_.deadlines.push_back(context.deadline);
    if (!asked_.WasPrefetched(offset + size / 2)) ++asked_.waits;
    return file_.Read(offset, size, scratch, context);
  }
  void ReadBatch(std::span<ReadRequest> requests,
                 const IoContext& context) const override {
    asked_.batches.push_back(requests.size());
    RandomAccessFile::ReadBatch(requests, context);
  }
  void Prefetch(uint64_t offset, uint64_t size,
                const IoContext&) const override {
    asked_.order += 'p';
    asked_.prefetched.push_back(offset);
    asked_.prefetched_ends.push_back(offset + size);
  }
  absl::StatusOr<uint64_t> Size() const override { return file_.Size(); }

 private:
  const StringReadFile file_;
  Asked& asked_;
};

std::string Key(int n) { return absl::StrCat("key", 100'000 + n); }

// Data blocks of about 1 KiB; the tests count in them.
TestTable MakeTable(int begin, int end, FilterPolicy filter,
                    Compression compression = Compression::None()) {
  TableBuilderOptions options = BuilderOptions();
  options.block_size = 1024;
  options.filter_policy = filter;
  options.compression = compression;
  std::vector<TestEntry> entries;
  for (int i = begin; i < end; ++i) {
    entries.push_back({InternalKey(Key(i), PackTrailer(5, EntryKind::kPut)),
                       std::string(100, static_cast<char>('a' + i % 26))});
  }
  return BuildTable(options, entries);
}

class TableIoTest : public testing::Test {
 protected:
  static constexpr int kEntries = 20'000;

  std::unique_ptr<TableReader> Open(const TestTable& table, Asked& asked,
                                    std::shared_ptr<BlockCache> cache) {
    auto reader = TableReader::Open(
        {.order = table.options.order,
         .cache = std::move(cache),
         .id = table.options.id,
         .file_size = table.bytes->size(),
         .tail_size = table.summary.tail_size},
        "test.table", std::make_unique<WatchedFile>(table.bytes, asked));
    EXPECT_OK(reader);
    asked = {};
    return *std::move(reader);
  }
  std::unique_ptr<TableReader> Open(
      std::shared_ptr<BlockCache> cache = NewCache()) {
    return Open(table_, asked_, std::move(cache));
  }

  absl::StatusOr<bool> Get(const TableReader& reader, const std::string& key,
                           const TableReadOptions& options) {
    const LookupKey lookup(key, kMaxSequence);
    PointResult result;
    return reader.Get(lookup, options, &result);
  }

  // Of several partitions: they are blocks to be read, too.
  const TestTable table_ = MakeTable(0, kEntries, FilterPolicy::Bloom(10));
  Asked asked_;
};

// A Get in a large table whose index and filter are not in the cache reads a
// partition and a block, and must not read much for it.
TEST_F(TableIoTest, AGetThatMissesReadsAFewKilobytes) {
  const auto reader = Open(NewCache(0));
  const int kGets = 500;
  for (int i = 0; i < kGets; ++i) {
    const auto found = Get(*reader, Key(i * 37 % kEntries), {});
    ASSERT_OK(found);
    ASSERT_TRUE(*found);
  }
  EXPECT_THAT(asked_.reads, SizeIs(2 * kGets));
  EXPECT_LT(asked_.bytes() / kGets, 10'000u);
}

// --- Windows ----------------------------------------------------------------

// The reads that are not of a block alone.
std::vector<size_t> Windows(const Asked& asked) {
  std::vector<size_t> sizes;
  for (const auto& [offset, size] : asked.reads) {
    if (size % (16 << 10) == 0) sizes.push_back(size);
  }
  return sizes;
}

TEST_F(TableIoTest, AScanReadsAheadInWindowsThatDouble) {
  const auto reader = Open();
  const auto it = reader->NewIterator({.auto_readahead = true});
  int count = 0;
  for (it->SeekToFirst(); it->Valid(); it->Next()) ++count;
  EXPECT_EQ(count, kEntries);
  const std::vector<size_t> windows = Windows(asked_);
  ASSERT_GE(windows.size(), 6u);
  EXPECT_THAT(std::vector<size_t>(windows.begin(), windows.begin() + 6),
              ElementsAre(16 << 10, 32 << 10, 64 << 10, 128 << 10, 256 << 10,
                          256 << 10));
  // Two blocks before the first window, then windows; partitions by themselves.
  EXPECT_LT(asked_.reads.size(), windows.size() + 10);
}

TEST_F(TableIoTest, AScanBackwardsReadsAheadBackwards) {
  const auto reader = Open();
  const auto it = reader->NewIterator({.auto_readahead = true});
  int count = 0;
  for (it->SeekToLast(); it->Valid(); it->Prev()) ++count;
  EXPECT_EQ(count, kEntries);
  const std::vector<size_t> windows = Windows(asked_);
  ASSERT_GE(windows.size(), 6u);
  EXPECT_EQ(windows[0], 16u << 10);
  EXPECT_EQ(windows[4], 256u << 10);
  EXPECT_LT(asked_.reads.size(), windows.size() + 10);
  // The first window ends where the block before it began.
  const auto first =
      std::find_if(asked_.reads.begin(), asked_.reads.end(),
                   [](const auto& read) { return read.second == 16u << 10; });
  EXPECT_EQ(first->first + first->second, std::prev(first)->first);
  // Nothing is read twice but what lies where two windows meet.
  EXPECT_LT(asked_.bytes(), table_.bytes->size() * 5 / 4);
}

// Moves over `count` entries from one end of the table.
void Scan(const TableReader& reader, const TableReadOptions& options,
          bool forward, int count) {
  const auto it = reader.NewIterator(options);
  forward ? it->SeekToFirst() : it->SeekToLast();
  for (int i = 0; i < count; ++i) {
    ASSERT_TRUE(it->Valid());
    forward ? it->Next() : it->Prev();
  }
}

TEST_F(TableIoTest, ALongScanRequestsWindowsAndPartitionsBeforeItReadsThem) {
  for (const bool forward : {true, false}) {
    Scan(*Open(), {.auto_readahead = true}, forward, kEntries);
    EXPECT_GT(asked_.reads.size(), 18u);
    // Two partitions, three blocks and two windows.
    EXPECT_LE(asked_.waits, 7u) << forward;
    EXPECT_LT(asked_.prefetched_bytes(), table_.bytes->size());
  }
}

TEST_F(TableIoTest, AShortScanAndACompactionRequestNoWindow) {
  Scan(*Open(), {.auto_readahead = true}, /*forward=*/true, 100);
  EXPECT_THAT(asked_.prefetched, IsEmpty());
  Scan(*Open(),
       {.auto_readahead = true,
        .io = {.priority = IoContext::Priority::kCompaction}},
       /*forward=*/true, kEntries);
  EXPECT_THAT(asked_.prefetched, IsEmpty());
}

TEST_F(TableIoTest, AScanRequestsNothingBeyondItsBounds) {
  const size_t entry_bytes = table_.bytes->size() / kEntries;
  for (int count = 1000; count < kEntries; count += 1700) {
    for (const bool forward : {true, false}) {
      const std::string bound = Key(forward ? count : kEntries - count);
      Scan(*Open(),
           {.auto_readahead = true,
            .lower_bound = forward ? nullptr : &bound,
            .upper_bound = forward ? &bound : nullptr},
           forward, count);
      EXPECT_LT(asked_.prefetched_bytes(), count * entry_bytes) << count;
      EXPECT_GT(asked_.prefetched_bytes() + (70 << 10), count * entry_bytes)
          << count;
    }
  }
}

TEST_F(TableIoTest, AFullCacheKeepsABlockFromItsSecondMissOn) {
  const std::shared_ptr<BlockCache> cache = NewCache(300 << 10);
  const auto reader = Open(cache);
  // Each Get is for another block.
  for (int i = 0; i < kEntries; i += 20) Get(*reader, Key(i), {}).IgnoreError();
  EXPECT_LT(cache->evictions(), 200u);  // Of 1,000 misses.
  std::vector<size_t> reads;
  for (int i = 0; i < 3; ++i) {
    asked_ = {};
    ASSERT_TRUE(Get(*reader, Key(kEntries - 30), {}).value_or(false));
    reads.push_back(asked_.reads.size());
  }
  // A few blocks are admitted at their first miss.
  EXPECT_THAT(reads, ElementsAre(1, testing::Le(1u), 0));

  // The successors of hot blocks are kept at once.
  const std::string key = Key(kEntries - 50);
  const HotBlock hot = {.first_key = key, .last_key = key, .renewals = 1};
  ASSERT_OK(CacheSuccessors(*reader, hot));
  EXPECT_TRUE(Get(*reader, key, {.cache_only = true}).value_or(false));
}

TEST_F(TableIoTest, SeeksReadABlockEach) {
  const auto reader = Open();
  const auto it = reader->NewIterator({.auto_readahead = true});
  for (int i = 100; i < kEntries; i += 500) {
    it->Seek({Key(i), SeekTrailer(kMaxSequence)});
    ASSERT_TRUE(it->Valid());
    it->Next();
  }
  EXPECT_THAT(Windows(asked_), IsEmpty());
}

TEST_F(TableIoTest, AJumpClosesTheWindow) {
  const auto reader = Open();
  const auto it = reader->NewIterator({.auto_readahead = true});
  it->SeekToFirst();
  for (int i = 0; i < 1000; ++i) it->Next();
  ASSERT_FALSE(Windows(asked_).empty());
  asked_ = {};
  it->Seek({Key(kEntries / 2), SeekTrailer(kMaxSequence)});
  ASSERT_TRUE(it->Valid());
  for (int i = 0; i < 8; ++i) it->Next();  // Within the next block at most.
  EXPECT_THAT(Windows(asked_), IsEmpty());
}

TEST_F(TableIoTest, NothingIsReadAheadOfCachedBlocks) {
  const auto reader = Open();
  for (int round = 0; round < 2; ++round) {
    asked_ = {};
    const auto it = reader->NewIterator({.auto_readahead = true});
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
    }
  }
  EXPECT_THAT(asked_.reads, IsEmpty());
}

TEST_F(TableIoTest, EveryOtherBlockInTheCacheKeepsTheWindowClosed) {
  const auto reader = Open();
  {
    // About nine entries a block: every second block.
    const auto it = reader->NewIterator({});
    for (int i = 0; i < 2000; i += 18)
      it->Seek({Key(i), SeekTrailer(kMaxSequence)});
  }
  asked_ = {};
  const auto it = reader->NewIterator({.auto_readahead = true});
  it->SeekToFirst();
  for (int i = 0; i < 1900; ++i) it->Next();
  EXPECT_LT(Windows(asked_).size(), 8u);
  EXPECT_GT(asked_.reads.size(), 50u);
}

TEST_F(TableIoTest, AGivenWindowIsUsedFromTheFirstBlockOn) {
  const auto reader = Open();
  const auto it = reader->NewIterator(
      {.readahead_bytes = 64 << 10, .auto_readahead = true});
  it->SeekToFirst();
  ASSERT_TRUE(it->Valid());
  EXPECT_THAT(Windows(asked_), ElementsAre(64 << 10));
}

TEST_F(TableIoTest, ScansWithWindowsShowWhatOthersDo) {
  const uint64_t seed = TestSeed();
  Random random(seed);
  const TestTable packed =
      MakeTable(0, 5000, FilterPolicy::Bloom(10), Compression::Zstd(1));
  Asked asked;
  for (const TestTable* table : {&table_, &packed}) {
    const auto reader = Open(*table, asked, NewCache(0));
    const auto plain = reader->NewIterator({});
    const auto ahead = reader->NewIterator({.auto_readahead = true});
    for (int i = 0; i < 300; ++i) {
      const InternalKey target(
          Key(static_cast<int>(random.Uniform(kEntries + 10))),
          SeekTrailer(kMaxSequence));
      const bool forward = random.OneIn(2);
      plain->Seek(target.view());
      ahead->Seek(target.view());
      for (uint64_t n = random.Uniform(100); n > 0 && plain->Valid(); --n) {
        ASSERT_TRUE(ahead->Valid()) << ahead->status();
        ASSERT_EQ(plain->key(), ahead->key());
        ASSERT_EQ(plain->value(), ahead->value());
        forward ? plain->Next() : plain->Prev();
        forward ? ahead->Next() : ahead->Prev();
      }
      ASSERT_EQ(plain->Valid(), ahead->Valid());
    }
  }
}

// --- Seeks ------------------------------------------------------------------

TEST_F(TableIoTest, ASeekRequestsTheBlocksOfAllTablesBeforeItReadsOne) {
  std::vector<std::unique_ptr<TableReader>> readers(3);
  for (auto& reader : readers) reader = Open();
  const auto seek = [&](int key, const TableReadOptions& options) {
    std::vector<std::unique_ptr<InternalIterator>> sources;
    sources.reserve(readers.size());
    for (const auto& reader : readers)
      sources.push_back(reader->NewIterator(options));
    const auto it =
        NewMergingIterator(table_.options.order, std::move(sources));
    asked_ = {};
    it->Seek({Key(key), SeekTrailer(kMaxSequence)});
    return it->Valid();
  };
  EXPECT_TRUE(seek(5000, {}));
  EXPECT_EQ(asked_.order, "ppprrrppprrr");  // Partitions, then data blocks.
  EXPECT_EQ(asked_.waits, 0u);
  EXPECT_TRUE(seek(5000, {}));
  EXPECT_EQ(asked_.order, "");
  for (const int key : {5020, 15'000}) {
    EXPECT_FALSE(seek(key, {.cache_only = true}));
    EXPECT_EQ(asked_.order, "");
  }
}

// --- Batches ----------------------------------------------------------------

std::vector<LookupKey> KeysOf(const std::vector<std::string>& texts) {
  std::vector<LookupKey> keys;
  keys.reserve(texts.size());
  for (const std::string& text : texts) keys.emplace_back(text, kMaxSequence);
  return keys;
}

// The keys' values, by MultiGet over `readers` in turn.
std::vector<PointRequest> MultiGet(
    const std::vector<const TableReader*>& readers,
    const std::vector<LookupKey>& keys, const TableReadOptions& options) {
  std::vector<PointRequest> requests(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    requests[i].table = readers[i % readers.size()];
    requests[i].key = &keys[i];
  }
  TableReader::MultiGet(requests, options);
  return requests;
}

TEST_F(TableIoTest, MultiGetReadsMissingBlocksInABatch) {
  const auto reader = Open();
  std::vector<std::string> texts(20);
  for (int i = 0; i < 20; ++i) texts[i] = Key(i * 1000);
  const std::vector<LookupKey> keys = KeysOf(texts);
  const auto requests = MultiGet({reader.get()}, keys, {});
  for (size_t i = 0; i < keys.size(); ++i) {
    ASSERT_OK(requests[i].status);
    ASSERT_TRUE(requests[i].found);
    ASSERT_EQ(requests[i].result.value,
              std::string(100, static_cast<char>('a' + i * 1000 % 26)));
  }
  ASSERT_THAT(asked_.batches, SizeIs(2));
  EXPECT_LT(asked_.batches[0], 10u);  // Partitions, each of them once.
  EXPECT_EQ(asked_.batches[1], 20u);  // Data blocks.
  asked_ = {};
  MultiGet({reader.get()}, keys, {});
  EXPECT_THAT(asked_.reads, IsEmpty());
}

TEST_F(TableIoTest, KeysOfOneBlockShareItsRead) {
  const auto reader = Open();
  std::vector<std::string> texts = {Key(0), Key(1), Key(2), Key(1)};
  const std::vector<LookupKey> keys = KeysOf(texts);
  for (const bool fill_cache : {false, true}) {
    asked_ = {};
    const auto requests =
        MultiGet({reader.get()}, keys, {.fill_cache = fill_cache});
    for (size_t i = 0; i < keys.size(); ++i) {
      ASSERT_TRUE(requests[i].found) << i;
      EXPECT_EQ(requests[i].result.value[0], texts[i].back() - '0' + 'a');
    }
    EXPECT_THAT(asked_.batches, ElementsAre(1, 1));
  }
}

TEST_F(TableIoTest, OtherFilesAreAskedToBeginWhileOneIsRead) {
  const TestTable other = MakeTable(0, 1000, FilterPolicy::None());
  Asked asked_other;
  const auto first = Open();
  const auto second = Open(other, asked_other, NewCache());
  std::vector<std::string> texts(10);
  for (int i = 0; i < 10; ++i) texts[i] = Key(i * 90);
  const std::vector<LookupKey> keys = KeysOf(texts);
  const auto requests = MultiGet({first.get(), second.get()}, keys, {});
  for (const PointRequest& request : requests) EXPECT_TRUE(request.found);
  EXPECT_THAT(asked_.prefetched, IsEmpty());
  EXPECT_THAT(asked_other.prefetched, SizeIs(5));
  EXPECT_EQ(asked_other.batches.back(), 5u);
}

TEST_F(TableIoTest, AFailedReadOfABatchConcernsItsKeysAlone) {
  auto damaged = std::make_shared<std::string>(*table_.bytes);
  (*damaged)[100] = static_cast<char>((*damaged)[100] ^ 1);  // Block 0.
  const auto reader = *OpenTable(table_, damaged);
  std::vector<std::string> texts = {Key(0), Key(5000), Key(1)};
  const std::vector<LookupKey> keys = KeysOf(texts);
  const auto requests = MultiGet({reader.get()}, keys, {});
  EXPECT_TRUE(absl::IsDataLoss(requests[0].status)) << requests[0].status;
  EXPECT_TRUE(requests[1].found);
  EXPECT_TRUE(absl::IsDataLoss(requests[2].status)) << requests[2].status;
}

TEST_F(TableIoTest, AShortReadOfABatchConcernsItsKeyAlone) {
  class CutFile final : public RandomAccessFile {
   public:
    explicit CutFile(std::shared_ptr<const std::string> whole)
        : whole_(std::move(whole)) {}
    absl::StatusOr<std::string_view> Read(
        uint64_t offset, size_t size, char* scratch,
        const IoContext& context) const override {
      return whole_.Read(offset, size, scratch, context);
    }
    void ReadBatch(std::span<ReadRequest> requests,
                   const IoContext& context) const override {
      RandomAccessFile::ReadBatch(requests, context);
      requests.back().result.remove_suffix(1);
    }
    absl::StatusOr<uint64_t> Size() const override { return whole_.Size(); }

   private:
    const StringReadFile whole_;
  };
  auto reader =
      TableReader::Open({.order = table_.options.order,
                         .cache = NewCache(),
                         .id = table_.options.id,
                         .file_size = table_.bytes->size()},
                        "test.table", std::make_unique<CutFile>(table_.bytes));
  ASSERT_OK(reader);
  ASSERT_OK(Get(**reader, Key(5000), {}));  // Has its partition loaded.
  std::vector<std::string> texts = {Key(4900), Key(5100)};
  const std::vector<LookupKey> keys = KeysOf(texts);
  const auto requests = MultiGet({reader->get()}, keys, {});
  EXPECT_TRUE(requests[0].found) << requests[0].status;
  EXPECT_TRUE(absl::IsDataLoss(requests[1].status)) << requests[1].status;
}

// --- From the cache only ----------------------------------------------------

TEST_F(TableIoTest, FromTheCacheOnlyNothingIsRead) {
  const auto reader = Open();
  const TableReadOptions cached = {.cache_only = true};
  EXPECT_TRUE(absl::IsUnavailable(Get(*reader, Key(7), cached).status()));
  ASSERT_TRUE(*Get(*reader, Key(7), {}));
  asked_ = {};
  EXPECT_TRUE(*Get(*reader, Key(7), cached));
  EXPECT_TRUE(*Get(*reader, Key(8), cached));  // Of the same block.
  EXPECT_TRUE(absl::IsUnavailable(Get(*reader, Key(3000), cached).status()));
  const auto it = reader->NewIterator(cached);
  it->SeekToFirst();
  ASSERT_TRUE(it->Valid());
  while (it->Valid()) it->Next();
  EXPECT_TRUE(absl::IsUnavailable(it->status())) << it->status();
  it->SeekToFirst();
  EXPECT_TRUE(it->Valid());
  EXPECT_THAT(asked_.reads, IsEmpty());

  reader->NewIterator({.cache_only = true, .readahead_bytes = 64 << 10})
      ->SeekToFirst();
  EXPECT_EQ(asked_.order, "");
}

TEST_F(TableIoTest, FromTheCacheOnlyMultiGetAnswersWhatItCan) {
  const auto reader = Open();
  ASSERT_TRUE(*Get(*reader, Key(7), {}));
  asked_ = {};
  std::vector<std::string> texts = {Key(3000), Key(7), Key(19'999)};
  const std::vector<LookupKey> keys = KeysOf(texts);
  const auto requests = MultiGet({reader.get()}, keys, {.cache_only = true});
  EXPECT_TRUE(absl::IsUnavailable(requests[0].status)) << requests[0].status;
  EXPECT_OK(requests[1].status);
  EXPECT_TRUE(requests[1].found);
  EXPECT_TRUE(absl::IsUnavailable(requests[2].status)) << requests[2].status;
  EXPECT_THAT(asked_.reads, IsEmpty());
}

// --- Deadlines --------------------------------------------------------------

TEST_F(TableIoTest, AfterTheDeadlineNothingIsRead) {
  const auto reader = Open();
  ManualClock clock;
  const TableReadOptions options = {
      .clock = &clock,
      .io = {.kind = IoContext::Kind::kTable, .deadline = absl::Seconds(5)}};
  EXPECT_TRUE(*Get(*reader, Key(7), options));
  EXPECT_THAT(asked_.deadlines, SizeIs(2));
  EXPECT_THAT(asked_.deadlines, Each(absl::Seconds(5)));
  clock.Advance(absl::Seconds(5));
  asked_ = {};
  EXPECT_TRUE(*Get(*reader, Key(7), options));  // From memory.
  EXPECT_TRUE(
      absl::IsDeadlineExceeded(Get(*reader, Key(3000), options).status()));
  const auto it = reader->NewIterator(options);
  it->Seek({Key(9000), SeekTrailer(kMaxSequence)});
  EXPECT_FALSE(it->Valid());
  EXPECT_TRUE(absl::IsDeadlineExceeded(it->status())) << it->status();
  EXPECT_THAT(asked_.reads, IsEmpty());
}

}  // namespace
}  // namespace lissom::table_io_test
