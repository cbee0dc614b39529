#include "src/demo/cluster/versioned_key.h"

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::tools::versioned_key_test {
namespace {

TEST(VersionedKey, HasAllVersionsUntilTheyAreReplaced) {
  VersionedKey key = {.name = "k"};
  key.TakeWrite("left", absl::OkStatus());
  key.TakeWrite("right", absl::OkStatus());
  key.TakeWrite("never", absl::UnavailableError(""));

  key.TakeRead("context\nc1\nversions\nright\n\n");
  EXPECT_FALSE(key.IsRight());
  key.TakeRead("context\nc2\nversions\nright\nleft\n\n");
  EXPECT_TRUE(key.IsRight());
  EXPECT_TRUE(HasSiblings(key));
  EXPECT_EQ(key.context, "c2");

  key.TakeReplacement("both");
  key.TakeRead("context\nc3\nversions\nboth\nleft\n\n");
  EXPECT_FALSE(key.IsRight());
  key.TakeRead("context\nc3\nversions\nboth\n\n");
  EXPECT_TRUE(key.IsRight());
  EXPECT_FALSE(HasSiblings(key));
}

TEST(VersionedKey, IsWrongIfItWasNotRead) {
  VersionedKey key = {.name = "k"};
  key.TakeWrite("left", absl::OkStatus());
  key.TakeRead("context\nc1\nversions\nleft\n\n");
  key.TakeRead("");
  EXPECT_FALSE(key.IsRight());
}

}  // namespace
}  // namespace lissom::tools::versioned_key_test
