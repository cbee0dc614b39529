// What the files of a directory are for, and why unused ones remain.
#include "src/tools/report/disk_use.h"

#include <cstdint>
#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::disk_use_test {
namespace {

using ::testing::HasSubstr;

TEST(DiskUse, CountsEveryFileOnce) {
  MemoryFileSystem files;
  ASSERT_OK(files.CreateDirectory("/db"));
  ASSERT_OK(files.CreateDirectory("/db/lost"));
  size_t size = 1;
  for (const char* name : {"000004.sst", "000005.sst", "000006.blob",
                           "000007.log", "LOG", "lost/000001.sst"}) {
    ASSERT_OK(
        files.SetBytes(std::string("/db/") + name, std::string(size, 'x')));
    size *= 2;
  }
  ManifestState manifest;
  manifest.tables.emplace_back().table.number = 4;
  const DiskUse use = MeasureDiskUse(files, "/db", manifest).value();
  EXPECT_EQ(use.data_bytes, 1u);
  EXPECT_EQ(use.unused_bytes, 2u + 4);
  EXPECT_EQ(use.wal_bytes, 8u);
  EXPECT_EQ(use.other_bytes, 16u + 32);
}

TEST(DiskUse, IteratorsAreBlamedOnlyIfTheyKeepFiles) {
  constexpr uint64_t kMiB = 1 << 20;
  DiskUse use = {.data_bytes = 10 * kMiB, .unused_bytes = 90 * kMiB};
  LoggedMetrics logged = {
      .numbers = {{"open_iterators", 1}, {"obsolete_bytes", kMiB}}};
  const auto explain = [&] {
    return ExplainUnusedFiles(use, logged, absl::FromUnixSeconds(7));
  };
  EXPECT_THAT(explain(), HasSubstr("The last writer has left them"));
  use.has_writer = true;
  EXPECT_THAT(explain(), HasSubstr("7 s ago, the writer had 1 open iterator,"));
  logged.numbers["obsolete_bytes"] = 0;
  EXPECT_THAT(explain(), HasSubstr("may have disabled file deletions"));
  use.data_bytes = 1000 * kMiB;
  EXPECT_EQ(explain(), "");
}

}  // namespace
}  // namespace lissom::tools::disk_use_test
