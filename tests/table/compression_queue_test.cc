// A table has the same content, whenever a spare thread helps to build it.
#include "table/compression_queue.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <new>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/executor.h"
#include "table/key_prefix.h"
#include "tests/support/test_env.h"
#include "tests/table/table_testing.h"

namespace lissom::compression_queue_test {
namespace {

using Task = std::function<void()>;

class CompressionQueueTest : public testing::Test {
 protected:
  CompressionQueueTest() {
    options_.compression = Compression::Auto();
    options_.block_size = 256;
    options_.prefix_extractor = PrefixExtractor::FixedLength(kPrefixBytes);
    options_.spare_thread.is_wanted = [] { return true; };
    entries_[18'000].value.assign(300 << 10, 'v');  // It passes the queue.
  }
  ~CompressionQueueTest() override { FrameEncoder::tamper = nullptr; }

  void BuildAndCheck() const {
    const auto table = MustOpen(BuildTable(options_, entries_));
    const auto it = table->NewIterator({});
    it->SeekToFirst();
    for (const TestEntry& entry : entries_) {
      const InternalKeyView key = entry.key.view();
      ASSERT_TRUE(it->Valid() && it->key() == key &&
                  it->value() == entry.value);
      it->Next();
      ASSERT_TRUE(
          MayHavePrefix(*table, key.user_key.substr(0, kPrefixBytes), {}));
      PointResult result;
      ASSERT_TRUE(
          table->Get(LookupKey(key.user_key, key.sequence()), {}, &result)
              .value_or(false))
          << DebugString(key);
    }
    EXPECT_FALSE(it->Valid());
  }

  static constexpr size_t kPrefixBytes = 9;
  TableBuilderOptions options_ = BuilderOptions();
  std::vector<TestEntry> entries_ = AlikeEntries(3000, /*versions=*/7);
};

TEST_F(CompressionQueueTest, AThreadHelpsFromTimeToTime) {
  const auto pool = Executor::NewThreadPool();
  Random random(TestSeed());
  int tasks = 0;
  options_.spare_thread = {.is_wanted = [&] { return !random.OneIn(9); },
                           .run =
                               [&](Task task) {
                                 ++tasks;
                                 pool->Schedule(Executor::Priority::kLow,
                                                std::move(task));
                               }};
  for (const Compression compression :
       {Compression::Auto(), Compression::Zstd(1, 1024)}) {
    options_.compression = compression;
    BuildAndCheck();
    EXPECT_GT(std::exchange(tasks, 0), 0);
  }
}

TEST_F(CompressionQueueTest, ABusyThreadGetsOneTaskWhichMayOutliveTheBuilder) {
  std::vector<Task> tasks;
  options_.spare_thread.run = [&](Task task) {
    tasks.push_back(std::move(task));
  };
  BuildAndCheck();
  ASSERT_EQ(tasks.size(), 1u);
  tasks.front()();
}

TEST_F(CompressionQueueTest, BusyThreadsGetNoMoreTasksThanTheLimit) {
  std::vector<Task> tasks;
  options_.spare_thread.max_tasks = 5;
  options_.spare_thread.run = [&](Task task) {
    tasks.push_back(std::move(task));
  };
  BuildAndCheck();
  EXPECT_EQ(tasks.size(), 5u);
  for (const Task& task : tasks) task();
}

TEST_F(CompressionQueueTest, SeveralThreadsCompressValuesOfAnySize) {
  const auto pool = Executor::NewThreadPool(4);
  int tasks = 0;
  options_.block_size = 4096;
  options_.spare_thread.max_tasks = 4;
  options_.spare_thread.run = [&](Task task) {
    ++tasks;
    pool->Schedule(Executor::Priority::kLow, std::move(task));
  };
  const std::vector<TestEntry> rows = AlikeEntries(3000);
  for (const size_t kibibytes : {size_t{1}, size_t{20}, size_t{64}}) {
    entries_ = AlikeEntries(static_cast<int>(5000 / kibibytes));
    for (size_t row = 0; TestEntry & entry : entries_) {
      while (entry.value.size() < kibibytes << 10)
        entry.value += rows[row++ % rows.size()].value;
    }
    for (const bool packs : {false, true}) {
      options_.packing.reset();
      if (packs) {
        options_.packing =
            Packing{.known = std::make_shared<KnownDictionaries>(),
                    .pool = std::make_shared<DictionaryPool>()};
      }
      BuildAndCheck();
      EXPECT_GT(std::exchange(tasks, 0), 0) << kibibytes << " KiB";
    }
  }
}

TEST_F(CompressionQueueTest,
       NoThreadIsAskedWithoutAWaiterOrWithoutCompression) {
  options_.spare_thread = {
      .is_wanted = [this] { return !options_.compression.enabled(); },
      .run = [](const Task&) { ADD_FAILURE(); }};
  BuildTable(options_, entries_);
  options_.compression = Compression::None();
  BuildTable(options_, entries_);
}

TEST_F(CompressionQueueTest,
       TheFramesOfATaskAreVerifiedAndItMayRunOutOfMemory) {
  int tasks = 0;
  uint64_t failures = 0;
  options_.on_frame_check_failure = [&](uint64_t blocks, auto) {
    failures = blocks;
  };
  options_.spare_thread.run = [&](const Task& task) {
    FrameEncoder::tamper = [](std::span<char> frame) {
      frame[frame.size() / 2] ^= 1;
    };
    if (++tasks % 3 == 0)
      FrameEncoder::tamper = [](std::span<char>) { throw std::bad_alloc(); };
    task();
    FrameEncoder::tamper = nullptr;
  };
  BuildAndCheck();
  EXPECT_GT(tasks, 30);
  EXPECT_GT(failures, 100u);
}

}  // namespace
}  // namespace lissom::compression_queue_test
