#include "src/distributed/cluster/agreement/map_consensus.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/record/record_bytes.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

using Kind = MapMessage::Kind;

// How long a proposer waits for a majority; a random time is added. The wait
// doubles with each round, so that one of several proposers soon has enough
// time for both of its steps.
constexpr absl::Duration kFirstWait = absl::Milliseconds(100);
constexpr absl::Duration kMaxWait = absl::Milliseconds(1600);

// This is more rounds than one version can ever need. A ballot may exceed the
// known ones by at most this much. Otherwise an invalid ballot with the maximum
// round would block all further proposals.
constexpr uint64_t kMaxNewRounds = uint64_t{1} << 32;

// See MapConsensus::Confirm.
bool IsReadOnly(const Ballot& ballot) { return ballot.round == 0; }

}  // namespace

MapConsensus::MapConsensus(ServerNumber self, uint64_t start,
                           std::shared_ptr<const Map> map, uint64_t seed)
    : self_(self), start_(start), map_(std::move(map)), random_(seed) {}

std::string MapConsensus::Encode(const Vote& vote) {
  std::string bytes;
  AppendLengthPrefixed(&bytes, EncodeBallot(vote.promised));
  AppendLengthPrefixed(&bytes, EncodeBallot(vote.accepted));
  return bytes + vote.map;
}

absl::Status MapConsensus::Load(std::string_view stored) {
  Decoder decoder(stored);
  std::string_view promised;
  std::string_view accepted;
  if (!decoder.ReadLengthPrefixed(&promised) ||
      !decoder.ReadLengthPrefixed(&accepted)) {
    return Damaged("vote on a map", stored);
  }
  Vote vote;
  LISSOM_ASSIGN_OR_RETURN(vote.promised, DecodeBallot(promised));
  LISSOM_ASSIGN_OR_RETURN(vote.accepted, DecodeBallot(accepted));
  vote.map = decoder.rest();
  const bool has_accepted = vote.accepted != Ballot();
  if (vote.accepted > vote.promised || has_accepted == vote.map.empty() ||
      Encode(vote) != stored) {
    return Damaged("vote on a map", stored);
  }
  // The vote is obsolete: its version has been decided since.
  if (vote.promised.epoch <= map_->version) return absl::OkStatus();
  if (vote.promised.epoch != map_->version + 1 ||
      (has_accepted && !IsNextMap(vote.map))) {
    return Damaged("vote on the map after the stored one", stored);
  }
  highest_round_ = vote.promised.round;
  vote_ = std::move(vote);
  return absl::OkStatus();
}

bool MapConsensus::IsNextMap(std::string_view bytes) const {
  const absl::StatusOr<Map> map = DecodeMap(bytes);
  return map.ok() && CheckStep(*map_, *map).ok();
}

bool MapConsensus::IsPossible(const Ballot& ballot) const {
  return ballot.epoch == map_->version + 1 &&
         ballot.round <= highest_round_ + kMaxNewRounds &&
         map_->Find(ballot.server) != nullptr;
}

// --- Messages ----------------------------------------------------------------

void MapConsensus::Take(ServerNumber from, const MapMessage& message, Time now,
                        Output* output) {
  const bool is_request =
      message.kind == Kind::kPrepare || message.kind == Kind::kAccept;
  if (message.kind == Kind::kMap) return Learn(message.map, output);
  if (message.kind == Kind::kAsk) {
    if (message.version < map_->version) Send(from, OwnMap(), output);
    return;
  }
  if (message.version <= map_->version) {  // That version is already decided.
    if (is_request) Send(from, OwnMap(), output);
    return;
  }
  Hear(from, message.version - 1, now, output);
  if (message.version != map_->version + 1 || !IsPossible(message.ballot)) {
    return;
  }
  highest_round_ = std::max(highest_round_, message.ballot.round);
  if (is_request) {
    AnswerProposer(from, message, output);
  } else if (proposing()) {
    TakeAnswer(from, message, now, output);
  }
}

void MapConsensus::Learn(std::string_view bytes, Output* output) {
  absl::StatusOr<Map> map = DecodeMap(bytes);
  if (!map.ok() || map->cluster != map_->cluster ||
      map->version <= map_->version) {
    return;
  }
  map_ = std::make_shared<const Map>(*std::move(map));
  output->map = map_;
  vote_ = {};
  highest_round_ = 0;
  proposal_.reset();
}

void MapConsensus::Hear(ServerNumber from, uint64_t version, Time now,
                        Output* output) {
  if (version <= map_->version) return;
  std::erase_if(asked_, [now](const auto& asked) {
    return now - asked.second >= kAskPause;
  });
  if (!asked_.emplace(from, now).second) return;
  Send(from, {.kind = Kind::kAsk, .version = map_->version}, output);
}

MapMessage MapConsensus::OwnMap() const {
  return {
      .kind = Kind::kMap, .version = map_->version, .map = EncodeMap(*map_)};
}

void MapConsensus::Send(ServerNumber to, MapMessage message, Output* output) {
  if (to == self_) {
    to_self_.push_back(std::move(message));
  } else {
    output->messages.push_back(
        {.to = to, .message = {.call = {}, .body = std::move(message)}});
  }
}

void MapConsensus::SendToVoters(const MapMessage& message, Output* output) {
  for (const ServerNumber voter : map_->voters) Send(voter, message, output);
}

// --- The voter ---------------------------------------------------------------

void MapConsensus::AnswerProposer(ServerNumber from, const MapMessage& request,
                                  Output* output) {
  if (!Contains(map_->voters, self_) || request.ballot.server != from) return;
  MapMessage answer = {.version = request.version, .ballot = request.ballot};
  const bool only_reads =
      request.kind == Kind::kPrepare && IsReadOnly(request.ballot);
  if (!only_reads && request.ballot < vote_.promised) {
    answer.kind = Kind::kRefused;
    answer.ballot = vote_.promised;
  } else if (request.kind == Kind::kPrepare) {
    answer.kind = Kind::kPrepared;
    answer.accepted = vote_.accepted;
    answer.map = vote_.map;
    if (!only_reads) {
      SetVote({.promised = request.ballot,
               .accepted = vote_.accepted,
               .map = vote_.map},
              output);
    }
  } else {
    if (!IsNextMap(request.map)) return;
    answer.kind = Kind::kAccepted;
    SetVote({.promised = request.ballot,
             .accepted = request.ballot,
             .map = request.map},
            output);
  }
  Send(from, std::move(answer), output);
}

void MapConsensus::SetVote(Vote vote, Output* output) {
  if (vote == vote_) return;    // The request came twice.
  output->vote = Encode(vote);  // First, because it may throw.
  vote_ = std::move(vote);
}

// --- The proposer ------------------------------------------------------------

absl::Status MapConsensus::Propose(const Map& next, Time now, Output* output) {
  LISSOM_DCHECK(!proposing());
  LISSOM_RETURN_IF_ERROR(CheckStep(*map_, next));
  proposal_ = {.map = EncodeMap(next), .wait = kFirstWait};
  BeginRound(now, output);
  return absl::OkStatus();
}

void MapConsensus::Confirm(Time now, Output* output) {
  LISSOM_DCHECK(!proposing());
  // The random number tells its answers from late ones to an earlier call.
  const Ballot ballot = {.epoch = map_->version + 1,
                         .round = 0,
                         .server = self_,
                         .start = random_.Next()};
  proposal_ = {.map = "",
               .wait = kFirstWait,
               .round = {.ballot = ballot, .map = ""},
               .needs_promises = false};
  BeginRound(now, output);
}

// `to_self_` contains only this server's own proposals and its votes on them,
// so it can be cleared.
void MapConsensus::Withdraw() {
  proposal_.reset();
  to_self_.clear();
}

void MapConsensus::BeginRound(Time now, Output* output) {
  if (proposal_->needs_promises) {
    const Ballot next = {.epoch = map_->version + 1,
                         .round = ++highest_round_,
                         .server = self_,
                         .start = start_};
    proposal_->round = {.ballot = next, .map = proposal_->map};
  }
  const Ballot& ballot = proposal_->round.ballot;
  SetRetry(now);
  SendToVoters(
      {.kind = Kind::kPrepare, .version = ballot.epoch, .ballot = ballot},
      output);
}

void MapConsensus::SetRetry(Time now) {
  const absl::Duration wait = proposal_->wait;
  const uint64_t micros = absl::ToInt64Microseconds(wait);
  proposal_->retry = now + wait + absl::Microseconds(random_.Uniform(micros));
}

// Refusals and answers to earlier rounds do not count. If no majority answers,
// another round begins.
void MapConsensus::TakeAnswer(ServerNumber from, const MapMessage& answer,
                              Time now, Output* output) {
  if (answer.kind == Kind::kRefused || answer.accepted != Ballot()) {
    proposal_->needs_promises = true;
  }
  Round& round = proposal_->round;
  const Kind awaited = round.is_accepting ? Kind::kAccepted : Kind::kPrepared;
  if (answer.kind != awaited || answer.ballot != round.ballot ||
      !Contains(map_->voters, from) || !NoteAccepted(answer)) {
    return;
  }
  round.answered.Insert(from);
  if (round.answered.size() <= map_->voters.size() / 2) return;
  if (round.is_accepting) return Decide(output);
  // Each majority has a voter that has accepted the next map, if it is decided.
  if (round.highest == Ballot()) ++confirmations_;
  if (round.map.empty()) return proposal_.reset();
  if (IsReadOnly(round.ballot)) return;
  round.is_accepting = true;
  round.answered = {};
  SetRetry(now);
  SendToVoters({.kind = Kind::kAccept,
                .version = answer.version,
                .ballot = round.ballot,
                .map = round.map},
               output);
}

// Returns false if the ballot or map that the voter has accepted is invalid.
bool MapConsensus::NoteAccepted(const MapMessage& answer) {
  if (answer.accepted == Ballot()) return true;
  if (!IsPossible(answer.accepted) || !IsNextMap(answer.map)) return false;
  Round& round = proposal_->round;
  if (answer.accepted > round.highest) {
    round.map = answer.map;  // First, because it may throw.
    round.highest = answer.accepted;
  }
  return true;
}

// Sends the decided map to all servers, including those that this map removes.
void MapConsensus::Decide(Output* output) {
  const std::shared_ptr<const Map> before = map_;
  const std::string bytes = std::move(proposal_->round.map);
  Learn(bytes, output);
  const MapMessage decided = OwnMap();
  for (const Server& server : map_->servers) {
    const bool is_member = map_->Find(server.number) != nullptr ||
                           before->Find(server.number) != nullptr;
    if (is_member && server.number != self_) {
      Send(server.number, decided, output);
    }
  }
}

// --- Time --------------------------------------------------------------------

void MapConsensus::Tick(Time now, Output* output) {
  for (const MapMessage& message : std::exchange(to_self_, {})) {
    Take(self_, message, now, output);
  }
  if (!proposing() || now < proposal_->retry) return;
  proposal_->wait = std::min(2 * proposal_->wait, kMaxWait);
  BeginRound(now, output);
}

Time MapConsensus::NextTimer() const {
  if (!to_self_.empty()) return -absl::InfiniteDuration();
  return proposing() ? proposal_->retry : absl::InfiniteDuration();
}

}  // namespace lissom::cluster
