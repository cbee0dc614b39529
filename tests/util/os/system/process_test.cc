#include "util/os/system/process.h"

#include <thread>

#include "gtest/gtest.h"

namespace lissom::process_test {
namespace {

TEST(Process, HasOneMainThread) {
  EXPECT_TRUE(sys::IsMainThread());
  std::thread([] { EXPECT_FALSE(sys::IsMainThread()); }).join();
}

TEST(Process, ClosesItsPipesOnExec) {
  int ends[2];
  ASSERT_EQ(sys::Pipe(ends), 0);
  for (const int end : ends) {
    EXPECT_EQ(::fcntl(end, F_GETFD), FD_CLOEXEC);
    ::close(end);
  }
}

}  // namespace
}  // namespace lissom::process_test
