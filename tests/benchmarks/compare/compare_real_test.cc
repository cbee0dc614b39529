// The part `real`, on sources that the test makes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/summary.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::bench::compare_real_test {
namespace {

using ::testing::ElementsAre;
using ::testing::StartsWith;

class CompareRealTest : public testing::Test {
 protected:
  CompareRealTest() {
    std::string index;
    for (int i = 0; i < 5000; ++i) {
      absl::StrAppend(&index, "Package: lib", i, "\nVersion: 1.", i % 7,
                      "\nSize: ", i * 7919, "\nDescription: library number ", i,
                      " of the test, with all that it needs\n\n");
    }
    plan_.package_index = sources_.Write("Packages", index);
    plan_.headers_directory = sources_.path();
    plan_.real_bytes = 400'000;
    plan_.slice_operations = 400;
  }

  absl::Status Run() {
    Bench bench(plan_, LISSOM_COMPARE_PROGRAM, work_.path());
    Voice voice(/*quiet=*/true);
    return CompareReal(bench, voice, &result_);
  }

  const TemporaryDirectory sources_{"compare_real_sources"};
  const TemporaryDirectory work_{"compare_real_work"};
  Plan plan_ = PlanFor(Mode::kCi);
  Result result_;
};

TEST_F(CompareRealTest, AllEnginesReadButOnlyThoseWithOwnFilesLoad) {
  const absl::Status status = Run();
  ASSERT_OK(status);
  ASSERT_EQ(result_.cells.size(), 8u);
  for (const Cell& cell : result_.cells) {
    const std::vector<std::string> loading = {"lissom", "rocksdb", "lissom-old",
                                              "rocksdb-zstd"};
    EXPECT_EQ(EnginesIn(cell),
              cell.id.ends_with("_load") ? loading : plan_.real_engines);
  }
  EXPECT_THAT(AmplifiedCells(result_),
              ElementsAre("real_rows_load", "real_entries_load"));
  ASSERT_EQ(result_.table_sizes.size(), 8u);
  for (const TableSize& size : result_.table_sizes) {
    // All had only one table in level 0, which must not stay as it is.
    EXPECT_GT(size.table_bytes, 0u) << size.engine;
    EXPECT_LT(size.table_bytes, size.live_bytes / 2) << size.engine;
    if (size.engine != "rocksdb-zstd") continue;
    EXPECT_LT(SizeRatioOf(result_, size), 0.9);
  }
  EXPECT_THAT(
      result_.notes,
      ElementsAre(StartsWith("JSON rows: "), StartsWith("Package entries: "),
                  StartsWith("Pieces of headers were left out: ")));
  EXPECT_TRUE(std::filesystem::is_empty(work_.path()));
}

TEST_F(CompareRealTest, AMappedEngineAloneLoadsForItself) {
  plan_.real_engines = {"lissom-mmap", "lmdb"};
  const absl::Status status = Run();
  ASSERT_OK(status);
  ASSERT_EQ(result_.cells.size(), 8u);
  for (const Cell& cell : result_.cells) {
    EXPECT_THAT(EnginesIn(cell), ElementsAre("lissom-mmap"));
  }
}

TEST_F(CompareRealTest, AMissingOrSmallSourceIsLeftOutAndNoted) {
  plan_.package_index = sources_.Write("Packages", "");
  for (const char* folder : {"/c++", "/linux"}) {
    std::filesystem::create_directory(sources_.path() + folder);
  }
  sources_.Write("linux/a.h", "int a;\n");
  ASSERT_OK(Run());
  EXPECT_TRUE(result_.cells.empty());
  EXPECT_THAT(
      result_.notes,
      ElementsAre(StartsWith("JSON rows were left out: there is no package"),
                  StartsWith("Package entries were left out: there is no"),
                  "Pieces of headers were left out: the source has only 29 B, "
                  "which is too little to repeat."));
}

}  // namespace
}  // namespace lissom::bench::compare_real_test
