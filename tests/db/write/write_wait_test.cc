// Writers that do not wait, and writes that are not logged. Groups and their
// failures are tested in write_path_test, the throttle in slowdown_test.
#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/memtable/memtable_memory.h"
#include "db/open/log_replay.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/write/write_path_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/status_macros.h"

namespace lissom::write_wait_test {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

// Opens once.
class Gate {
 public:
  void Open() {
    MutexLock lock(mu_);
    open_ = true;
    opened_.SignalAll();
  }
  void Wait() {
    MutexLock lock(mu_);
    while (!open_) opened_.Wait(mu_);
  }

 private:
  Mutex mu_;
  CondVar opened_;
  bool open_ ABSL_GUARDED_BY(mu_) = false;
};

class WriteWaitTest : public WritePathTest {
 protected:
  Call WritingUnlogged(WriteBatch batch) {
    return [this, batch = std::move(batch)] { return WriteUnlogged(batch); };
  }

  // A call in a thread of its own, and what it returned.
  struct Started {
    absl::Status status;
    std::thread thread;
    const absl::Status& Join() {
      thread.join();
      return status;
    }
  };
  std::unique_ptr<Started> Start1(Call call) {
    auto started = std::make_unique<Started>();
    started->thread =
        std::thread([raw = started.get(), call = std::move(call)] {
          raw->status = call();
        });
    return started;
  }
  // The same, when it has its place in the queue, behind a leader.
  std::unique_ptr<Started> Queue1(Call call) {
    const int waits = executor_.waits();
    auto started = Start1(std::move(call));
    executor_.UntilWaits(waits + 1);
    return started;
  }
  // A leader that stalls for `cause` until EndStall.
  void BeginStall(StallCause cause) {
    Gate stalled;
    path_->NeedRoom();
    make_room_ = [this, cause, &stalled] {
      path_->queue().NoteStall(cause);
      stalled.Open();
      room_.Wait();
      return absl::OkStatus();
    };
    leader_ = Start1(Writing(Puts({"leader"})));
    stalled.Wait();
  }
  absl::Status EndStall() {
    room_.Open();
    return leader_->Join();
  }

  void SwitchAfterEnd(uint64_t number) {
    EXPECT_OK(path_->RunExclusive([&] {
      LISSOM_RETURN_IF_ERROR(path_->EndLog());
      SwitchTo(number);
      return absl::OkStatus();
    }));
  }
  // What a recovery would find: the first sequence of each batch and its keys.
  std::vector<std::pair<SequenceNumber, std::string>> Replayed(
      std::vector<uint64_t> logs, SequenceNumber flushed = 0) {
    ManifestState manifest;
    manifest.flushed_sequence = flushed;
    for (const uint64_t number : logs) {
      manifest.logs.push_back({number, HeaderOf(number).id});
    }
    std::vector<std::pair<SequenceNumber, std::string>> found;
    const auto result =
        ReplayLogs({.file_system = *disk_,
                    .directory = kDirectory,
                    .mode = WalRecoveryMode::kAbsolute,
                    .manifest = manifest,
                    .present = std::move(logs)},
                   [&](std::string_view bytes, SequenceNumber first) {
                     const auto batch = WriteBatch::FromData(bytes);
                     EXPECT_OK(batch);
                     if (batch->Count() > 0)
                       found.emplace_back(first, KeysOf(*batch));
                     return absl::OkStatus();
                   });
    EXPECT_OK(result);
    last_replayed_ = result.ok() ? result->last_applied : 0;
    return found;
  }
  static std::string KeysOf(const WriteBatch& batch) {
    struct Keys final : WriteBatch::Handler {
      absl::Status Put(std::string_view key, std::string_view) override {
        keys.append(key);
        return absl::OkStatus();
      }
      absl::Status Delete(std::string_view) override {
        return absl::OkStatus();
      }
      std::string keys;
    } handler;
    EXPECT_OK(batch.Iterate(&handler));
    return handler.keys;
  }

  Gate room_;
  std::unique_ptr<Started> leader_;
  SequenceNumber last_replayed_ = 0;
};

// --- Out of wait limit
// --------------------------------------------------------

TEST_F(WriteWaitTest, TheOwnerKnowsTheLeadersWaitLimit) {
  path_->NeedRoom();
  make_room_ = [] { return StalledError(StallCause::kLevel0Files); };
  const absl::Status status = WritingWith(Puts({"a"}), Unwilling())();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_TRUE(last_wait_limit_.no_slowdown);
  EXPECT_EQ(visible(), 0u);
  EXPECT_EQ(appends(), 0u);
  // The next one's wait limit may be greater: it is asked again.
  make_room_ = nullptr;
  EXPECT_OK(Write(Puts({"b"})));
  EXPECT_EQ(made_room_, 2);
  EXPECT_FALSE(last_wait_limit_.no_slowdown);
  EXPECT_EQ(last_wait_limit_.deadline, absl::InfiniteDuration());
}

TEST_F(WriteWaitTest, ALeaderWhoseTimeIsOverAsksForTheNext) {
  path_->NeedRoom();
  make_room_ = [] { return StallTimeoutError(StallCause::kMemtables); };
  const absl::Status status =
      WritingWith(Puts({"a"}), Until(absl::Seconds(3)))();
  EXPECT_TRUE(absl::IsDeadlineExceeded(status)) << status;
  EXPECT_EQ(last_wait_limit_.deadline, clock_.Monotonic() + absl::Seconds(3));
  make_room_ = nullptr;
  EXPECT_OK(Write(Puts({"b"})));
  EXPECT_EQ(made_room_, 2);
  EXPECT_THAT(OrdinalsIn(kFirstLog), ElementsAre(1));
}

TEST_F(WriteWaitTest, WithoutAStallNobodyIsTurnedAway) {
  EXPECT_OK(WritingWith(Puts({"a"}), Unwilling())());
  EXPECT_OK(WritingWith(Puts({"b"}), Until(absl::ZeroDuration()))())
      << "it need not wait";
  const auto statuses = Queued({WritingWith(Puts({"c"}), Unwilling()),
                                WritingWith(Puts({"d"}), Unwilling())});
  EXPECT_THAT(statuses, Each(absl::OkStatus()))
      << "a leader at work is no stall";
  EXPECT_EQ(visible(), 4u);
}

TEST_F(WriteWaitTest, WhoWillNotWaitLeavesAStalledQueue) {
  const auto behind = [&](const char* key, WaitLimit wait_limit) {
    return WritingWith(Puts({key}), wait_limit);
  };
  BeginStall(StallCause::kPendingCompaction);
  EXPECT_TRUE(path_->queue().stopped());
  auto a = Queue1(behind("a", {}));
  auto c = Queue1(behind("c", {}));
  // It comes to a queue that is stalled: from the end.
  for (int i = 0; i < 3; ++i) {
    const absl::Status status = behind("b", Unwilling())();
    EXPECT_TRUE(absl::IsUnavailable(status)) << status;
    EXPECT_THAT(
        std::string(status.message()),
        HasSubstr(std::string(StallCauseName(StallCause::kPendingCompaction))));
  }
  auto d = Queue1(behind("d", {}));
  ASSERT_OK(EndStall());
  EXPECT_OK(a->Join());
  EXPECT_OK(c->Join());
  EXPECT_OK(d->Join());
  EXPECT_FALSE(path_->queue().stopped());
  EXPECT_THAT(
      Replayed({kFirstLog}),
      ElementsAre(Pair(1, "leader"), Pair(2, "a"), Pair(3, "c"), Pair(4, "d")));
  EXPECT_EQ(visible(), 4u);
}

TEST_F(WriteWaitTest, AnExclusiveCallMayLeaveAStalledQueue) {
  BeginStall(StallCause::kMemtables);
  const absl::Status status = path_->RunExclusive(
      [] {
        ADD_FAILURE() << "it has left";
        return absl::OkStatus();
      },
      Unwilling());
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_OK(EndStall());
}

TEST_F(WriteWaitTest, WhoWaitsWhenTheStallBeginsLeavesFromTheMiddle) {
  // All queue while a leader is at work, which is no reason to leave.
  Gate leads, all_there;
  std::vector<std::unique_ptr<Started>> calls;
  calls.push_back(Start1([&] {
    return path_->RunExclusive([&] {
      leads.Open();
      all_there.Wait();
      return absl::OkStatus();
    });
  }));
  leads.Wait();
  Gate stalled;
  path_->NeedRoom();
  make_room_ = [&] {
    path_->queue().NoteStall(StallCause::kMemtables);
    stalled.Open();
    room_.Wait();
    return absl::OkStatus();
  };
  calls.push_back(Queue1(Writing(Puts({"leader"}))));
  calls.push_back(Queue1(WritingWith(Puts({"x"}), Unwilling())));
  calls.push_back(Queue1(Writing(Puts({"a"}))));
  calls.push_back(Queue1(WritingWith(Puts({"y"}), Unwilling())));
  calls.push_back(Queue1(WritingWith(Puts({"z"}), Unwilling())));
  calls.push_back(Queue1(Writing(Puts({"b"}))));
  calls.push_back(Queue1(WritingWith(Puts({"last"}), Unwilling())));
  all_there.Open();
  stalled.Wait();
  for (const size_t unwilling : {2, 4, 5, 7}) {
    const absl::Status& status = calls[unwilling]->Join();
    EXPECT_TRUE(absl::IsUnavailable(status)) << unwilling << ": " << status;
  }
  calls.push_back(Queue1(Writing(Puts({"c"}))));
  room_.Open();
  for (const size_t patient : {0, 1, 3, 6, 8}) {
    EXPECT_OK(calls[patient]->Join()) << patient;
  }
  EXPECT_THAT(
      Replayed({kFirstLog}),
      ElementsAre(Pair(1, "leader"), Pair(2, "a"), Pair(3, "b"), Pair(4, "c")));
}

TEST_F(WriteWaitTest, WhoseTimePassesInTheQueueLeaves) {
  BeginStall(StallCause::kMemtables);
  auto a = Queue1(Writing(Puts({"a"})));
  auto late = Queue1(WritingWith(Puts({"late"}), Until(absl::Milliseconds(2))));
  auto b = Queue1(WritingWith(Puts({"b"}), Until(absl::Hours(1))));
  clock_.Advance(absl::Milliseconds(2));
  const absl::Status& status = late->Join();
  EXPECT_TRUE(absl::IsDeadlineExceeded(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("memtables"));
  const absl::Status at_once =
      WritingWith(Puts({"no time"}), Until(absl::ZeroDuration()))();
  EXPECT_TRUE(absl::IsDeadlineExceeded(at_once)) << at_once;
  ASSERT_OK(EndStall());
  EXPECT_OK(a->Join());
  EXPECT_OK(b->Join());
  EXPECT_THAT(Replayed({kFirstLog}),
              ElementsAre(Pair(1, "leader"), Pair(2, "a"), Pair(3, "b")));
}

TEST_F(WriteWaitTest, TimePassesBehindALeaderAtWorkToo) {
  absl::Status late;
  EXPECT_OK(path_->RunExclusive([&] {
    std::thread thread([&] {
      late = WritingWith(Puts({"late"}), Until(absl::ZeroDuration()))();
    });
    thread.join();
    return absl::OkStatus();
  }));
  EXPECT_TRUE(absl::IsDeadlineExceeded(late)) << late;
  EXPECT_OK(Write(Puts({"a"})));
  EXPECT_EQ(visible(), 1u);
}

TEST_F(WriteWaitTest, WhoWasTakenAlongSeesTheGroupsEnd) {
  bool once = true;
  comparator_->hook = [&] {  // In the midst of the group's insert.
    if (!std::exchange(once, false)) return;
    clock_.Advance(absl::Hours(2));
    const int waits = executor_.waits();
    path_->queue().NoteStall(StallCause::kMemtables);  // Wakes them all.
    // Those with a deadline wait on, now without one.
    for (int i = 0; i < 1'000'000 && executor_.waits() < waits + 2; ++i) {
      std::this_thread::yield();
    }
    EXPECT_EQ(executor_.waits(), waits + 2);
  };
  const auto statuses = Queued({Writing(Puts({"a", "b"})),
                                WritingWith(Puts({"c"}), Until(absl::Hours(1))),
                                WritingWith(Puts({"d"}), Until(absl::Hours(1))),
                                WritingWith(Puts({"e"}), Unwilling())});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  EXPECT_FALSE(once);
  EXPECT_EQ(visible(), 5u);
  EXPECT_EQ(path_->memtable()->entries(), 5u);
}

// Writes that returned OK are in the log once, in order; the others are not.
TEST_F(WriteWaitTest, ManyImpatientWritersLoseNothing) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  constexpr int kWriters = 4;
  const uint64_t writes = Scaled(400, 40);
  Random room_random(seed);
  make_room_ = [&]() -> absl::Status {
    if (last_wait_limit_.no_slowdown) {
      return StalledError(StallCause::kMemtables);
    }
    path_->queue().NoteStall(StallCause::kMemtables);
    for (uint64_t n = room_random.Uniform(50); n > 0; --n) {
      std::this_thread::yield();
    }
    clock_.Advance(absl::Microseconds(room_random.Uniform(300)));
    return clock_.Monotonic() < last_wait_limit_.deadline
               ? absl::OkStatus()
               : StallTimeoutError(StallCause::kMemtables);
  };
  std::atomic<uint64_t> left{0};
  std::vector<std::set<std::string>> written(kWriters);
  std::vector<std::thread> threads;
  threads.reserve(kWriters);
  for (int t = 0; t < kWriters; ++t) {
    threads.emplace_back([&, t] {
      Random random(seed + 1 + static_cast<uint64_t>(t));
      for (uint64_t i = 0; i < writes; ++i) {
        if (random.OneIn(6)) path_->NeedRoom();
        WaitLimit wait_limit;
        if (random.OneIn(3)) wait_limit = Unwilling();
        if (random.OneIn(3)) {
          wait_limit.deadline =
              clock_.Monotonic() + absl::Microseconds(random.Uniform(200));
        }
        const std::string key = absl::StrCat("w", t, "n", i, ";");
        const absl::Status status = WritingWith(Puts({key}), wait_limit)();
        if (status.ok()) {
          written[t].insert(key);
        } else {
          EXPECT_TRUE(absl::IsUnavailable(status) ||
                      absl::IsDeadlineExceeded(status))
              << status;
          left.fetch_add(1);
        }
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  std::set<std::string> expected;
  for (const auto& keys : written) expected.insert(keys.begin(), keys.end());
  EXPECT_EQ(expected.size() + left.load(), kWriters * writes);
  EXPECT_GT(left.load(), 0u);
  std::set<std::string> found;
  SequenceNumber next = 1;
  for (const auto& [first, key] : Replayed({kFirstLog})) {
    EXPECT_EQ(first, next++);
    EXPECT_TRUE(found.insert(key).second) << key;
  }
  EXPECT_EQ(found, expected);
}

// --- Without the log --------------------------------------------------------

TEST_F(WriteWaitTest, AnUnloggedWriteTouchesNoFile) {
  const size_t operations = disk_->operation_count();
  ASSERT_OK(WriteUnlogged(Puts({"a", "b"})));
  EXPECT_EQ(disk_->operation_count(), operations);
  EXPECT_EQ(visible(), 2u);
  EXPECT_EQ(path_->memtable()->entries(), 2u);
  EXPECT_TRUE(path_->memtables().all()[0].has_unlogged);
}

TEST_F(WriteWaitTest, TheLogSkipsWhatItWasNotGiven) {
  const auto statuses =
      Queued({Writing(Puts({"a"})), WritingUnlogged(Puts({"b", "c"})),
              Writing(Puts({"d"})), WritingUnlogged(Puts({"e"})),
              WritingUnlogged(Puts({"f"}))});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  EXPECT_EQ(appends(), 1u) << "one group";
  EXPECT_EQ(visible(), 6u);
  ASSERT_OK(Write(Puts({"g"})));
  EXPECT_THAT(Replayed({kFirstLog}),
              ElementsAre(Pair(1, "a"), Pair(4, "d"), Pair(7, "g")));
  EXPECT_EQ(last_replayed_, 7u);
}

TEST_F(WriteWaitTest, ALogEndsWithWhatIsMissingBehindItsLastRecord) {
  ASSERT_OK(Write(Puts({"a"})));
  ASSERT_OK(WriteUnlogged(Puts({"b", "c"})));
  SwitchAfterEnd(8);
  EXPECT_FALSE(path_->memtables().all()[0].has_unlogged);
  ASSERT_OK(Write(Puts({"d"})));
  EXPECT_THAT(Replayed({7, 8}), ElementsAre(Pair(1, "a"), Pair(4, "d")));
  ASSERT_OK(WriteUnlogged(Puts({"e"})));
  SwitchAfterEnd(9);
  SwitchAfterEnd(10);
  ASSERT_OK(Write(Puts({"f"})));
  EXPECT_THAT(Replayed({7, 8, 9, 10}),
              ElementsAre(Pair(1, "a"), Pair(4, "d"), Pair(6, "f")));
  EXPECT_EQ(last_replayed_, 6u);
}

TEST_F(WriteWaitTest, ALogThatHasEverythingEndsWithoutAWord) {
  ASSERT_OK(Write(Puts({"a"})));
  const uint64_t before = appends();
  EXPECT_OK(path_->RunExclusive([&] { return path_->EndLog(); }));
  EXPECT_EQ(appends(), before);
}

TEST_F(WriteWaitTest, AnEndThatFailsLatches) {
  ASSERT_OK(WriteUnlogged(Puts({"a"})));
  files_.Arm({.op = FileOp::kAppend});
  const absl::Status status =
      path_->RunExclusive([&] { return path_->EndLog(); });
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  ExpectLatched(status);
}

TEST_F(WriteWaitTest, ASyncMakesTheLoggedOnesDurable) {
  ASSERT_OK(WriteUnlogged(Puts({"a"})));
  ASSERT_OK(Write(Puts({"b"}), true));
  ASSERT_OK(WriteUnlogged(Puts({"c"})));
  EXPECT_EQ(syncs(), 1u);
  EXPECT_OK(SyncLogs());
  EXPECT_EQ(syncs(), 1u) << "there is nothing new in the log";
  EXPECT_THAT(Replayed({kFirstLog}), ElementsAre(Pair(2, "b")));
}

TEST_F(WriteWaitTest, AnyMixtureIsReplayedAsItWasLogged) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  for (uint64_t round = 0; round < Scaled(50, 5); ++round) {
    Start();
    std::vector<std::pair<SequenceNumber, std::string>> expected;
    std::vector<uint64_t> logs = {kFirstLog};
    SequenceNumber next = 1;
    for (uint64_t i = random.Uniform(60); i > 0; --i) {
      std::vector<std::string> keys(1 + random.Uniform(3),
                                    absl::StrCat("k", next));
      if (random.OneIn(2)) {
        ASSERT_OK(WriteUnlogged(Puts(keys)));
      } else {
        ASSERT_OK(Write(Puts(keys)));
        expected.emplace_back(next, KeysOf(Puts(keys)));
      }
      next += keys.size();
      if (random.OneIn(8)) {
        logs.push_back(logs.back() + 1);
        SwitchAfterEnd(logs.back());
      }
    }
    EXPECT_EQ(Replayed(logs), expected);
    EXPECT_EQ(visible(), next - 1);
  }
}

// --- Restart ----------------------------------------------------------------

class RestartTest : public WriteWaitTest {
 protected:
  void Restart(uint64_t number) {
    EXPECT_OK(path_->RunExclusive([&] {
      path_->Restart(NewMemtable(number),
                     NewLog(number, path_->last_sequence()));
      return absl::OkStatus();
    }));
  }
};

TEST_F(RestartTest, WritesGoOnBehindTheSequencesOfTheFailedGroup) {
  ASSERT_OK(Write(Puts({"a"})));
  files_.Arm({.op = FileOp::kAppend, .effect = Fault::Effect::kHalf});
  EXPECT_EQ(Write(Puts({"b", "c"})).code(), absl::StatusCode::kInternal);
  EXPECT_TRUE(path_->resumable());
  EXPECT_EQ(visible(), 1u);
  Restart(8);
  EXPECT_OK(path_->latched());
  EXPECT_EQ(path_->last_sequence(), 3u);
  const SyncMark header{8, ReadLog(8).end.offset};
  ASSERT_OK(Write(Puts({"d"})));
  EXPECT_EQ(ReadLog(8).mark, header);
  ASSERT_OK(SyncLogs());
  EXPECT_EQ(visible(), 4u);
  EXPECT_THAT(Replayed({8}, 3), ElementsAre(Pair(4, "d")));
}

TEST_F(RestartTest, TheLogsBeforeAreNotTouchedAgain) {
  ASSERT_OK(Write(Puts({"a"})));
  SwitchTo(8);
  ASSERT_OK(Write(Puts({"b"})));
  files_.Arm({.op = FileOp::kSync, .path_contains = "000007"});
  EXPECT_EQ(Write(Puts({"c"}), true).code(), absl::StatusCode::kInternal);
  Restart(9);
  const size_t begin = disk_->operation_count();
  ASSERT_OK(Write(Puts({"d"}), true));
  EXPECT_THAT(SyncsSince(begin), ElementsAre("/db/000009.log"));
  EXPECT_EQ(files_.uses_after_failed_sync(), 0u);
  EXPECT_OK(path_->RunExclusive([&] {
    return path_->CloseLogs(
        [](const LogWriter& log) { EXPECT_EQ(log.header().number, 9u); });
  }));
  EXPECT_EQ(files_.uses_after_failed_sync(), 0u);
}

TEST_F(RestartTest, WhatTheOldLogHadToSkipTheNewOneHasNot) {
  ASSERT_OK(WriteUnlogged(Puts({"a", "b"})));
  path_->Latch(absl::InternalError("a flush failed"));
  Restart(8);
  EXPECT_FALSE(path_->memtables().all()[0].has_unlogged);
  ASSERT_OK(Write(Puts({"c"})));
  EXPECT_THAT(Replayed({8}, 2), ElementsAre(Pair(3, "c")));
}

TEST_F(RestartTest, AfterHalfAGroupInTheMemtableThereIsNoWayBack) {
  comparator_->hook = [n = 0]() mutable {
    if (++n == 2) throw std::bad_alloc();
  };
  EXPECT_EQ(Write(Puts({"a", "b", "c"})).code(),
            absl::StatusCode::kResourceExhausted);
  EXPECT_FALSE(path_->resumable());
}

TEST_F(RestartTest, AFailureBesideAWriteThatSucceedsIsNoReason) {
  comparator_->hook = [&] { path_->Latch(absl::InternalError("a flush")); };
  EXPECT_OK(Write(Puts({"a", "b"})));
  comparator_->hook = nullptr;
  EXPECT_TRUE(path_->resumable());
}

TEST_F(RestartTest, AClosedPathStaysClosed) {
  EXPECT_OK(path_->RunExclusive([&] {
    EXPECT_OK(path_->CloseLogs([](const LogWriter&) {}));
    path_->Restart(NewMemtable(8), NewLog(8, 0));
    return absl::OkStatus();
  }));
  EXPECT_TRUE(absl::IsCancelled(Write(Puts({"a"}))));
}

// --- When a memtable is full ------------------------------------------------

TEST_F(WriteWaitTest, ALargeBatchGetsAMemtableOfItsOwn) {
  Start(0, 64 * kKiB);
  uint64_t log = kFirstLog;
  make_room_ = [&] {
    EXPECT_TRUE(asked_to_seal_);
    SwitchTo(++log);
    return absl::OkStatus();
  };
  ASSERT_OK(Write(PutOf("first", 64 * kKiB)));
  EXPECT_EQ(made_room_, 0) << "it was empty";
  ASSERT_OK(Write(Puts({"a"})));
  EXPECT_EQ(made_room_, 1) << "it was full";
  ASSERT_OK(Write(PutOf("small", 60 * kKiB)));
  EXPECT_EQ(made_room_, 1);
  Start(0, 64 * kKiB);
  log = kFirstLog;
  ASSERT_OK(Write(Puts({"a"})));
  ASSERT_OK(Write(PutOf("large", 90 * kKiB)));
  EXPECT_EQ(made_room_, 1);
  EXPECT_THAT(OrdinalsIn(8), ElementsAre(2));
  EXPECT_EQ(path_->memtable()->entries(), 1u);
}

// However the sizes of batches fall, but for one that is larger by itself.
TEST_F(WriteWaitTest, ABatchTakesAMemtableToOneAndAHalfOfItsSize) {
  constexpr size_t kSize = 256 * kKiB;
  for (const size_t bytes : {30 * kKiB, 90 * kKiB, 150 * kKiB, 300 * kKiB}) {
    Start(0, kSize);
    uint64_t log = kFirstLog;
    make_room_ = [&] {
      EXPECT_TRUE(asked_to_seal_);
      SwitchTo(++log);
      return absl::OkStatus();
    };
    for (int i = 0; i < 20; ++i) {
      ASSERT_OK(Write(PutOf(std::to_string(i), bytes)));
      EXPECT_LE(path_->memtable()->memory_bytes(), kSize * 3 / 2 + 20 * kKiB);
    }
  }
}

TEST_F(WriteWaitTest, ABatchLargerThanAMemtableAsksForItsSize) {
  Start(0, 64 * kKiB);
  ASSERT_OK(Write(PutOf("larger", 64 * kKiB)));
  EXPECT_EQ(made_room_, 0);
  Start(0, 64 * kKiB);
  const WriteBatch large = PutOf("large", 200 * kKiB);
  ASSERT_OK(Write(large));
  EXPECT_EQ(made_room_, 1) << "others may be in memory that are flushed";
  EXPECT_FALSE(asked_to_seal_) << "it was empty";
  EXPECT_EQ(last_wait_limit_.large_bytes, large.ByteSize());
}

// Its log record and its entry are those of a batch with the value in it.
TEST_F(WriteWaitTest, ALargeValueIsWrittenFromWhereItLies) {
  const std::string value(300 * kKiB, 'v');
  for (const std::string& key :
       {std::string("key"), std::string(kKiB * kKiB, 'k')}) {
    Start();
    const std::string before_value = BatchBeforeValue(0, key, value.size());
    ASSERT_OK(Write({.batch = before_value, .large_value = value, .count = 1}));
    ASSERT_OK(Write(Puts({"next"})));
    WriteBatch whole;
    whole.Put(key, value);
    const ReadResult log = ReadLog(kFirstLog);
    ASSERT_EQ(log.records.size(), 2u);
    EXPECT_TRUE(log.records[0].payload == whole.data());
    Memtable::Entry entry;
    ASSERT_TRUE(path_->memtable()->Get(LookupKey(key, 1), &entry));
    EXPECT_TRUE(entry.value == value);
    EXPECT_EQ(path_->last_sequence(), 2u);
  }
}

// --- When others share the memory -------------------------------------------

TEST_F(WriteWaitTest, WhatAMemtableHoldsIsToldAtEveryEighth) {
  std::vector<size_t> told;
  on_growth_ = [&] { told.push_back(path_->memtable()->memory_bytes()); };
  Start(0, 4096 * kKiB);
  for (int i = 0; i < 2000; ++i) {
    ASSERT_OK(Write(PutOf(std::to_string(i), kKiB)));
  }
  ASSERT_GT(told.size(), 10u);
  EXPECT_LT(told.size(), 60u);
  for (size_t i = 1; i < told.size(); ++i) {
    const size_t step = std::max(told[i - 1] / 8, 32 * kKiB);
    EXPECT_GE(told[i], told[i - 1] + step);
    EXPECT_LE(told[i], told[i - 1] + step + 2 * kKiB);
  }
  EXPECT_GT(path_->memtable()->memory()->bytes(),
            path_->memtable()->memory_bytes() / 9 * 8);
  EXPECT_EQ(made_room_, 0);
}

TEST_F(WriteWaitTest, TheLeaderThatReportsGrowthMakesRoomIfItIsToldTo) {
  bool seal = false;
  on_growth_ = [&] {
    if (seal) path_->NeedRoom();
  };
  Start(0, 4096 * kKiB);
  ASSERT_OK(Write(PutOf("a", 100 * kKiB)));
  EXPECT_EQ(made_room_, 0);
  seal = true;
  ASSERT_OK(Write(Puts({"b"})));
  EXPECT_EQ(made_room_, 1);
}

TEST_F(WriteWaitTest, ATaskLeadsOnlyIfNoWriterIsInTheQueue) {
  ASSERT_OK(Write(Puts({"a"})));
  int runs = 0;
  const auto run = [&] {
    ++runs;
    return absl::OkStatus();
  };
  EXPECT_TRUE(path_->TryRunExclusive(run));
  EXPECT_EQ(runs, 1);
  EXPECT_OK(path_->RunExclusive([&] {
    EXPECT_FALSE(path_->TryRunExclusive(run));
    return absl::OkStatus();
  }));
  EXPECT_EQ(runs, 1);
  EXPECT_EQ(made_room_, 0);
}

TEST_F(WriteWaitTest, LongLogsEndAMemtableEarly) {
  max_wal_bytes_ = 64 * kKiB;
  Start(0, 100 * kKiB * kKiB);
  uint64_t log = kFirstLog;
  make_room_ = [&] {
    EXPECT_TRUE(asked_to_seal_);
    SwitchTo(++log);
    return absl::OkStatus();
  };
  for (int i = 0; i < 7; ++i) {
    ASSERT_OK(Write(PutOf("k", 10 * kKiB)));
  }
  EXPECT_EQ(made_room_, 0);
  ASSERT_OK(Write(PutOf("k", 4 * kKiB)));
  EXPECT_EQ(made_room_, 1) << "70 KiB of log";
  ASSERT_OK(Write(PutOf("k", kKiB)));
  EXPECT_EQ(made_room_, 1) << "the end of so short a log would free nothing";
  ASSERT_OK(Write(PutOf("k", 4 * kKiB)));
  ASSERT_OK(Write(PutOf("k", kKiB)));
  EXPECT_EQ(made_room_, 2) << "the first log is still there";
  // And when it is not, it counts no more.
  path_->ReleaseLogsBelow(9);
  ASSERT_OK(Write(PutOf("k", 40 * kKiB)));
  ASSERT_OK(Write(PutOf("k", 10 * kKiB)));
  ASSERT_OK(Write(PutOf("k", kKiB)));
  EXPECT_EQ(made_room_, 2);
}

}  // namespace
}  // namespace lissom::write_wait_test
