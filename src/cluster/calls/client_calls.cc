#include "src/cluster/calls/client_calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/cluster/calls/call_rules.h"
#include "src/cluster/store/large_keys.h"

namespace lissom::cluster {
namespace {

// How long a call may have waited between its time stamp and the worker.
constexpr absl::Duration kTimeInQueues = absl::Seconds(10);

}  // namespace

void ClientCalls::Begin(PartitionNumber partition, CallId id,
                        const ClientCall& request) {
  Call& call = calls_[id];
  call.partition = partition;
  call.command = request.command;
  call.deadline = turn_.now + request.timeout;
  absl::Status status = CheckCommand(call.command, *turn_.map);
  if (!status.ok()) return Finish(calls_.find(id), std::move(status));
  call.expiry = turn_.timers.At(call.deadline, [this, id] { Expire(id); });
  if (!IsStrong(call.command.database) && call.command.expiry_ms.has_value() &&
      (!turn_.knows_time || turn_.now - turn_.learned_time < kTimeInQueues)) {
    AwaitTime(id, turn_.now);
  } else if (!call.command.only_reads() || !IsStrong(call.command.database) ||
             call.command.kind == Command::Kind::kFetch) {
    Forward(id);
  } else if (call.command.any_replica) {
    AskOneReplica(id);
  } else {
    AskOwners(id);
  }
}

// Rule E4. The expiry was computed by a clock that may be wrong.
void ClientCalls::AwaitTime(CallId id, Time begin) {
  const auto it = calls_.find(id);
  if (it == calls_.end()) return;
  constexpr absl::Duration kRetry = absl::Milliseconds(10);
  if (!turn_.knows_time && turn_.now + kRetry < it->second.deadline) {
    turn_.timers.At(turn_.now + kRetry,
                    [this, id, begin] { AwaitTime(id, begin); });
    return;
  }
  const absl::Duration error =
      absl::Milliseconds(
          static_cast<int64_t>(it->second.command.time_ms - turn_.wall_ms)) +
      (turn_.now - begin);
  if (turn_.knows_time && error <= kMaxClockError &&
      -error <= kMaxClockError + kTimeInQueues) {
    return Forward(id);
  }
  Finish(it, absl::UnavailableError(
                 "nothing was written: the server has not compared its clock "
                 "with the others, so it can set no expiry"));
}

void ClientCalls::AskOneReplica(CallId id) {
  Call& call = calls_.at(id);
  const ServerNumber replica = NearestReplica(call.partition);
  if (replica == 0) return AskOwners(id);
  call.forwarded_as = turn_.NextCall();
  forwarded_[call.forwarded_as] = id;
  turn_.Request(replica, call.partition, call.forwarded_as,
                Read{call.command.key, {}, call.command.database});
  ForwardAt(turn_.now + Peers::kMinTimeout, id);
}

ServerNumber ClientCalls::NearestReplica(PartitionNumber partition) const {
  const ServerNumber self = turn_.options.self;
  const PartitionMap& place = turn_.partition(partition);
  if (place.HasCopy(self)) return self;
  const Server* const here = turn_.map->Find(self);
  ServerNumber found = 0;
  for (const Replica& replica : place.replicas()) {
    if (replica.server == 0 || !turn_.IsFit(replica.server, partition)) {
      continue;
    }
    const Server* const there = turn_.map->Find(replica.server);
    if (here != nullptr && there != nullptr &&
        here->data_center == there->data_center) {
      return replica.server;
    }
    if (found == 0) found = replica.server;
  }
  return found;
}

void ClientCalls::TakeFound(CallId asked_as, const StrongRecord& record) {
  const auto it = TakeForwarded(asked_as);
  // Only a read that was not forwarded may be answered by a replica.
  if (it != calls_.end() && !it->second.away) RunRead(it, record);
}

void ClientCalls::RunRead(Calls::iterator it, const StrongRecord& record) {
  KeyState key(ViewOf(record), turn_.KeyContext());
  if (LargeKeys* const large_keys = turn_.options.large_keys) {
    const Command& command = it->second.command;
    large_keys->Note(command.database, command.key, key.size());
  }
  if ((key.changed() && turn_.options.left_out != Rule::kE1) ||
      (!turn_.knows_time && record.expiry_ms.has_value())) {
    return Forward(it->first);
  }
  Finish(it, Apply(it->second.command, key, turn_.options.run_request));
}

void ClientCalls::AskOwners(CallId id) {
  Call& call = calls_.at(id);
  call.read = quorum_calls_.Ask(
      call.partition, Read{call.command.key, {}, call.command.database},
      [this, id](const QuorumAnswers& answers) {
        return TakeRead(id, answers);
      });
}

bool ClientCalls::TakeRead(CallId id, const QuorumAnswers& answers) {
  const StrongRecord* record = answers.Agreed();
  if (turn_.options.left_out == Rule::kB3 && answers.HasMajority()) {
    record = &answers.Highest();
  }
  if (record != nullptr) {
    RunRead(calls_.find(id), *record);
    return true;
  }
  const auto may_answer = [&](ServerNumber owner) {
    return !answers.HasAnswerOf(owner) &&
           !turn_.IsSilent(owner, calls_.at(id).partition);
  };
  const std::vector<ServerNumber>& owners = answers.servers();
  if (answers.HasAll() ||
      (answers.HasMajority() &&
       std::none_of(owners.begin(), owners.end(), may_answer))) {
    Forward(id);
    return true;
  }
  if (answers.HasMajority()) {  // The missing answers may decide it.
    constexpr absl::Duration kWaitForAll = absl::Milliseconds(10);
    turn_.timers.At(turn_.now + kWaitForAll, [this, id] {
      const auto it = calls_.find(id);
      if (it == calls_.end() || it->second.away) return;
      quorum_calls_.Cancel(it->second.read);
      Forward(id);
    });
  }
  return false;
}

Destination ClientCalls::FindServer(const Call& call) const {
  return IsStrong(call.command.database)
             ? find_leader_(call.partition)
             : find_coordinator_(call.partition, call.command, call.refusals);
}

void ClientCalls::Forward(CallId id) {
  const auto it = calls_.find(id);
  if (it == calls_.end()) return;
  Call& call = it->second;
  if (waiting_.erase({call.partition, id}) != 0)
    turn_.timers.Cancel(call.retry);
  if (call.deadline <= turn_.now) return;  // Expire runs in this step.
  forwarded_.erase(call.forwarded_as);
  const Destination to = FindServer(call);
  if (turn_.IsSilent(to.server, call.partition)) {
    for (const ServerNumber owner : turn_.partition(call.partition).owners()) {
      TrySilentServer(owner, call);
    }
    return Postpone(it);
  }
  // A failed attempt to open the first link is reported as a broken link, which
  // would leave the write in doubt. If the link never opens, the unanswered
  // probe makes the server silent.
  if (!turn_.peers.HasLink(to.server) && !MayRepeat(call)) {
    TrySilentServer(to.server, call);
    return Postpone(it);
  }
  call.forwarded_as = turn_.NextCall();
  call.away = true;
  forwarded_[call.forwarded_as] = id;
  call.leader = to.server;
  call.relay_to = to.relay_to;
  // The leader times out a little earlier, so that its answer arrives in time.
  // Only the leader knows whether something was written.
  const absl::Duration timeout = (call.deadline - turn_.now) * 7 / 8;
  turn_.Request(to.server, call.partition, call.forwarded_as,
                ClientCall{.command = call.command,
                           .timeout = timeout,
                           .highest = to.highest,
                           .take_over = to.instead_of != 0,
                           .relay_to = to.relay_to});
  if (to.instead_of != 0) TrySilentServer(to.instead_of, call);
  // A reservation waits for earlier ones, and a second one would hold the key
  // in vain.
  if (MayRepeat(call) && !call.command.reserves) {
    ForwardAt(turn_.now + 2 * Peers::kMinTimeout, id);
  }
}

// No server can take the call now, so it is tried again soon. If it is never
// sent, it has certainly written nothing.
void ClientCalls::Postpone(Calls::iterator it) {
  constexpr absl::Duration kRetry = absl::Milliseconds(25);
  const CallId id = it->first;
  Call& call = it->second;
  call.away = false;
  waiting_.emplace(call.partition, id);
  call.retry = turn_.timers.At(turn_.now + kRetry, [this, id] { Forward(id); });
}

void ClientCalls::ForwardAt(Time when, CallId id) {
  turn_.timers.At(when, [this, id, forwarded_as = calls_.at(id).forwarded_as] {
    const auto again = calls_.find(id);
    if (again != calls_.end() && again->second.forwarded_as == forwarded_as) {
      Forward(id);
    }
  });
}

void ClientCalls::Resume(PartitionNumber partition) {
  const std::vector<std::pair<PartitionNumber, CallId>> waiting(
      waiting_.lower_bound({partition, CallId()}),
      waiting_.lower_bound({partition + 1, CallId()}));
  for (const auto& each : waiting) Forward(each.second);
}

// The request changes nothing, whether it is answered or not.
void ClientCalls::TrySilentServer(ServerNumber server, const Call& call) {
  if (!turn_.ShouldTry(server, call.partition)) return;
  if (turn_.HasProbes()) return turn_.Ping(server, call.partition);
  turn_.Request(server, call.partition, turn_.NextCall(),
                Read{.key = call.command.key, .ballot = {}});
}

// This server coordinates reads of the eventual database itself, so they cannot
// be lost on a link.
bool ClientCalls::MayRepeat(const Call& call) const {
  return (call.command.only_reads() && IsStrong(call.command.database)) ||
         turn_.options.left_out == Rule::kS6;
}

void ClientCalls::LoseServer(ServerNumber server, CallId first) {
  std::vector<CallId> lost;
  for (const auto& [id, call] : calls_) {
    if (call.away && call.leader == server && call.forwarded_as < first) {
      lost.push_back(id);
    }
  }
  for (const CallId& id : lost) {
    const auto it = calls_.find(id);
    if (MayRepeat(it->second)) {
      Forward(id);
    } else {
      Finish(it, absl::UnknownError("it may have been written: the connection "
                                    "to the server that has the call broke"));
    }
  }
}

ClientCalls::Calls::iterator ClientCalls::TakeForwarded(CallId forwarded_as) {
  const auto it = forwarded_.find(forwarded_as);
  if (it == forwarded_.end()) return calls_.end();
  const CallId id = it->second;
  forwarded_.erase(it);
  return calls_.find(id);
}

void ClientCalls::TakeAnswer(CallId forwarded_as, const ClientAnswer& answer) {
  const auto it = TakeForwarded(forwarded_as);
  if (it != calls_.end()) Finish(it, answer.reply);
}

ServerNumber ClientCalls::RelayedTo(CallId forwarded_as) const {
  const auto it = forwarded_.find(forwarded_as);
  return it == forwarded_.end() ? 0 : calls_.at(it->second).relay_to;
}

void ClientCalls::TakeRefusal(CallId forwarded_as) {
  const auto it = TakeForwarded(forwarded_as);
  if (it == calls_.end()) return;
  Call& call = it->second;
  call.away = false;
  // The first refusals name the leader. Further refusals mean that the servers
  // disagree about the leader and need time.
  call.refusals = std::min(call.refusals + 1, 6);
  if (call.refusals <= 2) return Forward(it->first);
  const absl::Duration most = absl::Milliseconds(2 << call.refusals);
  turn_.timers.At(turn_.now + most * turn_.random.Uniform(1000) / 1000,
                  [this, id = it->first] { Forward(id); });
}

void ClientCalls::Expire(CallId id) {
  const auto it = calls_.find(id);
  if (it == calls_.end()) return;
  const bool perhaps = it->second.away && !it->second.command.only_reads();
  Finish(it, perhaps ? absl::UnknownError("it may have been written: the "
                                          "server that has the call is silent")
                     : absl::UnavailableError(
                           "nothing was written: too few of the key's servers "
                           "answer"));
}

void ClientCalls::Finish(Calls::iterator it, absl::StatusOr<Reply> reply) {
  quorum_calls_.Cancel(it->second.read);
  turn_.timers.Cancel(it->second.expiry);
  forwarded_.erase(it->second.forwarded_as);
  waiting_.erase({it->second.partition, it->first});
  turn_.Answer(0, it->second.partition, it->first,
               ClientAnswer{std::move(reply)});
  calls_.erase(it);
}

}  // namespace lissom::cluster
