// How much time a byte must take under pressure, and which writes wait.
#include "db/write/write_throttle.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::write_throttle_test {
namespace {

constexpr size_t kKiB = 1024;
constexpr size_t kMiB = 1024 * kKiB;

double MibPerSecond(uint64_t nanos_per_kib) {
  return 1e9 / static_cast<double>(nanos_per_kib) / 1024;
}

TEST(WriteThrottle, ThePriceIsAsTheTableSays) {
  struct Row {
    double pressure;
    double mib_per_second;
  };
  for (const Row& row : std::vector<Row>{{0.1, 576},
                                         {0.25, 192},
                                         {0.5, 64},
                                         {0.75, 21.3},
                                         {0.9, 7.11},
                                         {0.99, 0.646}}) {
    WriteThrottle throttle;
    throttle.Set(StallCause::kMemtables, row.pressure);
    EXPECT_NEAR(MibPerSecond(throttle.nanos_per_kib()), row.mib_per_second,
                row.mib_per_second / 100)
        << row.pressure;
  }
}

TEST(WriteThrottle, CostsNothingUnderNoPressure) {
  WriteThrottle throttle;
  EXPECT_FALSE(throttle.active());
  for (const double pressure :
       {0.5, 0.0099, 0.5, 0.0, 0.5, -3.0, 0.5, std::nan("")}) {
    throttle.Set(StallCause::kLevel0Files, pressure);
    EXPECT_EQ(throttle.active(), pressure == 0.5) << pressure;
  }
  throttle.Set(StallCause::kLevel0Files, 0.01);
  EXPECT_TRUE(throttle.active());
}

TEST(WriteThrottle, NoPressureCostsMoreThanTheMost) {
  WriteThrottle throttle;
  throttle.Set(StallCause::kMemtables, 0.99);
  const uint64_t most = throttle.nanos_per_kib();
  for (const double pressure :
       {1.0, 7.5, 1e300, std::numeric_limits<double>::infinity()}) {
    throttle.Set(StallCause::kMemtables, pressure);
    EXPECT_EQ(throttle.nanos_per_kib(), most) << pressure;
    EXPECT_EQ(throttle.cause(), StallCause::kMemtables);
  }
}

TEST(WriteThrottle, TheStrongestCauseCounts) {
  WriteThrottle throttle;
  throttle.Set(StallCause::kLevel0Files, 0.3);
  const uint64_t at_three_tenths = throttle.nanos_per_kib();
  EXPECT_EQ(throttle.cause(), StallCause::kLevel0Files);
  throttle.Set(StallCause::kPendingCompaction, 0.6);
  EXPECT_EQ(throttle.cause(), StallCause::kPendingCompaction);
  EXPECT_GT(throttle.nanos_per_kib(), at_three_tenths);
  throttle.Set(StallCause::kMemtables, 0.2);
  EXPECT_EQ(throttle.cause(), StallCause::kPendingCompaction);
  throttle.Set(StallCause::kPendingCompaction, 0);
  EXPECT_EQ(throttle.cause(), StallCause::kLevel0Files);
  EXPECT_EQ(throttle.nanos_per_kib(), at_three_tenths);
}

// Puts 1 KiB every `interval`, and waits as it is told.
struct Writer {
  WriteThrottle throttle;
  absl::Duration now;
  absl::Duration longest_wait;
  int waits = 0;

  Writer() { throttle.Set(StallCause::kMemtables, 0.5); }

  void Write(size_t bytes, absl::Duration interval) {
    for (size_t i = 0; i < bytes / kKiB; ++i) {
      throttle.AdvanceTo(now += interval);
      const absl::Duration wait = throttle.Due();
      throttle.AdvanceTo(now += wait);
      if (wait > absl::ZeroDuration()) ++waits;
      longest_wait = std::max(longest_wait, wait);
      throttle.Charge(kKiB);
    }
  }
};

TEST(WriteThrottle, FewWaitsKeepAFastWriterAtTheRate) {
  Writer writer;
  writer.Write(64 * kMiB, absl::Microseconds(5));
  EXPECT_NEAR(absl::ToDoubleSeconds(writer.now), 1, 0.01);
  EXPECT_LT(writer.waits, 100) << "of 65,536 writes";
  EXPECT_LT(writer.longest_wait, absl::Milliseconds(9));
}

TEST(WriteThrottle, AWriterBelowTheRateNeverWaits) {
  Writer writer;
  writer.Write(64 * kMiB, absl::Microseconds(16));
  EXPECT_EQ(writer.waits, 0);
}

TEST(WriteThrottle, WhatWasWaitedIsPaid) {
  WriteThrottle throttle;
  throttle.Set(StallCause::kMemtables, 0.5);
  throttle.Charge(kMiB);
  const absl::Duration due = throttle.Due();
  EXPECT_EQ(due, absl::Nanoseconds(1024 * throttle.nanos_per_kib()));
  throttle.AdvanceTo(due / 4);
  EXPECT_EQ(throttle.Due(), due - due / 4);
  throttle.AdvanceTo(due);
  EXPECT_EQ(throttle.Due(), absl::ZeroDuration());
}

TEST(WriteThrottle, IdleTimeIsNotSavedUp) {
  WriteThrottle throttle;
  throttle.Set(StallCause::kMemtables, 0.5);
  throttle.AdvanceTo(absl::Seconds(10));
  throttle.Charge(kMiB);
  EXPECT_EQ(throttle.Due(), absl::Nanoseconds(1024 * throttle.nanos_per_kib()));
}

TEST(WriteThrottle, AClockMayBeginBelowZero) {
  WriteThrottle throttle;
  throttle.Set(StallCause::kMemtables, 0.5);
  throttle.AdvanceTo(-absl::Hours(1));
  EXPECT_EQ(throttle.Due(), absl::ZeroDuration());
}

TEST(WriteThrottle, NoBatchIsMadeToPayForMinutes) {
  WriteThrottle throttle;
  throttle.Set(StallCause::kMemtables, 5);
  for (int i = 0; i < 3; ++i) {
    throttle.Charge(1024 * kMiB);
    EXPECT_EQ(throttle.Due(), absl::Milliseconds(100));
  }
  throttle.Charge(std::numeric_limits<size_t>::max());
  EXPECT_EQ(throttle.Due(), absl::Milliseconds(100));
}

TEST(WriteThrottle, AnInactiveOneChargesNothing) {
  WriteThrottle throttle;
  throttle.Charge(1024 * kMiB);
  EXPECT_EQ(throttle.Due(), absl::ZeroDuration());
}

TEST(WriteThrottle, ManyMaySetIt) {
  WriteThrottle throttle;
  std::vector<std::thread> threads;
  threads.reserve(kStallCauses);
  for (size_t c = 0; c < kStallCauses; ++c) {
    threads.emplace_back([&throttle, c] {
      for (int i = 0; i < 1000; ++i) {
        throttle.Set(static_cast<StallCause>(c), (i % 10) / 10.0);
        if (throttle.active()) {
          EXPECT_LT(static_cast<size_t>(throttle.cause()), kStallCauses);
        }
      }
      throttle.Set(static_cast<StallCause>(c), 0.1 * static_cast<double>(c));
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(throttle.cause(), static_cast<StallCause>(kStallCauses - 1));
}

TEST(StallErrors, NameTheCause) {
  for (size_t c = 0; c < kStallCauses; ++c) {
    const auto cause = static_cast<StallCause>(c);
    const std::string name(StallCauseName(cause));
    const absl::Status stalled = StalledError(cause);
    EXPECT_TRUE(absl::IsUnavailable(stalled));
    EXPECT_THAT(std::string(stalled.message()), ::testing::HasSubstr(name));
    const absl::Status late = StallTimeoutError(cause);
    EXPECT_EQ(DetailOf(stalled)->stall_cause, cause);
    EXPECT_EQ(DetailOf(late)->stall_cause, cause);
    EXPECT_TRUE(absl::IsDeadlineExceeded(late));
    EXPECT_THAT(std::string(late.message()), ::testing::HasSubstr(name));
  }
}

}  // namespace
}  // namespace lissom::write_throttle_test
