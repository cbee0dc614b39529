// A write that has skipped the queue, and what comes while it runs; and which
// leaders wait for other writers before they commit.
#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "db/batch/batch_format.h"
#include "db/transaction/group_changes.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/write/write_path_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/ignores_case.h"
#include "util/threads/sync_point.h"

namespace lissom::write_commit_test {
namespace {

using ::testing::ElementsAre;

class WriteCommitTest : public WritePathTest {
 protected:
  WriteCommitTest() { EXPECT_OK(Write(Puts({"first"}))); }

  // Writes one key, and calls `meanwhile` in the middle of its insert.
  absl::Status WriteWhile(const std::function<void()>& meanwhile) {
    bool called = false;
    comparator_->hook = [&] {
      if (!std::exchange(called, true)) meanwhile();
    };
    absl::Status status = Write(Puts({"alone"}));
    for (std::thread& thread : threads_) thread.join();
    threads_.clear();
    comparator_->hook = nullptr;
    EXPECT_TRUE(called);
    return status;
  }
  // Returns when the call waits in the queue.
  void Queue(const Call& call) {
    const int waits = executor_.waits();
    threads_.emplace_back([call] { EXPECT_OK(call()); });
    executor_.UntilWaits(waits + 1);
  }

  std::vector<std::thread> threads_;
};

TEST_F(WriteCommitTest, LaterWritersWaitForItAndFormAGroup) {
  for (SequenceNumber round = 0; round < 2; ++round) {
    files_.ResetCounters();
    const auto meanwhile = [&] {
      Queue(Writing(Puts({"a"})));
      Queue(Writing(Puts({"b"}), /*sync=*/true));
      EXPECT_EQ(appends(), 1u);
    };
    EXPECT_OK(WriteWhile(meanwhile));
    EXPECT_EQ(appends(), 3u) << "the first write, the group and its sync mark";
    EXPECT_FALSE(path_->queue().busy());
  }
  EXPECT_THAT(OrdinalsIn(kFirstLog), ElementsAre(1, 2, 3, 4, 5, 5, 6, 7, 8));
}

TEST_F(WriteCommitTest, NoExclusiveActionRunsBesideIt) {
  const auto look = [&] {
    EXPECT_EQ(visible(), 2u);
    return absl::OkStatus();
  };
  const auto meanwhile = [&] {
    EXPECT_TRUE(path_->queue().busy());
    EXPECT_FALSE(path_->TryRunExclusive(look));
    Queue([&] { return path_->RunExclusive(look); });
  };
  EXPECT_OK(WriteWhile(meanwhile));
}

TEST_F(WriteCommitTest, AFailureMeanwhileRefusesOnlyLaterWrites) {
  const absl::Status cause = absl::InternalError("a flush failed");
  EXPECT_OK(WriteWhile([&] { path_->Latch(cause); }));
  EXPECT_FALSE(path_->queue().busy());
  ExpectLatched(cause);
}

TEST_F(WriteCommitTest, NoLaterWriteIgnoresRequiredLocks) {
  EXPECT_OK(WriteWhile([&] { path_->queue().RequireLocks(); }));
  EXPECT_TRUE(absl::IsAborted(Write(Puts({"a"}))));
  Start();
  path_->queue().RequireLocks();
  EXPECT_TRUE(absl::IsAborted(Write(Puts({"a"}))));
  EXPECT_EQ(sent_back_.load(), 2);
}

TEST_F(WriteCommitTest, AFailedInsertLatchesAndShowsNothing) {
  const absl::Status status = WriteWhile([] { throw 7; });
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_EQ(visible(), 1u);
  EXPECT_FALSE(path_->resumable());
  ExpectLatched(status);
}

TEST_F(WriteCommitTest, WritesThatFailTheirChecksDoNotDivideASyncedGroup) {
  const WriteBatch batch = Puts({"a"});
  const auto checked = [&](bool fails) -> Call {
    return [&, fails] {
      const auto answer = [fails](GroupChanges*) {
        return fails ? absl::AbortedError("conflict") : absl::OkStatus();
      };
      const CommitCheck check(answer);
      WriteRequest request = RequestOf(batch, /*sync=*/true);
      request.check = &check;
      return Write(request);
    };
  };
  for (unsigned failing = 0; failing < 15; ++failing) {  // A bit for each.
    Start();
    const auto fails = [&](size_t i) { return (failing >> i & 1) != 0; };
    const std::vector<absl::Status> statuses =
        Queued({checked(fails(0)), checked(fails(1)), checked(fails(2)),
                checked(fails(3))});
    SequenceNumber written = 0;
    for (size_t i = 0; i < statuses.size(); ++i) {
      EXPECT_NE(statuses[i].ok(), fails(i)) << failing;
      if (!fails(i)) ++written;
    }
    EXPECT_EQ(visible(), written);
    EXPECT_EQ(syncs(), 1u);
  }
  EXPECT_EQ(sent_back_.load(), 0) << "a conflict is final";
}

TEST(GroupChanges, IncludeKeysThatAreEqualWithOtherBytes) {
  const KeyOrder order(std::make_shared<IgnoresCase>());
  WriteBatch batch;
  batch.Put("Ada", "v");
  GroupChanges changes;
  changes.Add({.batch = batch.data(), .count = 1});
  EXPECT_TRUE(changes.MayChange(0, order, {.begin = "ADA", .end = "ADA"}));
  EXPECT_FALSE(changes.MayChange(0, order, {.begin = "Bob", .end = "Bob"}));
}

TEST_F(WriteCommitTest, ACheckSeesTheKeyOfALargePutInItsGroup) {
  Start();
  const std::string value(size_t{16} << 10, 'v');
  const std::string head = BatchBeforeValue(0, "large", value.size());
  const KeyOrder order(comparator_);
  std::vector<bool> answers;
  const auto ask = [&](GroupChanges* earlier) {
    for (const char* key : {"large", "other"}) {
      if (earlier == nullptr) break;
      answers.push_back(
          earlier->MayChange(0, order, {.begin = key, .end = key}));
    }
    return absl::OkStatus();
  };
  const CommitCheck check(ask);
  const WriteBatch batch = Puts({"other"});
  WriteRequest checked = RequestOf(batch, /*sync=*/true);
  checked.check = &check;
  const WriteRequest large = {
      .batch = head, .large_value = value, .count = 1, .sync = true};
  Queued({[&] { return Write(large); }, [&] { return Write(checked); }});
  EXPECT_THAT(answers, ElementsAre(true, false));
  EXPECT_EQ(syncs(), 1u);
}

#ifdef LISSOM_CHECKS
TEST_F(WriteCommitTest, ASyncedWriteWithACheckWaitsForOtherWritersToo) {
  const auto pass = [](GroupChanges*) { return absl::OkStatus(); };
  const CommitCheck check(pass);
  const WriteBatch batch = Puts({"a"});
  const Call synced = Writing(batch, /*sync=*/true);
  comparator_->hook = [&] { clock_.Advance(absl::Milliseconds(1)); };
  for (const bool has_check : {false, true}) {
    Start();
    // The second group is timed. The next leader expects its two writers back.
    Queued({synced, synced});
    Queued({synced, synced});
    WriteRequest request = RequestOf(batch, /*sync=*/true);
    if (has_check) request.check = &check;
    int waits = 0;
    SyncPoints::Set("SyncGathering:Wait", [&] { ++waits; });
    EXPECT_OK(Write(request));
    SyncPoints::ClearAll();
    EXPECT_EQ(waits, 1);
  }
}
#endif

}  // namespace
}  // namespace lissom::write_commit_test
