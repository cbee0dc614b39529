// The path of a batch: who goes together, what a group costs, in which order
// its steps come, and what a failure of each leaves behind. What recovery makes
// of the logs is left to tests/db/open and tests/engine.
#include "db/write/write_path.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <functional>
#include <map>
#include <memory>
#include <new>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/filename.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/status.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/write_batch.h"
#include "tests/db/wal/log_test_util.h"
#include "tests/db/write/write_path_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/threads/spin.h"
#include "util/threads/sync_point.h"

namespace lissom::write_path_test {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// --- One write --------------------------------------------------------------

TEST_F(WritePathTest, AWriteIsLoggedAndSeen) {
  Start(40);
  EXPECT_EQ(visible(), 40u);
  const WriteBatch batch = Puts({"a", "b"});
  ASSERT_OK(Write(batch));
  EXPECT_EQ(visible(), 42u);
  EXPECT_THAT(ReadLog(kFirstLog).records,
              ElementsAre(TestRecord{41, std::string(batch.data())}));
  Memtable::Entry entry;
  ASSERT_TRUE(path_->memtable()->Get(LookupKey("b", 42), &entry));
  EXPECT_EQ(entry.sequence, 42u);
  EXPECT_EQ(appends(), 1u);
  EXPECT_EQ(syncs(), 0u);
}

TEST_F(WritePathTest, ASyncedWriteSurvivesAPowerCut) {
  ASSERT_OK(Write(Puts({"a"})));
  ASSERT_OK(Write(Puts({"b"}), true));
  ASSERT_OK(Write(Puts({"c"})));
  ASSERT_OK(disk_->SyncDirectory("/"));
  ASSERT_OK(disk_->SyncDirectory(kDirectory));
  const auto image = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
  const ReadResult left =
      ReadBytes(*image->GetBytes(WalFileName(kDirectory, kFirstLog)),
                HeaderOf(kFirstLog));
  EXPECT_EQ(left.records.size(), 2u) << "and not the one behind it";
  EXPECT_EQ(MarkOfNextRecord(), (SyncMark{kFirstLog, left.end.offset}));
}

TEST_F(WritePathTest, ABatchWithoutChangesIsLoggedAndTakesNoSequence) {
  WriteBatch note;
  note.PutLogData("note");
  ASSERT_OK(Write(note));
  ASSERT_OK(Write(Puts({"a"})));
  EXPECT_EQ(visible(), 1u);
  EXPECT_THAT(OrdinalsIn(kFirstLog), ElementsAre(1, 1));
}

TEST_F(WritePathTest, NothingIsVisibleBeforeAllOfItIsInTheMemtable) {
  ASSERT_OK(Write(Puts({"a"})));
  uint64_t compared = 0;
  comparator_->hook = [&] {
    ++compared;
    EXPECT_EQ(visible(), 1u);
    EXPECT_EQ(OrdinalsIn(kFirstLog).size(), 2u) << "the log comes first";
    EXPECT_EQ(syncs(), 1u) << "and its sync";
  };
  ASSERT_OK(Write(Puts({"b", "c", "d"}), true));
  EXPECT_GT(compared, 0u);
  EXPECT_EQ(visible(), 4u);
}

#ifdef LISSOM_CHECKS
TEST_F(WritePathTest, ASecondWriterTakesTheGateThatOpensWhileItWatches) {
  if (SpinTries() == 0) GTEST_SKIP() << "it needs two processors";
  WriteQueue& queue = path_->queue();
  const WriteBatch batch = Puts({"a"});
  const WriteRequest request = RequestOf(batch);
  ASSERT_TRUE(queue.TryTakeGate(request));
  EXPECT_FALSE(queue.AwaitGate(request)) << "it gives up";
  SyncPoints::Set("WriteQueue:WatchesGate", [&] {
    EXPECT_FALSE(queue.AwaitGate(request)) << "only one watches";
    queue.ReleaseGate();
  });
  EXPECT_OK(Write(request));
  SyncPoints::ClearAll();
  EXPECT_EQ(visible(), 1u);
  EXPECT_EQ(executor_.waits(), 0);
}

TEST_F(WritePathTest, NoWriterWatchesAGateThatStaysClosed) {
  const WriteBatch batch = Puts({"a"});
  WriteRequest request = RequestOf(batch);
  request.honours_locks = true;
  path_->queue().RequireLocks();
  ASSERT_OK(Write(request));
  SyncPoints::Set("WriteQueue:WatchesGate", [] { ADD_FAILURE(); });
  EXPECT_OK(Write(request));
  SyncPoints::ClearAll();
}

TEST_F(WritePathTest, OnlySmallWritesOutsideGroupsWatchTheGate) {
  if (SpinTries() == 0) GTEST_SKIP() << "it needs two processors";
  std::atomic<int> watches = 0;
  SyncPoints::Set("WriteQueue:WatchesGate", [&] { ++watches; });
  Queued({Writing(PutOf("a", 2 * kKiB))});
  Queued({Writing(Puts({"a"}), true), Writing(Puts({"b"}))});
  EXPECT_EQ(watches, 0);
  Queued(std::vector<Call>(5, Writing(Puts({"a"}))));
  EXPECT_EQ(watches, 2) << "then two are in the queue with the leader";
  SyncPoints::ClearAll();
}
#endif

// The size of a record with only a sync mark, near the start of a log.
constexpr uint64_t kMarkBytes = 24;

// --- Groups -----------------------------------------------------------------

TEST_F(WritePathTest, AGroupCostsOneAppendOneSyncAndOneMark) {
  const auto statuses = Queued(
      {Writing(Puts({"a"})), Writing(Puts({"b", "c"}), true),
       Writing(Puts({"d"})), Writing(Puts({"e"}), true), Writing(Puts({"f"}))});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  EXPECT_EQ(appends(), 2u);
  EXPECT_EQ(syncs(), 1u);
  EXPECT_EQ(visible(), 6u);
  EXPECT_THAT(OrdinalsIn(kFirstLog), ElementsAre(1, 2, 4, 5, 6, 7))
      << "a record for each batch, in the order of the queue, and the mark";
  EXPECT_EQ(path_->memtable()->entries(), 6u);
}

TEST_F(WritePathTest, AGroupThatNobodyWantsSyncedIsNot) {
  const auto statuses = Queued({Writing(Puts({"a"})), Writing(Puts({"b"}))});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  EXPECT_EQ(appends(), 1u);
  EXPECT_EQ(syncs(), 0u);
}

TEST_F(WritePathTest, OneThatWantsASyncMakesItForAll) {
  const auto statuses = Queued(
      {Writing(Puts({"a"})), Writing(Puts({"b"})), Writing(Puts({"c"}), true)});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  EXPECT_EQ(syncs(), 1u);
  // An offset of 128 or more takes one more byte in the mark.
  const uint64_t end = ReadLog(kFirstLog).end.offset - (kMarkBytes + 1);
  EXPECT_EQ(ReadLog(kFirstLog).mark, (SyncMark{kFirstLog, end}));
}

TEST_F(WritePathTest, TheSyncOfAGroupIsNotTheNextOnes) {
  const auto statuses = Queued(
      {Writing(Puts({"a"}), true),
       [&] { return path_->RunExclusive([] { return absl::OkStatus(); }); },
       Writing(Puts({"b"}))});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  EXPECT_EQ(appends(), 3u) << "two groups and one sync mark";
  EXPECT_EQ(syncs(), 1u);
  const uint64_t end = ReadLog(kFirstLog).end.offset;
  EXPECT_LT(MarkOfNextRecord().offset, end);
}

// Batches of these sizes, all queued; how many appends they take.
struct Grouping {
  const char* what;
  std::vector<size_t> bytes;
  uint64_t groups;
};

TEST_F(WritePathTest, AGroupEndsWhereItsBytesDo) {
  const std::vector<Grouping> groupings = {
      {"128 KiB behind a small leader", {100, 64 * kKiB, 64 * kKiB}, 1},
      {"a byte more", {100, 64 * kKiB, 64 * kKiB + 1}, 2},
      {"the last small leader", {128 * kKiB, 128 * kKiB}, 1},
      {"a byte more behind it", {128 * kKiB, 128 * kKiB + 1}, 2},
      {"the first large leader", {128 * kKiB + 1, 896 * kKiB - 1}, 1},
      {"more than a mebibyte with it", {128 * kKiB + 1, 896 * kKiB}, 2},
      {"a leader above the limit", {1025 * kKiB, 20}, 2},
      {"a small one behind one too large", {100, 200 * kKiB, 100}, 2},
  };
  for (const Grouping& g : groupings) {
    SCOPED_TRACE(g.what);
    Start();
    std::vector<Call> calls;
    calls.reserve(g.bytes.size());
    for (const size_t bytes : g.bytes) {
      calls.push_back(
          Writing(PutOf(absl::StrCat("k", calls.size()), bytes), true));
    }
    EXPECT_THAT(Queued(calls), Each(absl::OkStatus()));
    EXPECT_EQ(appends(), 2 * g.groups) << "each group has a sync mark";
    EXPECT_EQ(syncs(), g.groups);
    EXPECT_EQ(visible(), g.bytes.size());
    EXPECT_EQ(OrdinalsIn(kFirstLog).size(), g.bytes.size() + g.groups);
  }
}

TEST_F(WritePathTest, ManyWritersLoseNothingAndShareNoSequence) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  constexpr uint64_t kWriters = 4;
  const uint64_t writes = Scaled(300, 20);
  // Every so often somebody asks for room and gets a fresh log.
  uint64_t log_number = kFirstLog;
  make_room_ = [&] {
    SwitchTo(++log_number);
    return absl::OkStatus();
  };
  std::vector<std::thread> writers;
  writers.reserve(kWriters);
  for (uint64_t w = 0; w < kWriters; ++w) {
    writers.emplace_back([&, w] {
      Random random(seed + w);
      for (uint64_t i = 0; i < writes; ++i) {
        WriteBatch batch;
        batch.Put(absl::StrCat("w", w), absl::StrCat(i));
        if (random.OneIn(2)) batch.Delete("both");
        if (random.OneIn(20)) path_->NeedRoom();
        EXPECT_OK(Write(batch, random.OneIn(8)));
      }
    });
  }
  for (std::thread& writer : writers) writer.join();

  SequenceNumber next = 1;
  std::map<std::string, uint64_t> written;
  for (uint64_t number = kFirstLog; number <= log_number; ++number) {
    for (const TestRecord& record : ReadLog(number).records) {
      ASSERT_EQ(record.ordinal, next);
      const auto batch = WriteBatch::FromData(record.payload);
      ASSERT_OK(batch);
      if (batch->Count() == 0) continue;  // A sync mark.
      next += batch->Count();
      auto reader = BatchReader::Open(record.payload);
      BatchEntry entry;
      ASSERT_TRUE(*reader->Next(&entry));
      // A writer's writes are in the order in which it made them.
      ASSERT_EQ(entry.value, std::to_string(written[std::string(entry.key)]++));
    }
  }
  EXPECT_EQ(written.size(), kWriters);
  for (const auto& [key, count] : written) EXPECT_EQ(count, writes) << key;
  EXPECT_EQ(visible(), next - 1);
  EXPECT_GT(log_number, kFirstLog);
}

// --- Failures ---------------------------------------------------------------

TEST_F(WritePathTest, AFailedAppendFailsItsGroupAndLatches) {
  for (const auto effect :
       {Fault::Effect::kNothing, Fault::Effect::kHalf, Fault::Effect::kDone}) {
    for (const int error_number : {EIO, ENOSPC}) {
      Start();
      ASSERT_OK(Write(Puts({"a"})));
      files_.Arm({.op = FileOp::kAppend,
                  .error_number = error_number,
                  .effect = effect});
      const auto statuses =
          Queued({Writing(Puts({"b", "c"})), Writing(Puts({"d"}), true)});
      EXPECT_THAT(statuses, Each(statuses[0]));
      EXPECT_EQ(statuses[0].code(), error_number == EIO
                                        ? absl::StatusCode::kInternal
                                        : absl::StatusCode::kResourceExhausted);
      EXPECT_EQ(syncs(), 0u) << "nothing to sync behind a failed append";
      EXPECT_EQ(visible(), 1u);
      EXPECT_EQ(path_->memtable()->entries(), 1u);
      EXPECT_EQ(path_->last_sequence(), 4u) << "spent";
      ExpectLatched(statuses[0]);
    }
  }
}

TEST_F(WritePathTest, AFailedSyncFailsAlsoThoseThatDidNotWantIt) {
  for (const auto effect : {Fault::Effect::kNothing, Fault::Effect::kDone}) {
    Start();
    ASSERT_OK(Write(Puts({"a"})));
    files_.Arm({.op = FileOp::kSync, .effect = effect});
    const auto statuses =
        Queued({Writing(Puts({"b"})), Writing(Puts({"c", "d"}), true)});
    EXPECT_THAT(statuses, Each(statuses[0]));
    EXPECT_EQ(statuses[0].code(), absl::StatusCode::kInternal);
    EXPECT_EQ(visible(), 1u);
    EXPECT_EQ(path_->memtable()->entries(), 1u)
        << "what could not be made durable is not readable";
    EXPECT_EQ(path_->last_sequence(), 4u) << "spent";
    ExpectLatched(statuses[0]);
  }
}

TEST_F(WritePathTest, AFailedInsertFailsItsGroupAndLatches) {
  struct Row {
    absl::StatusCode code;
    std::function<void()> hook;
  };
  const std::vector<Row> rows = {
      {absl::StatusCode::kResourceExhausted, [] { throw std::bad_alloc(); }},
      {absl::StatusCode::kInternal, [] { throw std::runtime_error("mine"); }},
      {absl::StatusCode::kInternal, [] { throw 7; }},
  };
  for (const Row& row : rows) {
    comparator_->hook = nullptr;
    Start();
    ASSERT_OK(Write(Puts({"a"})));
    comparator_->hook = row.hook;
    const auto statuses =
        Queued({Writing(Puts({"b"})), Writing(Puts({"c"}), true)});
    EXPECT_THAT(statuses, Each(statuses[0]));
    EXPECT_EQ(statuses[0].code(), row.code);
    EXPECT_EQ(visible(), 1u);
    EXPECT_EQ(path_->last_sequence(), 3u) << "spent";
    comparator_->hook = nullptr;
    ExpectLatched(statuses[0]);
  }
}

TEST_F(WritePathTest, WhoeverQueuesBehindAFailureIsRefused) {
  files_.Arm({.op = FileOp::kAppend});
  bool ran = false;
  const auto statuses = Queued({Writing(Puts({"a"})),
                                [&] {
                                  return path_->RunExclusive([&] {
                                    ran = true;
                                    return absl::OkStatus();
                                  });
                                },
                                Writing(Puts({"b"}))});
  EXPECT_EQ(statuses[0].code(), absl::StatusCode::kInternal);
  EXPECT_TRUE(ran) << "Close must come through";
  EXPECT_OK(statuses[1]);
  EXPECT_EQ(statuses[2].code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(appends(), 1u);
}

TEST_F(WritePathTest, TheFirstCauseStays) {
  EXPECT_OK(path_->latched());
  path_->Latch(absl::InternalError("the first"));
  path_->Latch(absl::InternalError("the second"));
  ExpectLatched(absl::InternalError("the first"));
}

TEST_F(WritePathTest, EndsWhereSequencesDo) {
  Start(kMaxSequence - 2);
  ASSERT_OK(Write(Puts({"a"})));
  const auto statuses = Queued({Writing(Puts({"b"})), Writing(Puts({"c"}))});
  EXPECT_THAT(statuses, Each(statuses[0]));
  EXPECT_EQ(statuses[0].code(), absl::StatusCode::kInternal);
  EXPECT_THAT(std::string(statuses[0].message()), HasSubstr("used up"));
  EXPECT_EQ(visible(), kMaxSequence - 1);
  EXPECT_THAT(OrdinalsIn(kFirstLog), ElementsAre(kMaxSequence - 1));
  ExpectLatched(statuses[0]);
  EXPECT_OK(path_->RunExclusive(
      [&] { return path_->CloseLogs([](const LogWriter&) {}); }));
}

TEST_F(WritePathTest, TheLastSequenceIsOneToUse) {
  Start(kMaxSequence - 1);
  ASSERT_OK(Write(Puts({"a"})));
  EXPECT_EQ(visible(), kMaxSequence);
}

// --- Exclusive leaders ------------------------------------------------------

TEST_F(WritePathTest, AnExclusiveLeaderMeetsNoWriter) {
  std::vector<SequenceNumber> seen;
  const Call look = [&] {
    return path_->RunExclusive([&] {
      EXPECT_EQ(visible(), path_->last_sequence()) << "a write is under way";
      EXPECT_EQ(path_->memtable()->entries(), visible());
      seen.push_back(visible());
      return absl::OkStatus();
    });
  };
  const auto statuses =
      Queued({Writing(Puts({"a"})), Writing(Puts({"b"})), look, look,
              Writing(Puts({"c"})), look, Writing(Puts({"d"}))});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  EXPECT_THAT(seen, ElementsAre(2, 2, 3)) << "nor does one overtake it";
  EXPECT_EQ(appends(), 3u);
}

TEST_F(WritePathTest, WhatAnExclusiveActionReturnsIsNotLatched) {
  EXPECT_TRUE(absl::IsAborted(
      path_->RunExclusive([] { return absl::AbortedError("mine"); })));
  EXPECT_EQ(path_->RunExclusive([]() -> absl::Status { throw 7; }).code(),
            absl::StatusCode::kInternal);
  EXPECT_EQ(
      path_->RunExclusive([]() -> absl::Status { throw std::bad_alloc(); })
          .code(),
      absl::StatusCode::kResourceExhausted);
  EXPECT_OK(Write(Puts({"a"})));
}

// --- Several logs -----------------------------------------------------------

TEST_F(WritePathTest, AfterASwitchWritesGoToTheNewLogAndMemtable) {
  ASSERT_OK(Write(Puts({"a"})));
  const Ref<Memtable> first = path_->memtable();
  SwitchTo(8);
  ASSERT_OK(Write(Puts({"b"})));
  EXPECT_THAT(OrdinalsIn(7), ElementsAre(1));
  EXPECT_THAT(OrdinalsIn(8), ElementsAre(2));
  EXPECT_EQ(first->entries(), 1u);
  EXPECT_EQ(path_->memtable()->log_number(), 8u);
  EXPECT_EQ(path_->memtable()->entries(), 1u);
}

TEST_F(WritePathTest, ASyncTakesOlderLogsAlongOldestFirst) {
  for (const uint64_t next : {8, 9}) {
    ASSERT_OK(Write(Puts({"a"})));
    SwitchTo(next);
  }
  ASSERT_OK(Write(Puts({"b"})));
  size_t begin = disk_->operation_count();
  ASSERT_OK(Write(Puts({"c"}), true));
  EXPECT_THAT(SyncsSince(begin), ElementsAre("/db/000007.log", "/db/000008.log",
                                             "/db/000009.log"));
  begin = disk_->operation_count();
  ASSERT_OK(Write(Puts({"d"}), true));
  EXPECT_THAT(SyncsSince(begin), ElementsAre("/db/000009.log"))
      << "what is durable is not synced again";
  begin = disk_->operation_count();
  ASSERT_OK(SyncLogs());
  EXPECT_THAT(SyncsSince(begin), IsEmpty());
}

TEST_F(WritePathTest, ANewerLogIsNotSyncedPastAnOlderOneThatFailed) {
  ASSERT_OK(Write(Puts({"a"})));
  SwitchTo(8);
  ASSERT_OK(Write(Puts({"b"})));
  SwitchTo(9);
  files_.Arm({.op = FileOp::kSync, .path_contains = "000008"});
  const size_t begin = disk_->operation_count();
  const absl::Status status = Write(Puts({"c"}), true);
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_EQ(DetailOf(status)->file, "/db/000008.log");
  EXPECT_THAT(SyncsSince(begin), ElementsAre("/db/000007.log"));
  EXPECT_EQ(visible(), 2u);
  ExpectLatched(status);
}

TEST_F(WritePathTest, AReleasedLogIsNotSynced) {
  for (const uint64_t next : {8, 9}) {
    ASSERT_OK(Write(Puts({"a"})));
    SwitchTo(next);
  }
  path_->ReleaseLogsBelow(8);
  const size_t begin = disk_->operation_count();
  ASSERT_OK(Write(Puts({"b"}), true));
  EXPECT_THAT(SyncsSince(begin),
              ElementsAre("/db/000008.log", "/db/000009.log"));
}

// Closing a log whose file was removed frees its pages: no writer waits for it.
TEST_F(WritePathTest, WritersLeaveReleasedLogsToBeClosed) {
  constexpr auto kClose = MemoryOperation::Kind::kClose;
  ASSERT_OK(Write(Puts({"a"})));
  SwitchTo(8);
  path_->ReleaseLogsBelow(8);
  const size_t begin = disk_->operation_count();
  ASSERT_OK(Write(Puts({"b"}), true));
  SwitchTo(9);
  ASSERT_OK(SyncLogs());
  EXPECT_THAT(PathsSince(begin, kClose), IsEmpty());
  path_->CloseReleasedLogs();
  EXPECT_THAT(PathsSince(begin, kClose), ElementsAre("/db/000007.log"));
}

TEST_F(WritePathTest, ALogThatWasReleasedBeforeTheSwitchIsClosedByIt) {
  ASSERT_OK(Write(Puts({"a"})));
  path_->ReleaseLogsBelow(8);
  const size_t begin = disk_->operation_count();
  SwitchTo(8);
  EXPECT_THAT(PathsSince(begin, MemoryOperation::Kind::kClose),
              ElementsAre("/db/000007.log"));
}

TEST_F(WritePathTest, CountsTheBytesOfLogsThatAreNeeded) {
  const uint64_t empty = path_->wal_bytes();
  ASSERT_OK(Write(PutOf("a", 1000)));
  const uint64_t first = path_->wal_bytes();
  EXPECT_GT(first, empty + 1000);
  SwitchTo(8);
  EXPECT_GE(path_->wal_bytes(), first);
  ASSERT_OK(Write(PutOf("b", 500)));
  path_->ReleaseLogsBelow(8);
  EXPECT_GT(path_->wal_bytes(), 500u);
  EXPECT_LT(path_->wal_bytes(), 1000u);
  // A flush may be done before the writer has gone on.
  path_->ReleaseLogsBelow(9);
  SwitchTo(9);
  EXPECT_LT(path_->wal_bytes(), 500u);
}

TEST_F(WritePathTest, TheLogInUseIsNeverReleased) {
  path_->ReleaseLogsBelow(100);
  ASSERT_OK(Write(Puts({"a"}), true));
  EXPECT_EQ(syncs(), 1u);
}

TEST_F(WritePathTest, RecordsSayHowFarOlderLogsAreDurable) {
  ASSERT_OK(Write(Puts({"a"}), true));
  const SyncMark durable{kFirstLog, ReadLog(kFirstLog).end.offset - kMarkBytes};
  ASSERT_OK(Write(Puts({"b"})));
  SwitchTo(8);
  ASSERT_OK(Write(Puts({"c"})));
  EXPECT_EQ(ReadLog(8).mark, durable);
  const SyncMark synced{8, ReadLog(8).end.offset};
  ASSERT_OK(SyncLogs());
  EXPECT_EQ(ReadLog(8).mark, synced);
}

TEST_F(WritePathTest, SyncLogsLatchesAFailure) {
  ASSERT_OK(Write(Puts({"a"})));
  files_.Arm({.op = FileOp::kSync});
  const absl::Status status = SyncLogs();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  ExpectLatched(status);
}

// --- The end ----------------------------------------------------------------

TEST_F(WritePathTest, CloseEndsEveryLogWithTheBytesItReports) {
  for (const uint64_t next : {8, 9}) {
    ASSERT_OK(Write(Puts({"a"})));
    SwitchTo(next);
  }
  ASSERT_OK(disk_->SyncDirectory(kDirectory));
  ASSERT_OK(disk_->SyncDirectory("/"));
  std::vector<uint64_t> visited;
  ASSERT_OK(path_->RunExclusive([&] {
    return path_->CloseLogs([&](const LogWriter& log) {
      const uint64_t number = log.header().number;
      visited.push_back(number);
      const ReadResult read = ReadLog(number);
      EXPECT_EQ(read.end.kind, LogReader::End::Kind::kClean);
      EXPECT_EQ(read.end.offset, log.size());
      EXPECT_EQ(read.chain_hash, log.chain_hash());
    });
  }));
  EXPECT_THAT(visited, ElementsAre(7, 8, 9));
  const auto image = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
  for (const uint64_t number : visited) {
    const std::string file = WalFileName(kDirectory, number);
    EXPECT_EQ(*image->GetBytes(file), *disk_->GetBytes(file));
  }
}

TEST_F(WritePathTest, AfterCloseEverythingIsCancelled) {
  const auto close = [this] {
    return path_->RunExclusive(
        [this] { return path_->CloseLogs([](const LogWriter&) {}); });
  };
  const auto statuses = Queued({close, Writing(Puts({"a"}))});
  EXPECT_OK(statuses[0]);
  EXPECT_TRUE(absl::IsCancelled(statuses[1]));
  EXPECT_TRUE(absl::IsCancelled(Write(Puts({"b"}))));
  EXPECT_TRUE(absl::IsCancelled(close()));
  EXPECT_EQ(appends(), 0u);
}

TEST_F(WritePathTest, CloseStopsAtTheFirstLogThatFails) {
  ASSERT_OK(Write(Puts({"a"})));
  SwitchTo(8);
  ASSERT_OK(Write(Puts({"b"})));
  SwitchTo(9);
  files_.Arm({.op = FileOp::kSync, .path_contains = "000008"});
  std::vector<uint64_t> visited;
  const absl::Status status = path_->RunExclusive([&] {
    return path_->CloseLogs(
        [&](const LogWriter& log) { visited.push_back(log.header().number); });
  });
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_THAT(visited, ElementsAre(7)) << "the manifest must not vouch for 8";
}

// --- Room -------------------------------------------------------------------

TEST_F(WritePathTest, AFullMemtableAsksForRoomBeforeTheWrite) {
  Start(0, 256 * kKiB);
  make_room_ = [this] {
    SwitchTo(8);
    return absl::OkStatus();
  };
  uint64_t writes = 0;
  while (path_->memtable()->memory_bytes() < 256 * kKiB) {
    ASSERT_OK(Write(PutOf(absl::StrCat(++writes), 10 * kKiB)));
    ASSERT_LT(writes, 100u);
  }
  EXPECT_EQ(made_room_, 0);
  ASSERT_OK(Write(Puts({"into the next"})));
  EXPECT_EQ(made_room_, 1);
  EXPECT_THAT(OrdinalsIn(8), ElementsAre(writes + 1));
  ASSERT_OK(Write(Puts({"there is room"})));
  EXPECT_EQ(made_room_, 1);
}

TEST_F(WritePathTest, NeedRoomAsksOnce) {
  ASSERT_OK(Write(Puts({"a"})));
  path_->NeedRoom();
  path_->NeedRoom();
  EXPECT_EQ(made_room_, 0) << "it is the next leader who asks";
  ASSERT_OK(Write(Puts({"b"})));
  ASSERT_OK(Write(Puts({"c"})));
  EXPECT_EQ(made_room_, 1);
}

TEST_F(WritePathTest, NoRoomIsTheLeadersErrorOnly) {
  path_->NeedRoom();
  make_room_ = [] { return absl::CancelledError("no room"); };
  const auto statuses =
      Queued({Writing(Puts({"a"})), Writing(Puts({"b"}), true)});
  EXPECT_EQ(statuses[0], absl::CancelledError("no room"));
  EXPECT_OK(statuses[1]) << "it asked no more: the hint was taken";
  EXPECT_OK(path_->latched());
  EXPECT_THAT(OrdinalsIn(kFirstLog), ElementsAre(1, 2)) << "2 is a sync mark";
  EXPECT_EQ(visible(), 1u) << "who found no room took no sequence";
}

TEST_F(WritePathTest, WhileTheMemtableIsFullEveryLeaderAsks) {
  Start(0, 1);
  make_room_ = [] { return absl::CancelledError("no room"); };
  for (int i = 1; i <= 3; ++i) {
    EXPECT_TRUE(absl::IsCancelled(Write(Puts({"a"}))));
    EXPECT_EQ(made_room_, i);
  }
  EXPECT_EQ(appends(), 0u);
}

TEST_F(WritePathTest, AnOwnerThatThrowsHoldsNobodyUp) {
  path_->NeedRoom();
  make_room_ = []() -> absl::Status { throw std::runtime_error("mine"); };
  const auto statuses = Queued({Writing(Puts({"a"})), Writing(Puts({"b"}))});
  EXPECT_EQ(statuses[0].code(), absl::StatusCode::kInternal);
  EXPECT_OK(statuses[1]);
}

TEST_F(WritePathTest, ALatchedPathAsksForNoRoom) {
  path_->Latch(absl::InternalError("cause"));
  path_->NeedRoom();
  EXPECT_TRUE(absl::IsFailedPrecondition(Write(Puts({"a"}))));
  EXPECT_EQ(made_room_, 0);
}

// --- Features ---------------------------------------------------------------

TEST_F(WritePathTest, AFeatureIsNamedOnceBeforeTheFirstRecordThatNeedsIt) {
  std::vector<Features> named;
  name_features_ = [&](Features features) {
    named.push_back(features);
    EXPECT_THAT(OrdinalsIn(kFirstLog), ElementsAre(1)) << "the log is later";
    return absl::OkStatus();
  };
  features_ = kMergeOperators;
  Start();
  const WriteBatch batch = Puts({"a"});
  ASSERT_OK(Write(batch));
  WriteRequest request = RequestOf(batch);
  EXPECT_THAT(named, IsEmpty());
  request.features = kMergeOperators | kRangeDeletes;
  ASSERT_OK(Write(request));
  ASSERT_OK(Write(request));
  EXPECT_THAT(named, ElementsAre(kRangeDeletes))
      << "the manifest had named the other one";
  EXPECT_EQ(visible(), 3u);
}

TEST_F(WritePathTest, AWriteThatNeedsANewFeatureJoinsNoGroup) {
  int calls = 0;
  name_features_ = [&](Features) {
    ++calls;
    return absl::OkStatus();
  };
  Start();
  const WriteBatch batch = Puts({"a"});
  const Call special = [&] {
    WriteRequest request = RequestOf(batch);
    request.features = kRangeDeletes;
    return Write(request);
  };
  EXPECT_THAT(Queued({Writing(batch), special, special, Writing(batch)}),
              Each(absl::OkStatus()));
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(appends(), 2u) << "the second one leads the others";
  EXPECT_EQ(visible(), 4u);
}

TEST_F(WritePathTest, AFeatureThatCannotBeNamedIsNotUsed) {
  name_features_ = [](Features) { return absl::InternalError("no manifest"); };
  Start();
  const WriteBatch batch = Puts({"a"});
  WriteRequest request = RequestOf(batch);
  request.features = kColumnFamilies;
  const absl::Status status = Write(request);
  EXPECT_EQ(status, absl::InternalError("no manifest"));
  EXPECT_EQ(appends(), 0u);
  ExpectLatched(status);
}

}  // namespace
}  // namespace lissom::write_path_test
