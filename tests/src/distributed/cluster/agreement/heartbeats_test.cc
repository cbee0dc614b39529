#include "src/distributed/cluster/agreement/heartbeats.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::heartbeats_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

Map MapOf(size_t servers) {
  Map map;
  for (ServerNumber number = 1; number <= servers; ++number) {
    map.servers.push_back({.number = number, .address = {}});
  }
  return map;
}

// Servers that greet each other and send heartbeats, as Node does it. What each
// of them has stored outlives it.
class HeartbeatTables {
 public:
  HeartbeatTables(size_t servers, uint64_t seed)
      : random_(seed),
        map_(MapOf(servers)),
        tables_(servers),
        stored_(servers) {
    for (ServerNumber server = 1; server <= servers; ++server) Start(server);
  }

  HeartbeatTable& table(ServerNumber server) { return *tables_[server - 1]; }
  std::string& stored(ServerNumber server) { return stored_[server - 1]; }

  // With what is stored. The links are gone.
  void Start(ServerNumber server) {
    tables_[server - 1].emplace(server, map_, now_);
    if (!stored(server).empty()) {
      ASSERT_OK(table(server).Load(stored(server)));
    }
    for (ServerNumber other = 1; other <= tables_.size(); ++other) {
      if (tables_[other - 1].has_value())
        table(other).SetLinked(server, false, now_);
    }
  }
  // A new one, which only itself knows until Adopt.
  void Join() {
    tables_.emplace_back();
    stored_.emplace_back();
    map_ = MapOf(tables_.size());
    Start(static_cast<ServerNumber>(tables_.size()));
  }
  void Adopt(ServerNumber server) { table(server).SetServers(map_, now_); }
  // What `server` says to the handshake of `from`.
  absl::Status Handshake(ServerNumber from, ServerNumber server) {
    return table(server).Handshake(from, table(from).Known());
  }
  void Link(ServerNumber a, ServerNumber b) {
    ASSERT_OK(Handshake(a, b));
    ASSERT_OK(Handshake(b, a));
    table(a).SetLinked(b, true, now_);
    table(b).SetLinked(a, true, now_);
  }
  void LinkAll() {
    for (ServerNumber a = 1; a <= tables_.size(); ++a) {
      for (ServerNumber b = 1; b < a; ++b) Link(a, b);
    }
  }
  // Everybody hears it to whom it is sent.
  void Heartbeat(ServerNumber server, int times = 1) {
    for (; times > 0; --times) {
      const HeartbeatTable::Heartbeat heartbeat = table(server).Next(random_);
      if (heartbeat.receivers.empty()) return;
      stored(server) = heartbeat.stored;
      for (const ServerNumber receiver : heartbeat.receivers) {
        ASSERT_OK(table(receiver).Take(server, heartbeat.heartbeats, now_));
      }
    }
  }
  uint64_t NewestOf(ServerNumber server, ServerNumber by) {
    return table(by).Known().newest[server - 1];
  }

  Random random_;
  Map map_;
  absl::Duration now_ = absl::Seconds(100);

 private:
  std::vector<std::optional<HeartbeatTable>> tables_;
  std::vector<std::string> stored_;
};

class HeartbeatTableTest : public testing::Test, protected HeartbeatTables {
 protected:
  explicit HeartbeatTableTest(size_t servers = 3)
      : HeartbeatTables(servers, /*seed=*/1) {}
};

class FiveHeartbeatTables : public HeartbeatTableTest {
 protected:
  FiveHeartbeatTables() : HeartbeatTableTest(5) {}
};

TEST_F(FiveHeartbeatTables, AHeartbeatGoesToThreeRandomServersWithALink) {
  EXPECT_THAT(table(1).Next(random_).receivers, IsEmpty());
  Link(1, 4);
  EXPECT_THAT(table(1).Next(random_).receivers, ElementsAre(4));
  LinkAll();
  std::map<ServerNumber, int> received;
  for (int i = 0; i < 1000; ++i) {
    const std::vector<ServerNumber> receivers =
        table(1).Next(random_).receivers;
    EXPECT_EQ(std::set(receivers.begin(), receivers.end()).size(), 3u);
    for (const ServerNumber receiver : receivers) ++received[receiver];
  }
  ASSERT_EQ(received.size(), 4u);
  for (const auto& [server, count] : received) {
    EXPECT_NE(server, 1u);
    EXPECT_GT(count, 600);
  }
}

TEST_F(HeartbeatTableTest, NewsGoesAroundABrokenLink) {
  Link(1, 2);
  Link(2, 3);
  now_ += absl::Seconds(4);
  Heartbeat(3);
  Heartbeat(2);
  EXPECT_EQ(NewestOf(3, /*by=*/1), 1u);
  now_ += absl::Seconds(5);
  EXPECT_THAT(table(1).Down(now_), IsEmpty());
  Heartbeat(2);  // It says nothing new of server 3.
  now_ += absl::Milliseconds(1);
  EXPECT_THAT(table(1).Down(now_), ElementsAre(3));
  Heartbeat(3);
  Heartbeat(2);
  EXPECT_THAT(table(1).Down(now_), IsEmpty());
}

// As behind a firewall: its own links are open.
TEST_F(HeartbeatTableTest, AServerWithoutALinkToItIsUnreachable) {
  LinkAll();
  now_ += absl::Hours(1);
  table(1).SetLinked(3, false, now_);
  now_ += absl::Seconds(5);
  table(1).SetLinked(3, false, now_);  // It could not be opened.
  Heartbeat(2);
  Heartbeat(3);
  EXPECT_THAT(table(1).Unreachable(now_), IsEmpty());
  now_ += absl::Milliseconds(1);
  EXPECT_THAT(table(1).Unreachable(now_), ElementsAre(3));
  EXPECT_THAT(table(1).Down(now_), IsEmpty());
  table(1).SetLinked(3, true, now_);
  EXPECT_THAT(table(1).Unreachable(now_), IsEmpty());
  EXPECT_THAT(table(1).Unreachable(now_ + absl::Hours(1)), ElementsAre(2, 3));
}

TEST_F(HeartbeatTableTest, AStartedServerWaitsBeforeItCallsOthersDown) {
  now_ += absl::Hours(1);
  Start(1);
  EXPECT_THAT(table(1).Down(now_), IsEmpty());
  EXPECT_THAT(table(1).Down(now_ + absl::Seconds(6)), ElementsAre(2, 3));
}

TEST_F(HeartbeatTableTest, KnowsWhenAllHandshakesAreDone) {
  EXPECT_FALSE(table(1).HasMetAll());
  EXPECT_OK(Handshake(2, 1));
  EXPECT_OK(Handshake(2, 1));
  EXPECT_FALSE(table(1).HasMetAll());
  EXPECT_OK(Handshake(3, 1));
  EXPECT_TRUE(table(1).HasMetAll());
  EXPECT_TRUE(HeartbeatTable(1, MapOf(1), now_).HasMetAll());
}

// --- New servers, and those that are gone ------------------------------------

TEST_F(HeartbeatTableTest, AServerThatJoinsGetsARow) {
  LinkAll();
  Heartbeat(3, 7);
  now_ += absl::Hours(1);
  Join();
  EXPECT_TRUE(absl::IsFailedPrecondition(Handshake(4, 1)))
      << "it is not known yet";
  Adopt(1);
  EXPECT_EQ(NewestOf(3, /*by=*/1), 7u);
  EXPECT_THAT(table(1).Down(now_), ElementsAre(2, 3));
  EXPECT_FALSE(table(1).HasMetAll());
  Link(1, 4);
  Heartbeat(4);
  EXPECT_EQ(NewestOf(4, /*by=*/1), 1u);
  EXPECT_THAT(table(1).Down(now_ + absl::Seconds(6)), ElementsAre(2, 3, 4));
}

TEST_F(HeartbeatTableTest, ServersWithMapsOfDifferentAgesUnderstandEachOther) {
  LinkAll();
  Join();
  Adopt(1);
  Link(1, 4);
  Heartbeat(4, 9);
  Heartbeat(1);  // Server 2 learns of four servers, and knows only three.
  EXPECT_EQ(table(2).Known().newest.size(), 3u);
  EXPECT_EQ(NewestOf(1, /*by=*/2), 1u);
  Heartbeat(2);  // And server 1 of three.
  EXPECT_EQ(NewestOf(2, /*by=*/1), 1u);
  EXPECT_EQ(NewestOf(4, /*by=*/1), 9u);
}

TEST_F(HeartbeatTableTest, WhatWasStoredBeforeAServerJoinedIsGood) {
  LinkAll();
  Heartbeat(1, 5);
  Join();
  Start(1);
  EXPECT_EQ(NewestOf(1, /*by=*/1), 5u);
  EXPECT_EQ(NewestOf(4, /*by=*/1), 0u);
}

TEST_F(HeartbeatTableTest, NobodyWaitsForAServerThatIsGone) {
  LinkAll();
  Start(1);
  Link(1, 2);
  table(1).SetLinked(3, true, now_);
  EXPECT_FALSE(table(1).HasMetAll());
  map_.servers[2].state = Server::State::kGone;
  Adopt(1);
  EXPECT_TRUE(table(1).HasMetAll());
  EXPECT_THAT(table(1).Next(random_).receivers, ElementsAre(2));
  EXPECT_THAT(table(1).Down(now_ + absl::Hours(1)), ElementsAre(2));
}

// --- Old copies --------------------------------------------------------------

TEST_F(HeartbeatTableTest, AnOldCopyIsFoundOutByAHandshake) {
  LinkAll();
  Heartbeat(3, 50);
  const std::string copy = stored(3);
  Heartbeat(3, 40);
  Start(3);
  EXPECT_OK(Handshake(1, 3)) << "nothing was lost";
  stored(3) = copy;
  Start(3);
  const absl::Status status = Handshake(1, 3);
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("server 1 remembers heartbeat 90 of server 3, and the "
                        "directory only 50"));
  EXPECT_OK(Handshake(3, 1)) << "server 1 has done nothing wrong";
}

TEST_F(HeartbeatTableTest, AnOldCopyDoesNotCatchUpAlone) {
  LinkAll();
  Heartbeat(3);
  const std::string copy = stored(3);
  Heartbeat(3);
  stored(3) = copy;
  Start(3);
  for (int second = 0; second < 3600; ++second) Heartbeat(3);
  EXPECT_EQ(NewestOf(3, /*by=*/3), 1u);
  EXPECT_TRUE(absl::IsDataLoss(Handshake(1, 3)));
}

// Server 1 was away, and takes the old copy for the newest. So the copy passes
// the last heartbeat of the lost directory, and is started again and again.
TEST_F(HeartbeatTableTest, OneServerThatRemembersIsEnough) {
  Link(2, 3);
  Heartbeat(3, 50);
  const std::string copy = stored(3);
  Heartbeat(3, 40);
  stored(3) = copy;
  for (int start = 0; start < 5; ++start) {
    Start(3);
    Link(1, 3);
    Heartbeat(3, 100);
  }
  const absl::Status status = Handshake(2, 3);
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("heartbeat 90"));
}

TEST_F(HeartbeatTableTest, HearsayIsEnough) {
  Link(1, 2);
  Link(2, 3);
  Heartbeat(3, 50);
  const std::string copy = stored(3);
  Heartbeat(3);
  Heartbeat(2);
  stored(3) = copy;
  Start(3);
  EXPECT_TRUE(absl::IsDataLoss(Handshake(1, 3)));
}

// The same while the servers are linked already.
TEST_F(HeartbeatTableTest, LateHearsayIsEnough) {
  Link(2, 3);
  Heartbeat(3, 50);
  const std::string copy = stored(3);
  Heartbeat(3);
  stored(3) = copy;
  Start(3);
  Link(1, 3);
  Link(1, 2);
  Heartbeat(2);
  const HeartbeatTable::Heartbeat heartbeat = table(1).Next(random_);
  EXPECT_TRUE(absl::IsDataLoss(table(3).Take(1, heartbeat.heartbeats, now_)));
}

// --- At random ---------------------------------------------------------------

// What a table should know: which heartbeats the directory has sent, and the
// last one that it has heard of each other server. Each heartbeat has a number
// of its own, so that those of a copy are not taken for those of the original.
struct Truth {
  std::string stored;
  std::set<uint64_t> sent;
  std::map<ServerNumber, uint64_t> heard;
};

class RandomHeartbeats : private HeartbeatTables {
 public:
  explicit RandomHeartbeats(uint64_t seed) : HeartbeatTables(3, seed) {}

  // False: a server has stopped, because its directory is an old copy.
  bool Step() {
    const ServerNumber a = AnyServer();
    const ServerNumber b = a % 3 + 1;
    switch (random_.Uniform(8)) {
      case 0:
        return HandshakeBoth(a, b);
      case 1:
        table(a).SetLinked(b, false, now_);
        return true;
      case 2:
        copies_[a] = disks_[a];
        return true;
      case 3:
        if (!restored_ && random_.OneIn(4)) {
          restored_ = true;
          disks_[a] = copies_[a];
        }
        return Restart(a);
      default:
        return SendHeartbeat(a);
    }
  }
  int found() const { return found_; }

 private:
  ServerNumber AnyServer() {
    return static_cast<ServerNumber>(1 + random_.Uniform(3));
  }
  bool Restart(ServerNumber server) {
    servers_[server] = disks_[server];
    stored(server) = disks_[server].stored;
    Start(server);
    return true;
  }
  bool HandshakeBoth(ServerNumber a, ServerNumber b) {
    if (!HandshakeOne(a, b) || !HandshakeOne(b, a)) return false;
    table(a).SetLinked(b, true, now_);
    table(b).SetLinked(a, true, now_);
    return true;
  }
  bool HandshakeOne(ServerNumber from, ServerNumber to) {
    const absl::Status status = Handshake(from, to);
    const auto last = servers_[from].heard.find(to);
    const bool is_old = last != servers_[from].heard.end() &&
                        !servers_[to].sent.contains(last->second);
    if (is_old) {
      EXPECT_TRUE(absl::IsDataLoss(status)) << "not found out";
      ++found_;
    }
    if (!restored_) {
      EXPECT_OK(status);
    }
    return status.ok();
  }
  bool SendHeartbeat(ServerNumber from) {
    const HeartbeatTable::Heartbeat heartbeat = table(from).Next(random_);
    if (heartbeat.receivers.empty()) return true;
    servers_[from].sent.insert(++heartbeats_);
    if (random_.OneIn(8)) return Restart(from);  // It was not stored.
    servers_[from].stored = heartbeat.stored;
    disks_[from] = servers_[from];
    for (const ServerNumber to : heartbeat.receivers) {
      if (random_.OneIn(4)) continue;  // It was lost.
      const absl::Status status =
          table(to).Take(from, heartbeat.heartbeats, now_);
      if (!restored_) {
        EXPECT_OK(status);
      }
      if (!status.ok()) return false;
      servers_[to].heard[from] = heartbeats_;
    }
    return true;
  }

  std::map<ServerNumber, Truth> servers_;
  std::map<ServerNumber, Truth> disks_;
  std::map<ServerNumber, Truth> copies_;
  uint64_t heartbeats_ = 0;
  bool restored_ = false;
  int found_ = 0;
};

TEST(HeartbeatTable, FindsEveryOldCopyAndNoOther) {
  const uint64_t seed = TestSeed();
  int found = 0;
  for (uint64_t i = 0; i < Scaled(3000) && !testing::Test::HasFailure(); ++i) {
    RandomHeartbeats cluster(seed + i);
    for (int step = 0; step < 200 && cluster.Step(); ++step) {
    }
    found += cluster.found();
  }
  EXPECT_GT(found, 0);
}

// --- Bad input ---------------------------------------------------------------

TEST_F(HeartbeatTableTest, WhatCannotBeTrueChangesNothing) {
  LinkAll();
  Heartbeat(2);
  const Heartbeats good = table(2).Known();
  const Heartbeats before = table(1).Known();
  std::vector<Heartbeats> all(3, good);
  all[0].newest[0] = HeartbeatTable::kMaxHeartbeat + 1;
  all[1].newest[2] = ~uint64_t{0};
  all[2].heard[0] = ~uint64_t{0};
  for (const Heartbeats& bad : all) {
    EXPECT_TRUE(absl::IsFailedPrecondition(table(1).Handshake(2, bad)));
    EXPECT_TRUE(absl::IsFailedPrecondition(table(1).Take(2, bad, now_)));
    EXPECT_EQ(table(1).Known(), before);
  }
  EXPECT_OK(table(1).Take(2, good, now_));
}

TEST_F(HeartbeatTableTest, OnlyServersOfTheClusterHaveARow) {
  LinkAll();
  const Heartbeats good = table(2).Known();
  for (const ServerNumber stranger : {0, 1, 4}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(table(1).Handshake(stranger, good)));
    EXPECT_TRUE(
        absl::IsFailedPrecondition(table(1).Take(stranger, good, now_)));
    table(1).SetLinked(stranger, true, now_);
  }
  EXPECT_THAT(table(1).Next(random_).receivers, UnorderedElementsAre(2, 3));
}

TEST_F(HeartbeatTableTest, DamageIsNamed) {
  LinkAll();
  Heartbeat(1);
  const std::string good = stored(1);
  std::string too_high(9, '\0');
  too_high.replace(0, 1, "\xff\xff\xff\xff\x7f");
  const std::string long_number = std::string("\x81\0", 2) + good.substr(1);
  for (const std::string& bad :
       {std::string(), good.substr(1), good + '\0', long_number, too_high}) {
    const absl::Status status = HeartbeatTable(1, map_, now_).Load(bad);
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  }
  EXPECT_TRUE(
      absl::IsDataLoss(HeartbeatTable(3, map_, now_).Load(good.substr(3))))
      << "a server's own row is never missing";
}

}  // namespace
}  // namespace lissom::cluster::heartbeats_test
