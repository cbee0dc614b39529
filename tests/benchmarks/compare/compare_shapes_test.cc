// The parts that run shapes, and the part `tails`, at a tiny scale, on sources
// made by the test.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/vfs.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/directory_size.h"
#include "benchmarks/compare/engines.h"
#include "benchmarks/compare/machine.h"
#include "benchmarks/compare/page_cache.h"
#include "benchmarks/compare/real_sources.h"
#include "benchmarks/compare/reports.h"
#include "benchmarks/compare/shape_client.h"
#include "benchmarks/compare/summary.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"
#include "util/os/posix_descriptor.h"

namespace lissom::bench::compare_shapes_test {
namespace {

using ::testing::HasSubstr;

std::string ToMarkdown(const Result& result) {
  return Draw(result, "markdown").value();
}
std::string ToHtml(const Result& result) {
  return Draw(result, "html").value();
}

class CompareShapesTest : public testing::Test {
 protected:
  CompareShapesTest() {
    plan_.headers_directory = sources_.path();
    plan_.package_index = sources_.path() + "/Packages";
    plan_.shape_scale = 0.001;
  }

  void MakeSources() {
    std::string contents;
    std::string packages;
    for (int i = 0; i < 400; ++i) {
      absl::StrAppend(&contents, "usr/", i % 10, "/", i, "   libs/p", i, "\n");
      absl::StrAppend(&packages, "Package: p", i,
                      "\nDescription: ", std::string(100, 'd'), "\n\n");
    }
    sources_.Write("Packages", packages);
    plan_.contents_index = sources_.Write("Contents", contents);
    std::filesystem::create_directory(sources_.path() + "/c++");
    sources_.Write("c++/vector", contents);
  }

  absl::Status Run(const std::string& program = LISSOM_COMPARE_PROGRAM) {
    Bench bench(plan_, program, work_.path());
    Voice voice(/*quiet=*/true);
    return CompareShapes(bench, voice, &result_);
  }

  absl::Status RunSizes(const std::string& program = LISSOM_COMPARE_PROGRAM) {
    plan_.write = plan_.read = plan_.transactions = false;
    plan_.uncached_keys = plan_.real_bytes = plan_.volume.rounds = 0;
    plan_.shapes.clear();
    plan_.server_parts.clear();
    plan_.size_factors = PlanFor(Mode::kFull).size_factors;
    Voice voice(/*quiet=*/true);
    return Compare(plan_, program, work_.path(), voice, &result_);
  }

  absl::Status RunServerPart(const std::string& part) {
    Bench bench(plan_, LISSOM_COMPARE_PROGRAM, work_.path());
    Voice voice(/*quiet=*/true);
    return CompareServerShape(part, bench, voice, &result_);
  }

  double FoundIn(const std::string& phase) const {
    return static_cast<double>(
        FindCell(result_, "shape_" + phase)->samples[0].found);
  }

  const TemporaryDirectory sources_{"compare_shapes_sources"};
  const TemporaryDirectory work_{"compare_shapes_work"};
  Plan plan_ = PlanFor(Mode::kCi);
  Result result_;
};

TEST_F(CompareShapesTest, BothEnginesFindWhatEachPhaseLooksFor) {
  MakeSources();
  const absl::Status status = Run();
  ASSERT_OK(status);
  ASSERT_EQ(result_.cells.size(), 22u);
  for (const Cell& cell : result_.cells) {
    ASSERT_EQ(cell.samples.size(), 2u) << cell.id;
    const Sample& sample = cell.samples[0];
    EXPECT_EQ(sample.found == 0,
              cell.id.ends_with("_load") || cell.id.ends_with("_append"))
        << cell.id;
    EXPECT_NEAR(sample.value * sample.cpu_seconds,
                static_cast<double>(sample.operations), 0.01);
  }
  EXPECT_EQ(FoundIn("metrics_latest"), 100);
  EXPECT_EQ(FoundIn("paths_gets"), 300);
  EXPECT_EQ(FoundIn("paths_lists"), 50 * 30);
  EXPECT_EQ(FoundIn("paths_scan"), 400);
  EXPECT_EQ(FoundIn("queue_mixed"), 550);
  EXPECT_NEAR(FoundIn("edges_prefixes"), 100 * 8, 200);
  EXPECT_EQ(FoundIn("journal_replay"), 3 * 1200);
  EXPECT_EQ(FoundIn("objects_gets"), 15);
  // It reads 52 windows of about ten events, and deletes each event.
  const Sample& windows = FindCell(result_, "shape_windows_mixed")->samples[0];
  EXPECT_NEAR(FoundIn("windows_mixed"), 520, 20);
  EXPECT_EQ(windows.operations, 1000 + 52 + windows.found);
  ASSERT_EQ(result_.shape_bytes.size(), 22u);
  for (const ShapeBytes& run : result_.shape_bytes) {
    SCOPED_TRACE(run.engine + " " + run.shape);
    EXPECT_GT(run.closed_files, 0u);
    EXPECT_GE(run.peak_files, run.closed_files);
    EXPECT_GT(run.peak_allocated, 0u);
    EXPECT_GT(run.peak_memory, 0u);
    // Every log is larger than this, except that of the few paths.
    EXPECT_EQ(run.written > 150'000, run.shape != "state" &&
                                         run.shape != "windows" &&
                                         run.shape != "paths");
  }
  EXPECT_TRUE(std::filesystem::is_empty(work_.path()));
}

TEST_F(CompareShapesTest, TheTunedRocksDbReadsTheSameBytesInEveryShape) {
  MakeSources();
  plan_.shape_engines = {"lissom", "rocksdb-tuned"};
  ASSERT_OK(Run());
  EXPECT_EQ(result_.cells.size(), 22u);
}

TEST_F(CompareShapesTest, TailsTimeTheLoadAndTheGetsAndThePutsApart) {
  MakeSources();
  plan_.tails_rate = 1000;
  plan_.shape_rounds = 2;
  Bench bench(plan_, LISSOM_COMPARE_PROGRAM, work_.path());
  Voice voice(/*quiet=*/true);
  ASSERT_OK(CompareTails(bench, voice, &result_));
  const Result result = FromJson(ToJson(result_)).value();
  EXPECT_EQ(FindCell(result, "tails_load")->samples[0].operations, 2000u);
  for (const LatencyOperation& operation : {kTailsLoad, kTailsGet, kTailsPut}) {
    const bool is_load = operation.id == std::string(kTailsLoad.id);
    const std::vector<LatencyCurve> curves = CurvesOf(result, operation.id);
    ASSERT_EQ(curves.size(), 2u);
    EXPECT_EQ(curves[1].samples, 2u);
    EXPECT_EQ(curves[1].offered, is_load ? 0 : 1000);
    EXPECT_THAT(ToText(result), HasSubstr(operation.title));
  }
  EXPECT_THAT(Draw(result, "latency").value(), HasSubstr(">Puts at 1.00 k/s<"));
  EXPECT_TRUE(std::filesystem::is_empty(work_.path()));
}

TEST_F(CompareShapesTest, AShapeWithoutItsSourceIsLeftOutAndNoted) {
  plan_.shapes = {"paths", "documents", "journal", "state"};
  plan_.shape_rounds = 2;
  ASSERT_OK(Run());
  ASSERT_EQ(result_.cells.size(), 1u);
  EXPECT_EQ(RatiosOf(result_.cells[0], "lissom", "rocksdb").count, 2u);
  ASSERT_EQ(result_.notes.size(), 4u);
  EXPECT_THAT(result_.notes[1], HasSubstr("paths was left out"));
  EXPECT_THAT(result_.notes[2], HasSubstr("documents was left out"));
  EXPECT_THAT(result_.notes[3], HasSubstr("journal was left out"));
}

TEST_F(CompareShapesTest, EachSizeHasItsSpeedsAndBytesButIsInNoMean) {
  MakeSources();
  ASSERT_OK(RunSizes());
  const Result result = FromJson(ToJson(result_)).value();
  ASSERT_EQ(result.cells.size(), 6u);
  EXPECT_EQ(FindCell(result, "size_1_load")->samples[1].operations, 600u);
  EXPECT_EQ(FindCell(result, "size_6_mixed")->samples[1].found, 1800u);
  ASSERT_EQ(result.size_bytes.size(), 6u);
  const ShapeBytes& largest = result.size_bytes[4];
  EXPECT_GT(largest.written, 10 * result.size_bytes[0].written);
  EXPECT_THAT(ToMarkdown(result), HasSubstr("| " + largest.shape + " |"));
  for (const std::string& text :
       {ToText(result), ToMarkdown(result), ToHtml(result)}) {
    EXPECT_THAT(text, HasSubstr(largest.shape + ": load (processor time)"));
    EXPECT_THAT(text, HasSubstr("Bytes written"));
    EXPECT_THAT(text, testing::Not(HasSubstr("All shapes")));
  }
  EXPECT_THAT(Draw(result, "growth").value(),
              HasSubstr(">" + largest.shape + "<"));
  EXPECT_TRUE(std::filesystem::is_empty(work_.path()));
}

TEST_F(CompareShapesTest, TheDeepTreeHasItsSpeedsAndTheBytesOfEachPass) {
  MakeSources();
  plan_.shape_scale = 0.02;  // 12,000 records fill more than one memtable.
  ASSERT_OK(RunServerPart("deep"));
  const Result result = FromJson(ToJson(result_)).value();
  ASSERT_EQ(CellsOf(result, "deep").size(), 7u);
  EXPECT_EQ(FindCell(result, "deep_gets")->samples[1].found, 2000u);
  EXPECT_EQ(FindCell(result, "deep_later_seeks")->samples[1].operations, 2000u);
  ASSERT_EQ(result.amplifications.size(), 4u);
  for (const Amplification& pass : result.amplifications) {
    SCOPED_TRACE(pass.engine + " " + pass.cell);
    EXPECT_NEAR(pass.put_bytes, 12'000 * 150, 12'000 * 10);
    EXPECT_GT(pass.written_bytes, pass.put_bytes);
  }
  ASSERT_EQ(result.server_bytes.size(), 2u);
  for (const std::string& text :
       {ToText(result), ToMarkdown(result), ToHtml(result)}) {
    EXPECT_THAT(text, HasSubstr("deep: overwrite (processor time)"));
    EXPECT_THAT(text, HasSubstr("Bytes written"));
    EXPECT_THAT(text, HasSubstr("Wall time and CPU time"));
    EXPECT_THAT(text, testing::Not(HasSubstr("All shapes")));
  }
  EXPECT_TRUE(std::filesystem::is_empty(work_.path()));
}

TEST_F(CompareShapesTest, SizedValuesDoNotCompressAndAreOverwrittenThreeTimes) {
  ASSERT_OK(RunServerPart("sized"));
  ASSERT_EQ(CellsOf(result_, "sized").size(), 24u);
  for (const uint64_t kilobytes : {1, 4, 10}) {
    SCOPED_TRACE(kilobytes);
    const auto sample = [&](const char* phase) {
      return FindCell(result_, absl::StrCat("sized_", kilobytes, "kb_", phase))
          ->samples[0];
    };
    const uint64_t values = 1000 / kilobytes;
    EXPECT_EQ(sample("load").operations, values);
    EXPECT_EQ(sample("gets").found, values / 2);
    EXPECT_GT(sample("ranges").found, values / 2);
    EXPECT_EQ(sample("scan").found, values);
    EXPECT_EQ(sample("rescans").found, 10 * values);
    EXPECT_GT(sample("later_ranges").found, values / 2);
    EXPECT_EQ(sample("later_scan").found, values);
    EXPECT_EQ(sample("overwrite").operations, 3 * values);
  }
  ASSERT_EQ(result_.amplifications.size(), 12u);
  for (const Amplification& pass : result_.amplifications) {
    SCOPED_TRACE(pass.engine + " " + pass.cell);
    EXPECT_NEAR(pass.live_bytes, 1e6, 2e4);
    EXPECT_EQ(pass.put_bytes,
              pass.live_bytes * (pass.cell.ends_with("_load") ? 1 : 3));
    EXPECT_GT(pass.written_bytes, pass.put_bytes);
    EXPECT_GT(pass.disk_bytes, 0.9 * pass.live_bytes);
  }
  EXPECT_EQ(result_.server_bytes.size(), 6u);
  EXPECT_THAT(ToMarkdown(result_),
              HasSubstr("### Values of 1 to 10 KB that do not compress"));
  EXPECT_TRUE(std::filesystem::is_empty(work_.path()));
}

TEST_F(CompareShapesTest, SizedValuesWithoutFreeDiskStartNoEngine) {
  plan_.shape_scale = 1e6;
  Bench bench(plan_, sources_.path() + "/absent", work_.path());
  Voice voice(/*quiet=*/true);
  ASSERT_OK(CompareServerShape("sized", bench, voice, &result_));
  EXPECT_THAT(result_.notes,
              testing::Contains(HasSubstr("of free disk")).Times(3));
}

TEST_F(CompareShapesTest, TextValuesAreFoundAndCompress) {
  MakeSources();
  ASSERT_OK(RunServerPart("text"));
  ASSERT_EQ(CellsOf(result_, "text").size(), 12u);
  EXPECT_EQ(FindCell(result_, "text_600b_scan")->samples[0].found, 666u);
  EXPECT_EQ(FindCell(result_, "text_5kb_gets")->samples[0].found, 40u);
  ASSERT_EQ(result_.amplifications.size(), 6u);
  for (const Amplification& pass : result_.amplifications) {
    // The WAL has each byte once, and the tables have much less.
    EXPECT_LT(pass.written_bytes, 1.9 * pass.put_bytes)
        << pass.engine << " " << pass.cell;
  }
  EXPECT_THAT(ToMarkdown(result_), HasSubstr("### Text in values of 600"));
}

// Three families have the same keys, so one family would have fewer entries.
TEST_F(CompareShapesTest, TheLibraryKeepsItsColumnFamiliesApart) {
  MakeSources();
  ASSERT_OK(RunServerPart("library"));
  ASSERT_EQ(CellsOf(result_, "library").size(), 3u);
  constexpr uint64_t kEntries = 80 * 4 + 80 / 5;
  for (size_t engine = 0; engine < 2; ++engine) {
    const auto sample = [&](const std::string& phase) {
      return FindCell(result_, "library_" + phase)->samples.at(engine);
    };
    EXPECT_EQ(sample("load").operations, kEntries);
    EXPECT_EQ(sample("gets").found, 80u);
    EXPECT_EQ(sample("nights").found, 3 * kEntries);
  }
}

TEST_F(CompareShapesTest, TheHugeDatabaseIsLargerThanTheMemoryAtScaleOne) {
  const auto memory = static_cast<double>(DescribeMachine().memory_bytes);
  plan_.shape_scale = 1e6 / memory;
  ASSERT_OK(RunServerPart("huge"));
  ASSERT_EQ(CellsOf(result_, "huge").size(), 5u);
  ASSERT_EQ(result_.amplifications.size(), 4u);
  EXPECT_GT(result_.amplifications[0].put_bytes, 1.2 * 1e6);
  const Sample gets = FindCell(result_, "huge_gets")->samples[0];
  EXPECT_EQ(gets.found, gets.operations);
}

TEST_F(CompareShapesTest, ColdReadsFindTheirKeysAndAreMeasuredByWallTime) {
  MakeSources();
  ASSERT_OK(RunServerPart("cold"));
  ASSERT_EQ(CellsOf(result_, "cold").size(), 9u);
  const auto sample = [this](const std::string& phase) {
    return FindCell(result_, "cold_" + phase)->samples[0];
  };
  EXPECT_EQ(sample("warm_up").found, 30u);
  EXPECT_EQ(sample("gets_of_16_threads").found, 16u);
  EXPECT_EQ(sample("multigets").found, 32u);
  EXPECT_EQ(sample("scan").operations, 750u);
  EXPECT_NEAR(sample("scan").value * sample("scan").seconds, 750, 0.01);
}

TEST_F(CompareShapesTest, ColdPhasesThatReadFromNoDiskAreNotedOnce) {
  MakeSources();
  const std::string program =
      sources_.Write("stand_in", "#!/bin/sh\nmkdir '" + work_.path() +
                                     "/shape'\nwhile read -r _; do echo '" +
                                     Encode(Reply()) + "'; done <&3 >&3\n");
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  Bench bench(plan_, program, work_.path());
  Voice voice(/*quiet=*/true);
  ASSERT_OK(CompareServerShape("cold", bench, voice, &result_));
  EXPECT_THAT(
      result_.notes,
      testing::Contains(HasSubstr("read nothing from a disk")).Times(1));
}

TEST_F(CompareShapesTest, DroppedFilesAreNoLongerInThePageCache) {
  const std::string path = work_.Write("1.sst", std::string(100'000, 't'));
  const Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct statfs disk = {};
  ASSERT_EQ(fstatfs(file.get(), &disk), 0);
  if (disk.f_type == TMPFS_MAGIC) GTEST_SKIP() << "tmpfs has no disk";
  void* const mapping = mmap(nullptr, 1, PROT_READ, MAP_SHARED, file.get(), 0);
  ASSERT_NE(mapping, MAP_FAILED);
  EXPECT_OK(DropFromPageCache(work_.path()));
  unsigned char page = 1;
  EXPECT_EQ(mincore(mapping, 1, &page), 0);
  EXPECT_EQ(page & 1, 0);
  munmap(mapping, 1);
}

TEST_F(CompareShapesTest, WallTimeStandsNextToCpuTime) {
  CellNamed(result_, "shape_queue_mixed", "queue: mixed (processor time)",
            "shapes")
      .samples = {{.engine = "lissom",
                   .operations = 1000,
                   .seconds = 0.004,
                   .cpu_seconds = 0.002},
                  {.engine = "rocksdb",
                   .operations = 1000,
                   .seconds = 0.005,
                   .cpu_seconds = 0.006}};
  for (const char* row :
       {"| queue: mixed | 4.00 | 5.00 | 1.25 (1.25–1.25) | 2.00 | 6.00 | 3.00 "
        "(3.00–3.00) | 1 |",
        "| Speed by wall time | 1 | 1.25 | 1.25 | queue: mixed | 1 |"}) {
    EXPECT_THAT(ToMarkdown(result_), HasSubstr(row));
  }
}

TEST_F(CompareShapesTest, SizesWithoutRecordsOrFreeDiskStartNoEngine) {
  const std::string absent = sources_.path() + "/absent";
  ASSERT_OK(RunSizes(absent));
  EXPECT_THAT(result_.notes.back(), HasSubstr("there is no package index"));
  MakeSources();
  plan_.shape_scale = 1e9;
  ASSERT_OK(RunSizes(absent));
  EXPECT_THAT(result_.notes,
              testing::Contains(HasSubstr("of free disk")).Times(3));
  EXPECT_TRUE(result_.cells.empty());
}

TEST_F(CompareShapesTest, PartitionsHaveTheirOwnKeysAndAllAreFlushed) {
  for (const char* name : {"lissom", "rocksdb"}) {
    SCOPED_TRACE(name);
    const std::string path = work_.path() + "/" + name;
    const auto partitions = OpenPartitions(
        name, {.path = path, .cache_size = 2 << 20, .shape = ShapeSettings{}},
        2);
    ASSERT_OK(partitions);
    ShapeClient client(*partitions, /*batch_size=*/10);
    client.Put("key", "first");
    client.UsePartition(1);
    client.Put("key", "second");
    client.FlushAll();
    EXPECT_GT(SizeOfDirectory(path + "/0").table_bytes, 0u);
    EXPECT_GT(SizeOfDirectory(path + "/1").table_bytes, 0u);
    EXPECT_EQ(client.Get("key"), "second");
    client.UsePartition(0);
    EXPECT_EQ(client.Get("key"), "first");
  }
}

TEST_F(CompareShapesTest, DifferentDigestsEndTheComparison) {
  // This program stands in for the engines. Its digest is its process id.
  std::string reply = Encode(Reply());
  const std::string name = "\"digest\":";
  reply.replace(reply.find(name) + name.size(), 1, "'$$'");
  const std::string program =
      sources_.Write("stand_in", "#!/bin/sh\nwhile read -r _; do echo '" +
                                     reply + "'; done <&3 >&3\n");
  std::filesystem::permissions(program, std::filesystem::perms::owner_all);
  EXPECT_EQ(Run(program),
            absl::InternalError("chain: load: rocksdb read other bytes in "
                                "round 1 than lissom in round 1"));
  EXPECT_TRUE(std::filesystem::is_empty(work_.path()));
}

TEST_F(CompareShapesTest, TheNewestVersionComesFirstAndItsValueIsInTheDigest) {
  for (const char* name : {"lissom", "rocksdb"}) {
    const auto partitions =
        OpenPartitions(name,
                       {.path = work_.path() + "/" + name,
                        .cache_size = 1 << 20,
                        .shape = ShapeSettings{.versioned_keys = true}},
                       1);
    ASSERT_OK(partitions);
    const auto digest_of = [&partitions](const char* newest) {
      ShapeClient client(*partitions, /*batch_size=*/2);
      client.Put("row00000001", "old");
      client.Put("row00000002", newest);
      std::string key;
      client.Scan({.from = "row00000003", .max_entries = 1, .last_key = &key});
      EXPECT_EQ(key, "row00000002");
      Reply reply;
      EXPECT_OK(client.Finish(&reply));
      return reply.digest;
    };
    EXPECT_NE(digest_of("a"), digest_of("b")) << name;
  }
}

TEST_F(CompareShapesTest, PathsMayHaveBlanks) {
  const std::string file =
      sources_.Write("Contents", "a b/c   x/y\n\nword\n  z\nd\tp,q\ne f\n");
  EXPECT_EQ(PackagePaths(file, 2).value(),
            (RealData::Records{{"a b/c", "x/y"}, {"d", "p,q"}}));
  for (const std::string& unreadable : {file + ".absent", sources_.path()}) {
    EXPECT_EQ(PackagePaths(unreadable, 2).status().code(),
              absl::StatusCode::kFailedPrecondition);
  }
}

TEST_F(CompareShapesTest, ThePeakHasFilesThatAreGone) {
  work_.Write("1.sst", std::string(100, 't'));
  const std::string log = work_.Write("2.log", std::string(5000, 'l'));
  DirectoryWatcher watcher(work_.path());
  std::filesystem::remove(log);
  EXPECT_EQ(watcher.Stop().file_bytes, 5100u);
  EXPECT_EQ(SizeOfDirectory(work_.path()).file_bytes, 100u);
}

TEST_F(CompareShapesTest, EachOutputHasSpreadsMeansAndTheWorst) {
  const auto add_pair = [this](const char* shape, uint64_t round,
                               uint64_t ours) {
    for (const std::string engine : {"lissom", "rocksdb"}) {
      const uint64_t value = engine == "lissom" ? ours : 10;
      CellNamed(result_, shape, shape, "shapes")
          .samples.push_back({.engine = engine,
                              .round = round,
                              .value = static_cast<double>(value)});
      result_.shape_bytes.push_back({.engine = engine,
                                     .shape = shape,
                                     .round = round,
                                     .peak_memory = value});
    }
  };
  add_pair("chain", 0, 10);
  add_pair("chain", 1, 30);
  add_pair("queue", 0, 80);
  const Result result = FromJson(ToJson(result_)).value();
  for (const char* row :
       {"| chain | 20 B | 10 B | 2.00 (1.00–3.00) | 2 |",
        "| Speed by processor time | 2 | 4.00 | 2.00 | chain | 1 |",
        "| Peak of memory | 2 | 4.00 | 8.00 | queue |"}) {
    EXPECT_THAT(ToMarkdown(result), HasSubstr(row));
  }
  EXPECT_THAT(ToHtml(result), HasSubstr("<td>4.00</td><td>8.00</td>"));
  EXPECT_THAT(ToText(result), HasSubstr("geometric mean"));
}

}  // namespace
}  // namespace lissom::bench::compare_shapes_test
