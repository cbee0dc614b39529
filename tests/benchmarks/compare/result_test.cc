#include "benchmarks/compare/result.h"

#include <gtest/gtest.h>

#include <cmath>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "benchmarks/compare/merge.h"
#include "benchmarks/compare/summary.h"
#include "tests/support/expect_ok.h"

namespace lissom::bench::result_test {
namespace {

std::string Sampled() {
  std::ifstream file(LISSOM_TESTDATA "/result.json");
  return {std::istreambuf_iterator<char>(file), {}};
}

Result Example() {
  absl::StatusOr<Result> result = FromJson(Sampled());
  EXPECT_OK(result);
  return *std::move(result);
}

// Samples of both engines, round by round.
Cell CellOf(const std::vector<double>& ours, const std::vector<double>& theirs,
            const std::vector<bool>& busy) {
  Cell cell{.id = "x", .title = "X", .group = "read", .samples = {}};
  for (size_t i = 0; i < ours.size(); ++i) {
    cell.samples.push_back(
        {.engine = "lissom", .round = i, .value = ours[i], .operations = 10});
    cell.samples.push_back({.engine = "rocksdb",
                            .round = i,
                            .value = theirs[i],
                            .operations = 10,
                            .busy = busy[i]});
  }
  return cell;
}

TEST(Result, JsonComesBackAsItWas) {
  const Result example = Example();
  const std::string json = ToJson(example);
  const absl::StatusOr<Result> again = FromJson(json);
  ASSERT_OK(again);
  EXPECT_EQ(ToJson(*again), json);
  EXPECT_EQ(example.cells.size(), 11u);
  EXPECT_EQ(example.cells[1].samples[0].engine, "lissom");
  EXPECT_EQ(example.machine.cores, 2u);
  EXPECT_EQ(example.engines[1].settings[0].name, "cache");
}

TEST(Result, NumbersThatJsonCannotSayAreZero) {
  Result result;
  result.seconds = std::nan("");
  EXPECT_EQ(FromJson(ToJson(result))->seconds, 0);
}

TEST(Result, BytesThatAreNoTextDoNotLoseTheMeasurement) {
  Result result;
  result.machine.cpu = "\xff\xfe";
  EXPECT_OK(FromJson(ToJson(result)));
}

TEST(Result, WhatIsWrongWithAFileIsNamed) {
  struct Row {
    std::string from;  // Replaced in the example by `to`.
    std::string to;
    std::string message;
  };
  const Row rows[] = {
      {"{\"program\"", "\"program\"", "this is not JSON"},
      {"lissom_compare\"", "lissom_bench\"",
       "this is not a result of lissom_compare"},
      {"\"schema\":1", "\"schema\":2",
       "this has another schema; this program reads schema 1"},
      {"\"schema\":1", "\"schema\":\"1\"",
       "this has another schema; this program reads schema 1"},
      {"\"mode\":", "\"made\":", "result.mode is missing"},
      {"\"seconds\":181.5", "\"seconds\":\"long\"",
       "result.seconds is not a number"},
      {"\"read_keys\":1000000", "\"read_keys\":-1",
       "result.read_keys is not a whole number"},
      {"\"cores\":2", "\"cores\":2.5",
       "result.machine.cores is not a whole number"},
      {"\"cpu\":\"Example", "\"CPU\":\"Example",
       "result.machine.cpu is missing"},
      {"\"checks_on\":false", "\"checks_on\":0",
       "result.checks_on is not true or false"},
      {"\"round\":0", "\"raund\":0",
       "result.cells[0].samples[0].round is missing"},
      {"\"samples\":[", "\"samples\":{}, \"x\":[",
       "result.cells[0].samples is not an array"},
      {"\"machine\":{", "\"machine\":[], \"x\":{",
       "result.machine is not an object"},
      {"\"lissom_commit\":\"0123abc\"", "\"lissom_commit\":7",
       "result.lissom_commit is not a string"},
  };
  for (const Row& row : rows) {
    std::string text = Sampled();
    const size_t at = text.find(row.from);
    ASSERT_NE(at, std::string::npos) << row.from;
    text.replace(at, row.from.size(), row.to);
    EXPECT_EQ(FromJson(text).status(), absl::InvalidArgumentError(row.message));
  }
  EXPECT_EQ(FromJson("").status().message(), "this is not JSON");
  EXPECT_EQ(FromJson("[]").status().message(),
            "this is not a result of lissom_compare");
}

TEST(Result, RatiosAreTakenWithinARound) {
  const Cell cell = CellOf({10, 40, 90}, {10, 20, 30}, {false, false, false});
  const Spread ratio = RatiosOf(cell, "lissom", "rocksdb");
  EXPECT_EQ(ratio.count, 3u);
  EXPECT_EQ(ratio.least, 1);
  EXPECT_EQ(ratio.median, 2);
  EXPECT_EQ(ratio.most, 3);
  EXPECT_EQ(RatiosOf(cell, "lissom", "leveldb").count, 0u);
}

TEST(Result, ABusySampleTakesItsPairWithIt) {
  const Cell cell = CellOf({10, 40, 90}, {10, 20, 30}, {false, false, true});
  EXPECT_EQ(RatiosOf(cell, "lissom", "rocksdb").most, 2);
  EXPECT_EQ(ValuesOf(cell, "rocksdb").count, 2u);
  EXPECT_EQ(ValuesOf(cell, "lissom").count, 3u);
  EXPECT_FALSE(IsDisturbed(cell, "rocksdb"));
}

TEST(Result, WhereAllWereBusyAllCountAndTheCellIsMarked) {
  const Cell cell = CellOf({10, 40}, {10, 20}, {true, true});
  EXPECT_TRUE(IsDisturbed(cell, "rocksdb"));
  EXPECT_FALSE(IsDisturbed(cell, "lissom"));
  EXPECT_FALSE(IsDisturbed(cell, "leveldb"));
  EXPECT_EQ(RatiosOf(cell, "lissom", "rocksdb").count, 2u);
  EXPECT_EQ(ValuesOf(cell, "rocksdb").count, 2u);
  EXPECT_TRUE(RatioRows({&cell}, "rocksdb")[0].disturbed);
}

TEST(Result, ProcessorTimeIsCountedByOperation) {
  Cell cell = CellOf({10}, {10}, {false});
  cell.samples[0].cpu_seconds = 0.00005;
  EXPECT_DOUBLE_EQ(CpuOf(cell, "lissom").median, 5);
}

TEST(Result, SlicesThrownAwayAreCounted) {
  const Result example = Example();
  EXPECT_EQ(SlicesThrownAway(example), 10u);
  EXPECT_EQ(Slices(example), 114u);
}

TEST(Summary, OursStandsFirstAndVariantsAreNoPeers) {
  EXPECT_EQ(EnginesIn(Example()),
            (std::vector<std::string>{"lissom", "rocksdb", "leveldb", "null"}));
  EXPECT_TRUE(IsPeer("rocksdb"));
  EXPECT_FALSE(IsPeer("lissom"));
  EXPECT_FALSE(IsPeer("null"));
  EXPECT_FALSE(IsPeer("rocksdb-defaults"));
}

TEST(Summary, ACurveIsTheMedianOfItsRunsWithoutTheBusyOnes) {
  Result result;
  for (const double micros : {1.0, 2.0, 3.0, 1000.0}) {
    result.latencies.push_back({.engine = "lissom",
                                .operation = "get",
                                .offered = 5,
                                .done = 5,
                                .percentiles = {{99, micros}},
                                .busy = micros > 100});
  }
  const std::vector<LatencyCurve> curves = CurvesOf(result, "get");
  ASSERT_EQ(curves.size(), 1u);
  EXPECT_EQ(curves[0].percentiles[0].micros, 2);
  EXPECT_TRUE(CurvesOf(result, "put").empty());
}

TEST(Summary, TheCurveOverTimeIsThatOfTheMedianRun) {
  Result result;
  for (const double micros : {2, 3, 1}) {
    result.latencies.push_back({.engine = "lissom",
                                .operation = "get",
                                .percentiles = {{99.9, micros}},
                                .p99_by_second = {micros}});
  }
  EXPECT_EQ(CurvesOf(result, "get")[0].p99_by_second, std::vector<double>{2});
}

TEST(Merge, ALaterRunAddsItsRowsAndReplacesThoseThatItRepeats) {
  Result result = Example();
  result.mode = "standard";
  Result later = result;
  later.cells = {CellOf({10}, {5}, {false}), CellOf({30}, {10}, {false})};
  later.cells[1].id = "readrandom";
  later.mode = "full";
  MergeInto(later, result);
  EXPECT_EQ(result.cells.size(), Example().cells.size() + 1);
  EXPECT_EQ(RatiosOf(*FindCell(result, "readrandom"), kOurs, kAnchor).median,
            3);
  EXPECT_EQ(result.latencies.size(), Example().latencies.size());
  EXPECT_EQ(result.notes, Example().notes);
  EXPECT_EQ(result.lissom_commit, "0123abc");
  EXPECT_TRUE(IsPublishable(result));
}

TEST(Merge, RunsThatDifferAreNotPassedOffAsOne) {
  Result result = Example();
  result.mode = "standard";
  Result later = Example();
  later.lissom_commit = "4567def";
  later.engines[1].version = "99";
  MergeInto(later, result);
  EXPECT_EQ(result.mode, "quick");
  EXPECT_EQ(result.lissom_commit, "0123abc and 4567def");
  EXPECT_TRUE(result.engines[1].version.ends_with(" and 99"));
}

TEST(Merge, ReadsWhatTheComparisonOfJavaPrints) {
  const std::string head =
      "Medians (min to max); pairs: 5; scale: 1. The JIT compiler's time is "
      "not counted.\n";
  const std::string job =
      "flink, compared with frocksdbjni-8.10.0.jar\n"
      "  processor seconds   9.1 (9.0 to 9.9)  20.0 (18.8 to 21.0)  2.20 (1.90 "
      "to 2.30) times as fast\n"
      "  peak resident MiB   98 (97 to 99)  100 (99 to 101)  0.98 (0.97 to "
      "0.99) times as large\n";
  Result result;
  ASSERT_OK(AddJavaJobs(head + job + head + job, result));
  result = FromJson(ToJson(result)).value();
  ASSERT_EQ(result.java_jobs.size(), 1u);
  const JavaJob& flink = result.java_jobs[0];
  EXPECT_EQ(flink.workload, "flink");
  EXPECT_EQ(flink.pairs, 5u);
  EXPECT_EQ((std::vector{flink.min, flink.median, flink.max}),
            (std::vector{1.9, 2.2, 2.3}));
  EXPECT_EQ(result.mode, "");
  ASSERT_OK(AddJavaJobs("Medians (min to max); pairs: 1; scale: 0.1.\n" + job,
                        result));
  EXPECT_EQ(result.mode, "custom");
  for (const std::string& wrong :
       {head, job, head + "flink, beside a.jar\n2 times as fast\n"}) {
    EXPECT_EQ(AddJavaJobs(wrong, result).code(),
              absl::StatusCode::kInvalidArgument);
  }
}

TEST(Summary, AmplificationIsBytesOverBytes) {
  Result result;
  result.amplifications.push_back({.engine = "lissom",
                                   .cell = "x",
                                   .put_bytes = 10,
                                   .written_bytes = 30,
                                   .live_bytes = 8,
                                   .disk_bytes = 10});
  const auto sums = AmplificationsOf(result, "x");
  ASSERT_EQ(sums.size(), 1u);
  EXPECT_EQ(sums[0].write, 3);
  EXPECT_EQ(sums[0].space, 1.25);
}

}  // namespace
}  // namespace lissom::bench::result_test
