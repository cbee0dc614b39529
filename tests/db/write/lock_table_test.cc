#include "db/write/lock_table.h"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/write_batch.h"
#include "tests/support/expect_ok.h"
#include "tests/support/ignores_case.h"
#include "tests/support/manual_clock.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::lock_table_test {
namespace {

using Kind = LockTable::Owner::Kind;
constexpr absl::Duration kLong = absl::Hours(1);

class LockTableTest : public testing::Test {
 protected:
  struct Blocking final : Executor {
    void Schedule(Priority, std::function<void()>) override {}
  };
  ~LockTableTest() override { SyncPoints::ClearAll(); }

  LockedKeys Key(std::string_view key) const {
    return {0, &order_, {key, key, false}};
  }
  void AwaitWaiters(uint64_t count) const {
    while (table_.usage().waiters != count) std::this_thread::yield();
  }

  const KeyOrder order_{BytewiseComparator()};
  Blocking executor_;
  ManualClock clock_;
  LockTable table_{executor_, clock_};
};

TEST_F(LockTableTest, GrantsExactlyWhatNoOtherOwnerHas) {
  Random random(TestSeed());
  constexpr std::string_view kKeys = "abcdefghijklmnop";
  std::deque<LockTable::Owner> owners;
  for (int i = 0; i < 3; ++i) owners.emplace_back(table_, Kind::kTransaction);
  // Place 2 i is key i, and the next one stands for the keys after it.
  std::array<const LockTable::Owner*, 32> holders = {};
  for (int step = 0; step < 3000; ++step) {
    LockTable::Owner& owner = owners[random.Uniform(3)];
    if (random.OneIn(6)) {
      owner.Release();
      for (auto& holder : holders) holder = holder == &owner ? nullptr : holder;
      continue;
    }
    const size_t first = random.Uniform(12);
    const size_t last = first + (random.OneIn(2) ? 0 : random.Uniform(5));
    const bool exclusive = last > first && random.OneIn(2);
    const size_t end = 2 * last + (exclusive ? 0 : 1);
    bool is_free = true;
    for (size_t i = 2 * first; i < end; ++i) {
      is_free = is_free && (holders[i] == nullptr || holders[i] == &owner);
    }
    const KeySpan span = {kKeys.substr(first, 1), kKeys.substr(last, 1),
                          exclusive};
    ASSERT_EQ(owner.Lock({0, &order_, span}, {}).ok(), is_free) << step;
    for (size_t i = 2 * first; is_free && i < end; ++i) holders[i] = &owner;
  }
  owners.clear();
  EXPECT_EQ(table_.usage().locks + table_.usage().bytes, 0u);
}

TEST_F(LockTableTest, RefusesTheWaitThatClosesACycle) {
  std::deque<LockTable::Owner> owners;
  for (const char* key : {"a", "b", "c"}) {
    ASSERT_OK(
        owners.emplace_back(table_, Kind::kTransaction).Lock(Key(key), {}));
  }
  const auto wait = [&](size_t i, LockedKeys keys) {
    EXPECT_OK(owners[i].Lock(keys, kLong));
    owners[i].Release();
  };
  std::thread first(wait, 0, LockedKeys{0, &order_, {"a", "bb", true}});
  std::thread second(wait, 1, Key("c"));
  AwaitWaiters(2);
  // The waiter for "c" must follow that lock into the range.
  EXPECT_OK(owners[2].Lock({0, &order_, {"bc", "d", true}}, {}));
  EXPECT_TRUE(absl::IsAborted(owners[2].Lock(Key("a"), kLong)));
  owners[2].Release();
  first.join();
  second.join();
}

TEST_F(LockTableTest, AnIngestionGivesWayInADeadlock) {
  LockTable::Owner early(table_, Kind::kTransaction);
  LockTable::Owner late(table_, Kind::kTransaction);
  ASSERT_OK(early.Lock(Key("b"), {}));
  ASSERT_OK(late.Lock(Key("c"), {}));
  std::thread ingestion([&] {
    const std::array<LockedKeys, 3> all = {Key("a"), Key("b"), Key("c")};
    EXPECT_OK(LockTable::Owner(table_, Kind::kIngestion).LockAll(all, kLong));
  });
  AwaitWaiters(1);
  std::thread transaction([&] {
    EXPECT_OK(late.Lock(Key("a"), kLong));
    late.Release();
  });
  AwaitWaiters(2);
  early.Release();
  transaction.join();
  ingestion.join();
}

TEST_F(LockTableTest, ALockWaitsForAWriteOfAnEqualKey) {
  const KeyOrder order(std::make_shared<IgnoresCase>());
  WriteBatch batch;
  for (const char* key : {"b", "Z", "Ada", "M"}) batch.Put(key, "");
  LockTable::Pass pass(table_);
  ASSERT_OK(pass.Await(batch.data(), {}));
  const auto waits = [&](uint32_t family, std::string_view key) {
    return absl::IsDeadlineExceeded(
        LockTable::Owner(table_, Kind::kTransaction)
            .Lock({family, &order, Key(key).span}, {}));
  };
  for (const char* key : {"ADA", "B", "m", "z"}) EXPECT_TRUE(waits(0, key));
  EXPECT_FALSE(waits(0, "c"));
  EXPECT_FALSE(waits(1, "b"));
}

TEST_F(LockTableTest, ALockWaitsOnlyForAWriteOfItsKeys) {
  WriteBatch batch;
  for (int i = 10000; i < 16000; i += 2) batch.Put(std::to_string(i), "");
  batch.DeleteRange("m", "p");
  LockTable::Pass pass(table_);
  ASSERT_OK(pass.Await(batch.data(), {}));
  const auto waits = [&](const LockedKeys& keys) {
    return absl::IsDeadlineExceeded(
        LockTable::Owner(table_, Kind::kTransaction).Lock(keys, {}));
  };
  for (int i = 10000; i < 16000; ++i) {
    ASSERT_EQ(waits(Key(std::to_string(i))), i % 2 == 0) << i;
  }
  EXPECT_TRUE(waits(Key("m")));
  EXPECT_FALSE(waits(Key("p")));
  for (const char* key : {"10000", "m"}) {
    EXPECT_FALSE(waits({1, &order_, Key(key).span})) << "in another family";
  }
  EXPECT_TRUE(waits({0, &order_, {"12001", "12003", true}}));
  EXPECT_FALSE(waits({0, &order_, {"12001", "12002", true}}));
  EXPECT_TRUE(waits({0, &order_, {"o", "z", true}}));
  EXPECT_FALSE(waits({0, &order_, {"a", "m", true}}));
}

TEST_F(LockTableTest, WakesEachWaiterOnceAndInOrder) {
  for (const uint64_t count : {5u, 50u}) {
    std::atomic<uint64_t> wakes = 0;
    SyncPoints::Set("LockTable:Wakes", [&] { ++wakes; });
    LockTable::Owner holder(table_, Kind::kTransaction);
    ASSERT_OK(holder.Lock(Key("k"), {}));
    uint64_t turn = 0;  // The lock guards it.
    std::vector<std::thread> threads;
    for (uint64_t i = 0; i < count; ++i) {
      threads.emplace_back([&, i] {
        LockTable::Owner owner(table_, Kind::kTransaction);
        WriteBatch batch;
        LockTable::Pass pass(table_);
        batch.Put("k", "");
        // A write in the queue has its turn like the others.
        const bool ok = i == 2 ? pass.Await(batch.data(), kLong).ok()
                               : owner.Lock(Key("k"), kLong).ok();
        EXPECT_TRUE(ok) << i;
        EXPECT_EQ(turn++, i) << i;
      });
      AwaitWaiters(i + 1);
    }
    holder.Release();
    for (std::thread& thread : threads) thread.join();
    EXPECT_EQ(wakes, count);
  }
}

class OvertakingTest : public LockTableTest {
 protected:
  // All waiters but number 1 have a conflict.
  std::vector<int> TurnsAfter(absl::Duration held) {
    LockTable::Owner holder(table_, Kind::kTransaction);
    EXPECT_OK(holder.Lock(Key("k"), {}));
    std::vector<int> turns;  // The lock guards it.
    std::vector<std::thread> threads;
    for (int i = 0; i < 6; ++i) {
      threads.emplace_back([&, i] {
        LockTable::Owner owner(table_, Kind::kTransaction);
        EXPECT_OK(owner.Lock(Key("k"), kLong));
        turns.push_back(i);
        if (i != 1) owner.NoteConflict();
      });
      AwaitWaiters(threads.size());
    }
    clock_.Advance(held);
    holder.Release();
    for (std::thread& thread : threads) thread.join();
    return turns;
  }
};

TEST_F(OvertakingTest, AfterAConflictTheNewestWaiterGetsOneTurn) {
  EXPECT_EQ(TurnsAfter(kLong / 5), (std::vector<int>{0, 5, 1, 2, 4, 3}));
}

TEST_F(OvertakingTest, ALongWaitIsNotMadeLonger) {
  EXPECT_EQ(TurnsAfter(kLong / 3), (std::vector<int>{0, 1, 2, 3, 4, 5}));
}

enum class Way : uint8_t { kRangeLock, kIngestion, kBatch, kRangeDelete };

// A request for the keys b to e has waited for b. Meanwhile `younger_` has
// locked c, and now the request waits for that.
class ReservationTest : public LockTableTest,
                        public testing::WithParamInterface<Way> {
 protected:
  void SetUp() override {
    SyncPoints::Set("LockTable:Waits", [this] { ++waits_; });
    LockTable::Owner older(table_, Kind::kTransaction);
    EXPECT_OK(older.Lock(Key("b"), {}));
    request_ = std::async(std::launch::async, [this] { return Ask(); });
    AwaitWaiters(1);
    EXPECT_OK(younger_.Lock(Key("c"), {}));
    older.Release();
    while (waits_ < 2) std::this_thread::yield();
  }

  absl::Status Ask() {
    if (GetParam() == Way::kRangeLock) {
      return LockTable::Owner(table_, Kind::kTransaction)
          .Lock(Range("b", "f"), kLong);
    }
    if (GetParam() == Way::kIngestion) {
      const std::array<LockedKeys, 3> all = {Range("b", "d"), Key("d"),
                                             Range("e", "f")};
      return LockTable::Owner(table_, Kind::kIngestion).LockAll(all, kLong);
    }
    WriteBatch batch;
    if (GetParam() == Way::kRangeDelete) {
      batch.DeleteRange("b", "f");
    } else {
      for (const char* key : {"e", "b", "d", "c"}) batch.Put(key, "");
    }
    return LockTable::Pass(table_).Await(batch.data(), kLong);
  }
  LockedKeys Range(std::string_view begin, std::string_view end) const {
    return {0, &order_, {begin, end, true}};
  }
  std::future<absl::Status> LockAndRelease(LockTable::Owner& owner,
                                           std::string_view key) {
    return std::async(std::launch::async, [this, &owner, key] {
      absl::Status status = owner.Lock(Key(key), kLong);
      owner.Release();
      return status;
    });
  }

  std::atomic<int> waits_ = 0;
  std::future<absl::Status> request_;
  LockTable::Owner younger_{table_, Kind::kTransaction};
  LockTable::Owner newest_{table_, Kind::kTransaction};
};

TEST_P(ReservationTest, KeepsOnlyNewOwnersFromOnlyItsKeys) {
  for (const LockedKeys& other :
       {Key("a"), Range("f", "h"), LockedKeys{1, &order_, Key("d").span}}) {
    EXPECT_OK(newest_.Lock(other, {}));
  }
  for (const LockedKeys& reserved : {Key("d"), Key("e"), Range("dd", "z")}) {
    ASSERT_TRUE(absl::IsDeadlineExceeded(newest_.Lock(reserved, {})));
  }
  EXPECT_OK(younger_.Lock(Key("e"), {}));
  auto later = LockAndRelease(newest_, "d");
  AwaitWaiters(2);
  younger_.Release();
  EXPECT_OK(request_.get());
  EXPECT_OK(later.get());
}

TEST_P(ReservationTest, AdmitsAnOwnerThatTheRequestWaitsFor) {
  EXPECT_OK(newest_.Lock(Key("a"), {}));
  auto first = LockAndRelease(younger_, "a");
  AwaitWaiters(2);
  EXPECT_OK(LockAndRelease(newest_, "d").get());
  EXPECT_OK(first.get());
  EXPECT_OK(request_.get());
}

TEST_P(ReservationTest, WakesAnOwnerThatTheRequestComesToWaitFor) {
  EXPECT_OK(newest_.Lock(Key("a"), {}));
  auto first = LockAndRelease(newest_, "d");
  AwaitWaiters(2);
  EXPECT_OK(LockAndRelease(younger_, "a").get());
  EXPECT_OK(first.get());
  EXPECT_OK(request_.get());
}

TEST_P(ReservationTest, EndsWithClose) {
  auto later = LockAndRelease(newest_, "d");
  AwaitWaiters(2);
  table_.Close();
  EXPECT_TRUE(absl::IsCancelled(later.get()));
  EXPECT_TRUE(absl::IsCancelled(request_.get()));
}

INSTANTIATE_TEST_SUITE_P(Ways, ReservationTest,
                         testing::Values(Way::kRangeLock, Way::kIngestion,
                                         Way::kBatch, Way::kRangeDelete));

}  // namespace
}  // namespace lissom::lock_table_test
