// MapConsensus decides the next map: one Paxos decision among the voters of the
// current map, whose value is the whole map. Each server has one instance,
// which may vote, propose, or only learn.
//
//   proposer --kPrepare--> voters --kPrepared, with what they accepted-->
//            --kAccept---> voters --kAccepted--> a majority: it is decided
//
// A voter accepts a map only if CheckStep allows it. So all servers see the
// same chain of maps, no matter which server proposes, and each step of the
// chain is valid. A server that knows a decision forgets its vote for that
// version, and answers with the map.
//
// Like Worker, it is a state machine with no threads, clock or disk of its own.
// The caller makes each Output durable, then sends its messages, and only then
// calls again. So a proposer that is also a voter needs no special rule: it
// queues its messages to itself and handles them in the next Tick, when the
// vote is durable.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_MAP_CONSENSUS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_MAP_CONSENSUS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/map_messages.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/random.h"

namespace lissom::cluster {

using Time = absl::Duration;  // Since some moment; it never goes back.

class MapConsensus {
 public:
  // A server is asked for its map at most once in this time.
  static constexpr absl::Duration kAskPause = absl::Milliseconds(100);

  // `start` comes from Numbers: no earlier process of this server had the same
  // value, so no ballot is used twice. `map` is the newest map that this server
  // has stored.
  MapConsensus(ServerNumber self, uint64_t start,
               std::shared_ptr<const Map> map, uint64_t seed);
  // Loads the vote that was stored last. kDataLoss: the vote is damaged, or too
  // new for the stored map.
  absl::Status Load(std::string_view vote);

  struct Output {
    // The vote and the new map, if set, must be durable before the messages are
    // sent. The server acts under the new map from then on.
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
  // Asks the voters whether map() is the newest map. It is a proposal without a
  // map, which ends when confirmations() or map() changes. Requires:
  // proposing() is false.
  //
  // It uses round 0, in which voters answer without a promise. So it costs no
  // sync, and a client that polls cannot starve proposers. A real round follows
  // only if a voter has accepted a map that stays undecided.
  void Confirm(Time now, Output* output);
  // How many rounds of this server have found that no map after map() had been
  // decided when they began.
  uint64_t confirmations() const { return confirmations_; }
  // Stops proposing. The map may still be decided: if a voter has accepted it,
  // the next proposer adopts it.
  void Withdraw();
  bool proposing() const { return proposal_.has_value(); }

  // Handles a message from another server. Invalid messages are dropped.
  void Take(ServerNumber from, const MapMessage& message, Time now,
            Output* output);
  // Adopts a map that came with a handshake, if it is newer and belongs to this
  // cluster.
  void Learn(std::string_view map, Output* output);
  // Notes that `from` has this version of the map, and asks for it if it is
  // newer.
  void Hear(ServerNumber from, uint64_t version, Time now, Output* output);

  // Handles the messages that this server sent to itself, and proposes again if
  // no majority answered in time. Call it at NextTimer(), or later.
  void Tick(Time now, Output* output);
  Time NextTimer() const;

 private:
  struct Vote {
    Ballot promised;
    Ballot accepted;  // Zeros: nothing.
    std::string map;  // The map that was accepted.

    bool operator==(const Vote&) const = default;
  };
  // One attempt of a proposer, under a ballot of its own.
  struct Round {
    Ballot ballot;
    // The map that the voters are asked to accept. If voters have already
    // accepted maps, it is the one with the highest ballot, because that map
    // may already be decided.
    std::string map;
    Ballot highest = {};
    bool is_accepting = false;  // A majority has promised.
    ServerSet answered = {};
  };
  struct Proposal {
    std::string map;  // The map that the caller wants. Empty: see Confirm.
    absl::Duration wait;
    Time retry = absl::ZeroDuration();
    Round round = {};
    bool needs_promises = true;  // In its next round.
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
  uint64_t confirmations_ = 0;

  // These are about the version after map_'s.
  Vote vote_;
  uint64_t highest_round_ = 0;  // Of all ballots that this server has seen.
  std::optional<Proposal> proposal_;

  std::vector<MapMessage> to_self_;
  // The servers that were asked for their map in the last kAskPause, and when.
  std::map<ServerNumber, Time> asked_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_MAP_CONSENSUS_H_
