// A file system whose fallocate only sets the length, as that of ZFS does.
#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

// Replaces the function of the C library in this program.
extern "C" int fallocate(int fd, int mode, off_t offset, off_t len) {
  return mode == 0 ? ::ftruncate(fd, offset + len) : 0;
}

namespace lissom::hollow_reserve_test {
namespace {

TEST(HollowReserve, DoesNotCountAndTheLogSaysSo) {
  const TemporaryDirectory scratch("hollow_reserve_test");
  Options options;
  options.create_if_missing = true;
  ASSERT_OK(DB::Open(options, scratch.path()).value()->Put({}, "k", "v"));
  std::ostringstream log;
  log << std::ifstream(scratch.path() + "/LOG").rdbuf();
  EXPECT_THAT(log.str(), testing::HasSubstr(" W no disk space is reserved"));
  EXPECT_EQ(std::filesystem::file_size(scratch.path() + "/CURRENT.000000.tmp"),
            0u);
  EXPECT_EQ(DB::Open(options, scratch.path()).value()->Get("k").value(), "v");
}

}  // namespace
}  // namespace lissom::hollow_reserve_test
