// The scheduler: what runs beside what, what happens after failures, and how
// requests for ranges come to an end. Which tables a rule picks is said in
// rules_test.
#include "db/compaction/compaction_scheduler.h"

#include <cerrno>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"
#include "util/error.h"

namespace lissom::compaction_scheduler_test {
namespace {

using testing::ParseShape;
using VersionPtr = CompactionScheduler::VersionPtr;
using Conditions = CompactionScheduler::Conditions;

ColumnFamilyOptions SmallOptions() {
  ColumnFamilyOptions options;
  options.compression = {Compression::None()};
  options.filter_policy = FilterPolicy::None();
  options.target_file_size_base = uint64_t{2} << 20;
  options.max_bytes_for_level_base = uint64_t{10} << 20;
  return options;
}

Conditions At(double seconds) {
  return {.now = absl::Seconds(seconds), .oldest_snapshot = kMaxSequence};
}

class Scheduler : public ::testing::Test {
 protected:
  std::string Next(const VersionPtr& version, double seconds = 0) {
    EXPECT_EQ(scheduler_.HasWork(version, At(seconds)), Trial(version, seconds))
        << "it said otherwise";
    std::optional<CompactionPlan> plan = scheduler_.Next(version, At(seconds));
    if (!plan.has_value()) return "nothing";
    plans_.push_back(*std::move(plan));
    return DebugString(plans_.back());
  }
  void Finish(size_t index, const absl::Status& status,
              const VersionPtr& version, double seconds = 0) {
    scheduler_.Finished(plans_.at(index), status, version, At(seconds));
  }
  std::shared_ptr<const ManualCompaction> Ask(std::optional<std::string> begin,
                                              std::optional<std::string> end,
                                              const VersionPtr& version,
                                              bool rewrite = false) {
    return scheduler_.AddManual({.begin = std::move(begin),
                                 .end = std::move(end),
                                 .rewrite_last_level = rewrite},
                                version);
  }

  ColumnFamilyOptions options_ = SmallOptions();
  CompactionScheduler scheduler_{options_};
  std::vector<CompactionPlan> plans_;  // All that were given.

 private:
  // What Next would say, of a copy.
  bool Trial(const VersionPtr& version, double seconds) const {
    CompactionScheduler copy = scheduler_;
    return copy.HasWork(version, At(seconds));
  }
};

const char* const kDue =
    "L0: 4[a-d] 3[a-d] 2[a-d] 1[a-d]\n"
    "L5: 11[i-l]:5M 12[m-p]:10M\nL6: 13[a-h]:20M 14[i-l]:20M 15[m-p]:20M";

// --- Side by side -----------------------------------------------------------

TEST_F(Scheduler, GivesPlansUntilNoneCanRunBesideTheOthers) {
  const VersionPtr version = ParseShape(kDue);
  EXPECT_EQ(Next(version), "compact 12 L5 + 15 L6 -> L6");
  EXPECT_EQ(Next(version), "compact 4 3 2 1 L0 -> L5");
  EXPECT_EQ(Next(version), "nothing");
  EXPECT_EQ(scheduler_.running(), 2);
  EXPECT_NE(plans_[0].id, plans_[1].id);
}

TEST_F(Scheduler, WhatHasEndedMayBePickedAgain) {
  const VersionPtr version = ParseShape(kDue);
  Next(version);
  Next(version);
  Finish(0, absl::CancelledError(), version);
  EXPECT_EQ(scheduler_.running(), 1);
  EXPECT_EQ(Next(version), DebugString(plans_[0]));
}

TEST_F(Scheduler, ForgetsAPlanOnlyOnce) {
  const VersionPtr version = ParseShape(kDue);
  Next(version);
  Finish(0, absl::OkStatus(), version);
  EXPECT_EQ(scheduler_.running(), 0);
}

TEST_F(Scheduler, RemovesWhatRangeDeletesHideBeforeItMergesAnything) {
  const VersionPtr version = ParseShape(
      "L0: 9[a-n) 4[a-d] 3[a-d] 2[a-d] 1[a-d]\nL6: 5[i-l]:20M 6[m-p]:20M");
  Conditions conditions = At(0);
  conditions.snapshots = {99};
  std::optional<CompactionPlan> plan = scheduler_.Next(version, conditions);
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(DebugString(*plan), "remove 4 3 2 1 L0");
  EXPECT_TRUE(scheduler_.HasWork(version, conditions));
  plan = scheduler_.Next(version, conditions);
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(DebugString(*plan), "remove 5 L6");
}

TEST_F(Scheduler, SaysWhenHiddenTablesMayGo) {
  const VersionPtr version = ParseShape("L0: 9[a-n)\nL6: 5[i-l]:20M");
  Conditions conditions = At(0);
  conditions.snapshots = {55, 99};
  EXPECT_FALSE(scheduler_.HasWork(version, conditions));
  EXPECT_EQ(WhenToPickAgain(*version, options_, conditions).snapshot, 99u);
}

// --- Failures ---------------------------------------------------------------

TEST_F(Scheduler, WaitsLongerAfterEachFailureInARow) {
  const VersionPtr version = ParseShape(kDue);
  double now = 100;
  for (const int seconds : {1, 2, 4, 8, 16, 32, 64, 128, 256, 256, 256}) {
    ASSERT_NE(Next(version, now), "nothing");
    Finish(plans_.size() - 1, absl::InternalError("disk"), version, now);
    EXPECT_EQ(scheduler_.RetryAt(), absl::Seconds(now + seconds));
    EXPECT_EQ(Next(version, now + seconds - 0.001), "nothing");
    now += seconds;
  }
  ASSERT_NE(Next(version, now), "nothing");
  Finish(plans_.size() - 1, absl::OkStatus(), version, now);
  EXPECT_EQ(scheduler_.RetryAt(), std::nullopt);
  EXPECT_OK(scheduler_.error());
  ASSERT_NE(Next(version, now), "nothing");
  Finish(plans_.size() - 1, absl::InternalError("disk"), version, now);
  EXPECT_EQ(scheduler_.RetryAt(), absl::Seconds(now + 1));
}

TEST_F(Scheduler, SaysWhatFailedAndThatItWasAJob) {
  const VersionPtr version = ParseShape(kDue);
  Next(version);
  Finish(0, ErrnoError(EIO, "write", "/db/000077.sst"), version);
  EXPECT_EQ(scheduler_.error().code(), absl::StatusCode::kInternal);
  const auto detail = DetailOf(scheduler_.error());
  ASSERT_TRUE(detail.has_value());
  EXPECT_EQ(detail->severity, Severity::kJob);
  EXPECT_EQ(detail->file, "/db/000077.sst");
}

TEST_F(Scheduler, CancellationIsNoFailure) {
  const VersionPtr version = ParseShape(kDue);
  Next(version);
  Finish(0, absl::CancelledError(), version);
  EXPECT_OK(scheduler_.error());
  EXPECT_EQ(scheduler_.RetryAt(), std::nullopt);
}

// Else a plan that always fails would be tried again at once whenever one
// beside it succeeds.
TEST_F(Scheduler, WhatBeganBeforeAFailureDoesNotMakeItForgotten) {
  const VersionPtr version = ParseShape(kDue);
  Next(version);
  Next(version);
  Finish(0, absl::InternalError("disk"), version, 10);
  Finish(1, absl::OkStatus(), version, 10);
  EXPECT_EQ(scheduler_.error().code(), absl::StatusCode::kInternal);
  EXPECT_EQ(scheduler_.RetryAt(), absl::Seconds(11));
}

TEST_F(Scheduler, PutsADamagedTableAsideInsteadOfWaiting) {
  const VersionPtr version = ParseShape(kDue);
  ASSERT_EQ(Next(version), "compact 12 L5 + 15 L6 -> L6");
  Finish(0, CorruptionError("/db/000015.sst", 7, "bad block"), version);
  EXPECT_EQ(scheduler_.RetryAt(), std::nullopt);
  EXPECT_EQ(scheduler_.error().code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(Next(version), "compact 11 L5 + 14 L6 -> L6");
  // A plan gets the numbers of all files in quarantine.
  EXPECT_EQ(plans_.back().damaged_blob_files, std::vector<uint64_t>{15});
  EXPECT_EQ(Next(version), "compact 4 3 2 1 L0 -> L5");
  EXPECT_EQ(Next(version), "nothing");
}

TEST_F(Scheduler, WaitsIfTheSameDamageComesTwiceOrIsOfNoTable) {
  const VersionPtr version = ParseShape(kDue);
  Next(version);
  Finish(0, CorruptionError("/db/000015.sst", 7, "bad block"), version);
  Next(version);
  Finish(1, CorruptionError("/db/000015.sst", 7, "bad block"), version);
  EXPECT_EQ(scheduler_.RetryAt(), absl::Seconds(1));
  Next(version, 1);
  Finish(2, CorruptionError("/db/000015.log", 7, "bad record"), version, 1);
  EXPECT_EQ(scheduler_.RetryAt(), absl::Seconds(3));
}

// --- Space ------------------------------------------------------------------

Conditions Holding(uint64_t mebibytes, double seconds = 0) {
  Conditions conditions = At(seconds);
  conditions.space.target_budget = conditions.space.max_budget = mebibytes
                                                                 << 20;
  return conditions;
}

TEST_F(Scheduler, PlansShareTheSpaceThereIs) {
  const VersionPtr version = ParseShape(kDue);
  // Tables 12 and 15 need 30 MiB, level 0 needs 4.
  auto first = scheduler_.Next(version, Holding(32));
  ASSERT_TRUE(first.has_value());
  EXPECT_EQ(first->budget, uint64_t{30} << 20);
  auto second = scheduler_.Next(version, Holding(32));
  ASSERT_TRUE(second.has_value());
  EXPECT_EQ(DebugString(*second), "compact 2 1 L0 -> L5");
  EXPECT_EQ(scheduler_.Next(version, Holding(32)), std::nullopt);
}

TEST_F(Scheduler, WaitsForRunningPlansBeforeItSaysThatThereIsNoSpace) {
  const VersionPtr version = ParseShape(kDue);
  const auto first = scheduler_.Next(version, Holding(30));
  ASSERT_TRUE(first.has_value());
  EXPECT_TRUE(scheduler_.HasWork(version, Holding(30)));
  EXPECT_EQ(scheduler_.Next(version, Holding(30)), std::nullopt);
  EXPECT_FALSE(scheduler_.HasWork(version, Holding(30)));
  EXPECT_OK(scheduler_.error());
  scheduler_.Finished(*first, absl::CancelledError(), version, Holding(30));
  EXPECT_TRUE(scheduler_.HasWork(version, Holding(30)));
}

TEST_F(Scheduler, WaitsForPlansOfOtherFamiliesToo) {
  const VersionPtr version = ParseShape(kDue);
  Conditions conditions = Holding(30);
  conditions.running = 1;
  conditions.running_budget = uint64_t{30} << 20;
  EXPECT_TRUE(scheduler_.HasWork(version, conditions));
  EXPECT_EQ(scheduler_.Next(version, conditions), std::nullopt);
  EXPECT_EQ(scheduler_.failures(), 0u);
  EXPECT_OK(scheduler_.error());
  EXPECT_TRUE(scheduler_.waits_for_space());
  EXPECT_FALSE(scheduler_.HasWork(version, Holding(30)));
  scheduler_.NotePlanEnded();
  EXPECT_TRUE(scheduler_.HasWork(version, Holding(30)));
  EXPECT_TRUE(scheduler_.Next(version, Holding(30)).has_value());
}

TEST_F(Scheduler, RemovesHiddenTablesWhileItWaitsForSpace) {
  Conditions conditions = Holding(30);
  conditions.running = 1;
  conditions.running_budget = uint64_t{30} << 20;
  EXPECT_EQ(scheduler_.Next(ParseShape(kDue), conditions), std::nullopt);
  ASSERT_TRUE(scheduler_.waits_for_space());
  const VersionPtr version = ParseShape("L0: 50[a-z)\nL6: 13[a-h]:20M");
  conditions.snapshots = {kMaxSequence};
  EXPECT_TRUE(scheduler_.HasWork(version, conditions));
  const std::optional<CompactionPlan> plan =
      scheduler_.Next(version, conditions);
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(DebugString(*plan), "remove 13 L6");
  EXPECT_TRUE(scheduler_.waits_for_space());
  EXPECT_FALSE(scheduler_.HasWork(version, conditions))
      << "the plan is running";
}

TEST_F(Scheduler, ThatThereIsNoSpaceIsAFailureUntilSomethingChanges) {
  const VersionPtr version = ParseShape(kDue);
  double now = 0;
  for (const int seconds : {1, 2, 4, 8, 8, 8}) {
    EXPECT_TRUE(scheduler_.HasWork(version, Holding(0, now)));
    EXPECT_EQ(scheduler_.Next(version, Holding(0, now)), std::nullopt);
    EXPECT_FALSE(scheduler_.HasWork(version, Holding(0, now)));
    EXPECT_TRUE(absl::IsResourceExhausted(scheduler_.error()));
    EXPECT_EQ(DetailOf(scheduler_.error())->kind, ErrorKind::kNoSpace);
    EXPECT_EQ(scheduler_.RetryAt(), absl::Seconds(now + seconds));
    now += seconds;
  }
  EXPECT_EQ(scheduler_.Next(version, Holding(0, now)), std::nullopt);
  scheduler_.NoteSpace();
  EXPECT_TRUE(scheduler_.Next(version, Holding(100, now)).has_value());
}

TEST_F(Scheduler, TriesAgainSmallerWhereTheDiskDoesNotSayWhatItHas) {
  const VersionPtr version =
      ParseShape("L0: 4[a-z]:8M 3[a-z]:8M 2[a-z]:8M 1[a-z]:8M");
  EXPECT_EQ(Next(version), "compact 4 3 2 1 L0 -> L6");
  double now = 0;
  const absl::Status full = ErrnoError(ENOSPC, "write", "/db/000077.sst");
  for (const char* smaller :
       {"compact 2 1 L0 -> L6", "compact 1 L0 -> L6", "nothing"}) {
    Finish(plans_.size() - 1, full, version, now);
    now += 10;
    EXPECT_EQ(Next(version, now), smaller);
  }
  EXPECT_TRUE(absl::IsResourceExhausted(scheduler_.error()));
  now += 10;
  EXPECT_EQ(Next(version, now), "compact 4 3 2 1 L0 -> L6") << "from the start";
}

TEST_F(Scheduler, SmallTablesBecomeNoLargerThanATenthOfTheSpace) {
  options_.target_file_size_base = uint64_t{64} << 20;
  std::string shape = "L6:";
  for (int n = 10; n < 26; ++n)
    absl::StrAppend(&shape, " ", n, "[k", n, "a-k", n, "z]:1M");
  const VersionPtr version = ParseShape(shape);
  for (const bool is_requested : {false, true}) {
    CompactionScheduler scheduler(options_);
    if (is_requested) scheduler.AddManual({.begin = "a", .end = "z"}, version);
    const auto plan = scheduler.Next(version, Holding(20));
    ASSERT_TRUE(plan.has_value());
    EXPECT_EQ(plan->inputs.size(), 3u) << is_requested;
  }
}

TEST_F(Scheduler, SplitsAFlushedTableOfMoreThanATenthOfTheSpace) {
  options_.target_file_size_base = uint64_t{64} << 20;
  CompactionScheduler scheduler(options_);
  const VersionPtr version = ParseShape("L0: 1[a-z]:16M");
  EXPECT_FALSE(scheduler.HasWork(version, Holding(200)));
  const auto plan = scheduler.Next(version, Holding(48));
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(DebugString(*plan), "compact 1 L0 -> L6");
}

TEST_F(Scheduler, ARequestWithoutSpaceEndsAndSaysWhy) {
  const VersionPtr version = ParseShape("L5: 3[a-c]:1M\nL6: 1[a-d]:7M");
  const auto request = Ask("a", "z", version);
  EXPECT_TRUE(scheduler_.HasWork(version, Holding(7)));
  EXPECT_EQ(scheduler_.Next(version, Holding(7)), std::nullopt);
  EXPECT_TRUE(request->done());
  EXPECT_TRUE(absl::IsResourceExhausted(request->status()));
  EXPECT_FALSE(scheduler_.HasWork(version, Holding(7)));
  EXPECT_OK(scheduler_.error()) << "the caller was told";
}

TEST_F(Scheduler, ARequestTakesLevel0InPartsWhereSpaceIsShort) {
  const VersionPtr v1 = ParseShape("L0: 3[a-z]:8M 2[a-z]:8M 1[a-z]:8M");
  const auto request = Ask(std::nullopt, std::nullopt, v1);
  const auto first = scheduler_.Next(v1, Holding(16));
  ASSERT_TRUE(first.has_value());
  EXPECT_EQ(DebugString(*first), "compact 2 1 L0 -> L6");
  const VersionPtr v2 = ParseShape("L0: 3[a-z]:8M\nL6: 4[a-z]:1M");
  scheduler_.Finished(*first, absl::OkStatus(), v2, Holding(16));
  EXPECT_FALSE(request->done());
  const auto second = scheduler_.Next(v2, Holding(16));
  ASSERT_TRUE(second.has_value());
  EXPECT_EQ(DebugString(*second), "compact 3 L0 + 4 L6 -> L6");
  scheduler_.Finished(*second, absl::OkStatus(), ParseShape("L6: 5[a-z]:9M"),
                      Holding(16));
  EXPECT_TRUE(request->done());
  EXPECT_OK(request->status());
}

TEST_F(Scheduler, ARequestGoesOnSmallerWhereTheDiskDoesNotSayWhatItHas) {
  const VersionPtr version = ParseShape("L0: 3[a-z]:8M 2[a-z]:8M 1[a-z]:8M");
  const auto request = Ask(std::nullopt, std::nullopt, version);
  const absl::Status full = ErrnoError(ENOSPC, "write", "/db/000077.sst");
  EXPECT_EQ(Next(version), "compact 3 2 1 L0 -> L6");
  Finish(0, full, version);
  EXPECT_FALSE(request->done());
  EXPECT_EQ(Next(version), "compact 1 L0 -> L6");
  Finish(1, full, version);
  EXPECT_EQ(Next(version), "nothing");
  EXPECT_TRUE(request->done());
  EXPECT_TRUE(absl::IsResourceExhausted(request->status()));
}

// Level 0 must stay short while its way down is blocked.
TEST_F(Scheduler, Level0MergesWhereADamagedTableIsInItsWay) {
  const VersionPtr version =
      ParseShape("L0: 9[a-z] 8[a-z] 7[a-z] 6[a-z] 5[a-z] 4[a-z]\nL6: 1[a-z]");
  ASSERT_EQ(Next(version), "compact 9 8 7 6 5 4 L0 + 1 L6 -> L6");
  Finish(0, CorruptionError("/db/000001.sst", 7, "bad block"), version);
  EXPECT_EQ(Next(version), "merge 9 8 7 6 5 4 L0");
}

// --- Requests ---------------------------------------------------------------

TEST_F(Scheduler, ARequestForNothingIsDoneAtOnce) {
  EXPECT_TRUE(Ask("a", "z", ParseShape(""))->done());
  const VersionPtr version = ParseShape("L0: 9[p-r]\nL5: 3[a-c]\nL6: 1[a-d]");
  const auto request = Ask("e", "o", version);
  EXPECT_TRUE(request->done());
  EXPECT_OK(request->status());
  EXPECT_FALSE(scheduler_.HasWork(version, At(0)));
}

TEST_F(Scheduler, TakesARangeDownLevelByLevel) {
  const VersionPtr v1 = ParseShape(
      "L0: 9[a-k] 8[x-z]\nL4: 5[b-c] 6[y-z]\nL5: 3[a-d]:4M 4[x-z]:4M\n"
      "L6: 1[a-f]:200M 2[x-z]:100M");
  const auto request = Ask("b", "e", v1);
  EXPECT_EQ(Next(v1), "compact 9 L0 + 5 L4 -> L4");
  EXPECT_EQ(Next(v1), "nothing");
  const VersionPtr v2 = ParseShape(
      "L0: 8[x-z]\nL4: 10[a-k] 6[y-z]\nL5: 3[a-d]:4M 4[x-z]:4M\n"
      "L6: 1[a-f]:200M 2[x-z]:100M");
  Finish(0, absl::OkStatus(), v2);
  EXPECT_EQ(Next(v2), "compact 10 L4 + 3 L5 -> L5");
  const VersionPtr v3 = ParseShape(
      "L0: 8[x-z]\nL4: 6[y-z]\nL5: 11[a-k]:5M 4[x-z]:4M\n"
      "L6: 1[a-f]:200M 2[x-z]:100M");
  Finish(1, absl::OkStatus(), v3);
  EXPECT_FALSE(request->done());
  EXPECT_EQ(Next(v3), "compact 11 L5 + 1 L6 -> L6");
  const VersionPtr v4 = ParseShape(
      "L0: 8[x-z]\nL4: 6[y-z]\nL5: 4[x-z]:4M\nL6: 12[a-k]:205M 2[x-z]:100M");
  Finish(2, absl::OkStatus(), v4);
  EXPECT_TRUE(request->done());
  EXPECT_OK(request->status());
  EXPECT_EQ(Next(v4), "nothing");
}

TEST_F(Scheduler, GoesNoDeeperThanTheDataOfTheRange) {
  const VersionPtr version =
      ParseShape("L0: 9[a-c]\nL5: 3[a-d]:4M\nL6: 1[x-z]:60M");
  const auto request = Ask("a", "d", version);
  EXPECT_EQ(Next(version), "compact 9 L0 + 3 L5 -> L5");
  const VersionPtr after = ParseShape("L5: 10[a-d]:5M\nL6: 1[x-z]:60M");
  Finish(0, absl::OkStatus(), after);
  EXPECT_TRUE(request->done());
}

TEST_F(Scheduler, EmptiesLevel0OfARangeThatLiesNowhereElse) {
  const VersionPtr version = ParseShape("L0: 9[a-c] 8[b-d] 7[x-z]");
  const auto request = Ask(std::nullopt, "d", version);
  EXPECT_EQ(Next(version), "compact 9 8 L0 -> L6");
  Finish(0, absl::OkStatus(), ParseShape("L0: 7[x-z]\nL6: 10[a-d]"));
  EXPECT_TRUE(request->done());
}

TEST_F(Scheduler, RewritesTheLastLevelOnceIfAsked) {
  const VersionPtr v1 = ParseShape("L5: 9[c-d]\nL6: 1[a-b] 2[c-d] 3[e-f]:60M");
  const auto request = Ask("a", "e", v1, true);
  EXPECT_EQ(Next(v1), "compact 9 L5 + 2 L6 -> L6");
  // What the request has written itself is left alone.
  const VersionPtr v2 = ParseShape("L6: 1[a-b] 10[c-d] 3[e-f]:60M");
  Finish(0, absl::OkStatus(), v2);
  EXPECT_EQ(Next(v2), "rewrite 1 L6");
  EXPECT_EQ(Next(v2), "rewrite 3 L6");
  EXPECT_EQ(Next(v2), "nothing");
  Finish(1, absl::OkStatus(), ParseShape("L6: 11[a-b] 10[c-d] 3[e-f]:60M"));
  EXPECT_FALSE(request->done());
  Finish(2, absl::OkStatus(), ParseShape("L6: 11[a-b] 10[c-d] 12[e-f]:60M"));
  EXPECT_TRUE(request->done());
  EXPECT_EQ(Next(ParseShape("L6: 11[a-b] 10[c-d] 12[e-f]:60M")), "nothing");
}

TEST_F(Scheduler, RewritesNeighboursTogetherUpTo25Targets) {
  const VersionPtr version =
      ParseShape("L6: 1[a-b]:20M 2[c-d]:20M 3[e-f]:20M 4[g-h]:1M");
  Ask(std::nullopt, std::nullopt, version, true);
  EXPECT_EQ(Next(version), "rewrite 1 2 L6");
  EXPECT_EQ(Next(version), "rewrite 3 4 L6");
}

TEST_F(Scheduler, WaitsForTablesThatAreBusyAndHoldsThemForTheRequest) {
  const VersionPtr version = ParseShape(kDue);
  ASSERT_EQ(Next(version), "compact 12 L5 + 15 L6 -> L6");
  const auto request = Ask("m", "n", version);
  EXPECT_EQ(Next(version), "compact 4 3 2 1 L0 -> L5");
  EXPECT_EQ(Next(version), "nothing");
  // It failed, so the same would be picked again; the request comes first.
  Finish(0, absl::CancelledError(), version);
  EXPECT_EQ(Next(version), "compact 12 L5 + 15 L6 -> L6");
  EXPECT_EQ(plans_.back().reason, CompactionPlan::Reason::kManual);
  EXPECT_FALSE(request->done());
}

// Else plans that take its tables by turns could keep it waiting for ever.
TEST_F(Scheduler, KeepsAlsoTheTablesThatAreFree) {
  const VersionPtr version = ParseShape(
      "L4: 9[a-d]\nL5: 1[a-b]:15M 2[c-d]:15M\nL6: 3[a-b]:50M 4[c-d]:50M");
  ASSERT_EQ(Next(version), "compact 1 L5 + 3 L6 -> L6");
  ASSERT_EQ(Next(version), "compact 2 L5 + 4 L6 -> L6");
  Ask("a", "d", version);
  Finish(0, absl::CancelledError(), version);
  EXPECT_EQ(Next(version), "nothing");
  Finish(1, absl::CancelledError(), version);
  EXPECT_EQ(Next(version), "compact 9 L4 + 1 2 L5 -> L5");
}

TEST_F(Scheduler, WritesNothingBetweenTablesThatAreBecomingOne) {
  const VersionPtr before = ParseShape("L6: 1[a-b]:20M 3[e-f]:20M");
  Ask(std::nullopt, std::nullopt, before, true);
  ASSERT_EQ(Next(before), "rewrite 1 3 L6");
  const VersionPtr version =
      ParseShape("L5: 9[c-d]:20M\nL6: 1[a-b]:20M 3[e-f]:20M");
  EXPECT_EQ(Next(version), "nothing");
  Finish(0, absl::OkStatus(), version);
  EXPECT_EQ(Next(version), "move 9 L5 -> L6");
}

TEST_F(Scheduler, KeepsLevel0ForARequestThatWaitsForIt) {
  const VersionPtr v1 = ParseShape("L0: 4[a-d] 3[a-d] 2[a-d] 1[a-d]");
  ASSERT_EQ(Next(v1), "compact 4 3 2 1 L0 -> L6");
  const VersionPtr v2 = ParseShape(
      "L0: 9[a-d] 8[a-d] 7[a-d] 6[a-d] 5[a-d] 4[a-d] 3[a-d] 2[a-d] 1[a-d]");
  const auto request = Ask(std::nullopt, std::nullopt, v2);
  EXPECT_EQ(Next(v2), "nothing") << "not even a merge";
  const VersionPtr v3 =
      ParseShape("L0: 9[a-d] 8[a-d] 7[a-d] 6[a-d] 5[a-d]\nL6: 10[a-d]");
  Finish(0, absl::OkStatus(), v3);
  EXPECT_EQ(Next(v3), "compact 9 8 7 6 5 L0 + 10 L6 -> L6");
  EXPECT_FALSE(request->done());
}

TEST_F(Scheduler, EndsThoughFlushesGoOn) {
  const VersionPtr v1 = ParseShape("L0: 1[a-d]");
  const auto request = Ask(std::nullopt, std::nullopt, v1);
  ASSERT_EQ(Next(v1), "move 1 L0 -> L6");
  const VersionPtr v2 = ParseShape("L0: 2[a-d]\nL6: 1[a-d]");
  Finish(0, absl::OkStatus(), v2);
  EXPECT_TRUE(request->done());
  EXPECT_EQ(Next(v2), "nothing");
}

TEST_F(Scheduler, DoesNotChaseWhatArrivesBehindTheEndOfAStage) {
  const VersionPtr v1 = ParseShape("L5: 1[a-b]:1M\nL6: 9[a-z]:60M");
  const auto request = Ask(std::nullopt, std::nullopt, v1);
  ASSERT_EQ(Next(v1), "compact 1 L5 + 9 L6 -> L6");
  const VersionPtr v2 = ParseShape("L5: 2[c-d]:1M\nL6: 10[a-z]:61M");
  Finish(0, absl::OkStatus(), v2);
  EXPECT_TRUE(request->done());
}

TEST_F(Scheduler, TakesATableThatAnotherPlanHasExtendedBackwards) {
  const std::string last = "\nL6: 7[a-d]:45M 8[e-h]:45M";
  const VersionPtr v1 = ParseShape("L5: 1[a-b]:2M 2[e-f]:2M" + last);
  const auto request = Ask(std::nullopt, std::nullopt, v1);
  ASSERT_EQ(Next(v1), "compact 1 L5 + 7 L6 -> L6");
  // A new table of level 0 was merged with table 2.
  const VersionPtr v2 = ParseShape("L5: 9[a-f]:2M" + last);
  Finish(0, absl::OkStatus(), v2);
  EXPECT_FALSE(request->done());
  EXPECT_EQ(Next(v2), "compact 9 L5 + 7 8 L6 -> L6");
}

// The merged table might have only changes that are newer than the request.
TEST_F(Scheduler, APauseMergesNoNewTablesWithThoseThatARequestNeeds) {
  const std::string last = "\nL6: 1[a-z]:900M";
  options_.max_bytes_for_level_base = uint64_t{1} << 30;
  Ask(std::nullopt, std::nullopt, ParseShape("L0: 2[a-z]" + last));
  Conditions pause = At(0);
  pause.interrupts = true;
  const MaybePlan plan = scheduler_.Next(
      ParseShape("L0: 6[a-z] 5[a-z] 4[a-z] 3[a-z] 2[a-z]" + last), pause);
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(DebugString(*plan), "compact 6 5 4 3 2 L0 + 1 L6 -> L6");
}

// Without table 2, its tombstones would never meet the values in table 1.
TEST_F(Scheduler, ALaterRangeDeleteRemovesNoTableThatARequestNeeds) {
  const std::string tree = "L5: 2[c-d]!1\nL6: 1[a-z]:60M";
  Ask(std::nullopt, std::nullopt, ParseShape(tree));
  Conditions conditions = At(0);
  conditions.snapshots = {99};
  const MaybePlan plan =
      scheduler_.Next(ParseShape("L0: 9[b-f)\n" + tree), conditions);
  ASSERT_TRUE(plan.has_value());
  EXPECT_EQ(DebugString(*plan), "compact 2 L5 + 1 L6 -> L6");
}

TEST_F(Scheduler, TakesTombstonesDownToATableThatHasAppearedBelowThem) {
  const VersionPtr v1 = ParseShape("L5: 3[m-n]!1\nL6: 1[a-b]:60M 2[x-z]");
  const auto request = Ask("m", "n", v1, true);
  ASSERT_EQ(Next(v1), "rewrite 3 L5");
  const VersionPtr v2 = ParseShape("L5: 5[m-n]!1\nL6: 4[a-z]:61M");
  Finish(0, absl::OkStatus(), v2);
  EXPECT_EQ(Next(v2), "compact 5 L5 + 4 L6 -> L6");
}

TEST_F(Scheduler, MovesARowOfTablesButNoneOutsideTheRange) {
  const VersionPtr version =
      ParseShape("L5: 1[a-b] 2[c-d] 3[e-f] 4[g-h]\nL6: 9[c-c]:1M 10[i-z]:60M");
  const auto request = Ask("e", "i", version);
  EXPECT_EQ(Next(version), "move 3 4 L5 -> L6");
  Finish(0, absl::OkStatus(),
         ParseShape("L5: 1[a-b] 2[c-d]\nL6: 9[c-c]:1M 3[e-f] 4[g-h] "
                    "10[i-z]:60M"));
  EXPECT_TRUE(request->done());
}

TEST_F(Scheduler, TakesChunksOfALevelOneAfterTheOther) {
  const VersionPtr version = ParseShape(
      "L5: 1[a-b]:2M 2[e-f]:2M 3[i-j]:2M\n"
      "L6: 7[a-d]:30M 8[e-h]:30M 9[i-z]:40M");
  const auto request = Ask(std::nullopt, std::nullopt, version);
  EXPECT_EQ(Next(version), "compact 1 L5 + 7 L6 -> L6");
  EXPECT_EQ(Next(version), "compact 2 L5 + 8 L6 -> L6");
  Finish(0, absl::OkStatus(),
         ParseShape("L5: 2[e-f]:2M 3[i-j]:2M\n"
                    "L6: 10[a-d]:32M 8[e-h]:30M 9[i-z]:40M"));
  const VersionPtr after =
      ParseShape("L5: 3[i-j]:2M\nL6: 10[a-d]:32M 11[e-h]:32M 9[i-z]:40M");
  Finish(1, absl::OkStatus(), after);
  EXPECT_EQ(Next(after), "compact 3 L5 + 9 L6 -> L6");
  Finish(2, absl::OkStatus(),
         ParseShape("L6: 10[a-d]:32M 11[e-h]:32M 12[i-z]:42M"));
  EXPECT_TRUE(request->done());
}

TEST_F(Scheduler, ARequestDoesNotWaitForTheEndOfABackOff) {
  const VersionPtr version = ParseShape(kDue);
  Next(version);
  Finish(0, absl::InternalError("disk"), version);
  ASSERT_EQ(Next(version), "nothing");
  Ask("i", "l", version);
  EXPECT_EQ(Next(version), "compact 11 L5 + 14 L6 -> L6");
}

TEST_F(Scheduler, ARequestEndsWithTheFirstFailureOfItsPlans) {
  const VersionPtr version =
      ParseShape("L5: 1[a-b]:2M 2[e-f]:2M\nL6: 7[a-d]:45M 8[e-h]:45M");
  const auto request = Ask(std::nullopt, std::nullopt, version);
  ASSERT_EQ(Next(version), "compact 1 L5 + 7 L6 -> L6");
  ASSERT_EQ(Next(version), "compact 2 L5 + 8 L6 -> L6");
  Finish(0, absl::InternalError("disk"), version);
  EXPECT_TRUE(plans_[1].cancelled->load());
  EXPECT_FALSE(request->done());
  Finish(1, absl::CancelledError(), version);
  EXPECT_TRUE(request->done());
  EXPECT_EQ(request->status(), absl::InternalError("disk"));
  EXPECT_EQ(Next(version), "nothing");
}

TEST_F(Scheduler, ARequestThatNeedsADamagedTableEndsWithDataLoss) {
  const VersionPtr version = ParseShape(kDue);
  ASSERT_EQ(Next(version), "compact 12 L5 + 15 L6 -> L6");
  Finish(0, CorruptionError("/db/000015.sst", 7, "bad block"), version);
  const auto request = Ask("m", "n", version);
  EXPECT_TRUE(request->done());
  EXPECT_EQ(request->status().code(), absl::StatusCode::kDataLoss);
  EXPECT_FALSE(Ask("i", "j", version)->done());
}

TEST_F(Scheduler, CancelCallsThePlansOfARequestOff) {
  const VersionPtr version = ParseShape(kDue);
  const auto request = Ask("i", "j", version);
  ASSERT_EQ(Next(version), "compact 11 L5 + 14 L6 -> L6");
  const auto waiting = Ask("i", "j", version);
  scheduler_.Cancel(*waiting);
  EXPECT_TRUE(waiting->done());
  scheduler_.Cancel(*request);
  EXPECT_FALSE(request->done()) << "its plan still runs";
  EXPECT_TRUE(plans_[0].cancelled->load());
  Finish(0, absl::CancelledError(), version);
  EXPECT_TRUE(request->done());
  EXPECT_EQ(request->status().code(), absl::StatusCode::kCancelled);
  EXPECT_OK(scheduler_.error());
  scheduler_.Cancel(*request);
}

// A comparator may throw in the midst of Finished; Close and callers wait.
TEST_F(Scheduler, MovesARequestOnThatWasLeftBehind) {
  const auto request = Ask("a", "d", ParseShape("L5: 1[a-b]\nL6: 9[a-z]:60M"));
  const VersionPtr version = ParseShape("L6: 10[a-z]:61M");
  EXPECT_TRUE(scheduler_.HasWork(version, At(0)));
  EXPECT_EQ(Next(version), "nothing");
  EXPECT_TRUE(request->done());
  EXPECT_FALSE(scheduler_.HasWork(version, At(0)));
}

TEST_F(Scheduler, MovesOnARequestWhoseTableWasFoundDamagedMeanwhile) {
  const VersionPtr version = ParseShape(kDue);
  ASSERT_EQ(Next(version), "compact 12 L5 + 15 L6 -> L6");
  const auto request = Ask("m", "n", version);
  EXPECT_FALSE(request->done());
  Finish(0, CorruptionError("/db/000015.sst", 7, "bad block"), version);
  EXPECT_TRUE(request->done());
  EXPECT_EQ(request->status().code(), absl::StatusCode::kDataLoss);
}

// --- Divisions --------------------------------------------------------------

class Dividing : public Scheduler {
 protected:
  // Reads skip tombstones at "m".
  static VersionPtr Tree(const std::string& level0) {
    VersionPtr version =
        ParseShape(level0 + "\nL6: 1[a-k]:40M 2[l-n]:10K 3[o-z]:40M");
    for (const auto& table : version->level(0)) {
      if (table->skipped_tombstones() == 0) continue;
      for (int i = 0; i < 4; ++i) table->skip_samples().Offer("m");
    }
    return version;
  }
  Dividing() {
    options_.max_bytes_for_level_base = uint64_t{256} << 20;
    options_.level0_file_num_compaction_trigger = 8;
  }

  const VersionPtr wide_ = Tree("L0: 9[a-z]:100K!1^1M");
  const VersionPtr divided_ =
      Tree("L0: 12[o-z]@92-99 11[l-n]@91-98 10[a-k]@90-97");
};

TEST_F(Dividing, TakesTheMiddlePartDownNext) {
  ASSERT_EQ(Next(wide_), "divide 9 L0");
  Finish(0, absl::OkStatus(), divided_);
  EXPECT_EQ(Next(divided_), "compact 11 L0 + 2 L6 -> L6");
}

TEST_F(Dividing, IsRepeatedAfterAFailure) {
  ASSERT_EQ(Next(wide_), "divide 9 L0");
  Finish(0, absl::InternalError("disk"), wide_);
  EXPECT_EQ(Next(wide_, 1), "divide 9 L0");
}

TEST_F(Dividing, OfOnlyTheNewerTablesTakesNothingDown) {
  Conditions conditions = At(0);
  conditions.space.target_budget = 250 << 10;
  const std::optional<CompactionPlan> plan = scheduler_.Next(
      Tree("L0: 9[a-z]:100K!1^1M 8[a-z]:100K 7[a-z]:100K"), conditions);
  ASSERT_TRUE(plan.has_value());
  ASSERT_EQ(DebugString(*plan), "divide 9 8 L0");
  const VersionPtr after = Tree("L0: 12[o-z] 11[l-n] 10[a-k] 7[a-z]:100K");
  scheduler_.Finished(*plan, absl::OkStatus(), after, conditions);
  EXPECT_EQ(Next(after), "nothing");
}

TEST_F(Dividing, WithoutAMiddlePartTakesNoLaterTableDown) {
  ASSERT_EQ(Next(wide_), "divide 9 L0");
  Finish(0, absl::OkStatus(), Tree("L0: 12[o-z] 10[a-k]"));
  EXPECT_EQ(Next(Tree("L0: 20[l-n] 12[o-z] 10[a-k]")), "nothing");
}

TEST_F(Dividing, IsForgottenWhenAnotherPlanHasTakenItsParts) {
  ASSERT_EQ(Next(wide_), "divide 9 L0");
  Finish(0, absl::OkStatus(), divided_);
  Ask({}, {}, divided_);
  ASSERT_NE(Next(divided_), "nothing");
  Finish(1, absl::OkStatus(), Tree(""));
  EXPECT_EQ(Next(Tree("L0: 20[a-z]")), "nothing");
}

}  // namespace
}  // namespace lissom::compaction_scheduler_test
