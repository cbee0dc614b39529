#include "src/distributed/cluster/calls/client_calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/calls/growth.h"
#include "src/distributed/cluster/store/large_keys.h"
#include "src/distributed/cluster/wire/call_errors.h"

namespace lissom::cluster {
namespace {

// How long a call may have waited between its time stamp and the worker.
constexpr absl::Duration kTimeInQueues = absl::Seconds(10);

}  // namespace

void ClientCalls::Begin(PartitionNumber partition, CallId id,
                        const ClientCall& request) {
  PendingCall& pending = calls_[id];
  pending.partition = partition;
  pending.call = request.call;
  pending.deadline = turn_.now + request.timeout;
  absl::Status status = CheckForm(pending.call, turn_.map->copies);
  if (!status.ok()) return Finish(calls_.find(id), std::move(status));
  pending.expiry =
      turn_.timers.At(pending.deadline, [this, id] { Expire(id); });
  if (!IsStrong(pending.call.database) && pending.call.expiry_ms.has_value() &&
      (!turn_.knows_time || turn_.now - turn_.learned_time < kTimeInQueues)) {
    AwaitTime(id, turn_.now);
  } else if (!pending.call.only_reads() || !IsStrong(pending.call.database) ||
             pending.call.kind == Call::Kind::kFetch) {
    Forward(id);
  } else if (pending.call.any_replica) {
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
  const bool has_time = turn_.knows_time || turn_.doubt.has_value();
  if (!has_time && turn_.now + kRetry < it->second.deadline) {
    turn_.timers.At(turn_.now + kRetry,
                    [this, id, begin] { AwaitTime(id, begin); });
    return;
  }
  Call& call = it->second.call;
  const uint64_t latest_ms =
      turn_.doubt.has_value() ? turn_.doubt->latest_ms : turn_.wall_ms;
  const absl::Duration error =
      absl::Milliseconds(static_cast<int64_t>(call.time_ms - latest_ms)) +
      (turn_.now - begin);
  if (turn_.doubt.has_value() && -error > kMaxClockError) {
    const auto more_ms =
        static_cast<uint64_t>(absl::ToInt64Milliseconds(-error));
    call.expiry_ms =
        std::min<uint64_t>(call.expiry_ms.value_or(0) + more_ms, INT64_MAX);
    return Forward(id);
  }
  if (has_time && error <= kMaxClockError &&
      -error <= kMaxClockError + kTimeInQueues) {
    return Forward(id);
  }
  Finish(it, NotWritten("the server has not compared its clock with the "
                        "others, so it can set no expiry"));
}

void ClientCalls::AskOneReplica(CallId id) {
  PendingCall& pending = calls_.at(id);
  const ServerNumber replica = NearestReplica(pending.partition);
  if (replica == 0) return AskOwners(id);
  pending.forwarded_as = turn_.NextCall();
  forwarded_[pending.forwarded_as] = id;
  turn_.Request(replica, pending.partition, pending.forwarded_as,
                Read{pending.call.key, {}, pending.call.database});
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
    const Call& call = it->second.call;
    large_keys->Note(call.database, call.key, key.size());
  }
  const bool awaits_time =
      turn_.AwaitsTime() &&
      !(it->second.call.any_replica && turn_.doubt.has_value());
  if ((key.changed() && turn_.options.left_out != Rule::kE1) ||
      (awaits_time && record.expiry_ms.has_value())) {
    return Forward(it->first);
  }
  Finish(it, Apply(it->second.call, key, turn_.options.run_request));
}

void ClientCalls::AskOwners(CallId id) {
  PendingCall& pending = calls_.at(id);
  pending.read = quorum_calls_.Ask(
      pending.partition, Read{pending.call.key, {}, pending.call.database},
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

Destination ClientCalls::FindServer(const PendingCall& pending) const {
  return IsStrong(pending.call.database)
             ? find_leader_(pending.partition)
             : find_coordinator_(pending.partition, pending.call,
                                 pending.refusals);
}

void ClientCalls::Forward(CallId id) {
  const auto it = calls_.find(id);
  if (it == calls_.end()) return;
  PendingCall& pending = it->second;
  if (waiting_.erase({pending.partition, id}) != 0)
    turn_.timers.Cancel(pending.retry);
  if (pending.deadline <= turn_.now) return;  // Expire runs in this step.
  forwarded_.erase(pending.forwarded_as);
  const Destination to = FindServer(pending);
  if (turn_.IsSilent(to.server, pending.partition)) {
    for (const ServerNumber owner :
         turn_.partition(pending.partition).owners()) {
      TrySilentServer(owner, pending);
    }
    return Postpone(it);
  }
  // A failed attempt to open the first link is reported as a broken link, which
  // would leave the write in doubt. If the link never opens, the unanswered
  // probe makes the server silent.
  if (!turn_.peers.HasLink(to.server) && !MayRepeat(pending)) {
    TrySilentServer(to.server, pending);
    return Postpone(it);
  }
  if (to.server != turn_.options.self && IsStrong(pending.call.database) &&
      !MayRepeat(pending)) {
    // The others may wait for a write with a token.
    if (!pending.was_held && !HasToken(pending.call) &&
        watch_.HoldsBack(pending.partition, to.server, id)) {
      pending.was_held = true;
      return;
    }
    watch_.NoteSent(pending.partition, to.server);
    pending.is_watched = true;
  }
  pending.forwarded_as = turn_.NextCall();
  pending.away = true;
  pending.sent = turn_.now;
  forwarded_[pending.forwarded_as] = id;
  pending.leader = to.server;
  pending.relay_to = to.relay_to;
  // The leader times out a little earlier, so that its answer arrives in time.
  // Only the leader knows whether something was written.
  const absl::Duration timeout = (pending.deadline - turn_.now) * 7 / 8;
  turn_.Request(to.server, pending.partition, pending.forwarded_as,
                ClientCall{.call = pending.call,
                           .timeout = timeout,
                           .highest = to.highest,
                           .take_over = to.instead_of != 0,
                           .relay_to = to.relay_to});
  if (to.instead_of != 0) TrySilentServer(to.instead_of, pending);
  // A reservation waits for earlier ones, and a second one would hold the key
  // in vain.
  if (MayRepeat(pending) && !pending.call.reserves) {
    ForwardAt(turn_.now + 2 * Peers::kMinTimeout, id);
  }
}

void ClientCalls::EndWatch(PendingCall& pending) {
  if (std::exchange(pending.is_watched, false))
    watch_.NoteEnded(pending.partition, pending.leader);
}

// No server can take the call now, so it is tried again soon. If it is never
// sent, it has certainly written nothing.
void ClientCalls::Postpone(Calls::iterator it) {
  constexpr absl::Duration kRetry = absl::Milliseconds(25);
  const CallId id = it->first;
  PendingCall& pending = it->second;
  pending.away = false;
  waiting_.emplace(pending.partition, id);
  pending.retry =
      turn_.timers.At(turn_.now + kRetry, [this, id] { Forward(id); });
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

void ClientCalls::TrySilentServer(ServerNumber server,
                                  const PendingCall& pending) {
  // An answer from this server itself would forward the call again at once.
  if (server != turn_.options.self &&
      turn_.ShouldTry(server, pending.partition))
    turn_.Ping(server, pending.partition);
}

// This server coordinates reads of the eventual database itself, so they cannot
// be lost on a link.
bool ClientCalls::MayRepeat(const PendingCall& pending) const {
  return (pending.call.only_reads() && IsStrong(pending.call.database)) ||
         turn_.options.left_out == Rule::kS6;
}

void ClientCalls::LoseServer(ServerNumber server, CallId first) {
  std::vector<CallId> lost;
  for (const auto& [id, pending] : calls_) {
    if (pending.away && pending.leader == server &&
        pending.forwarded_as < first) {
      lost.push_back(id);
    }
  }
  for (const CallId& id : lost) {
    const auto it = calls_.find(id);
    if (MayRepeat(it->second)) {
      Forward(id);
    } else {
      Finish(it, MaybeWritten(
                     "the connection to the server that has the call broke"));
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
  if (it == calls_.end()) return;
  PendingCall& pending = it->second;
  if (!MayRetryForSpace(answer.reply.status(), turn_.now - pending.sent,
                        pending.deadline - turn_.now)) {
    return Finish(it, answer.reply);
  }
  pending.away = false;
  EndWatch(pending);
  ForwardAt(turn_.now + kSpaceRetryWait, it->first);
}

ServerNumber ClientCalls::RelayedTo(CallId forwarded_as) const {
  const auto it = forwarded_.find(forwarded_as);
  return it == forwarded_.end() ? 0 : calls_.at(it->second).relay_to;
}

void ClientCalls::TakeRefusal(CallId forwarded_as) {
  const auto it = TakeForwarded(forwarded_as);
  if (it == calls_.end()) return;
  PendingCall& pending = it->second;
  pending.away = false;
  EndWatch(pending);
  // The first refusals name the leader. Further refusals mean that the servers
  // disagree about the leader and need time.
  pending.refusals = std::min(pending.refusals + 1, 6);
  if (pending.refusals <= 2) return Forward(it->first);
  const absl::Duration most = absl::Milliseconds(2 << pending.refusals);
  turn_.timers.At(turn_.now + most * turn_.random.Uniform(1000) / 1000,
                  [this, id = it->first] { Forward(id); });
}

void ClientCalls::Expire(CallId id) {
  const auto it = calls_.find(id);
  if (it == calls_.end()) return;
  const bool perhaps = it->second.away && !it->second.call.only_reads();
  Finish(it, perhaps ? MaybeWritten("the server that has the call is silent")
                     : NotWritten("too few of the key's servers answer"));
}

void ClientCalls::Finish(Calls::iterator it, absl::StatusOr<Reply> reply) {
  if (absl::IsUnavailable(reply.status()) && !store_.damaged().empty()) {
    const Call& call = it->second.call;
    const absl::Status own = IsStrong(call.database)
                                 ? store_.Get(call.key, call.database).status()
                                 : store_.GetVersions(call.key).status();
    reply = WithDamage(reply.status(), own, turn_.options.self,
                       turn_.partition(it->second.partition));
  }
  if (!reply.ok())
    reply = WithFullDisk(reply.status(), turn_, it->second.partition);
  EndWatch(it->second);
  quorum_calls_.Cancel(it->second.read);
  turn_.timers.Cancel(it->second.expiry);
  forwarded_.erase(it->second.forwarded_as);
  waiting_.erase({it->second.partition, it->first});
  turn_.Answer(0, it->second.partition, it->first,
               ClientAnswer{std::move(reply)});
  calls_.erase(it);
}

}  // namespace lissom::cluster
