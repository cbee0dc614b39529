#include "src/distributed/server/readiness_probe.h"

#include <atomic>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/src/distributed/member/await.h"

namespace lissom::server::readiness_probe_test {
namespace {

using cluster::Call;
constexpr absl::Duration kTimeout = absl::Milliseconds(500);

TEST(ReadinessProbe, FailsAfterATimeoutWithoutSuccessAndRecoversAtOnce) {
  std::vector<bool> verdicts;  // After each read.
  std::atomic<size_t> reads = 0;
  {
    std::atomic<const ReadinessProbe*> started = nullptr;
    const auto submit = [&](const Call&, absl::Duration,
                            const Member::Done& done) {
      if (reads == 1) done(absl::UnavailableError("no majority"));
      if (reads == 3) done(cluster::Reply());
      if (reads++ < 4) verdicts.push_back(started.load()->is_answered());
    };
    const ReadinessProbe probe(
        {.ready = [&] { return started != nullptr; }, .submit = submit},
        kTimeout);
    started = &probe;
    ASSERT_TRUE(Await([&] { return reads >= 4; }));
  }
  EXPECT_EQ(verdicts, std::vector<bool>({true, true, false, true}));
}

TEST(ReadinessProbe, KeepsToTheFirstStrongKeyThatItCanRead) {
  std::vector<std::string> keys;
  std::atomic<size_t> reads = 0;
  const auto submit = [&](const Call& call, absl::Duration timeout,
                          const Member::Done& done) {
    EXPECT_TRUE(call.only_reads());
    EXPECT_EQ(call.database, cluster::Database::kStrong);
    EXPECT_EQ(timeout, kTimeout);
    keys.push_back(call.key);
    if (call.key != keys[0]) done(cluster::Reply());
    ++reads;
  };
  {
    const ReadinessProbe probe({.ready = [] { return true; }, .submit = submit},
                               kTimeout);
    ASSERT_TRUE(Await([&] { return reads >= 3; }));
  }
  EXPECT_NE(keys[1], keys[0]);
  EXPECT_EQ(keys[2], keys[1]);
}

TEST(ReadinessProbe, WaitsForTheServerAndMayEndBeforeItsRead) {
  std::atomic<int> looks = 0;
  Member::Done late;
  const auto submit = [&](const Call&, absl::Duration, Member::Done done) {
    EXPECT_GT(looks, 1);
    late = std::move(done);
  };
  {
    const ReadinessProbe probe(
        {.ready = [&] { return ++looks > 1; }, .submit = submit}, kTimeout);
    ASSERT_TRUE(Await([&] { return looks > 1; }));
  }
  ASSERT_NE(late, nullptr);
  late(cluster::Reply());
}

}  // namespace
}  // namespace lissom::server::readiness_probe_test
