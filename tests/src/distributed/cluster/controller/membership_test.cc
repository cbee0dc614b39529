#include "src/distributed/cluster/controller/membership.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::membership_test {
namespace {

using ::testing::HasSubstr;

constexpr absl::Duration kNow = absl::Seconds(100);

class MembershipTest : public testing::Test {
 protected:
  MembershipTest() {
    for (ServerNumber server = 1; server <= 3; ++server) Begin(server);
  }

  // With a new, empty directory.
  void Begin(ServerNumber server) {
    members_[server] = std::make_unique<Membership>(Membership::Options{
        .directory = ++directories_, .map = list_, .self = server});
  }

  // Server `from` greets server `to`.
  absl::Status Handshake(ServerNumber from, ServerNumber to,
                         absl::Duration now = kNow) {
    return members_[to]->Check(members_[from]->OwnHello(), now);
  }
  std::string Refusal(ServerNumber from, ServerNumber to) {
    const absl::Status status = Handshake(from, to);
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    return std::string(status.message());
  }
  // The server stores and adopts what it has learned, if anything.
  absl::Status Adopt(ServerNumber server) {
    const std::shared_ptr<const Map> learned = members_[server]->TakeLearned();
    if (learned == nullptr) return absl::NotFoundError("nothing was learned");
    return members_[server]->Adopt(learned);
  }
  void Create() {
    EXPECT_TRUE(absl::IsUnavailable(Handshake(2, 1)));
    EXPECT_TRUE(absl::IsUnavailable(Handshake(3, 1)));
    ASSERT_OK(Adopt(1));
    for (const ServerNumber server : {2, 3}) {
      EXPECT_TRUE(absl::IsUnavailable(Handshake(1, server)));
      ASSERT_OK(Adopt(server));
      ASSERT_TRUE(members_[server]->created());
    }
  }
  // The one after that of server 1.
  Map NextMap() const {
    Map map = *members_[1]->map();
    ++map.version;
    return map;
  }
  void Give(ServerNumber server, const Map& map) {
    members_[server]->Learn(EncodeMap(map));
  }

  const std::shared_ptr<const Map> list_ = std::make_shared<const Map>(
      *FixedMap({.addresses = {"a", "b", "c"}, .partitions = 64}));
  uint64_t directories_ = 1000;
  std::unique_ptr<Membership> members_[5];
};

// --- The cluster is created --------------------------------------------------

TEST_F(MembershipTest, TheClusterIsCreatedWhenAllHaveMet) {
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2, 1)));
  EXPECT_FALSE(members_[1]->has_learned());  // Server 3 is missing.
  EXPECT_TRUE(absl::IsUnavailable(Handshake(3, 1)));
  EXPECT_TRUE(members_[1]->has_learned());
  EXPECT_FALSE(members_[1]->created());
  Create();
  EXPECT_EQ(*members_[2]->map(), *members_[1]->map());
  EXPECT_OK(CheckMap(*members_[1]->map()));
  for (const ServerNumber from : {1, 2, 3}) {
    for (const ServerNumber to : {1, 2, 3}) {
      if (from != to) {
        EXPECT_OK(Handshake(from, to));
      }
    }
  }
}

TEST_F(MembershipTest, EachFounderBringsItsOwnShare) {
  const auto begin_with = [this](ServerNumber server, uint32_t weight) {
    Map list = *list_;
    list.servers[server - 1].weight = weight;
    list.servers[server - 1].rack = std::to_string(server);
    members_[server] = std::make_unique<Membership>(
        Membership::Options{.directory = server,
                            .map = std::make_shared<const Map>(list),
                            .self = server});
  };
  begin_with(1, 50);
  begin_with(2, 200);
  begin_with(3, 0);
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2, 1)));
  EXPECT_THAT(Refusal(3, 1), HasSubstr("with a weight above 0"));
  begin_with(3, 300);
  EXPECT_TRUE(absl::IsUnavailable(Handshake(3, 1)));
  Create();
  const Map& map = *members_[3]->map();
  EXPECT_EQ(map, *members_[1]->map());
  EXPECT_EQ(map.servers[0].weight, 50u);
  EXPECT_EQ(map.servers[1].rack, "2");
  EXPECT_EQ(map.servers[2].weight, 300u);
}

TEST_F(MembershipTest, OnlyServer1CreatesIt) {
  EXPECT_TRUE(absl::IsUnavailable(Handshake(1, 2)));
  EXPECT_TRUE(absl::IsUnavailable(Handshake(3, 2)));
  EXPECT_FALSE(members_[2]->has_learned());
}

TEST_F(MembershipTest, AServerThatHandshakeedLongAgoMayHaveANewDirectory) {
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2, 1)));
  const absl::Duration later = kNow + Membership::kPresent + absl::Seconds(1);
  EXPECT_TRUE(absl::IsUnavailable(Handshake(3, 1, later)));
  EXPECT_FALSE(members_[1]->has_learned());
  Begin(2);
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2, 1, later)));
  ASSERT_OK(Adopt(1));
  EXPECT_OK(Handshake(2, 1, later));
}

TEST_F(MembershipTest, TheOthersLearnOfItFromARefusal) {
  Create();
  const std::string map = members_[1]->OwnHello().map;
  members_[4] = std::make_unique<Membership>(Membership::Options{
      .directory = members_[3]->OwnHello().directory, .map = list_, .self = 3});
  members_[4]->Learn(map);
  EXPECT_OK(Adopt(4));
  EXPECT_EQ(members_[4]->self(), 3u);
}

// --- Who is refused ----------------------------------------------------------

TEST_F(MembershipTest, ALostDirectoryIsNotReplacedByAnEmptyOne) {
  Create();
  Begin(2);
  EXPECT_THAT(Refusal(2, 1), HasSubstr("server 2 was started with another"));
  // It learns that from the others, too, and never begins to work.
  EXPECT_THAT(Refusal(3, 2), HasSubstr("server 2 was started with another"));
  Give(2, *members_[1]->map());
  EXPECT_FALSE(members_[2]->has_learned());
}

// Two of three would be a majority that knows nothing.
TEST_F(MembershipTest, ServersThatLostTheirDirectoriesCreateNoNewCluster) {
  Create();
  Begin(1);
  Begin(2);
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2, 1)));
  EXPECT_THAT(Refusal(3, 1), HasSubstr("server 1 was started with another"));
  EXPECT_FALSE(members_[1]->has_learned());
}

TEST_F(MembershipTest, StrangersAreRefusedByName) {
  const Hello before = members_[2]->OwnHello();
  Create();
  const Hello hello = members_[2]->OwnHello();
  const auto refusal = [&](const std::function<void(Hello&, Map&)>& change,
                           const Hello& of) {
    Hello other = of;
    Map map = *DecodeMap(of.map);
    change(other, map);
    other.map = EncodeMap(map);
    const absl::Status status = members_[1]->Check(other, kNow);
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    return std::string(status.message());
  };
  EXPECT_THAT(refusal([](Hello& h, Map&) { h.protocol = 99; }, hello),
              HasSubstr("speaks version 99 of the protocol"));
  EXPECT_THAT(refusal([](Hello&, Map& m) { m.cluster ^= 1; }, hello),
              HasSubstr("belongs to another cluster"));
  EXPECT_THAT(
      refusal([](Hello&, Map& m) { m.servers[0].address = "z"; }, before),
      HasSubstr("has another list of servers"));
  EXPECT_THAT(refusal([](Hello& h, Map&) { h.server = 1; }, hello),
              HasSubstr("two servers believe"));
  for (const ServerNumber impossible : {0, 4}) {
    EXPECT_THAT(refusal([&](Hello& h, Map&) { h.server = impossible; }, hello),
                HasSubstr("cannot be true"));
  }
  Hello damaged = hello;
  damaged.map = "no map";
  EXPECT_THAT(std::string(members_[1]->Check(damaged, kNow).message()),
              HasSubstr("cannot be true"));
}

TEST_F(MembershipTest, ServersWithDifferentListsDoNotMeet) {
  const Map other = *FixedMap({.addresses = {"a", "c", "b"}, .partitions = 64});
  members_[2] = std::make_unique<Membership>(Membership::Options{
      .directory = 5, .map = std::make_shared<const Map>(other), .self = 2});
  EXPECT_THAT(Refusal(2, 1), HasSubstr("has another list of servers"));
}

// Its disk may not be mounted.
TEST_F(MembershipTest, AServerThatBeganAloneStopsWhenAClusterKnowsItsAddress) {
  Create();
  const Map list = *FixedMap({.addresses = {"c"}, .partitions = 64});
  Membership alone(
      {.directory = 7,
       .map = std::make_shared<const Map>(CreateCluster(list, {7})),
       .alone_until = kNow + absl::Minutes(1)});
  const absl::Status status = alone.Check(members_[2]->OwnHello(), kNow);
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("Is the right disk mounted"));
  // Later it has data of its own.
  EXPECT_TRUE(absl::IsFailedPrecondition(
      alone.Check(members_[2]->OwnHello(), kNow + absl::Minutes(2))));
}

// --- The map changes ---------------------------------------------------------

TEST_F(MembershipTest, ANewerMapIsLearnedFromAHandshake) {
  Create();
  Give(2, NextMap());
  ASSERT_OK(Adopt(2));
  EXPECT_OK(Handshake(1, 2));  // The older one is no reason to refuse.
  EXPECT_FALSE(members_[2]->has_learned());
  EXPECT_OK(Handshake(2, 1));
  EXPECT_OK(Adopt(1));
  EXPECT_EQ(members_[1]->map()->version, 2u);

  Map other = NextMap();
  other.cluster ^= 1;
  Give(1, other);
  EXPECT_FALSE(members_[1]->has_learned());
}

TEST_F(MembershipTest, AServerThatJoinsLearnsItsNumber) {
  Create();
  members_[4] =
      std::make_unique<Membership>(Membership::Options{.directory = 77});
  EXPECT_EQ(members_[4]->self(), 0u);
  members_[4]->NoteAnswer(0, absl::UnavailableError("wait"));
  EXPECT_EQ(members_[4]->refusal(), "wait");
  Give(4, *members_[1]->map());
  EXPECT_FALSE(members_[4]->has_learned());

  Map next = NextMap();
  next.servers.push_back({.number = 4, .address = "d", .directory = 77});
  Give(2, next);
  ASSERT_OK(Adopt(2));
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2, 4)));
  ASSERT_OK(Adopt(4));
  EXPECT_EQ(members_[4]->self(), 4u);
  EXPECT_EQ(members_[4]->refusal(), "");
  EXPECT_OK(Handshake(4, 2));
  // Server 1 does not know it yet.
  EXPECT_TRUE(absl::IsUnavailable(Handshake(4, 1)));
  EXPECT_OK(Adopt(1));
  EXPECT_OK(Handshake(4, 1));
}

TEST_F(MembershipTest, AServerThatIsGoneIsRefusedAndStops) {
  Create();
  Map next = NextMap();
  for (const ServerNumber server : {2, 3}) {
    next.servers[server - 1].state = Server::State::kLeaving;
  }
  // Server 2 has given all of its copies away.
  next.partitions.assign(64, PartitionMap::Of(next.version, {1, 3}));
  for (const ServerNumber server : {2, 3}) {
    Give(server, next);
    EXPECT_OK(Adopt(server));
  }
  ++next.version;
  next.servers[1].state = Server::State::kGone;
  next.servers[2].state = Server::State::kGone;
  next.voters = {1};
  next.partitions.assign(64, PartitionMap::Of(next.version, {1}));
  Give(1, next);
  EXPECT_OK(Adopt(1));

  EXPECT_THAT(Refusal(2, 1), HasSubstr("server 2 is no server of the cluster"));
  Give(2, next);
  const absl::Status left = Adopt(2);
  EXPECT_TRUE(absl::IsCancelled(left)) << left;
  EXPECT_THAT(std::string(left.message()), HasSubstr("may be switched off"));
  Give(3, next);
  const absl::Status replaced = Adopt(3);
  EXPECT_TRUE(absl::IsDataLoss(replaced)) << replaced;
  EXPECT_THAT(std::string(replaced.message()), HasSubstr("--rejoin"));
}

TEST_F(MembershipTest, OnlyPossibleServersMayAskToJoin) {
  Create();
  const Hello good = {
      .directory = 77,
      .joins = Server{.number = 2, .address = "d", .directory = 77}};
  EXPECT_OK(members_[1]->CheckJoining(good));
  Hello hello = good;
  hello.map = members_[2]->OwnHello().map;
  EXPECT_OK(members_[1]->CheckJoining(hello));
  Map other = NextMap();
  other.cluster ^= 1;
  hello.map = EncodeMap(other);
  EXPECT_THAT(std::string(members_[1]->CheckJoining(hello).message()),
              HasSubstr("belongs to another cluster"));
  for (const auto& change : std::vector<std::function<void(Hello&)>>{
           [](Hello& h) { h.server = 4; }, [](Hello& h) { h.directory = 78; },
           [](Hello& h) { h.directory = h.joins->directory = 0; },
           [](Hello& h) { h.joins->address.clear(); },
           [](Hello& h) { h.joins->number = 4; }}) {
    hello = good;
    change(hello);
    EXPECT_EQ(members_[1]->CheckJoining(hello).code(),
              absl::StatusCode::kFailedPrecondition);
  }
}

TEST_F(MembershipTest, AServerWithAnotherEventualDatabaseMayNotJoin) {
  Create();
  const Membership joining(
      {.directory = 77, .joining = {.address = "d"}, .eventual_db = 3});
  for (const absl::Status& status :
       {members_[1]->CheckJoining(joining.OwnHello()),
        joining.CheckJoinedCluster(members_[1]->OwnHello().map)}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr("--eventual-db is 3"));
  }
}

TEST_F(MembershipTest, FoundersWithDifferentEventualDatabasesCreateNoCluster) {
  const auto begin_with = [this](ServerNumber server, int eventual_db) {
    members_[server] = std::make_unique<Membership>(
        Membership::Options{.directory = server,
                            .map = list_,
                            .self = server,
                            .eventual_db = eventual_db});
  };
  begin_with(3, 5);
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2, 1)));
  EXPECT_THAT(Refusal(3, 1), HasSubstr("server 3 has --eventual-db 5"));
  EXPECT_FALSE(members_[1]->has_learned());
  begin_with(1, 5);
  Create();
  EXPECT_EQ(members_[2]->map()->eventual_db, 5);
}

// --- Feature levels ----------------------------------------------------------

TEST_F(MembershipTest, TheClusterBeginsAtTheLevelThatAllOffer) {
  Hello old = members_[3]->OwnHello();
  old.levels = {kFirstLevel, kMinLevel, kMinLevel};
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2, 1)));
  EXPECT_TRUE(absl::IsUnavailable(members_[1]->Check(old, kNow)));
  EXPECT_EQ(members_[1]->TakeLearned()->level, kMinLevel);
  EXPECT_TRUE(absl::IsUnavailable(Handshake(3, 1)));  // It is new now.
  Create();
  EXPECT_EQ(members_[3]->map()->level, kMaxLevel);
}

// The rise to kMinLevel relies on this, because it does not wait for them.
TEST_F(MembershipTest, ReleasesWithoutTheLowestLevelAreAlwaysRejected) {
  Hello hello = members_[2]->OwnHello();
  for (FeatureLevel level = kFirstLevel; level < kMinLevel; ++level) {
    hello.levels = {kFirstLevel, level, level};
    const absl::Status status = members_[1]->Check(hello, kNow);
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr("before 0.6.0"));
  }
}

TEST_F(MembershipTest, ServersOfOtherLevelsAreRefusedByName) {
  Create();
  const auto expect_refusal = [](const absl::Status& status) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    EXPECT_THAT(std::string(status.message()),
                HasSubstr("written by a later version"));
  };
  Hello hello = members_[2]->OwnHello();
  for (const LevelRange& levels :
       {LevelRange{kFirstLevel, kMinLevel, kMinLevel},
        LevelRange{kMaxLevel + 1, 9, 9}}) {
    hello.levels = levels;
    expect_refusal(members_[1]->Check(hello, kNow));
    Hello joining = {.directory = 9,
                     .joins = Server{.address = "d", .directory = 9}};
    joining.levels = levels;
    expect_refusal(members_[1]->CheckJoining(joining));
  }
  hello.levels = {kFirstLevel, 9, 9};
  EXPECT_OK(members_[1]->Check(hello, kNow));
  Map later = NextMap();
  later.level = kMaxLevel + 1;
  hello.map = EncodeMap(later);
  expect_refusal(members_[1]->Check(hello, kNow));
  EXPECT_FALSE(members_[1]->has_learned());
}

}  // namespace
}  // namespace lissom::cluster::membership_test
