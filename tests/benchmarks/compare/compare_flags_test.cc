#include "benchmarks/compare/compare_flags.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "tests/support/expect_ok.h"

namespace lissom::bench::compare_flags_test {
namespace {

using Arguments = std::vector<std::string>;

TEST(CompareFlags, AreWhatWasSaid) {
  const absl::StatusOr<CompareFlags> flags = ParseCompareFlags(
      {"--quick", "--json=a.json", "--rounds=3", "--engines=lissom,lmdb"});
  ASSERT_OK(flags);
  EXPECT_EQ(flags->mode, Mode::kQuick);
  EXPECT_EQ(flags->json, "a.json");
  const Plan plan = PlanOf(*flags);
  EXPECT_EQ(plan.rounds, 3u);
  EXPECT_EQ(plan.read_keys, 1'000'000u);
  EXPECT_EQ(plan.engines, (Arguments{"lissom", "lmdb"}));
  EXPECT_EQ(plan.ycsb_engines, plan.engines);
  EXPECT_EQ(PlanOf(*ParseCompareFlags({"--full", "--rounds=7"})).full_rounds,
            7u);
}

TEST(CompareFlags, OtherSizesAreNotToBeQuotedAsTheMode) {
  EXPECT_EQ(NameOf(PlanOf(*ParseCompareFlags({"--engines=lissom,lmdb"}))),
            "standard");
  for (const char* flag :
       {"--read_keys=5000", "--write_keys=5000", "--rounds=3",
        "--slice_seconds=1", "--real_megabytes=9", "--shape_scale=2",
        "--shapes=queue"}) {
    EXPECT_EQ(NameOf(PlanOf(*ParseCompareFlags({flag}))), "custom") << flag;
  }
}

TEST(CompareFlags, WithoutAnyIsTheStandardComparison) {
  EXPECT_EQ(ParseCompareFlags({})->mode, Mode::kStandard);
}

TEST(CompareFlags, PartsLeaveOutTheOthers) {
  const Plan read = PlanOf(*ParseCompareFlags({"--full", "--parts=read"}));
  EXPECT_FALSE(read.write);
  EXPECT_TRUE(read.read);
  EXPECT_FALSE(read.local_latency || read.transactions);
  EXPECT_EQ(read.volume.rounds, 0u);
  EXPECT_EQ(read.uncached_keys + read.real_bytes, 0u);
  EXPECT_EQ(read.server_parts, Arguments{});
  EXPECT_EQ(read.sustained_seconds, 0);
  EXPECT_TRUE(PlanOf(*ParseCompareFlags({"--parts=local_latency"})).read);
  const Plan full = PlanOf(*ParseCompareFlags({"--full", "--parts=ycsb"}));
  EXPECT_FALSE(full.write || full.read);
  EXPECT_EQ(full.server_parts, Arguments{"ycsb"});
  EXPECT_EQ(full.large_bytes, 0u);
  EXPECT_GT(PlanOf(*ParseCompareFlags({"--parts=large"})).large_bytes, 0u);
  EXPECT_TRUE(PlanOf(*ParseCompareFlags({"--engines=lmdb"})).readers.empty());
}

TEST(CompareFlags, LatencyAndTransactionsRunAlone) {
  const Plan plan = PlanOf(
      *ParseCompareFlags({"--parts=latency,transactions", "--rounds=5"}));
  EXPECT_EQ(NameOf(plan), "standard");
  EXPECT_EQ(plan.volume.rounds, 5u);
  EXPECT_TRUE(plan.transactions);
  EXPECT_FALSE(plan.write || plan.read || plan.local_latency);
  EXPECT_EQ(
      PlanOf(*ParseCompareFlags({"--engines=lmdb,rocksdb"})).paired_engines,
      Arguments{"rocksdb"});
  EXPECT_GT(PlanOf({}).volume.rounds, 0u);
  EXPECT_TRUE(PlanOf({}).transactions);
  EXPECT_FALSE(PlanOf({}).local_latency);
  EXPECT_TRUE(PlanOf(*ParseCompareFlags({"--full"})).local_latency);
}

TEST(CompareFlags, RealDataRunAloneAtAnySizeOnAnyEngines) {
  const Plan plan = PlanOf(*ParseCompareFlags(
      {"--parts=real", "--real_megabytes=7", "--engines=lissom-old,rocksdb"}));
  EXPECT_EQ(plan.real_bytes, 7'000'000u);
  EXPECT_EQ(plan.real_engines, (Arguments{"lissom-old", "rocksdb"}));
  EXPECT_FALSE(plan.write || plan.read || plan.uncached_keys > 0);
  for (const char* mode : {"--ci", "--quick", "--full"}) {
    EXPECT_GT(PlanOf(*ParseCompareFlags({mode, "--parts=real"})).real_bytes,
              0u);
  }
}

TEST(CompareFlags, ShapesRunAloneAtAnyScale) {
  const Plan plan = PlanOf(*ParseCompareFlags(
      {"--parts=shapes", "--shapes=queue,paths", "--shape_scale=0.5",
       "--rounds=7", "--contents=file", "--engines=lissom,lmdb"}));
  EXPECT_EQ(plan.shapes, (Arguments{"queue", "paths"}));
  EXPECT_EQ(plan.shape_scale, 0.5);
  EXPECT_EQ(plan.shape_rounds, 7u);
  EXPECT_EQ(plan.contents_index, "file");
  EXPECT_EQ(plan.shape_engines, Arguments{"lissom"});
  EXPECT_FALSE(plan.write || plan.read);
  EXPECT_EQ(plan.uncached_keys + plan.real_bytes + plan.large_bytes, 0u);
  EXPECT_EQ(PlanOf({}).shapes.size(), 11u);
  EXPECT_TRUE(PlanOf(*ParseCompareFlags({"--parts=real"})).shapes.empty());
}

TEST(CompareFlags, TheQuickComparisonHasTheServerPartsOnlyByName) {
  const auto parts = [](const Arguments& arguments) {
    return PlanOf(*ParseCompareFlags(arguments)).server_parts;
  };
  Arguments usual = {"deep",  "cold", "writers", "ycsb",
                     "sized", "text", "library"};
  EXPECT_EQ(parts({}), usual);
  EXPECT_EQ(parts({"--ci"}), usual);
  usual.emplace_back("huge");
  EXPECT_EQ(parts({"--full"}), usual);
  EXPECT_EQ(parts({"--full", "--parts=huge"}), Arguments{"huge"});
  EXPECT_FALSE(ParseCompareFlags({"--parts=huge"}).ok());
  EXPECT_EQ(parts({"--quick"}), Arguments{});
  EXPECT_EQ(parts({"--parts=shapes"}), Arguments{});
  EXPECT_EQ(parts({"--quick", "--parts=writers,deep"}),
            (Arguments{"deep", "writers"}));
}

TEST(CompareFlags, OnlyTheFullComparisonHasTheSizes) {
  const auto sizes = [](const Arguments& arguments) {
    return PlanOf(*ParseCompareFlags(arguments)).size_factors.size();
  };
  EXPECT_EQ(sizes({}), 0u);
  EXPECT_EQ(sizes({"--full"}), 3u);
  EXPECT_EQ(sizes({"--full", "--parts=sizes"}), 3u);
  EXPECT_EQ(sizes({"--full", "--parts=shapes"}), 0u);
}

TEST(CompareFlags, OnlyTheFullComparisonHasTheTails) {
  const auto rate = [](const Arguments& arguments) {
    return PlanOf(*ParseCompareFlags(arguments)).tails_rate;
  };
  EXPECT_EQ(rate({"--tails_rate=500"}), 0u);
  EXPECT_EQ(rate({"--full", "--parts=tails"}), 15'000u);
  EXPECT_EQ(rate({"--full", "--tails_rate=500"}), 500u);
  EXPECT_EQ(rate({"--full", "--parts=sizes"}), 0u);
}

TEST(CompareFlags, FiveRoundsGiveFiveSamplesThatMayBeQuoted) {
  const Plan plan = PlanOf(*ParseCompareFlags({"--rounds=5", "--every_round"}));
  EXPECT_EQ(NameOf(plan), "standard");
  EXPECT_EQ(plan.latency_rounds, 5u);
  EXPECT_EQ(plan.put_latency_rounds, 5u);
  EXPECT_EQ(plan.shape_rounds, 5u);
  EXPECT_THAT(WriteOrder(plan, 1), testing::Contains("leveldb"));
  EXPECT_THAT(RoundOrder(EnginesThatRead(plan), 1, plan.others_read_every),
              testing::Contains("lmdb"));
}

TEST(CompareFlags, TheTunedRocksDbIsInEveryRoundOfEveryPartOfTheHeadline) {
  for (const Arguments& arguments :
       {Arguments{}, Arguments{"--full"},
        Arguments{"--engines=lissom,rocksdb,rocksdb-tuned"}}) {
    const Plan plan = PlanOf(*ParseCompareFlags(arguments));
    const auto has_tuned = testing::Contains("rocksdb-tuned").Times(1);
    for (uint64_t round = 0; round < plan.rounds; ++round) {
      EXPECT_THAT(WriteOrder(plan, round), has_tuned);
      EXPECT_THAT(
          RoundOrder(EnginesThatRead(plan), round, plan.others_read_every),
          has_tuned);
      EXPECT_THAT(RoundOrder(plan.real_engines, round), has_tuned);
      EXPECT_THAT(RoundOrder(plan.shape_engines, round), has_tuned);
    }
  }
}

TEST(CompareFlags, ANamedPartHasItsExtraRows) {
  EXPECT_FALSE(PlanOf({}).extra_rows);
  EXPECT_FALSE(PlanOf(*ParseCompareFlags({"--quick"})).extra_rows);
  for (const char* flag : {"--parts=real", "--full", "--ci"}) {
    EXPECT_TRUE(PlanOf(*ParseCompareFlags({flag})).extra_rows) << flag;
  }
}

TEST(CompareFlags, ServingIsSaidAlone) {
  EXPECT_TRUE(ParseCompareFlags({"--serve"})->serve);
  EXPECT_EQ(ParseCompareFlags({"--serve", "--quick"}).status().code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(CompareFlags, MistakesAreNamed) {
  struct Row {
    Arguments arguments;
    std::string message;
  };
  const std::string engines =
      "some of lissom,rocksdb,leveldb,lmdb,null,lissom-defaults,"
      "rocksdb-defaults,leveldb-defaults,rocksdb-blobs,rocksdb-tuned,lissom-"
      "blobs,lissom-mapped,lissom-mmap,rocksdb-mmap,lissom-old,rocksdb-zstd";
  const std::string parts =
      "some of "
      "write,read,latency,local_latency,transactions,uncached,real,shapes,"
      "deep,cold,writers,ycsb,sized,text,library,sustained,large,beyond,"
      "features,sizes,tails,huge";
  const Row rows[] = {
      {{"--fast"}, "unknown flag '--fast'; --help lists the flags"},
      {{"quick"}, "unknown flag 'quick'; --help lists the flags"},
      {{""}, "unknown flag ''; --help lists the flags"},
      {{"--quick", "--"}, "unknown flag '--'; --help lists the flags"},
      {{"-quick"}, "unknown flag '-quick'; --help lists the flags"},
      {{"--jso=x"}, "unknown flag '--jso=x'; --help lists the flags"},
      {{"--quick=1"}, "--quick takes no value"},
      {{"--help="}, "--help takes no value"},
      {{"--json"}, "--json wants a file: --json=..."},
      {{"--json="}, "--json wants a file, not ''"},
      {{"--html="}, "--html wants a file, not ''"},
      {{"--svg"}, "--svg wants a file: --svg=..."},
      {{"--dir="}, "--dir wants a directory, not ''"},
      {{"--render"}, "--render wants a JSON file: --render=..."},
      {{"--rounds=0"}, "--rounds wants a number from 1 to 1000, not '0'"},
      {{"--rounds=1001"}, "--rounds wants a number from 1 to 1000, not '1001'"},
      {{"--rounds=-1"}, "--rounds wants a number from 1 to 1000, not '-1'"},
      {{"--rounds=two"}, "--rounds wants a number from 1 to 1000, not 'two'"},
      {{"--shape_scale=0"},
       "--shape_scale wants a number from 0.001 to 100, not '0'"},
      {{"--shape_scale=nan"},
       "--shape_scale wants a number from 0.001 to 100, not 'nan'"},
      {{"--shapes=disk"},
       "--shapes wants some of "
       "chain,metrics,paths,edges,queue,state,versions,documents,windows,"
       "journal,objects, not 'disk'"},
      {{"--pairs=1.5"}, "--pairs wants a number from 1 to 1000, not '1.5'"},
      {{"--read_keys=10"},
       "--read_keys wants a number from 1000 to 1000000000, not '10'"},
      {{"--write_keys=99999999999999999999"},
       "--write_keys wants a number from 1000 to 1000000000, not "
       "'99999999999999999999'"},
      {{"--slice_seconds="},
       "--slice_seconds wants a number from 1 to 3600, not ''"},
      {{"--engines=lissom,wiredtiger"},
       "--engines wants " + engines + ", not 'lissom,wiredtiger'"},
      {{"--engines=lissom,lissom"},
       "--engines wants " + engines + ", not 'lissom,lissom'"},
      {{"--engines="}, "--engines wants " + engines + ", not ''"},
      {{"--parts=reads"}, "--parts wants " + parts + ", not 'reads'"},
      {{"--parts=read,"}, "--parts wants " + parts + ", not 'read,'"},
      {{"--quick", "--parts=sustained"},
       "--parts=sustained is a part of --full: give both"},
      {{"--parts=sizes"}, "--parts=sizes is a part of --full: give both"},
      {{"--ci", "--parts=large"},
       "--parts=large is a part of --full: give both"},
      {{"--parts=read,beyond"},
       "--parts=beyond is a part of --full: give both"},
      {{"--quick", "--full"}, "--quick, --full and --ci exclude each other"},
      {{"--ci", "--ci"}, "--quick, --full and --ci exclude each other"},
      {{"--calibrate", "--quick"},
       "--calibrate is a measurement of its own, without --quick"},
      {{"--calibrate", "--render=a"},
       "--calibrate is a measurement of its own, without --render"},
      {{"--calibrate", "--html=a"},
       "--calibrate is a measurement of its own, without --html"},
      {{"--calibrate", "--markdown=a"},
       "--calibrate is a measurement of its own, without --markdown"},
      {{"--calibrate", "--rounds=2"},
       "--calibrate is a measurement of its own, without --rounds"},
      {{"--java_jobs=a"}, "--java_jobs is --render's: give both"},
      {{"--parts=tails"}, "--parts=tails is a part of --full: give both"},
      {{"--pairs=2"}, "--pairs is --calibrate's: give both"},
      {{"--db_bench=x"}, "--db_bench is --calibrate's: give both"},
      {{"--render=a.json", "--quick", "--html=b"},
       "--render draws what was measured, without --quick"},
      {{"--render=a.json", "--html=b", "--engines=lissom"},
       "--render draws what was measured, without --engines"},
      {{"--render=a.json"},
       "--render wants --html=FILE, --svg=FILE or --markdown=FILE"},
  };
  for (const Row& row : rows) {
    EXPECT_EQ(ParseCompareFlags(row.arguments).status(),
              absl::InvalidArgumentError(row.message));
  }
}

TEST(CompareFlags, HelpNamesEachFlag) {
  for (const char* flag :
       {"--quick", "--full", "--ci", "--dir=...", "--render=...",
        "--engines=...", "--calibrate", "--db_bench=..."}) {
    EXPECT_THAT(CompareHelp(), testing::HasSubstr(flag));
  }
  EXPECT_THAT(CompareHelp(), testing::Not(testing::HasSubstr("--serve")));
}

}  // namespace
}  // namespace lissom::bench::compare_flags_test
