#include "src/distributed/cluster/agreement/map_consensus.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "tests/src/distributed/cluster/agreement/map_world.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/guarded.h"

namespace lissom::cluster::map_consensus_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Kind = MapMessage::Kind;

constexpr Time kNow = absl::Seconds(5);

std::shared_ptr<const Map> Share(Map map) {
  return std::make_shared<const Map>(std::move(map));
}

// The map after `map`, in which server 1 has another weight.
Map NextMapOf(const Map& map, uint32_t weight = 7) {
  Map next = map;
  ++next.version;
  next.servers[0].weight = weight;
  return next;
}

// --- A voter -----------------------------------------------------------------

// Server 2 of five, of which the first three vote.
class VoterTest : public testing::Test {
 protected:
  static MapMessage Prepare(uint64_t round, ServerNumber server = 1) {
    const Ballot ballot = {2, round, server, /*start=*/9};
    return {.kind = Kind::kPrepare, .version = 2, .ballot = ballot};
  }
  static MapMessage Accept(uint64_t round, const Map& map,
                           ServerNumber server = 1) {
    MapMessage message = Prepare(round, server);
    message.kind = Kind::kAccept;
    message.map = EncodeMap(map);
    return message;
  }

  // What `council` answers to server `from`.
  std::vector<MapMessage> Ask(MapConsensus& consensus,
                              const MapMessage& message, ServerNumber from = 1,
                              Time now = kNow) {
    MapConsensus::Output output;
    consensus.Take(from, message, now, &output);
    if (output.vote.has_value()) stored_ = *output.vote;
    std::vector<MapMessage> answers;
    for (const Outgoing& outgoing : output.messages) {
      EXPECT_EQ(outgoing.to, from);
      answers.push_back(std::get<MapMessage>(outgoing.message.body));
    }
    return answers;
  }
  std::vector<MapMessage> Ask(const MapMessage& message, ServerNumber from = 1,
                              Time now = kNow) {
    return Ask(consensus_, message, from, now);
  }

  const std::shared_ptr<const Map> map_ = Share(CreatedMap(5));
  const Map next_ = NextMapOf(*map_);
  MapConsensus consensus_{2, /*start=*/50, map_, /*seed=*/1};
  std::string stored_;
};

TEST_F(VoterTest, KeepsItsPromiseAndItsVoteAcrossAStart) {
  ASSERT_EQ(Ask(Prepare(4)).at(0).kind, Kind::kPrepared);
  ASSERT_EQ(Ask(Accept(4, next_)).at(0).kind, Kind::kAccepted);
  MapConsensus started(2, /*start=*/51, map_, /*seed=*/1);
  ASSERT_OK(started.Load(stored_));

  const MapMessage refusal = Ask(started, Prepare(3, 3), 3).at(0);
  EXPECT_EQ(refusal.kind, Kind::kRefused);
  EXPECT_EQ(refusal.ballot, Prepare(4).ballot);
  const MapMessage promise = Ask(started, Prepare(5, 3), 3).at(0);
  EXPECT_EQ(promise.kind, Kind::kPrepared);
  EXPECT_EQ(promise.accepted, Prepare(4).ballot);
  EXPECT_EQ(promise.map, EncodeMap(next_));
}

TEST_F(VoterTest, StoresNothingWhenARequestComesTwice) {
  const std::vector<MapMessage> answers = Ask(Accept(4, next_));
  stored_.clear();
  EXPECT_EQ(Ask(Accept(4, next_)), answers);
  EXPECT_THAT(stored_, IsEmpty());
}

TEST_F(VoterTest, StoresItsVoteIfARequestComesAgainAfterALackOfMemory) {
  const MapMessage accept = Accept(4, next_);
  bool has_failed = true;
  for (long n = 0; has_failed; ++n) {
    MapConsensus voter(2, /*start=*/50, map_, /*seed=*/1);
    MapConsensus::Output output;
    has_failed = WithFailingAllocation(
        n, [&] { Quietly([&] { voter.Take(1, accept, kNow, &output); }); });
    voter.Take(1, accept, kNow, &output);
    ASSERT_TRUE(output.vote.has_value()) << "allocation " << n;
  }
}

TEST_F(VoterTest, IgnoresWhatCannotBeTrue) {
  Map skipped = next_;
  ++skipped.version;
  Map foreign = next_;
  ++foreign.cluster;
  MapMessage garbage = Accept(1, next_);
  garbage.map.pop_back();
  for (const MapMessage& bad :
       {Accept(1, skipped), Accept(1, foreign), garbage, Prepare(1, 3),
        Prepare(1, 6), Prepare(~uint64_t{0}), Prepare(uint64_t{1} << 33)}) {
    EXPECT_THAT(Ask(bad), IsEmpty());
  }
  EXPECT_THAT(stored_, IsEmpty());
  EXPECT_EQ(Ask(Prepare(1)).at(0).kind, Kind::kPrepared);
  EXPECT_THAT(Ask({.kind = Kind::kMap, .map = EncodeMap(foreign)}), IsEmpty());
  EXPECT_EQ(consensus_.map(), map_);
}

TEST_F(VoterTest, OnlyVotersVote) {
  MapConsensus other(4, /*start=*/50, map_, /*seed=*/1);
  EXPECT_THAT(Ask(other, Prepare(1)), IsEmpty());
  EXPECT_THAT(Ask(other, Accept(1, next_)), IsEmpty());
  EXPECT_THAT(stored_, IsEmpty());
}

TEST_F(VoterTest, AnswersWithTheMapWhatIsDecided) {
  ASSERT_EQ(Ask(Prepare(4)).at(0).kind, Kind::kPrepared);
  MapConsensus::Output output;
  consensus_.Learn(EncodeMap(next_), &output);
  ASSERT_NE(output.map, nullptr);
  EXPECT_EQ(*output.map, next_);
  const MapMessage decided = {
      .kind = Kind::kMap, .version = 2, .map = EncodeMap(next_)};
  EXPECT_THAT(Ask(Prepare(5)), ElementsAre(decided));
  EXPECT_THAT(Ask(Accept(4, next_)), ElementsAre(decided));
  EXPECT_THAT(Ask({.kind = Kind::kAsk, .version = 1}), ElementsAre(decided));
  EXPECT_THAT(Ask({.kind = Kind::kAsk, .version = 2}), IsEmpty());

  // The vote that it stored is about a version that is decided.
  MapConsensus started(2, /*start=*/51, output.map, /*seed=*/1);
  EXPECT_OK(started.Load(stored_));
  MapMessage prepare = Prepare(1);
  prepare.version = prepare.ballot.epoch = 3;
  EXPECT_EQ(Ask(started, prepare).at(0).kind, Kind::kPrepared);
}

TEST_F(VoterTest, AsksForAMapThatItLacks) {
  MapMessage later = Prepare(1);
  later.version = later.ballot.epoch = 3;
  const MapMessage ask = {.kind = Kind::kAsk, .version = 1};
  EXPECT_THAT(Ask(later), ElementsAre(ask));
  EXPECT_THAT(Ask(later), IsEmpty()) << "it has just asked";
  EXPECT_THAT(Ask(later, 3), ElementsAre(ask));
  EXPECT_THAT(Ask(later, 1, kNow + MapConsensus::kAskPause), ElementsAre(ask));
}

TEST_F(VoterTest, NamesADamagedVote) {
  Ask(Accept(4, next_));
  const auto load = [this](const std::string& stored) {
    return MapConsensus(2, /*start=*/51, map_, /*seed=*/1).Load(stored);
  };
  ASSERT_OK(load(stored_));
  for (const std::string& bad :
       {std::string(), stored_.substr(0, 3), stored_.substr(1), stored_ + '\0',
        stored_.substr(0, stored_.size() - EncodeMap(next_).size())}) {
    EXPECT_TRUE(absl::IsDataLoss(load(bad))) << load(bad);
  }
}

// --- A proposer --------------------------------------------------------------

TEST(Proposer, CountsItsOwnVotesWhenTheyAreDurable) {
  const std::shared_ptr<const Map> map = Share(CreatedMap(1));
  MapConsensus consensus(1, /*start=*/50, map, /*seed=*/1);
  MapConsensus::Output output;
  ASSERT_OK(consensus.Propose(NextMapOf(*map), kNow, &output));
  std::vector<std::string> votes;
  while (consensus.proposing()) {
    ASSERT_LE(consensus.NextTimer(), kNow);
    output = {};
    consensus.Tick(kNow, &output);
    EXPECT_FALSE(output.vote.has_value() && output.map != nullptr);
    if (output.vote.has_value()) votes.push_back(*output.vote);
  }
  EXPECT_EQ(votes.size(), 2u) << "a promise, and the map";
  EXPECT_EQ(*output.map, NextMapOf(*map));
}

// The decided map is the longer one, so that its copy needs memory.
TEST(Proposer, AdoptsADecidedMapDespiteALackOfMemory) {
  const std::shared_ptr<const Map> map = Share(CreatedMap(3));
  const std::string decided = EncodeMap(*Apply(*map, Joining(*map)));
  bool has_failed = true;
  for (long n = 0; has_failed; ++n) {
    MapConsensus proposer(3, /*start=*/50, map, /*seed=*/1);
    MapConsensus::Output output;
    ASSERT_OK(proposer.Propose(NextMapOf(*map), kNow, &output));
    MapMessage promise = std::get<MapMessage>(output.messages[0].message.body);
    promise.kind = Kind::kPrepared;
    promise.accepted = {.epoch = 2, .round = 1, .server = 1, .start = 9};
    promise.map = decided;
    has_failed = WithFailingAllocation(
        n, [&] { Quietly([&] { proposer.Take(1, promise, kNow, &output); }); });
    proposer.Take(2, promise, kNow, &output);
    proposer.Tick(kNow, &output);  // It promises, too,
    proposer.Tick(kNow, &output);  // and counts that.
    const auto& sent =
        std::get<MapMessage>(output.messages.back().message.body);
    ASSERT_EQ(sent.kind, Kind::kAccept) << "allocation " << n;
    ASSERT_TRUE(sent.map == decided) << "allocation " << n;
  }
}

TEST(Proposer, DoesNotBeginWithWhatNobodyWouldAccept) {
  const std::shared_ptr<const Map> map = Share(CreatedMap(3));
  MapConsensus consensus(1, /*start=*/50, map, /*seed=*/1);
  MapConsensus::Output output;
  EXPECT_TRUE(absl::IsInvalidArgument(consensus.Propose(*map, kNow, &output)));
  EXPECT_FALSE(consensus.proposing());
  EXPECT_THAT(output.messages, IsEmpty());
}

// It may be decided already. One with a lower ballot is not.
TEST(Proposer, TakesOverTheMapThatWasAcceptedLast) {
  const std::shared_ptr<const Map> map = Share(CreatedMap(7));
  ASSERT_THAT(map->voters, ElementsAre(1, 2, 3, 4, 5));
  MapConsensus consensus(6, /*start=*/50, map, /*seed=*/1);
  MapConsensus::Output output;
  ASSERT_OK(consensus.Propose(NextMapOf(*map), kNow, &output));
  MapMessage promise = std::get<MapMessage>(output.messages[0].message.body);
  promise.kind = Kind::kPrepared;
  output = {};
  consensus.Take(1, promise, kNow, &output);
  for (const uint32_t round : {9, 8}) {
    promise.accepted = {2, round, 7, 1};
    promise.map = EncodeMap(NextMapOf(*map, /*weight=*/round));
    EXPECT_THAT(output.messages, IsEmpty());
    consensus.Take(round == 9 ? 2 : 3, promise, kNow, &output);
  }
  ASSERT_EQ(output.messages.size(), 5u);
  const auto& accept = std::get<MapMessage>(output.messages[0].message.body);
  EXPECT_EQ(accept.kind, Kind::kAccept);
  EXPECT_EQ(DecodeMap(accept.map)->servers[0].weight, 9u);
}

TEST(Proposer, TellsEverybodyAlsoWhoIsGone) {
  const Map alone = CreatedMap(1);
  const Map map = *Apply(alone, Joining(alone));
  MapConsensus consensus(1, /*start=*/50, Share(map), /*seed=*/1);
  MapConsensus::Output output;
  ASSERT_OK(consensus.Propose(*Apply(map, Replacing(2)), kNow, &output));
  while (consensus.proposing()) consensus.Tick(kNow, &output);
  ASSERT_EQ(output.messages.size(), 1u);
  EXPECT_EQ(output.messages[0].to, 2u);
  EXPECT_EQ(std::get<MapMessage>(output.messages[0].message.body).map,
            EncodeMap(*output.map));
}

TEST(Proposer, NeverRepeatsABallot) {
  const std::shared_ptr<const Map> map = Share(CreatedMap(5));
  std::set<Ballot> ballots;
  for (const uint64_t start : {50, 51}) {
    MapConsensus consensus(4, start, map, /*seed=*/1);
    MapConsensus::Output output;
    ASSERT_OK(consensus.Propose(NextMapOf(*map), kNow, &output));
    const Ballot promised = {2, /*round=*/30, 1, 9};
    consensus.Take(1,
                   {.kind = Kind::kRefused, .version = 2, .ballot = promised},
                   kNow, &output);
    for (int round = 0; round < 5; ++round) {
      consensus.Tick(consensus.NextTimer(), &output);
    }
    ASSERT_EQ(output.messages.size(), 18u) << "six rounds of three voters";
    for (const Outgoing& outgoing : output.messages) {
      ballots.insert(std::get<MapMessage>(outgoing.message.body).ballot);
    }
    EXPECT_GT(*ballots.rbegin(), promised);
  }
  EXPECT_EQ(ballots.size(), 12u);
}

// --- At random ---------------------------------------------------------------

// A MapConsensus with the functions that MapWorld calls.
class Member : public MapConsensus {
 public:
  using MapConsensus::MapConsensus;
  void Take(ServerNumber from, const Body& message, Time now, Output* output) {
    MapConsensus::Take(from, std::get<MapMessage>(message), now, output);
  }
  void Tick(Time now, const std::vector<ServerNumber>&, Output* output) {
    MapConsensus::Tick(now, output);
  }
};

// Servers that propose changes of weights and voters at random.
class RandomVoters {
 public:
  RandomVoters(uint64_t seed, PaxosRule left_out)
      : random_(seed),
        world_(
            CreatedMap(5), seed,
            [this](ServerNumber self, uint64_t start,
                   std::shared_ptr<const Map> map) {
              return std::make_unique<Member>(self, start, std::move(map),
                                              random_.Next());
            },
            left_out) {}

  // Returns what was wrong; empty: nothing.
  std::string Run() {
    for (int i = 0; i < 100; ++i) {
      world_.Run(absl::Milliseconds(random_.Uniform(300)));
      ProposeAt(world_.AnyServer());
    }
    world_.Heal();
    world_.Run(absl::Seconds(10));
    const uint64_t before = world_.map(1).version;
    for (ServerNumber server = 1; server <= 5; ++server) ProposeAt(server);
    world_.Run(absl::Seconds(1));
    if (!world_.wrong().empty()) return world_.wrong();
    for (ServerNumber server = 1; server <= 5; ++server) {
      if (world_.map(server).version == before) return "nothing was decided";
      if (world_.map(server) != world_.newest()) return "a server is behind";
    }
    return "";
  }
  uint64_t decided() const { return world_.newest().version; }

 private:
  void ProposeAt(ServerNumber server) {
    world_.Do(server, [this](Member& member, MapConsensus::Output* output) {
      if (member.proposing()) return;
      ASSERT_OK(member.Propose(AnyStep(*member.map()), world_.now(), output));
    });
  }
  Map AnyStep(const Map& map) {
    Map next = NextMapOf(map, static_cast<uint32_t>(random_.Uniform(1000)));
    if (random_.OneIn(2)) return next;
    Map other = next;
    other.voters.clear();
    const size_t voters = 1 + 2 * random_.Uniform(3);
    while (other.voters.size() < voters) {
      const auto voter = static_cast<ServerNumber>(1 + random_.Uniform(5));
      std::erase(other.voters, voter);
      other.voters.push_back(voter);
    }
    return CheckStep(map, other).ok() ? other : next;
  }

  Random random_;
  MapWorld<Member> world_;
};

TEST(MapConsensus, AllServersHaveTheSameMaps) {
  const uint64_t seed = TestSeed();
  uint64_t decided = 0;
  for (uint64_t i = 0; i < Scaled(100) && !testing::Test::HasFailure(); ++i) {
    RandomVoters consensuss(seed + i, PaxosRule::kNone);
    EXPECT_EQ(consensuss.Run(), "") << "LISSOM_SEED=" << seed + i;
    decided += consensuss.decided();
  }
  EXPECT_GT(decided, Scaled(100) * 10);
}

// The test above would notice a mistake.
TEST(MapConsensus, WithoutARuleOfPaxosServersDisagree) {
  const uint64_t seed = TestSeed();
  for (const PaxosRule rule :
       {PaxosRule::kVotesAreDurable, PaxosRule::kAcceptedIsProposed}) {
    uint64_t runs = 0;
    while (RandomVoters(seed + runs, rule).Run().find("two maps") != 0 &&
           !testing::Test::HasFailure()) {
      ASSERT_LT(++runs, 1000u) << static_cast<int>(rule);
    }
  }
}

}  // namespace
}  // namespace lissom::cluster::map_consensus_test
