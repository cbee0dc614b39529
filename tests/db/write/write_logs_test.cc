// WriteLogs alone. write_path_test has what a write makes of it.
#include "db/write/write_logs.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/write/write_path_world.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::write_logs_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr auto kClose = MemoryOperation::Kind::kClose;

// The logs 1, 2 and 3 have a record each that is not durable.
class WriteLogsTest : public WritePathTest {
 protected:
  WriteLogsTest() {
    for (const uint64_t next : {2, 3}) {
      Append();
      logs_.SwitchTo(NewLog(next, 0));
    }
    Append();
    begin_ = disk_->operation_count();
  }

  void Append() {
    logs_.Add(next_++, batch_.data());
    EXPECT_OK(logs_.Write());
  }
  void Skip(uint64_t sequences) {
    logs_.Skip(sequences);
    next_ += sequences;
  }
  uint64_t BytesOf(uint64_t log) const { return ReadLog(log).end.offset; }
  static std::string Name(uint64_t log) { return WalFileName(kDirectory, log); }

  const WriteBatch batch_ = Puts({"a"});
  WriteLogs logs_{executor_, /*lock=*/nullptr, metrics_, NewLog(1, 0)};
  SequenceNumber next_ = 1;
  size_t begin_ = 0;
};

TEST_F(WriteLogsTest, SyncsEachNeededLogOnceOldestFirst) {
  logs_.ReleaseBelow(2);
  ASSERT_OK(logs_.Sync());
  ASSERT_OK(logs_.Sync());
  EXPECT_THAT(SyncsSince(begin_), ElementsAre(Name(2), Name(3)));
}

TEST_F(WriteLogsTest, AMarkNamesOnlyWhatIsDurable) {
  EXPECT_EQ(ReadLog(3).mark, (SyncMark{1, kLogHeaderBytes}));
  ASSERT_OK(logs_.Sync());
  const SyncMark synced{3, BytesOf(3)};
  Append();
  EXPECT_EQ(ReadLog(3).mark, synced);
}

TEST_F(WriteLogsTest, AMarkIsWrittenOnceAndNeedsNoSync) {
  ASSERT_OK(logs_.Sync());
  const SyncMark synced{3, BytesOf(3)};
  Skip(2);
  begin_ = disk_->operation_count();
  for (int i = 0; i < 3; ++i) {
    ASSERT_OK(logs_.WriteMark(next_));
    ASSERT_OK(logs_.Sync());
  }
  EXPECT_THAT(SyncsSince(begin_), IsEmpty());
  EXPECT_EQ(ReadLog(3).mark, synced);
  Append();
  ASSERT_THAT(OrdinalsIn(3), ElementsAre(3, 4, 6));
  EXPECT_EQ(ReadLog(3).records[2].skipped, 2u);
  ASSERT_OK(logs_.Sync());
  EXPECT_THAT(SyncsSince(begin_), ElementsAre(Name(3)));
}

TEST_F(WriteLogsTest, LogsWithoutRecordsGetNoMark) {
  logs_.SwitchTo(NewLog(4, 0));
  logs_.ReleaseBelow(4);
  ASSERT_OK(logs_.Sync());
  ASSERT_OK(logs_.WriteMark(next_));
  EXPECT_TRUE(logs_.is_empty());
}

TEST_F(WriteLogsTest, CountsTheBytesOfTheLogsThatAreNotReleased) {
  EXPECT_EQ(logs_.bytes(), BytesOf(1) + BytesOf(2) + BytesOf(3));
  logs_.ReleaseBelow(100);
  EXPECT_EQ(logs_.bytes(), BytesOf(3));
  ASSERT_OK(logs_.WriteMarker(next_, batch_.data()));
  EXPECT_EQ(logs_.bytes(), BytesOf(3));
  EXPECT_EQ(
      WriteLogs(executor_, /*lock=*/nullptr, metrics_, NewLog(4, 0)).bytes(),
      kLogHeaderBytes);
}

TEST_F(WriteLogsTest, SkippedSequencesAreNamedOnce) {
  Skip(2);
  Append();
  Skip(5);
  ASSERT_OK(logs_.End(next_));
  ASSERT_OK(logs_.End(next_));
  const std::vector<TestRecord> records = ReadLog(3).records;
  ASSERT_THAT(OrdinalsIn(3), ElementsAre(3, 6, 12));
  EXPECT_EQ(records[1].skipped, 2u);
  EXPECT_EQ(records[2].skipped, 5u);
}

TEST_F(WriteLogsTest, ARestartForgetsTheOldLogsAndWhatTheySkipped) {
  Skip(2);
  logs_.Restart(NewLog(4, 0));
  EXPECT_THAT(SyncsSince(begin_), ElementsAre(Name(4)));
  EXPECT_EQ(PathsSince(begin_, kClose).size(), 3u);
  EXPECT_EQ(logs_.bytes(), kLogHeaderBytes);
  Append();
  EXPECT_EQ(ReadLog(4).records.at(0).skipped, 0u);
  EXPECT_EQ(ReadLog(4).mark, (SyncMark{4, kLogHeaderBytes}));
}

TEST_F(WriteLogsTest, OnlyReleasedLogsAreClosed) {
  logs_.ReleaseBelow(2);
  EXPECT_THAT(PathsSince(begin_, kClose), IsEmpty());
  logs_.CloseReleased();
  EXPECT_THAT(PathsSince(begin_, kClose), ElementsAre(Name(1)));
}

TEST_F(WriteLogsTest, CloseAlsoVisitsTheLogsThatAFlushHasClosed) {
  ASSERT_OK(logs_.SyncEnded(2));
  EXPECT_THAT(PathsSince(begin_, kClose), ElementsAre(Name(1)));
  std::vector<uint64_t> visited;
  const auto visit = [&](const LogWriter& log) {
    visited.push_back(log.header().number);
  };
  ASSERT_OK(logs_.Close(visit));
  EXPECT_THAT(visited, ElementsAre(1, 2, 3));
  EXPECT_THAT(SyncsSince(begin_), ElementsAre(Name(1), Name(2), Name(3)));
}

#ifdef LISSOM_CHECKS
TEST_F(WriteLogsTest, ASyncWaitsForAFlushThatSyncsAnOlderLog) {
  std::thread leader;
  bool begun = false;
  SyncPoints::Set("WritePath:BeforeOlderSync", [&] {
    if (begun) return;
    begun = true;
    leader = std::thread([&] {
      Append();  // This does not wait.
      EXPECT_OK(logs_.Sync());
    });
    executor_.UntilWaits(1);
    EXPECT_THAT(SyncsSince(begin_), IsEmpty());
  });
  EXPECT_OK(logs_.SyncEnded(2));
  leader.join();
  SyncPoints::ClearAll();
  EXPECT_THAT(SyncsSince(begin_), ElementsAre(Name(1), Name(2), Name(3)));
}

TEST_F(WriteLogsTest, ThreadsThatWaitDuringASyncShareTheNextOne) {
  ASSERT_OK(logs_.Sync());
  Append();
  begin_ = disk_->operation_count();
  const auto sync = [this] {
    bool must_lead = false;
    EXPECT_OK(logs_.Sync(&must_lead));
    EXPECT_FALSE(must_lead);
  };
  std::vector<std::thread> threads;
  SyncPoints::Set("WritePath:BeforeSync", [&] {
    if (!threads.empty()) return;
    Append();
    for (int i = 0; i < 8; ++i) threads.emplace_back(sync);
    executor_.UntilWaits(8);
  });
  sync();
  for (std::thread& thread : threads) thread.join();
  SyncPoints::ClearAll();
  EXPECT_THAT(SyncsSince(begin_), ElementsAre(Name(3), Name(3)));
}

TEST_F(WriteLogsTest, AMarkDoesNotClaimWhatWasAppendedDuringTheSync) {
  const SyncMark covered{3, BytesOf(3)};
  SyncPoints::Set("WritePath:BeforeSync", [&] { Append(); });
  ASSERT_OK(logs_.Sync());
  SyncPoints::ClearAll();
  Append();
  EXPECT_EQ(ReadLog(3).mark, covered);
}
#endif

TEST_F(WriteLogsTest, AFailedSyncIsNotRepeatedBeforeARestart) {
  files_.Arm({.op = FileOp::kSync, .path_contains = "000003"});
  const absl::Status failure = logs_.Sync();
  EXPECT_EQ(failure.code(), absl::StatusCode::kInternal);
  EXPECT_EQ(logs_.Sync(), failure);
  EXPECT_EQ(logs_.Close([](const LogWriter&) {}), failure);
  EXPECT_EQ(files_.uses_after_failed_sync(), 0u);
  logs_.Restart(NewLog(4, 0));
  EXPECT_OK(logs_.Sync());
}

}  // namespace
}  // namespace lissom::write_logs_test
