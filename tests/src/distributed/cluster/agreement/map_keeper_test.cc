#include "src/distributed/cluster/agreement/map_keeper.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/plan.h"
#include "tests/src/distributed/cluster/agreement/map_world.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::map_keeper_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

constexpr Time kNow = absl::Seconds(5);

// The partitions of which `server` gets a copy.
CaughtUp FillingOf(const Map& map, ServerNumber server) {
  CaughtUp filling;
  for (PartitionNumber i = 0; i < map.partitions.size(); ++i) {
    const PartitionMap& partition = map.partitions[i];
    std::vector<ServerNumber> gets = partition.learners();
    for (const Replica& replica : partition.replicas())
      gets.push_back(replica.next);
    if (!Contains(gets, server)) continue;
    filling.copies.push_back({.partition = i, .epoch = partition.epoch()});
  }
  return filling;
}

// --- One server --------------------------------------------------------------

class MapKeeperTest : public testing::Test {
 protected:
  explicit MapKeeperTest(int servers = 1)
      : keeper_({.self = 1, .start = 1, .seed = 1},
                std::make_shared<const Map>(CreatedMap(servers))) {}

  // Ticks until the keeper waits for something. Returns the answers, and adds
  // to reports_ and proposals_.
  std::vector<MapKeeper::Answer> Settle() {
    std::vector<MapKeeper::Answer> answers;
    while (keeper_.NextTimer() <= now_) {
      MapKeeper::Output output;
      keeper_.Tick(now_, /*down=*/{}, &output);
      answers.insert(answers.end(), output.answers.begin(),
                     output.answers.end());
      for (const Outgoing& outgoing : output.messages) {
        if (const auto* caught_up =
                std::get_if<CaughtUp>(&outgoing.message.body)) {
          reports_.emplace_back(outgoing.to, *caught_up);
        } else {
          proposals_.push_back(std::get<MapMessage>(outgoing.message.body));
        }
      }
    }
    return answers;
  }

  Time now_ = kNow;
  std::vector<std::pair<ServerNumber, CaughtUp>>
      reports_;  // To whom, and what.
  std::vector<MapMessage> proposals_;
  MapKeeper keeper_;
};

TEST_F(MapKeeperTest, TellsWhenTheMapHasWhatWasAskedFor) {
  const uint64_t first = keeper_.Request(Joining(*keeper_.map()));
  const uint64_t again = keeper_.Request(Joining(*keeper_.map()));
  const uint64_t wrong = keeper_.Request(Leaving(9));
  const std::vector<MapKeeper::Answer> answers = Settle();
  ASSERT_THAT(answers, SizeIs(3));
  EXPECT_EQ(answers[0].request, first);
  EXPECT_OK(answers[0].result);
  EXPECT_EQ(answers[1].request, again);
  EXPECT_OK(answers[1].result);
  EXPECT_EQ(answers[2].request, wrong);
  EXPECT_TRUE(absl::IsNotFound(answers[2].result)) << answers[2].result;
  EXPECT_THAT(keeper_.map()->servers, SizeIs(2));
}

class ThreeMapKeepersTest : public MapKeeperTest {
 protected:
  ThreeMapKeepersTest() : MapKeeperTest(3) {}
};

// Otherwise a server that was cut off could remove another one much later.
TEST_F(ThreeMapKeepersTest, AWithdrawnRequestIsNotProposedAgain) {
  const uint64_t request = keeper_.Request(Replacing(3));
  Settle();
  ASSERT_THAT(proposals_, Not(IsEmpty()));
  MapMessage late = proposals_.back();
  late.kind = MapMessage::Kind::kPrepared;
  proposals_.clear();
  keeper_.Withdraw(request);

  MapKeeper::Output output;
  keeper_.Take(2, late, now_, &output);
  EXPECT_THAT(output.messages, IsEmpty());
  now_ += absl::Minutes(1);
  EXPECT_THAT(Settle(), IsEmpty());
  EXPECT_THAT(proposals_, IsEmpty());
  keeper_.Request(Joining(*keeper_.map()));
  Settle();
  EXPECT_THAT(proposals_, Not(IsEmpty()));
}

TEST_F(ThreeMapKeepersTest, AnswersAsSoonAsItsMapIsConfirmed) {
  keeper_.Request(Weighing(2, Server::kUsualWeight));
  ASSERT_THAT(Settle(), IsEmpty());
  ASSERT_THAT(proposals_, Not(IsEmpty()));
  MapMessage promise = proposals_.back();
  promise.kind = MapMessage::Kind::kPrepared;
  MapKeeper::Output output;
  keeper_.Take(2, promise, now_, &output);
  EXPECT_THAT(output.messages, IsEmpty());
  EXPECT_THAT(Settle(), SizeIs(1));
}

MapChange Confirming() { return {.kind = MapChange::Kind::kConfirm}; }

TEST_F(ThreeMapKeepersTest, ALateAnswerConfirmsOnlyItsOwnRequest) {
  keeper_.Request(Confirming());
  keeper_.Request(Confirming());
  ASSERT_THAT(Settle(), IsEmpty());
  ASSERT_THAT(proposals_, Not(IsEmpty()));
  MapMessage late = proposals_.back();
  late.kind = MapMessage::Kind::kPrepared;
  now_ += absl::Seconds(1);  // The question is repeated.
  ASSERT_THAT(Settle(), IsEmpty());
  MapKeeper::Output output;
  keeper_.Take(2, late, now_, &output);
  EXPECT_THAT(Settle(), SizeIs(1));
  keeper_.Take(3, late, now_, &output);
  EXPECT_THAT(Settle(), IsEmpty());
}

TEST_F(ThreeMapKeepersTest, ConfirmsWithPromisesIfAnEarlierReleaseRefuses) {
  keeper_.Request(Confirming());
  ASSERT_THAT(Settle(), IsEmpty());
  ASSERT_THAT(proposals_, Not(IsEmpty()));
  MapMessage answer = proposals_.back();
  answer.kind = MapMessage::Kind::kRefused;
  answer.ballot.round = 7;
  MapKeeper::Output output;
  keeper_.Take(2, answer, now_, &output);
  now_ += absl::Seconds(1);
  ASSERT_THAT(Settle(), IsEmpty());
  answer = proposals_.back();
  EXPECT_EQ(answer.ballot.round, 8u);
  answer.kind = MapMessage::Kind::kPrepared;
  keeper_.Take(2, answer, now_, &output);
  EXPECT_THAT(Settle(), SizeIs(1));
}

// Server 1 gets a copy of partition 5, and of no other.
TEST_F(ThreeMapKeepersTest, ReportsFinishedCopiesUntilTheMapHasChanged) {
  Map map = *keeper_.map();
  ++map.version;
  map.partitions[5] = PartitionMap(map.version, {{.server = 2}, {.server = 3}},
                                   /*learners=*/{1});
  MapKeeper::Output output;
  keeper_.Learn(EncodeMap(map), &output);
  const CaughtUp caught_up = {{{.partition = 5, .epoch = map.version}}};
  CaughtUp with_others = caught_up;
  with_others.copies.push_back({.partition = 5, .epoch = map.version - 1});
  with_others.copies.push_back({.partition = 4, .epoch = 1});
  with_others.copies.push_back({.partition = 64, .epoch = 1});
  keeper_.NoteOwnCaughtUp(with_others);
  Settle();
  EXPECT_THAT(reports_,
              ElementsAre(std::pair(2u, caught_up), std::pair(3u, caught_up)));
  now_ += absl::Milliseconds(999);
  Settle();
  EXPECT_THAT(reports_, SizeIs(2));
  now_ += absl::Milliseconds(1);
  Settle();
  EXPECT_THAT(reports_, SizeIs(4));

  ++map.version;
  map.partitions[5] = PartitionMap::Of(map.version, {2, 3, 1});
  keeper_.Learn(EncodeMap(map), &output);
  now_ += absl::Seconds(1);
  Settle();
  EXPECT_THAT(reports_, SizeIs(4));
}

// --- A server that has missed a map ------------------------------------------

class MissedMapTest : public testing::Test {
 protected:
  MissedMapTest() {
    const auto map = std::make_shared<const Map>(CreatedMap(3));
    for (ServerNumber self = 1; self <= 3; ++self) {
      keepers_.try_emplace(
          self, MapKeeper::Options{.self = self, .start = 1, .seed = self},
          map);
    }
  }

  const Map& MapAt(ServerNumber server) { return *keepers_.at(server).map(); }
  std::vector<absl::StatusCode> Ask(ServerNumber server, MapChange change) {
    keepers_.at(server).Request(std::move(change));
    return RunFor(absl::ZeroDuration());
  }
  // Messages take no time. Returns the answers to requests.
  std::vector<absl::StatusCode> RunFor(absl::Duration time) {
    const Time end = now_ + time;
    while (true) {
      auto& [self, keeper] = *std::min_element(
          keepers_.begin(), keepers_.end(), [](const auto& a, const auto& b) {
            return a.second.NextTimer() < b.second.NextTimer();
          });
      if (keeper.NextTimer() > end) return std::exchange(answers_, {});
      now_ = std::max(now_, keeper.NextTimer());
      MapKeeper::Output output;
      keeper.Tick(now_, /*down=*/{}, &output);
      Deliver(self, output);
    }
  }

  ServerNumber cut_off_ = 3;
  bool loses_decisions_ = false;
  int stored_votes_ = 0;

 private:
  void Deliver(ServerNumber from, const MapKeeper::Output& output) {
    if (output.vote.has_value()) ++stored_votes_;
    for (const MapKeeper::Answer& answer : output.answers) {
      answers_.push_back(answer.result.code());
    }
    for (const Outgoing& outgoing : output.messages) {
      const Body& body = outgoing.message.body;
      const bool is_decision =
          std::get<MapMessage>(body).kind == MapMessage::Kind::kMap;
      if (from == cut_off_ || outgoing.to == cut_off_ ||
          !keepers_.contains(outgoing.to) ||
          (is_decision && loses_decisions_)) {
        continue;
      }
      MapKeeper::Output next;
      keepers_.at(outgoing.to).Take(from, body, now_, &next);
      Deliver(outgoing.to, next);
    }
  }

  Time now_ = kNow;
  std::map<ServerNumber, MapKeeper> keepers_;
  std::vector<absl::StatusCode> answers_;
};

constexpr absl::StatusCode kOk = absl::StatusCode::kOk;
constexpr absl::Duration kManyRounds = absl::Seconds(20);

TEST_F(MissedMapTest, AWeightIsSetEvenIfAnOldMapHasIt) {
  const MapChange usual = Weighing(2, Server::kUsualWeight);
  cut_off_ = 0;
  ASSERT_THAT(Ask(3, usual), ElementsAre(kOk));
  cut_off_ = 3;
  ASSERT_THAT(Ask(1, Weighing(2, 500)), ElementsAre(kOk));
  EXPECT_THAT(Ask(3, usual), IsEmpty());
  EXPECT_THAT(RunFor(kManyRounds), IsEmpty());
  cut_off_ = 0;
  EXPECT_THAT(RunFor(kManyRounds), ElementsAre(kOk));
  EXPECT_EQ(MapAt(1).servers[1].weight, Server::kUsualWeight);
}

TEST_F(MissedMapTest, AWeightIsSetIfOnlyAVoteShowsTheNewestMap) {
  loses_decisions_ = true;
  ASSERT_THAT(Ask(1, Weighing(2, 500)), ElementsAre(kOk));
  loses_decisions_ = false;
  cut_off_ = 1;
  EXPECT_THAT(Ask(3, Weighing(2, Server::kUsualWeight)), IsEmpty());
  EXPECT_THAT(RunFor(absl::Milliseconds(200)), ElementsAre(kOk));
  EXPECT_GT(MapAt(2).version, MapAt(1).version);
  EXPECT_EQ(MapAt(2).servers[1].weight, Server::kUsualWeight);
}

TEST_F(MissedMapTest, AServerThatHasJoinedMeanwhileIsFound) {
  ASSERT_THAT(Ask(1, Joining(MapAt(1))), ElementsAre(kOk));
  cut_off_ = 0;
  EXPECT_THAT(Ask(3, Leaving(4)), ElementsAre(kOk));
  EXPECT_EQ(MapAt(1).servers[3].state, Server::State::kLeaving);
}

TEST_F(MissedMapTest, AMajorityConfirmsAnAnswerWithoutANewMap) {
  const uint64_t version = MapAt(2).version;
  EXPECT_THAT(Ask(2, Weighing(2, Server::kUsualWeight)), ElementsAre(kOk));
  EXPECT_THAT(Ask(2, Leaving(4)), ElementsAre(absl::StatusCode::kNotFound));
  EXPECT_EQ(MapAt(2).version, version);
}

TEST_F(MissedMapTest, AConfirmationBringsTheNewestMapAndStoresNoVote) {
  ASSERT_THAT(Ask(1, Weighing(2, 500)), ElementsAre(kOk));
  stored_votes_ = 0;
  EXPECT_THAT(Ask(3, Confirming()), IsEmpty());
  EXPECT_THAT(RunFor(kManyRounds), IsEmpty());
  cut_off_ = 0;
  EXPECT_THAT(RunFor(kManyRounds), ElementsAre(kOk));
  EXPECT_EQ(MapAt(3), MapAt(1));
  EXPECT_EQ(stored_votes_, 0);
}

TEST_F(MissedMapTest, AServerThatIsCutOffStillGivesAdvice) {
  EXPECT_THAT(Ask(3, Leaving(2)),
              ElementsAre(absl::StatusCode::kFailedPrecondition));
}

// --- At random ---------------------------------------------------------------

// Servers that join, leave, are lost, and get other weights.
class RandomKeepers {
 public:
  RandomKeepers(uint64_t seed, bool waits_for_catch_up)
      : random_(seed),
        world_(
            CreatedMap(random_.OneIn(2) ? 1 : 3), seed,
            [this, waits_for_catch_up](ServerNumber self, uint64_t start,
                                       std::shared_ptr<const Map> map) {
              return std::make_unique<MapKeeper>(
                  MapKeeper::Options{
                      .self = self,
                      .start = start,
                      .seed = random_.Next(),
                      .left_out = waits_for_catch_up ? Rule::kNone : Rule::kS4},
                  std::move(map));
            }) {}

  // Returns what was wrong; empty: nothing.
  std::string Run() {
    for (int i = 0; i < 60; ++i) {
      if (random_.OneIn(3)) AskAt(world_.AnyServer(), AnyChange());
      RunAndCatchUp();
    }
    world_.Heal();
    for (int i = 0; i < 600 && !HasSettled(); ++i) {
      ReplaceLost();
      if (CountServers() < 3) {
        AskAt(world_.AnyServer(), Joining(world_.newest()));
      }
      RunAndCatchUp();
    }
    if (!world_.wrong().empty()) return world_.wrong();
    if (!HasSettled()) return "it does not settle";
    return FindOwnerThatIsBehind();
  }
  const Map& map() const { return world_.newest(); }

 private:
  MapChange AnyChange() {
    const ServerNumber server = world_.AnyServer();
    switch (random_.Uniform(6)) {
      case 0:
        return Leaving(server);
      case 1:
        return Weighing(server, static_cast<uint32_t>(random_.Uniform(300)));
      case 2:
        if (CanLose(server)) {
          lost_ = server;
          world_.Kill(server);
        }
        return Replacing(lost_);
      default:
        return Joining(world_.newest());
    }
  }
  // Sometimes nobody waits any more for what was asked there before.
  void AskAt(ServerNumber server, const MapChange& change) {
    world_.Do(server, [&](MapKeeper& keeper, MapKeeper::Output*) {
      if (random_.OneIn(4)) keeper.Withdraw(asked_[server]);
      asked_[server] = keeper.Request(change);
    });
  }
  // One at a time, and only if others have its data, and vote.
  bool CanLose(ServerNumber server) const {
    const Map& map = world_.newest();
    return lost_ == 0 && map.voters.size() > 1 && map.Find(server) != nullptr &&
           std::all_of(map.partitions.begin(), map.partitions.end(),
                       [](const PartitionMap& partition) {
                         return partition.replicas().size() == 3;
                       });
  }
  // Somebody asks for it again until it is done.
  void ReplaceLost() {
    if (lost_ == 0) return;
    if (world_.newest().Find(lost_) == nullptr) {
      lost_ = 0;
    } else {
      AskAt(world_.AnyServer(), Replacing(lost_));
    }
  }

  // Each server gets some of the records that it lacks. It says so once.
  void RunAndCatchUp() {
    world_.Run(absl::Milliseconds(random_.Uniform(1000)));
    for (const Server& server : world_.newest().servers) {
      world_.Do(server.number, [&](MapKeeper& keeper, MapKeeper::Output*) {
        for (const CaughtUp::Copy& copy :
             FillingOf(world_.map(server.number), server.number).copies) {
          if (random_.OneIn(4)) continue;
          const auto id = std::tuple(copy.partition, copy.epoch, server.number);
          uint64_t& told = caught_up_[id];
          if (told == world_.StartOf(server.number)) continue;
          told = world_.StartOf(server.number);
          keeper.NoteOwnCaughtUp({{copy}});
        }
        if (HasLeft(world_.map(server.number), server.number)) {
          keeper.NoteOwnCaughtUp({.is_empty = true});
        }
      });
    }
  }

  // Whether the server gives its copies away, and has none.
  static bool HasLeft(const Map& map, ServerNumber server) {
    const Server* const self = map.Find(server);
    return self != nullptr && self->state == Server::State::kLeaving &&
           std::none_of(map.partitions.begin(), map.partitions.end(),
                        [&](const PartitionMap& partition) {
                          return partition.IsOwner(server);
                        });
  }

  // That keep data.
  ptrdiff_t CountServers() const {
    const std::vector<Server>& servers = world_.newest().servers;
    return std::count_if(
        servers.begin(), servers.end(),
        [](const Server& server) { return server.KeepsData(); });
  }
  bool HasSettled() const {
    const Map& newest = world_.newest();
    return lost_ == 0 && CountOpenMoves(newest) == 0 &&
           std::all_of(newest.servers.begin(), newest.servers.end(),
                       [&](const Server& server) {
                         return server.state == Server::State::kGone ||
                                (server.state == Server::State::kMember &&
                                 world_.map(server.number) == newest);
                       });
  }

  // Rule S4: a server owns a partition only if it has reported all records,
  // under the epoch in which it got them.
  std::string FindOwnerThatIsBehind() const {
    const std::shared_ptr<const Map>* before = nullptr;
    for (const auto& [version, map] : world_.maps()) {
      for (PartitionNumber i = 0; before != nullptr && i < 64; ++i) {
        const PartitionMap& old = (*before)->partitions[i];
        std::vector<ServerNumber> owned = {0};
        for (const Replica& replica : old.replicas())
          owned.push_back(replica.server);
        for (const Replica& replica : map->partitions[i].replicas()) {
          if (Contains(owned, replica.server) ||
              caught_up_.contains({i, old.epoch(), replica.server})) {
            continue;
          }
          return absl::StrCat("server ", replica.server, " owns partition ", i,
                              " in version ", version, " too early");
        }
      }
      before = &map;
    }
    return "";
  }

  Random random_;
  MapWorld<MapKeeper> world_;
  ServerNumber lost_ = 0;  // Its directory is gone, and it is on the map.
  std::map<ServerNumber, uint64_t> asked_;  // The last request at each server.
  // Who has reported which partition under which epoch, and in which start.
  std::map<std::tuple<PartitionNumber, Epoch, ServerNumber>, uint64_t>
      caught_up_;
};

TEST(MapKeeper, TheClusterSettlesWhateverIsAskedFor) {
  const uint64_t seed = TestSeed();
  uint64_t versions = 0;
  for (uint64_t i = 0; i < Scaled(50) && !testing::Test::HasFailure(); ++i) {
    RandomKeepers keepers(seed + i, /*waits_for_catch_up=*/true);
    EXPECT_EQ(keepers.Run(), "") << "LISSOM_SEED=" << seed + i;
    versions += keepers.map().version;
  }
  EXPECT_GT(versions, Scaled(50) * 10);
}

TEST(MapKeeper, WithoutRuleS4AServerOwnsACopyTooEarly) {
  const uint64_t seed = TestSeed();
  uint64_t runs = 0;
  while (RandomKeepers(seed + runs, /*waits_for_catch_up=*/false)
             .Run()
             .find("too early") == std::string::npos) {
    ASSERT_LT(++runs, 100u);
  }
}

}  // namespace
}  // namespace lissom::cluster::map_keeper_test
