// Also tests SlownessCheck. The simulator has the cases with whole servers.
#include "src/distributed/cluster/threads/health_checks.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/skewed_clock.h"
#include "tests/support/manual_clock.h"

namespace lissom::cluster::health_checks_test {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;
using ::testing::Key;
using ::testing::Pair;

// The health checks of all servers, and the network between them.
class Servers final : private Transport {
 public:
  explicit Servers(ServerNumber count) {
    FixedMapOptions options;
    for (ServerNumber n = 1; n <= count; ++n) {
      options.addresses.push_back(absl::StrCat("host:", n));
    }
    const auto map = std::make_shared<Map>(*FixedMap(options));
    map->level = kMaxLevel;
    for (ServerNumber n = 1; n <= count; ++n) {
      clocks.push_back(std::make_shared<SkewedClock>(time_));
      HealthChecks& checks = checks_.emplace_back(
          clocks.back(), time_, [] {}, Rule::kNone);
      for (ServerNumber other = 1; other <= count; ++other) {
        if (other != n) checks.SetLinked(other, true);
      }
      checks.Adopt(map, n);
    }
    RunFor(absl::Seconds(3));
    sent = 0;
  }

  HealthChecks& operator[](ServerNumber n) { return checks_[n - 1]; }

  void RunFor(absl::Duration time) {
    for (const absl::Duration end = now() + time; now() < end;) {
      time_->Advance(SlownessCheck::kInterval);
      for (from_ = 1; from_ <= checks_.size(); ++from_) {
        (*this)[from_].Step();
        (*this)[from_].Send(*this);
      }
      while (!letters_.empty() && letters_.begin()->first <= now()) {
        const Letter letter = letters_.extract(letters_.begin()).mapped();
        from_ = letter.to;
        (*this)[from_].Take(letter.from, letter.check);
        (*this)[from_].Send(*this);
      }
    }
  }

  std::vector<std::shared_ptr<SkewedClock>> clocks;  // Server 1 has the first.
  // A message takes the longer delay of its two servers.
  std::map<ServerNumber, absl::Duration> delays;
  size_t sent = 0;

 private:
  struct Letter {
    ServerNumber from;
    ServerNumber to;
    HealthCheck check;
  };

  absl::Duration now() { return time_->Monotonic(); }
  bool Send(ServerNumber to, std::vector<Message> messages) override {
    const absl::Duration delay = std::max(delays[from_], delays[to]);
    for (const Message& message : messages) {
      ++sent;
      letters_.emplace(now() + delay,
                       Letter{from_, to, std::get<HealthCheck>(message.body)});
    }
    return true;
  }
  void Reconnect() override {}
  void SetServers(std::vector<Server>) override {}

  const std::shared_ptr<ManualClock> time_ =
      std::make_shared<ManualClock>(absl::FromUnixSeconds(1'800'000'000));
  std::deque<HealthChecks> checks_;
  ServerNumber from_ = 0;                          // The server that sends now.
  std::multimap<absl::Duration, Letter> letters_;  // By the time of arrival.
};

auto IsSlow(ServerNumber server, Slowness slowness) {
  return Pair(server, Field(&ServerHealth::slowness, slowness));
}

TEST(HealthChecks, SlowLinksAreNoticedAndForgotten) {
  Servers servers(3);
  servers.delays[2] = absl::Milliseconds(500);
  servers.RunFor(absl::Seconds(4));
  EXPECT_THAT(servers[1].SickServers(),
              ElementsAre(IsSlow(2, Slowness::kLinks)));
  servers.delays.clear();
  servers.RunFor(SlownessCheck::kRecovery - absl::Seconds(1));
  EXPECT_THAT(servers[1].SickServers(), ElementsAre(Key(2)));
  servers.RunFor(absl::Seconds(4));
  EXPECT_THAT(servers[1].SickServers(), IsEmpty());
}

// Whether any of three servers is slow at some moment of the next ten seconds.
bool IsAnyEverSlow(Servers& servers) {
  for (int step = 0; step < 100; ++step) {
    servers.RunFor(SlownessCheck::kInterval);
    for (const ServerNumber n : {1, 2, 3}) {
      if (servers[n].slowness() != Slowness::kNone) return true;
    }
  }
  return false;
}

TEST(HealthChecks, OneLongRoundTripIsNoSlowness) {
  for (int steps = 1; steps <= 5; ++steps) {
    Servers servers(3);
    servers.delays[2] = absl::Milliseconds(1500);
    servers.RunFor(steps * SlownessCheck::kInterval);
    servers.delays.clear();
    EXPECT_FALSE(IsAnyEverSlow(servers)) << steps;
  }
}

TEST(HealthChecks, LinksThatBecomeSlowTogetherAreNoSlowness) {
  for (int steps = 1; steps <= 20; ++steps) {
    Servers servers(3);
    servers.RunFor(steps * SlownessCheck::kInterval);
    for (const ServerNumber n : {1, 2, 3}) {
      servers.delays[n] = steps * SlownessCheck::kInterval;
    }
    EXPECT_FALSE(IsAnyEverSlow(servers)) << steps;
  }
}

TEST(HealthChecks, TheLargestClusterSendsFewMessagesAndFindsItsSickServers) {
  Servers servers(kMaxServers);
  servers.RunFor(absl::Seconds(1));
  // Six requests and their answers, twice.
  EXPECT_EQ(servers.sent, 24 * kMaxServers);

  servers[500].NewStopwatch().Start();
  servers.clocks[0]->jump = absl::Hours(1);
  servers.RunFor(absl::Seconds(3));
  for (ServerNumber n = 1; n <= kMaxServers; ++n) {
    ASSERT_THAT(servers[n].SickServers(),
                ElementsAre(Key(1), IsSlow(500, Slowness::kDisk)));
  }
  servers.sent = 0;
  servers.RunFor(absl::Seconds(1));
  // Each of the two also tells all others, twice.
  EXPECT_LE(servers.sent, 28 * kMaxServers);
}

}  // namespace
}  // namespace lissom::cluster::health_checks_test
