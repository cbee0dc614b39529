// The program as people start it: what it writes, says and returns.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "benchmarks/compare/result.h"
#include "src/tools/child_process.h"
#include "tests/support/expect_ok.h"

namespace lissom::bench::lissom_compare_test {
namespace {

using ::testing::HasSubstr;

struct Outcome {
  int exit_code = -1;
  std::string out;  // Standard output and error.
};

class LissomCompareTest : public testing::Test {
 protected:
  LissomCompareTest() {
    std::string path = testing::TempDir() + "lissom_compare_test_XXXXXX";
    directory_ = mkdtemp(path.data());
  }
  ~LissomCompareTest() override { std::filesystem::remove_all(directory_); }

  // Interrupts it as soon as it has said `last_words`, if that is not empty.
  static Outcome Run(const std::string& arguments,
                     const std::string& last_words = "") {
    tools::ChildProcess process =
        tools::ChildProcess::Start(
            {.command = {"sh", "-c",
                         "exec " LISSOM_COMPARE_PROGRAM " " + arguments},
             .piped = {STDOUT_FILENO, STDERR_FILENO}})
            .value();
    Outcome outcome;
    for (std::string piece; process.Read(&piece); piece.clear()) {
      for (const char c : piece) {
        outcome.out += c;
        if (!last_words.empty() && outcome.out.ends_with(last_words)) {
          process.Signal(SIGINT);
        }
      }
    }
    outcome.exit_code = process.Await();
    return outcome;
  }

  std::string PathOf(const std::string& name) const {
    return directory_ + "/" + name;
  }
  std::string TextOf(const std::string& name) const {
    std::ifstream file(PathOf(name));
    return {std::istreambuf_iterator<char>(file), {}};
  }

  std::string directory_;
};

TEST_F(LissomCompareTest, CtrlCKeepsWhatWasMeasured) {
  // Loading that many would take minutes.
  const Outcome outcome =
      Run("--ci --read_keys=100000000 --write_keys=2000" +
              (" --dir=" + PathOf("work")) + " --json=" + PathOf("r.json"),
          "Loading\n");
  EXPECT_EQ(outcome.exit_code, 1);
  EXPECT_THAT(outcome.out, HasSubstr("Not all was measured: lissom, "));
  EXPECT_THAT(outcome.out, HasSubstr(": interrupted\n"));
  const absl::StatusOr<Result> result = FromJson(TextOf("r.json"));
  ASSERT_OK(result);
  EXPECT_FALSE(result->cells.empty());
  ASSERT_EQ(result->notes.size(), 1u);
  EXPECT_THAT(result->notes[0], HasSubstr("interrupted"));
  EXPECT_TRUE(std::filesystem::is_empty(PathOf("work")));
}

TEST_F(LissomCompareTest, MeasuresAllEnginesAndWritesAllOutputs) {
  const Outcome outcome =
      Run("--ci --read_keys=5000 --write_keys=5000 --dir=" + PathOf("work") +
          " --json=" + PathOf("r.json") + " --html=" + PathOf("r.html") +
          " --svg=" + PathOf("r.svg") + " --commit=abc");
  ASSERT_EQ(outcome.exit_code, 0) << outcome.out;
  EXPECT_THAT(outcome.out, HasSubstr("written: " + PathOf("r.html")));

  const absl::StatusOr<Result> result = FromJson(TextOf("r.json"));
  ASSERT_OK(result);
  EXPECT_EQ(result->mode, "custom");
  EXPECT_EQ(result->lissom_commit, "abc");
  // Each kind of real data has four cells. A machine may have no package index.
  const size_t kinds =
      outcome.out.find("JSON rows were left out") == std::string::npos ? 3 : 1;
  // The shapes have 18 phases without `paths`, which needs --contents. Three of
  // them need the package index.
  const size_t phases = kinds == 3 ? 18 : 15;
  // The parts `deep`, `cold` and `library` need it too, and so do 8 of the 12
  // cells of `text`. `writers` has 13 cells, `ycsb` has 7, and `sized` has 24.
  const size_t servers = (kinds == 3 ? 7 + 9 + 3 + 8 : 0) + 4 + 13 + 7 + 24;
  EXPECT_EQ(result->cells.size(), 34 + phases + servers + 4 * kinds);
  for (const Cell& cell : result->cells) {
    size_t engines = cell.group == "write" || cell.group == "read" ? 5 : 2;
    if (cell.group == "real") engines = cell.id.ends_with("_load") ? 4 : 6;
    ASSERT_EQ(cell.samples.size(), engines) << cell.id;
    if (cell.group == "latency") continue;  // It runs for a fixed time.
    // The same questions, the same answers: null knows none.
    for (const Sample& sample : cell.samples) {
      EXPECT_GT(sample.value, 0) << cell.id << " " << sample.engine;
      if (sample.engine == "null") continue;
      // What one of several writers finds depends on the pace of the others.
      if (!cell.id.starts_with("writers_updates") && cell.id != "ycsbd") {
        EXPECT_EQ(sample.found, cell.samples[0].found)
            << cell.id << " " << sample.engine;
      }
      EXPECT_EQ(sample.operations, cell.samples[0].operations)
          << cell.id << " " << sample.engine;
    }
  }
  // The 566 KiB of keys and values are compressed in all four databases.
  EXPECT_THAT(outcome.out,
              testing::ContainsRegex(
                  "LZ4: lissom [23][0-9.]+ KiB, rocksdb 3[0-9.]+ KiB; "
                  "with zstd 1: lissom [23][0-9.]+ KiB, rocksdb [23]"));
  EXPECT_THAT(outcome.out,
              testing::ContainsRegex("rocksdb [0-9.]+, assertions o"));
  EXPECT_FALSE(result->series.empty());
  // Four stores have two operations on the local disk, and two have six on the
  // volume. So short a run at full speed may have no stall.
  EXPECT_EQ(
      std::count_if(result->latencies.begin(), result->latencies.end(),
                    [](const LatencyRun& run) { return run.offered > 0; }),
      8 + 12);
  EXPECT_THAT(outcome.out, HasSubstr("put during CompactRange: maximum, ms"));
  EXPECT_THAT(TextOf("r.html"), HasSubstr("</html>"));
  EXPECT_THAT(TextOf("r.svg"), HasSubstr("</svg>"));
  // Databases are large; none is left behind.
  EXPECT_TRUE(std::filesystem::is_empty(PathOf("work")));
}

TEST_F(LissomCompareTest, WhatWasLeftOutIsWrittenToo) {
  // Memory is no place for data larger than memory.
  std::error_code error;
  const auto space = std::filesystem::space("/dev/shm", error);
  if (error || space.available >= uint64_t{48} << 30) {
    GTEST_SKIP() << "no small /dev/shm";
  }
  const Outcome outcome =
      Run("--full --parts=beyond --dir=/dev/shm --json=" + PathOf("r.json"));
  ASSERT_EQ(outcome.exit_code, 0) << outcome.out;
  const absl::StatusOr<Result> result = FromJson(TextOf("r.json"));
  ASSERT_OK(result);
  EXPECT_TRUE(result->cells.empty());
  ASSERT_EQ(result->notes.size(), 1u);
  EXPECT_THAT(result->notes[0], HasSubstr("was left out"));
}

TEST_F(LissomCompareTest, DrawsWhatWasMeasuredBefore) {
  const Outcome outcome = Run(
      "--render=" LISSOM_TESTDATA "/result.json --html=" + PathOf("a.html") +
      " --svg=" + PathOf("a.svg") + " --markdown=" + PathOf("a.md"));
  EXPECT_EQ(outcome.exit_code, 0) << outcome.out;
  EXPECT_THAT(TextOf("a.html"), HasSubstr("lissom beside RocksDB and LevelDB"));
  EXPECT_THAT(TextOf("a.svg"), HasSubstr("random reads"));
  EXPECT_THAT(TextOf("a.md"), HasSubstr("\n| Random reads, 2 threads | "));
}

TEST_F(LissomCompareTest, DrawsSeveralRunsAndTheJavaJobsAsOne) {
  Result shapes;
  shapes.cells = {
      {"shape_queue_mixed",
       "queue: mixed",
       "shapes",
       1,
       {{.engine = "lissom", .value = 2}, {.engine = "rocksdb", .value = 1}}}};
  std::ofstream(PathOf("shapes.json")) << ToJson(shapes);
  std::ofstream(PathOf("java.txt"))
      << "Medians (min to max); pairs: 5; scale: 1.\nspark, beside a.jar\n1.43 "
         "(1.38 to 1.51) times as fast\n";
  const Outcome outcome =
      Run("--render=" LISSOM_TESTDATA "/result.json --render=" +
          PathOf("shapes.json") + " --java_jobs=" + PathOf("java.txt") +
          " --svg=" + PathOf("a.svg"));
  EXPECT_EQ(outcome.exit_code, 0) << outcome.out;
  for (const char* row : {"random reads", "message queues", "Spark"}) {
    EXPECT_THAT(TextOf("a.svg"), HasSubstr(row));
  }
}

TEST_F(LissomCompareTest, HelpIsNoMistake) {
  const Outcome outcome = Run("--help");
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_THAT(outcome.out, HasSubstr("--calibrate"));
}

TEST_F(LissomCompareTest, MistakesHaveAMessageAndAnExitCodeAndNoOutput) {
  std::ofstream(PathOf("bad.json")) << "{}";
  std::ofstream(PathOf("file")) << "no directory";
  struct Row {
    std::string arguments;
    int exit_code;
    std::string message;
  };
  const std::string html = " --html=" + PathOf("out.html");
  const Row rows[] = {
      {"--fast" + html, 2,
       "lissom_compare: unknown flag '--fast'; --help lists the flags\n"},
      {"--ci --quick" + html, 2,
       "lissom_compare: --quick, --full and --ci exclude each other\n"},
      {"--render=" + PathOf("none.json") + html, 1,
       "lissom_compare: reading " + PathOf("none.json") +
           ": No such file or directory\n"},
      {"--render=" LISSOM_TESTDATA + html, 1,
       "lissom_compare: reading " LISSOM_TESTDATA ": Is a directory\n"},
      {"--render=" + PathOf("bad.json") + html, 2,
       "lissom_compare: " + PathOf("bad.json") +
           ": this is not a result of lissom_compare\n"},
      {"--render=" LISSOM_TESTDATA "/result.json --html=" +
           PathOf("no/where.html"),
       1,
       "lissom_compare: writing " + PathOf("no/where.html") +
           ": No such file or directory\n"},
      {"--render=" LISSOM_TESTDATA "/result.json --latency_svg=" +
           PathOf("out.html"),
       1,
       "lissom_compare: " + PathOf("out.html") +
           " needs the part tails or latency, which was not measured\n"},
      {"--ci --quiet --dir=" + PathOf("file") + html, 1,
       "lissom_compare: --dir=" + PathOf("file") + ": Not a directory\n"},
      {"--calibrate --quiet --pairs=1 --read_keys=1000 "
       "--db_bench=/nonexistent --dir=" +
           PathOf("work"),
       1, "lissom_compare: /nonexistent: No such file or directory\n"},
  };
  for (const Row& row : rows) {
    const Outcome outcome = Run(row.arguments);
    EXPECT_EQ(outcome.out, row.message);
    EXPECT_EQ(outcome.exit_code, row.exit_code) << row.arguments;
    EXPECT_FALSE(std::filesystem::exists(PathOf("out.html")));
  }
}

}  // namespace
}  // namespace lissom::bench::lissom_compare_test
