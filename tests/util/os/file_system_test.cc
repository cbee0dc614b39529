// The defaults that keep the file systems of released programs compiling.
#include "lissom/file_system.h"

#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/null_file_system.h"

namespace lissom::file_system_test {
namespace {

TEST(FileSystemDefaults, SayWhatAFileSystemCannotDo) {
  NullFileSystem files;  // Overrides only what is pure.
  const auto directory = files.OpenDirectory("/d");
  ASSERT_OK(directory);
  EXPECT_EQ(*directory, nullptr);
  EXPECT_FALSE(files.FreeBytes("/d").has_value());
  const absl::Status linked = files.LinkFile("/a", "/b", {});
  EXPECT_TRUE(absl::IsUnimplemented(linked)) << linked;
}

}  // namespace
}  // namespace lissom::file_system_test
