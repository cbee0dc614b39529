// How much time a byte must take under pressure, and which writes wait.
#include "db/write/write_throttle.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::write_throttle_test {
namespace {

constexpr size_t kKiB = 1024;
constexpr size_t kMiB = 1024 * kKiB;

constexpr double kRate = 64 * kMiB;

TEST(WriteThrottle, IsInactiveUnderNoPressure) {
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

TEST(WriteThrottle, TheStrongestCauseCounts) {
  WriteThrottle throttle;
  throttle.Set(StallCause::kLevel0Files, 0.3);
  EXPECT_EQ(throttle.cause(), StallCause::kLevel0Files);
  throttle.Set(StallCause::kPendingCompaction, 0.6);
  EXPECT_EQ(throttle.cause(), StallCause::kPendingCompaction);
  throttle.Set(StallCause::kMemtables, 0.2);
  EXPECT_EQ(throttle.cause(), StallCause::kPendingCompaction);
  throttle.Set(StallCause::kPendingCompaction, 0);
  EXPECT_EQ(throttle.cause(), StallCause::kLevel0Files);
}

// Puts 1 KiB every `interval`, and waits as it is told.
struct Writer {
  Pacer pacer;
  absl::Duration now;
  absl::Duration longest_wait;
  int waits = 0;

  void Write(size_t bytes, absl::Duration interval) {
    for (size_t i = 0; i < bytes / kKiB; ++i) {
      now += interval;
      const absl::Duration wait = pacer.Admit(now, kKiB, kRate);
      now += wait;
      if (wait > absl::ZeroDuration()) ++waits;
      longest_wait = std::max(longest_wait, wait);
    }
  }
};

TEST(Pacer, FewWaitsKeepAFastWriterAtTheRate) {
  Writer writer;
  writer.Write(64 * kMiB, absl::Microseconds(5));
  EXPECT_NEAR(absl::ToDoubleSeconds(writer.now), 1, 0.01);
  EXPECT_LT(writer.waits, 100) << "of 65,536 writes";
  EXPECT_LT(writer.longest_wait, absl::Milliseconds(9));
}

TEST(Pacer, AWriterBelowTheRateNeverWaits) {
  Writer writer;
  writer.Write(64 * kMiB, absl::Microseconds(16));
  EXPECT_EQ(writer.waits, 0);
}

TEST(Pacer, WritesThatComeTogetherShareTheRate) {
  Pacer pacer;
  for (int i = 0; i < 32; ++i) {
    EXPECT_EQ(pacer.Admit(absl::ZeroDuration(), kMiB, kRate),
              absl::Seconds(i) / 64);
  }
}

TEST(Pacer, IdleTimeIsNotSavedUp) {
  for (const absl::Duration now : {absl::Seconds(10), -absl::Hours(1)}) {
    Pacer pacer;
    EXPECT_EQ(pacer.Admit(now - absl::Hours(1), kMiB, kRate),
              absl::ZeroDuration());
    EXPECT_EQ(pacer.Admit(now, kMiB, kRate), absl::ZeroDuration());
    EXPECT_EQ(pacer.Admit(now, kMiB, kRate), absl::Seconds(1) / 64);
  }
}

TEST(Pacer, NoBatchDelaysOthersForMinutes) {
  Pacer pacer;
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(pacer.Admit(absl::ZeroDuration(), SIZE_MAX, 1),
              absl::Milliseconds(100) * std::min(i, 10));
  }
}

TEST(DebtTimer, CountsOnlyTheTimeInWhichWorkIsDue) {
  DebtTimer timer;
  timer.Note(absl::Seconds(100), 4, /*is_due=*/true);
  timer.Note(absl::Seconds(101), 5, /*is_due=*/true);
  timer.Note(absl::Seconds(103), 1, /*is_due=*/false);
  timer.Note(absl::Seconds(500), 4, /*is_due=*/true);
  EXPECT_EQ(timer.Horizon(absl::Seconds(500)), absl::Seconds(4.5));
  EXPECT_EQ(timer.Horizon(absl::Seconds(502)), absl::Seconds(2.5));
  EXPECT_EQ(timer.Horizon(absl::Seconds(523)), absl::Seconds(11.5))
      << "it is late";
}

TEST(DebtTimer, BelievesTheProgressOfAJobThatIsSlowerThanEarlierOnes) {
  DebtTimer timer;
  timer.Note(absl::Seconds(100), 4, /*is_due=*/true);
  timer.Note(absl::Seconds(102), 0, /*is_due=*/false);
  timer.Note(absl::Seconds(200), 4, /*is_due=*/true);
  timer.ExpectRemovalAt(absl::Seconds(201));
  EXPECT_EQ(timer.Horizon(absl::Seconds(201)), absl::Seconds(2));
  timer.ExpectRemovalAt(absl::Seconds(220));
  EXPECT_EQ(timer.Horizon(absl::Seconds(201)), absl::Seconds(29));
  timer.Note(absl::Seconds(202), 4, /*is_due=*/false);  // It has failed.
  EXPECT_EQ(timer.Horizon(absl::Seconds(202)), absl::Seconds(3));
}

// A model of level 0 under a writer that is twice as fast as compactions. It is
// slowed down from 20 tables, and would stop at 36. Each compaction takes all
// tables.
TEST(DebtTimer, KeepsWritesSteadyOnADiskOfAnySpeed) {
  for (const double tables_per_second : {0.1, 3.0, 100.0}) {
    DebtTimer timer;
    const absl::Duration step = absl::Seconds(0.01 / tables_per_second);
    absl::Duration now;
    double tables = 4;
    double lowest_rate = HUGE_VAL;
    for (int compaction = 0; compaction < 20; ++compaction) {
      const double inputs = std::floor(tables);
      timer.Note(now, static_cast<uint64_t>(tables), /*is_due=*/true);
      for (int i = 0; i < 100 * static_cast<int>(inputs); ++i) {
        double rate = 2 * tables_per_second;
        if (tables >= 20)
          rate = std::min(
              rate, (36 - tables) / absl::ToDoubleSeconds(timer.Horizon(now)));
        if (compaction >= 5) lowest_rate = std::min(lowest_rate, rate);
        tables += rate * absl::ToDoubleSeconds(step);
        now += step;
      }
      ASSERT_LT(tables, 35);
      timer.Note(now, static_cast<uint64_t>(tables), /*is_due=*/true);
      tables -= inputs;
    }
    EXPECT_GT(lowest_rate, tables_per_second / 2);
    EXPECT_LT(lowest_rate, tables_per_second);
  }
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
