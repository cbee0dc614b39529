// How the writers of a group insert their batches at the same time.
#include <algorithm>
#include <atomic>
#include <functional>
#include <new>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/write_batch.h"
#include "tests/db/write/write_path_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/threads/spin.h"

namespace lissom::write_insert_test {
namespace {

using ::testing::Each;

class WriteInsertTest : public WritePathTest {
 protected:
  void SetUp() override {
    if (SpinTries() == 0) GTEST_SKIP() << "one processor: the leader is alone";
  }

  // Puts under keys of its own that are large enough to wake a thread for them.
  static WriteBatch LargeBatch(const std::string& prefix) {
    WriteBatch batch;
    for (int i = 0; i < 40; ++i) {
      batch.Put(absl::StrCat(prefix, i), std::string(kKiB, 'v'));
    }
    return batch;
  }

  // The thread that inserts first, which is the leader, waits in the midst of
  // its insert until another thread inserts, too. That one then calls `action`.
  void OnSecondInserter(std::function<void()> action) {
    comparator_->hook = [this, action = std::move(action)] {
      const std::thread::id self = std::this_thread::get_id();
      std::thread::id leader;
      if (leader_.compare_exchange_strong(leader, self) || leader == self) {
        while (!has_second_) std::this_thread::yield();
      } else {
        has_second_ = true;
        action();
      }
    };
  }

  std::atomic<std::thread::id> leader_{std::thread::id()};
  std::atomic<bool> has_second_{false};
};

TEST_F(WriteInsertTest, WritersOfAGroupInsertLargeBatchesAtTheSameTime) {
  OnSecondInserter([] {});
  const auto statuses =
      Queued({Writing(LargeBatch("a")), Writing(LargeBatch("b"), /*sync=*/true),
              Writing(LargeBatch("c"))});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  EXPECT_EQ(appends(), 2u) << "one group and its sync mark";
  EXPECT_EQ(visible(), 120u);
  EXPECT_EQ(path_->memtable()->entries(), 120u);
  EXPECT_EQ(path_->memtable()->largest_sequence(), 120u);
  comparator_->hook = nullptr;
  Memtable::Entry entry;
  ASSERT_TRUE(path_->memtable()->Get(LookupKey("c0", 120), &entry));
  EXPECT_EQ(entry.sequence, 81u) << "sequences are in the order of the queue";
}

TEST_F(WriteInsertTest, LargeValuesAreInsertedAtTheSameTime) {
  ASSERT_OK(Write(Puts({"before"})));
  const std::string value(40 * kKiB, 'v');
  const std::string head = BatchBeforeValue(0, "key", value.size());
  OnSecondInserter([] {});
  const auto statuses =
      Queued({Writing(LargeBatch("a")), [&] {
                return Write({.batch = head, .large_value = value, .count = 1});
              }});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  comparator_->hook = nullptr;
  Memtable::Entry entry;
  ASSERT_TRUE(path_->memtable()->Get(LookupKey("key", 42), &entry));
  EXPECT_EQ(entry.sequence, 42u);
  EXPECT_TRUE(entry.value == value);
}

TEST_F(WriteInsertTest, AFailureOfAnyWriterFailsTheGroup) {
  ASSERT_OK(Write(Puts({"before"})));
  OnSecondInserter([] { throw std::bad_alloc(); });
  const auto statuses =
      Queued({Writing(LargeBatch("a")), Writing(LargeBatch("b")),
              Writing(LargeBatch("c"))});
  EXPECT_EQ(statuses[0].code(), absl::StatusCode::kResourceExhausted);
  EXPECT_THAT(statuses, Each(statuses[0]));
  comparator_->hook = nullptr;
  EXPECT_EQ(visible(), 1u);
  EXPECT_FALSE(path_->resumable()) << "a part of the group is in the memtable";
  ExpectLatched(statuses[0]);
}

// Writers with small and large batches, beside readers. All puts of a batch
// have the same value, so a reader notices a batch that is visible in part.
TEST_F(WriteInsertTest, ReadersSeeWholeBatchesOfSeveralWriters) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  constexpr uint64_t kWriters = 4;
  constexpr uint64_t kKeys = 600;
  const uint64_t writes = Scaled(400, 40);
  const auto key_of = [](uint64_t writer, uint64_t i) {
    return absl::StrCat("user", 1000 + i, "/", writer);
  };
  const auto value_of = [&](uint64_t writer, uint64_t i,
                            SequenceNumber sequence) {
    const std::string key = key_of(writer, i);
    Memtable::Entry entry;
    return path_->memtable()->Get(LookupKey(key, sequence), &entry)
               ? std::string(entry.value)
               : std::string();
  };
  std::atomic<uint64_t> running{kWriters};
  std::vector<std::thread> threads;
  threads.reserve(kWriters);
  for (uint64_t w = 0; w < kWriters; ++w) {
    threads.emplace_back([&, w] {
      Random random(seed + w);
      for (uint64_t n = 1; n <= writes; ++n) {
        // Every batch has the first key.
        const uint64_t keys = random.OneIn(4) ? kKeys : 1 + random.Uniform(3);
        WriteBatch batch;
        for (uint64_t i = 0; i < keys; ++i) {
          batch.Put(key_of(w, i), absl::StrCat(keys, ":", n));
        }
        EXPECT_OK(Write(batch, random.OneIn(10)));
      }
      running.fetch_sub(1);
    });
  }
  Random random(seed + kWriters);
  while (running.load() > 0) {
    const SequenceNumber sequence = visible();
    const uint64_t writer = random.Uniform(kWriters);
    const std::string value = value_of(writer, 0, sequence);
    if (value.empty()) continue;  // The writer has not begun.
    const uint64_t keys = std::stoull(value);
    for (uint64_t i = 1; i < keys; ++i) {
      EXPECT_EQ(value_of(writer, i, sequence), value) << i;
    }
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(path_->memtable()->entries(), visible());
  for (uint64_t w = 0; w < kWriters; ++w) {
    const std::string last = value_of(w, 0, visible());
    EXPECT_EQ(last.substr(last.find(':') + 1), absl::StrCat(writes));
  }
}

}  // namespace
}  // namespace lissom::write_insert_test
