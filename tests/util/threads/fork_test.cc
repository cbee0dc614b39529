#include "util/threads/fork.h"

#include <sys/wait.h>
#include <unistd.h>

#include <memory>

#include "gtest/gtest.h"
#include "tests/support/in_child.h"

namespace lissom::fork_test {
namespace {

TEST(OpenMark, IsOpenUntilCloseInTheProcessThatMadeIt) {
  OpenMark mark;
  EXPECT_TRUE(mark.open());
  EXPECT_FALSE(mark.inherited());
  EXPECT_EQ(InChild([&] {
              if (mark.open() || !mark.inherited()) return 1;
              const OpenMark own;
              if (!own.open() || own.inherited()) return 2;
              return InChild([&] { return own.inherited() ? 0 : 1; });
            }),
            0);
  EXPECT_TRUE(mark.open());
  mark.Close();
  EXPECT_FALSE(mark.open());
  EXPECT_FALSE(mark.inherited());
}

TEST(OpenMark, MayBeOpenInChildrenToo) {
  const OpenMark mark(OpenMark::Users::kChildrenToo);
  EXPECT_FALSE(mark.made_elsewhere());
  EXPECT_EQ(InChild([&] {
              if (!mark.open() || mark.inherited()) return 1;
              return mark.made_elsewhere() ? 0 : 2;
            }),
            0);
}

TEST(KeepForever, DestroysNothing) {
  bool destroyed = false;
  struct Thing {
    ~Thing() { *destroyed = true; }
    bool* destroyed;
  };
  KeepForever(std::unique_ptr<Thing>(new Thing{&destroyed}));
  KeepForever(1);
  EXPECT_FALSE(destroyed);
}

}  // namespace
}  // namespace lissom::fork_test
