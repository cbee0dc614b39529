// Tables with packed blocks and several dictionaries, each of which cuts a
// partition of the index.
#include <cstdint>
#include <functional>
#include <memory>
#include <new>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/executor.h"
#include "table/frames/frame_encoder.h"
#include "table/key_prefix.h"
#include "tests/support/records.h"
#include "tests/table/table_testing.h"
#include "util/memory/compression.h"
#include "util/threads/sync_point.h"

namespace lissom::packed_table_test {
namespace {

using Task = std::function<void()>;

constexpr size_t kPrefixBytes = 5;
constexpr TableReadOptions kUncached = {.fill_cache = false};

class PackedTableTest : public testing::Test {
 protected:
  // Most blocks begin amid the versions of a key, and the keys of a prefix.
  PackedTableTest() {
    options_.compression = Compression::Auto();
    options_.prefix_extractor = PrefixExtractor::FixedLength(kPrefixBytes);
    options_.packing = {.known = std::make_shared<KnownDictionaries>(),
                        .pool = std::make_shared<DictionaryPool>()};
    options_.on_frame_check_failure = [this](uint64_t blocks, auto) {
      failures_ = blocks;
    };
    for (int i = 0; i < 2100; ++i) {
      const std::string key =
          std::to_string(100'000 + i) + std::string(random_.Uniform(3), 'x');
      for (uint64_t version = 1 + random_.Uniform(7); version > 0; --version) {
        entries_.push_back(
            random_.OneIn(20)
                ? Tombstone(key, version)
                : Put(key, version, RandomRecord(random_, i / 700)));
      }
    }
  }
  ~PackedTableTest() override {
    FrameEncoder::tamper = nullptr;
    SyncPoints::ClearAll();
  }

  bool IsAt(const InternalIterator& it, size_t i) const {
    return i >= entries_.size()
               ? !it.Valid() && it.status().ok()
               : it.Valid() && it.key() == entries_[i].key.view() &&
                     it.value() == entries_[i].value;
  }
  void BuildAndCheck(size_t min_dictionaries) {
    table_ = MustOpen(BuildTable(options_, entries_));
    EXPECT_GE(table_->properties().value_dictionaries.size(), min_dictionaries);
    EXPECT_OK(table_->Verify(kUncached, [] { return absl::OkStatus(); }));
    const auto it = table_->NewIterator(kUncached);
    it->SeekToFirst();
    for (size_t i = 0; i < entries_.size(); ++i, it->Next()) {
      ASSERT_TRUE(IsAt(*it, i)) << i;
      const InternalKeyView key = entries_[i].key.view();
      ASSERT_TRUE(
          MayHavePrefix(*table_, key.user_key.substr(0, kPrefixBytes), {}));
      PointResult result;
      ASSERT_TRUE(
          table_
              ->Get(LookupKey(key.user_key, key.sequence()), kUncached, &result)
              .value_or(false))
          << i;
      ASSERT_EQ(result.value, entries_[i].value);
    }
    EXPECT_TRUE(IsAt(*it, entries_.size()));
  }

  Random random_{3};
  TableBuilderOptions options_ = BuilderOptions();
  std::vector<TestEntry> entries_;
  std::unique_ptr<TableReader> table_;
  uint64_t failures_ = 0;
};

TEST_F(PackedTableTest, ItsFiltersHaveAllKeysAndFewOthers) {
  BuildAndCheck(2);
  EXPECT_EQ(failures_, 0u);
  int passed = 0;
  for (int i = 0; i < 2000; ++i) {
    const std::string key = std::to_string(100'000 + i) + "absent";
    PointResult result;
    ASSERT_FALSE(table_->Get(LookupKey(key, 9), {}, &result).value_or(true));
    passed += result.ruled_out ? 0 : 1;
  }
  EXPECT_LT(passed, 100);
  // Now a known dictionary comes among the blocks that the builder holds.
  entries_.erase(entries_.begin(), entries_.begin() + 2300);
  BuildAndCheck(2);
}

TEST_F(PackedTableTest, ASeekDecodesAPartAndGoesOnInBothDirections) {
  int rests = 0;
  SyncPoints::Set("BlockFetcher:FetchRest", [&] { ++rests; });
  for (const auto& order :
       {BytewiseComparator(), ReverseBytewiseComparator()}) {
    options_.order = KeyOrder(order);
    SortEntries(options_.order, entries_);
    table_ = MustOpen(BuildTable(options_, entries_));
    ASSERT_FALSE(table_->properties().value_dictionaries.empty());
    const auto it = table_->NewIterator(kUncached);
    for (int round = 0; round < 2000; ++round) {
      size_t i = random_.Uniform(entries_.size());
      InternalKeyView target = entries_[i].key.view();
      bool forward = random_.OneIn(2);
      if (random_.OneIn(2)) forward ? ++target.trailer : --target.trailer;
      forward ? it->Seek(target) : it->SeekForPrev(target);
      for (int step = 0; step < 10; ++step) {
        ASSERT_TRUE(IsAt(*it, i)) << round << ", " << step;
        if (!it->Valid()) break;
        forward ^= random_.OneIn(6);
        forward ? it->Next() : it->Prev();
        forward ? ++i : --i;
      }
    }
    EXPECT_GT(std::exchange(rests, 0), 300);
  }
}

TEST_F(PackedTableTest, ReadersShareADictionaryAndTheLastOneFreesIt) {
  entries_.resize(1500);
  const TestTable table = BuildTable(options_, entries_);
  const std::shared_ptr<BlockCache> cache = NewCache();
  DictionaryPool pool;
  const auto open = [&] {
    return TableReader::Open(
               {.order = options_.order,
                .cache = cache,
                .id = options_.id,
                .file_size = table.bytes->size(),
                .tail_size = table.summary.tail_size,
                .dictionaries = &pool},
               "test.table",
               std::make_unique<StringReadFile>(table.bytes, nullptr))
        .value();
  };
  auto first = open();
  const size_t for_first = cache->reserved();
  auto second = open();
  EXPECT_LE(cache->reserved() + sizeof(ValueDictionary), 2 * for_first);
  first.reset();
  EXPECT_EQ(cache->reserved(), for_first);
  second.reset();
  EXPECT_EQ(cache->reserved(), 0u);
}

// No job compresses an operand, but a file may have one. Merges expect to get
// it as it is.
TEST_F(PackedTableTest, OnlyTheValuesOfPutsAreOfferedForCopies) {
  const std::string value = RandomRecord(random_, 0, 20'000);
  std::string compressed;
  ASSERT_TRUE(Compress(1, value, &compressed));
  for (const EntryKind kind : {EntryKind::kPut, EntryKind::kMerge}) {
    const auto bytes = std::make_shared<std::string>();
    const auto builder =
        TableBuilder::Create(options_, "test.table",
                             std::make_unique<StringWritableFile>(bytes.get()));
    ASSERT_OK(
        builder->AddCompressed({"key", PackTrailer(1, kind)},
                               {.size = value.size(), .bytes = compressed}));
    const auto table = MustOpen({bytes, builder->Finish().value(), options_});
    const auto it = table->NewIterator({.fill_cache = false,
                                        .readahead_bytes = 1 << 20,
                                        .keeps_compressed = true});
    it->SeekToFirst();
    ASSERT_TRUE(it->Valid()) << it->status();
    EXPECT_EQ(it->compressed_value() != nullptr, kind == EntryKind::kPut);
    std::string_view read = it->value();
    ASSERT_OK(it->LoadValue(&read));
    EXPECT_TRUE(read == value);
  }
}

TEST_F(PackedTableTest, ASmallTableKeepsCopiesIfTheyPayForTheirDictionary) {
  const auto source = MustOpen(BuildTable(options_, entries_));
  const auto dictionaries_of_copy = [&](size_t raw_bytes) {
    const auto bytes = std::make_shared<std::string>();
    const auto builder =
        TableBuilder::Create(options_, "copy.table",
                             std::make_unique<StringWritableFile>(bytes.get()));
    const auto it = source->NewIterator({.fill_cache = false,
                                         .readahead_bytes = 1 << 20,
                                         .keeps_compressed = true});
    it->SeekToFirst();
    size_t count = 0;
    for (size_t raw = 0; raw < raw_bytes; it->Next()) {
      const CompressedValue* const copy = it->compressed_value();
      const std::string& value = entries_[count++].value;
      EXPECT_OK(copy != nullptr && builder->TakesCompressed(*copy)
                    ? builder->AddCompressed(it->key(), *copy)
                    : builder->Add(it->key(), value));
      raw += value.size();
    }
    const auto table = MustOpen({bytes, builder->Finish().value(), options_});
    const auto read = table->NewIterator(kUncached);
    read->SeekToFirst();
    for (size_t i = 0; i < count; ++i, read->Next())
      EXPECT_TRUE(IsAt(*read, i)) << i;
    return table->properties().value_dictionaries.size();
  };
  EXPECT_EQ(dictionaries_of_copy(20'000), 0u);
  EXPECT_EQ(dictionaries_of_copy(400'000), 1u);
}

TEST_F(PackedTableTest, AnEncoderThatErrsLosesNothing) {
  static size_t frames;
  frames = 0;
  FrameEncoder::tamper = [](std::span<char> frame) {
    if (++frames % 61 == 0) frame[frames % frame.size()] ^= 1;
  };
  BuildAndCheck(1);
  EXPECT_GT(failures_, 20u);
}

TEST_F(PackedTableTest, AThreadHelpsFromTimeToTime) {
  const auto pool = Executor::NewThreadPool();
  int tasks = 0;
  options_.spare_thread.is_wanted = [this] { return !random_.OneIn(9); };
  options_.spare_thread.run = [&](Task task) {
    ++tasks;
    pool->Schedule(Executor::Priority::kLow, std::move(task));
  };
  BuildAndCheck(2);
  EXPECT_GT(tasks, 0);
}

TEST_F(PackedTableTest, TheValuesOfATaskAreVerifiedAndItMayRunOutOfMemory) {
  int tasks = 0;
  options_.spare_thread.is_wanted = [] { return true; };
  options_.spare_thread.run = [&](const Task& task) {
    if (++tasks % 5 == 0) {
      FrameEncoder::tamper = [](std::span<char>) { throw std::bad_alloc(); };
    } else if (tasks % 5 == 2) {
      FrameEncoder::tamper = [](std::span<char> frame) {
        frame[frame.size() / 2] ^= 1;
      };
    }
    task();
    FrameEncoder::tamper = nullptr;
  };
  BuildAndCheck(1);
  EXPECT_GT(tasks, 10);
  EXPECT_GT(failures_, 0u);
}

}  // namespace
}  // namespace lissom::packed_table_test
