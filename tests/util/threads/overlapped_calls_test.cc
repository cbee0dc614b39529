#include "util/threads/overlapped_calls.h"

#include <atomic>
#include <cstddef>
#include <stdexcept>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::overlapped_calls_test {
namespace {

TEST(CallOverlapped, MakesEachCallOnce) {
  for (const size_t count : {0u, 1u, 33u, 1000u}) {
    std::vector<std::atomic<int>> calls(count);
    EXPECT_OK(CallOverlapped(count, 16, [&](size_t i) {
      ++calls[i];
      return absl::OkStatus();
    }));
    for (const std::atomic<int>& made : calls) EXPECT_EQ(made, 1);
  }
}

TEST(CallOverlapped, StartsNoThreadForFewCallsOrWithALimitOfOne) {
  const auto check = [caller = std::this_thread::get_id()](size_t) {
    EXPECT_EQ(std::this_thread::get_id(), caller);
    return absl::OkStatus();
  };
  EXPECT_OK(CallOverlapped(31, 16, check));
  EXPECT_OK(CallOverlapped(10'000, 1, check));
}

TEST(CallOverlapped, ReturnsTheErrorOfTheLowestIndexEvenIfItComesLast) {
  std::atomic<bool> has_thrown = false;
  const absl::Status status = CallOverlapped(1000, 4, [&](size_t i) {
    if (i == 9) {
      has_thrown = true;
      throw std::runtime_error("later");
    }
    if (i != 5) return absl::OkStatus();
    while (!has_thrown) std::this_thread::yield();
    return absl::DataLossError("first");
  });
  EXPECT_EQ(status, absl::DataLossError("first"));
}

TEST(CallOverlapped, PassesAnExceptionToTheCaller) {
  const auto call = [](size_t i) {
    if (i == 500) throw std::runtime_error("thrown");
    return absl::OkStatus();
  };
  EXPECT_THROW(CallOverlapped(1000, 4, call).IgnoreError(), std::runtime_error);
}

}  // namespace
}  // namespace lissom::overlapped_calls_test
