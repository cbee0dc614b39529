// MapConsensus decides the next map: one Paxos decision among the voters of the
// present map, whose value is the whole map. This is the part of one server,
// which may vote, propose, or only learn.
//
//   proposer --kPrepare--> voters --kPrepared, with what they accepted-->
//            --kAccept---> voters --kAccepted--> a majority: it is decided
//
// A voter accepts a map only if CheckStep allows it. So the chain of maps is
// the same for all servers, whoever proposes, and each step of it is a right
// one. Who knows a decision forgets its vote for that version, and answers with
// the map.
//
// It is a machine without threads, time or a disk of its own, like Worker. The
// caller makes each Output durable, then sends its messages, and only then
// calls again. So a proposer that votes itself needs no rule of its own: it
// puts its messages to itself aside, and takes them in the next Tick, when the
// vote is durable.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_CONTROL_MAP_CONSENSUS_H_
#define LISSOM_SRC_CLUSTER_CONTROL_MAP_CONSENSUS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/cluster/map/map.h"
#include "src/cluster/wire/map_messages.h"
#include "src/cluster/wire/message.h"
#include "util/random.h"

namespace lissom::cluster {

using Time = absl::Duration;  // Since some moment; it never goes back.

class MapConsensus {
 public:
  // A server is asked for its map at most once in this time.
  static constexpr absl::Duration kAskPause = absl::Milliseconds(100);

  // `start` is a number of Numbers: no earlier process of this server had it,
  // so no proposal comes twice. `map` is the newest one that this server has
  // stored.
  MapConsensus(ServerNumber self, uint64_t start,
               std::shared_ptr<const Map> map, uint64_t seed);
  // Takes over the vote that was stored last. kDataLoss: it is damaged, or
  // newer than the stored map.
  absl::Status Load(std::string_view vote);

  struct Output {
    // What is to be durable before the messages leave: the vote, and the map if
    // it is a new one. The server acts under that from then on.
    std::optional<std::string> vote = std::nullopt;
    std::shared_ptr<const Map> map = nullptr;
    std::vector<Outgoing> messages = {};
  };

  // The newest decided map that this server knows.
  const std::shared_ptr<const Map>& map() const { return map_; }

  // Proposes `next` until it, or another map, is decided as the next version:
  // then map() changes. Requires: proposing() is false.
  // kInvalidArgument: CheckStep does not allow it, so no voter would accept it.
  absl::Status Propose(const Map& next, Time now, Output* output);
  // Ends that early. The map may still be decided: if a voter has accepted it,
  // the next proposer takes it over.
  void Withdraw();
  bool proposing() const { return proposal_.has_value(); }

  // A message of another server. What cannot be true is dropped.
  void Take(ServerNumber from, const MapMessage& message, Time now,
            Output* output);
  // A map that came with a handshake. It is taken if it is newer, and of this
  // cluster.
  void Learn(std::string_view map, Output* output);
  // Another server has this version. If it is newer, this one asks for it.
  void Hear(ServerNumber from, uint64_t version, Time now, Output* output);

  // Takes the messages to itself, and proposes again if there was no majority
  // in time. Call it at NextTimer(), or later.
  void Tick(Time now, Output* output);
  Time NextTimer() const;

 private:
  struct Vote {
    Ballot promised;
    Ballot accepted;  // Zeros: nothing.
    std::string map;  // That was accepted.

    bool operator==(const Vote&) const = default;
  };
  // One attempt of a proposer, under a ballot of its own.
  struct Round {
    Ballot ballot;
    // What the voters are to accept. If one of them has accepted a map before,
    // it is the one with the highest ballot: it may be decided already.
    std::string map;
    Ballot highest = {};
    bool is_accepting = false;  // A majority has promised.
    ServerSet answered = {};
  };
  struct Proposal {
    std::string map;  // That the caller wants.
    absl::Duration wait;
    Time retry = absl::ZeroDuration();
    Round round = {};
  };

  static std::string Encode(const Vote& vote);
  bool IsNextMap(std::string_view bytes) const;
  bool IsPossible(const Ballot& ballot) const;

  // What a voter does.
  void AnswerProposer(ServerNumber from, const MapMessage& request,
                      Output* output);
  void SetVote(Vote vote, Output* output);

  // What a proposer does. Requires: proposing().
  void BeginRound(Time now, Output* output);
  void TakeAnswer(ServerNumber from, const MapMessage& answer, Time now,
                  Output* output);
  bool NoteAccepted(const MapMessage& answer);
  void Decide(Output* output);
  void SetRetry(Time now);

  void Send(ServerNumber to, MapMessage message, Output* output);
  void SendToVoters(const MapMessage& message, Output* output);
  MapMessage OwnMap() const;

  const ServerNumber self_;
  const uint64_t start_;
  std::shared_ptr<const Map> map_;
  Random random_;

  // These are about the version after map_'s.
  Vote vote_;
  uint64_t highest_round_ = 0;  // Of all ballots that it has seen.
  std::optional<Proposal> proposal_;

  std::vector<MapMessage> to_self_;
  std::map<ServerNumber, Time> asked_;  // Who, and when: in the last kAskPause.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_CONTROL_MAP_CONSENSUS_H_
