// The parts that only a full comparison has, with data of a minute's size cut
// down to a second's.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/protocol.h"
#include "benchmarks/compare/summary.h"
#include "tests/support/expect_ok.h"

namespace lissom::bench::full_parts_test {
namespace {

class FullPartsTest : public testing::Test {
 protected:
  FullPartsTest() : plan_(PlanFor(Mode::kCi)), voice_(/*quiet=*/true) {
    std::string path = testing::TempDir() + "full_parts_test_XXXXXX";
    directory_ = mkdtemp(path.data());
    plan_.read_keys = 2000;
    plan_.slice_operations = 500;
  }
  ~FullPartsTest() override { std::filesystem::remove_all(directory_); }

  // A program in the place of the engines' processes: it writes down what it is
  // asked for and answers all of it with `reply`, but finds no missing key.
  std::string StandIn(Reply reply) const {
    std::ofstream(directory_ + "/reply") << Encode(reply) << "\n";
    reply.found = 0;
    std::ofstream(directory_ + "/found_nothing") << Encode(reply) << "\n";
    std::string program = directory_ + "/stand_in";
    std::ofstream(program) << R"(#!/bin/sh
cd "${0%/*}" || exit
while read -r request <&3; do
  printf '%s\n' "$request" >>requests
  echo $$ >>processes
  case $request in
  *readmissing*) cat found_nothing >&3 ;;
  *) cat reply >&3 ;;
  esac
done
)";
    std::filesystem::permissions(program, std::filesystem::perms::owner_all);
    return program;
  }

  std::vector<Request> RequestsToStandIn() const {
    std::vector<Request> requests;
    std::ifstream file(directory_ + "/requests");
    for (std::string line; std::getline(file, line);) {
      const absl::StatusOr<Request> request = DecodeRequest(line);
      EXPECT_OK(request);
      if (request.ok()) requests.push_back(*request);
    }
    return requests;
  }

  Plan plan_;
  Voice voice_;
  std::string directory_;
  Result result_;
};

TEST_F(FullPartsTest, YcsbRunsOnEveryStore) {
  plan_.shape_scale = 0.001;
  plan_.shape_rounds = 3;
  plan_.ycsb_engines = PlanFor(Mode::kFull).ycsb_engines;
  Bench bench(plan_, LISSOM_COMPARE_PROGRAM, directory_);
  const absl::Status status = CompareYcsb(bench, voice_, &result_);
  ASSERT_OK(status);
  EXPECT_EQ(CellsOf(result_, "ycsb").size(), 7u);
  for (const Cell& cell : result_.cells) {
    EXPECT_EQ(EnginesIn(cell).size(), 4u) << cell.id;
    EXPECT_GT(RatiosOf(cell, kOurs, kAnchor).count, 0u) << cell.id;
    for (const Sample& sample : cell.samples) EXPECT_GT(sample.value, 0);
  }
  // The records are still there for a new process.
  for (const Sample& sample : FindCell(result_, "ycsbc")->samples) {
    EXPECT_EQ(sample.found, 1000u) << sample.engine;
  }
  EXPECT_TRUE(std::filesystem::is_empty(directory_));
}

// What E inserts must be new; D has put records where E would put them.
TEST_F(FullPartsTest, YcsbEHasADatabaseThatWasLoadedForIt) {
  plan_.shape_scale = 0.001;
  plan_.shape_rounds = 3;
  plan_.ycsb_engines = PlanFor(Mode::kFull).ycsb_engines;
  Reply reply;
  reply.operations = 1;
  reply.seconds = 1;
  Bench bench(plan_, StandIn(reply), directory_);
  const absl::Status status = CompareYcsb(bench, voice_, &result_);
  ASSERT_OK(status);
  std::vector<std::string> ran;  // On the present database.
  int times = 0;
  for (const Request& request : RequestsToStandIn()) {
    if (request.what == "open" && request.fresh) ran.clear();
    if (request.what == "run") ran.push_back(request.workload);
    if (request.workload != "ycsbe") continue;
    EXPECT_EQ(ran, (std::vector<std::string>{"ycsbload", "ycsbe"}));
    ++times;
  }
  // Two engines in each of three rounds, the other two in every second.
  EXPECT_EQ(times, 3 * 2 + 2 * 2);
  // The second load is no sample.
  EXPECT_EQ(FindCell(result_, "ycsbload")->samples.size(),
            static_cast<size_t>(times));
}

TEST_F(FullPartsTest, EachYcsbPhaseHasANewProcessAndCountsPostponedWork) {
  plan_.ycsb_engines = {"lissom"};
  Reply reply;
  reply.operations = reply.written_bytes = 1;
  reply.seconds = 1;
  Bench bench(plan_, StandIn(reply), directory_);
  ASSERT_OK(CompareYcsb(bench, voice_, &result_));
  std::ifstream processes(directory_ + "/processes");
  std::set<int> phase_processes;
  for (const Request& request : RequestsToStandIn()) {
    int process = 0;
    processes >> process;
    if (request.what == "open") {
      EXPECT_EQ(request.shape, "ycsb");  // This selects the compression.
    }
    if (request.what != "run") continue;
    EXPECT_TRUE(request.ycsb_values);
    phase_processes.insert(process);
  }
  EXPECT_EQ(phase_processes.size(), 8u);
  for (const Cell& cell : result_.cells) {
    EXPECT_EQ(cell.samples[0].seconds, 2) << cell.id;
  }
}

// "Beside a writer of 100 k/s" is not true of who took 94 k/s.
TEST_F(FullPartsTest, AWriterThatIsTooSlowIsNoted) {
  plan_.engines = {"lissom", "rocksdb"};
  plan_.local_latency = false;
  Reply reply;
  reply.operations = reply.found = plan_.read_keys;
  reply.seconds = 1;
  for (const uint64_t puts : {96'000, 94'000}) {
    reply.beside_operations = puts;
    Bench bench(plan_, StandIn(reply), directory_);
    EXPECT_TRUE(result_.notes.empty());
    const absl::Status status = CompareReads(bench, voice_, &result_);
    ASSERT_OK(status);
  }
  ASSERT_EQ(result_.notes.size(), 2u);
  EXPECT_EQ(result_.notes[0],
            "Reads beside a writer of 100 k/s: lissom took 94,000 writes a "
            "second only, not 100,000; its reads had less beside them.");
}

TEST_F(FullPartsTest, TheLaterReadsComeAfterAWarmUpAndAnIdleEngine) {
  plan_.engines = {"lmdb"};
  plan_.local_latency = plan_.extra_rows = false;
  plan_.warm_up_slices = 3;
  Reply reply;
  reply.operations = reply.found = plan_.read_keys;
  reply.seconds = 1;
  Bench bench(plan_, StandIn(reply), directory_);
  ASSERT_OK(CompareReads(bench, voice_, &result_));
  std::string steps;
  for (const Request& request : RequestsToStandIn()) {
    steps += request.what != "run"
                 ? request.what + " "
                 : request.workload + std::to_string(request.operations) + " ";
  }
  const std::string wanted =
      "seekrandom500 idle seekrandom1500 idle readseq1500 idle settle close "
      "open readseq0 readrandom500 idle readseq500 idle seekrandom500 idle "
      "readwhilewriting";
  EXPECT_NE(steps.find(wanted), std::string::npos) << steps;
}

TEST_F(FullPartsTest, TheWaitAfterReadsCountsIfTheEngineWritesDuringIt) {
  Reply reply;
  reply.operations = reply.found = 100;
  reply.seconds = reply.cpu_seconds = 1;
  for (const uint64_t written : {0, 4096}) {
    reply.written_bytes = written;
    Bench bench(plan_, StandIn(reply), directory_);
    const auto child = bench.Start("lissom", "db");
    ASSERT_OK(child);
    const auto measured = ReadSlice(bench, **child, ReadCells()[0], 100, 0);
    ASSERT_OK(measured);
    EXPECT_EQ(measured->reply.seconds, written > 0 ? 2 : 1);
    EXPECT_EQ(measured->reply.cpu_seconds, written > 0 ? 2 : 1);
  }
}

TEST_F(FullPartsTest, WritersShareTheirPutsAndAreTimedUntilSettled) {
  plan_.shape_scale = 0.01;
  plan_.paired_engines = {"rocksdb"};
  Reply reply;
  reply.operations = 100;
  reply.seconds = 1;
  Bench bench(plan_, StandIn(reply), directory_);
  ASSERT_OK(CompareWriters(bench, voice_, &result_));
  ASSERT_EQ(CellsOf(result_, "writers").size(), 13u);
  EXPECT_EQ(FindCell(result_, "writers_puts64")->samples[0].value, 50);
  uint64_t opened_for = 0;
  std::vector<uint64_t> puts;
  for (const Request& request : RequestsToStandIn()) {
    if (request.what == "open") opened_for = request.threads;
    if (request.what != "run") continue;
    EXPECT_EQ(request.threads, opened_for);
    puts.push_back(request.operations);
  }
  puts.resize(5);
  EXPECT_EQ(puts, (std::vector<uint64_t>{6000, 3000, 1500, 375, 93}));
}

TEST_F(FullPartsTest, ReadersFindAllKeysButTheirLoadIsNoSample) {
  plan_.engines = {"lissom"};
  plan_.readers = PlanFor(Mode::kStandard).readers;
  plan_.local_latency = false;
  Bench bench(plan_, LISSOM_COMPARE_PROGRAM, directory_);
  const absl::Status status = CompareReads(bench, voice_, &result_);
  ASSERT_OK(status);
  for (const Cell& cell : result_.cells) {
    EXPECT_EQ(EnginesIn(cell).size(), cell.id == "load" ? 1u : 3u) << cell.id;
  }
}

TEST_F(FullPartsTest, EveryEngineThatWasMeasuredHasItsFacts) {
  plan_.engines = {"lissom", "rocksdb"};
  plan_.write = plan_.read = plan_.transactions = false;
  plan_.uncached_keys = plan_.real_bytes = plan_.volume.rounds = 0;
  plan_.shapes.clear();
  plan_.server_parts.clear();
  plan_.large_bytes = 1 << 20;  // "rocksdb-blobs" takes part in that.
  Reply reply;
  reply.operations = 1;
  reply.seconds = 1;
  const absl::Status status =
      Compare(plan_, StandIn(reply), directory_, voice_, &result_);
  ASSERT_OK(status);
  std::vector<std::string> names;
  for (const EngineFacts& facts : result_.engines) {
    names.push_back(facts.engine);
    EXPECT_FALSE(facts.version.empty()) << facts.engine;
    EXPECT_FALSE(facts.settings.empty()) << facts.engine;
  }
  EXPECT_EQ(names, (std::vector<std::string>{"lissom", "lissom-blobs",
                                             "rocksdb-blobs", "rocksdb"}));
}

TEST_F(FullPartsTest, TheHeadlineNeedsNoExtraRows) {
  plan_.extra_rows = plan_.local_latency = plan_.transactions = false;
  plan_.volume.rounds = 0;
  plan_.shapes.clear();
  plan_.server_parts.clear();
  plan_.engines = plan_.real_engines = {"lissom", "rocksdb"};
  plan_.package_index = directory_ + "/Packages";
  std::ofstream(plan_.package_index) << "Package: zlib\n";
  plan_.real_bytes = 1;
  Reply reply;
  reply.operations = reply.found = plan_.uncached_keys = plan_.read_keys;
  reply.seconds = 1;
  const absl::Status status =
      Compare(plan_, StandIn(reply), directory_, voice_, &result_);
  ASSERT_OK(status);
  EXPECT_EQ(result_.cells.size(), 23u);
  for (const HeadlineCell& headline : kHeadlineCells) {
    EXPECT_NE(FindCell(result_, headline.cell), nullptr) << headline.cell;
  }
}

TEST_F(FullPartsTest, UncachedReadsKeepTheSmallCacheAndTheCodecWhenReopened) {
  Reply reply;
  reply.operations = reply.found = plan_.uncached_keys;
  reply.seconds = 1;
  Bench bench(plan_, StandIn(reply), directory_);
  const absl::Status status = CompareUncached(bench, voice_, &result_);
  ASSERT_OK(status);
  std::string reopened;
  for (const Request& request : RequestsToStandIn()) {
    if (request.what != "open" || request.fresh) continue;
    EXPECT_EQ(request.cache_size, plan_.uncached_cache_size);
    if (request.empty_level0)
      reopened += request.engine + " " + request.codec + "; ";
  }
  EXPECT_EQ(reopened,
            "lissom fast; lissom fast; rocksdb fast; rocksdb fast; "
            "lissom zstd; lissom zstd; rocksdb zstd; rocksdb zstd; ");
}

TEST_F(FullPartsTest, MappedTablesTakePartInTheUncachedReads) {
  plan_.uncached_readers = PlanFor(Mode::kStandard).uncached_readers;
  Reply reply;
  reply.operations = reply.found = plan_.uncached_keys;
  reply.seconds = 1;
  Bench bench(plan_, StandIn(reply), directory_);
  const absl::Status status = CompareUncached(bench, voice_, &result_);
  ASSERT_OK(status);
  const Cell* const cell = FindCell(result_, "uncached_readrandom");
  ASSERT_NE(cell, nullptr);
  EXPECT_EQ(RatiosOf(*cell, "lissom-mmap", kAnchor).count, 1u);
}

TEST_F(FullPartsTest, LargeValuesRunWithBlobFilesToo) {
  plan_.large_bytes = 1 << 20;
  Bench bench(plan_, LISSOM_COMPARE_PROGRAM, directory_);
  const absl::Status status = CompareLargeValues(bench, voice_, &result_);
  ASSERT_OK(status);
  ASSERT_EQ(CellsOf(result_, "large").size(), 2u);
  EXPECT_EQ(EnginesIn(result_.cells[0]).size(), 4u);
  EXPECT_GT(RatiosOf(result_.cells[1], "lissom-blobs", "rocksdb-blobs").count,
            2u);
  for (const AmplificationSummary& sum :
       AmplificationsOf(result_, "overwrite64k")) {
    EXPECT_GE(sum.write, 1.5) << sum.engine;  // The log, and the flush.
    EXPECT_GE(sum.space, 1) << sum.engine;
  }
  EXPECT_EQ(AmplifiedCells(result_).size(), 2u);
}

TEST_F(FullPartsTest, TransactionsIngestionAndBackupsRunOnBothEngines) {
  plan_.feature_keys = 4000;
  Bench bench(plan_, LISSOM_COMPARE_PROGRAM, directory_);
  const absl::Status status = CompareFeatures(bench, voice_, &result_);
  ASSERT_OK(status);
  EXPECT_EQ(CellsOf(result_, "features").size(), 6u);
  for (const Cell& cell : result_.cells) {
    EXPECT_GT(RatiosOf(cell, kOurs, kAnchor).count, 0u) << cell.id;
  }
  EXPECT_TRUE(std::filesystem::is_empty(directory_));
}

TEST_F(FullPartsTest, EveryRunOfTheTransactionsIsAudited) {
  Reply reply;
  reply.operations = 77;
  reply.seconds = 1;
  Bench bench(plan_, StandIn(reply), directory_);
  ASSERT_OK(CompareTransactions(bench, voice_, &result_));
  std::string audits;
  for (const Request& request : RequestsToStandIn()) {
    EXPECT_EQ(request.threads, 32u);
    if (request.what != "audit") continue;
    EXPECT_EQ(request.operations, 77u);
    audits +=
        request.workload.substr(0, 4) + std::to_string(request.keys) + " ";
  }
  EXPECT_EQ(audits,
            "lock20 lock20 lock100000 lock100000 opti20 opti20 opti100000 "
            "opti100000 ");
}

TEST_F(FullPartsTest, TheVolumeIsOfferedSeventyPercentOfTheSlowerEnginesRate) {
  // Earlier samples make RocksDB's median the lower one.
  CellNamed(result_, "volume_sustained", "", "latency")
      .samples.assign(2, {.engine = "rocksdb", .value = 1000});
  Reply reply;
  reply.series = {9000, 1000, 3000};  // The first third does not count.
  Bench bench(plan_, StandIn(reply), directory_);
  ASSERT_OK(CompareLatency(bench, voice_, &result_));
  EXPECT_EQ(ValuesOf(result_.cells[0], kOurs).median, 2000);
  std::vector<double> rates;
  for (const Request& request : RequestsToStandIn()) {
    if (request.what == "offer_on_volume") rates.push_back(request.rate);
    if (request.what != "open") continue;
    EXPECT_EQ(request.write_buffer_size, plan_.volume.table_size);
    EXPECT_EQ(request.table_size, plan_.volume.table_size);
  }
  EXPECT_EQ(rates, (std::vector<double>{700, 700}));
  EXPECT_EQ(result_.notes.back(),
            "Latency: rocksdb has no figures after the first stall in round 1, "
            "because it began no put after a stall.");
}

TEST_F(FullPartsTest, SustainedOverwritingHasASeriesAndItsLastThird) {
  plan_.engines = {"lissom", "rocksdb"};
  plan_.sustained_seconds = 3;
  Bench bench(plan_, LISSOM_COMPARE_PROGRAM, directory_);
  const absl::Status status = CompareReads(bench, voice_, &result_);
  ASSERT_OK(status);
  const Cell* const cell = FindCell(result_, "sustained");
  ASSERT_NE(cell, nullptr);
  EXPECT_EQ(cell->samples.size(), 2u);
  EXPECT_GT(cell->samples[0].value, 0);
  EXPECT_EQ(result_.series.size(), 2u);
}

TEST_F(FullPartsTest, WithoutRoomForItBeyondMemoryIsLeftOutAndNoted) {
  plan_.beyond_left_bytes = uint64_t{1} << 50;
  Bench bench(plan_, LISSOM_COMPARE_PROGRAM, directory_);
  ASSERT_OK(CompareBeyondMemory(bench, voice_, &result_));
  ASSERT_EQ(result_.notes.size(), 1u);
  EXPECT_EQ(result_.notes[0].find("Data larger than memory was left out"), 0u);
  EXPECT_TRUE(result_.cells.empty());
}

TEST_F(FullPartsTest, TheSameNumberOfKeysIsWrittenInBatchesAndByTwoThreads) {
  plan_.engines = {"lissom"};
  plan_.rounds = 1;
  plan_.write_keys = 1000;
  Reply reply;
  reply.operations = 1;
  reply.seconds = 1;
  Bench bench(plan_, StandIn(reply), directory_);
  const absl::Status status = CompareWrites(bench, voice_, &result_);
  ASSERT_OK(status);
  using Fill = std::vector<uint64_t>;  // Threads, batch size, puts of a thread.
  std::vector<Fill> fills;
  for (const Request& request : RequestsToStandIn()) {
    if (request.workload != "fillrandom") continue;
    fills.push_back({request.threads, request.batch_size, request.operations});
  }
  EXPECT_EQ(fills,
            (std::vector<Fill>{{1, 1, 1000}, {1, 100, 1000}, {2, 1, 500}}));
}

TEST_F(FullPartsTest, AnEngineThatFailsIsNamedAndNothingStaysBehind) {
  plan_.engines = {"lissom", "wiredtiger"};
  Bench bench(plan_, LISSOM_COMPARE_PROGRAM, directory_);
  const absl::Status status = CompareWrites(bench, voice_, &result_);
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_EQ(std::string(status.message())
                .find("wiredtiger, open: there is no engine 'wiredtiger'"),
            0u)
      << status;
}

TEST_F(FullPartsTest, AProgramThatCannotStartIsAnError) {
  Bench bench(plan_, "/nonexistent/program", directory_);
  const absl::Status status = CompareWrites(bench, voice_, &result_);
  EXPECT_EQ(status,
            absl::UnavailableError("lissom, open: its process has ended"));
}

}  // namespace
}  // namespace lissom::bench::full_parts_test
