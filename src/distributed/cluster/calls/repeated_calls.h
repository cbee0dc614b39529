// RepeatedCalls sends one request to several servers. It resends the request to
// those that do not answer, until the listener has enough answers or the call
// is cancelled. So the request must be idempotent.
//
// `Answers` says whom to ask, and gathers what they answer: QuorumAnswers for
// strong records, CopyAnswers for records with versions.
//
// Invariant: if the worker's own server is asked, its answer counts first. That
//   answer comes in the same turn as the request, and the others come in later
//   turns. So it is durable by the time the others complete a majority.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_REPEATED_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_REPEATED_CALLS_H_

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/large_keys.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

template <typename Answers>
class RepeatedCalls {
 public:
  // Is called after each answer. It returns true to end the call.
  using Listener = std::function<bool(const Answers&)>;

  explicit RepeatedCalls(Turn& turn) : turn_(turn) {}

  // Sends `request` to all owners of the partition.
  CallId Ask(PartitionNumber partition, Body&& request, Listener listener) {
    return Begin({.partition = partition,
                  .request = std::move(request),
                  .listener = std::move(listener),
                  .answers = Answers(turn_.partition(partition))});
  }
  // Sends it to the servers of `answers` that have no answer there yet.
  CallId Ask(PartitionNumber partition, Body&& request, Answers answers,
             Listener listener) {
    return Begin({.partition = partition,
                  .request = std::move(request),
                  .listener = std::move(listener),
                  .answers = std::move(answers)});
  }
  void Cancel(const CallId& id) { calls_.erase(id); }
  // Ends the call and returns its request; nullopt if it had already ended.
  std::optional<Body> Withdraw(const CallId& id) {
    auto call = calls_.extract(id);
    if (call.empty()) return std::nullopt;
    return std::move(call.mapped().request);
  }

  // Handles a new map. If a partition's epoch has changed, its requests go to
  // its current owners, and earlier answers do not count (rule S2).
  void Adopt(const Map& before);

  // Handles a new link to `server`. Earlier requests to it are lost, so they
  // are resent at once.
  void Linked(ServerNumber server);

  // Returns the answers so far; null if the call has ended.
  const Answers* Find(CallId id) const {
    const auto it = calls_.find(id);
    return it == calls_.end() ? nullptr : &it->second.answers;
  }
  // Asks one more server. Requires: the call is open.
  void AlsoAsk(CallId id, ServerNumber server) {
    RepeatedCall& call = calls_.at(id);
    call.answers.AddServer(server);
    turn_.Request(server, call.partition, id, call.request);
  }
  // Tells the listener what was answered before the call began. Requires: the
  // call is open.
  void Tell(CallId id) { Tell(calls_.find(id)); }

  template <typename Answer>
  void Take(ServerNumber from, CallId id, const Answer& answer) {
    const auto it = calls_.find(id);
    if (it == calls_.end()) return;
    it->second.answers.Add(from, answer);
    Tell(it);
  }

 private:
  struct RepeatedCall {
    PartitionNumber partition;
    Body request;
    Listener listener;
    Answers answers;
    // The delay before the request is resent.
    absl::Duration wait = absl::Milliseconds(100);
    Timers::Id timer = {};
  };
  using Calls = std::map<CallId, RepeatedCall>;

  CallId Begin(RepeatedCall call) {
    call.wait += TimeToAnswer(call.request);
    const CallId id = turn_.NextCall();
    calls_.emplace(id, std::move(call));
    AskSilentOnes(id);
    return id;
  }
  // A large value takes a while, and each repeated read would send it again.
  absl::Duration TimeToAnswer(const Body& request) const {
    const Read* const read = std::get_if<Read>(&request);
    const LargeKeys* const sizes = turn_.options.large_keys;
    if (read == nullptr || sizes == nullptr) return absl::ZeroDuration();
    return LargeKeys::TimeFor(sizes->SizeOf(read->database, read->key)) / 4;
  }
  // Removes the call from calls_ while the listener runs, because the listener
  // may begin and cancel other calls.
  void Tell(typename Calls::iterator it) {
    auto call = calls_.extract(it);
    if (!call.mapped().listener(call.mapped().answers)) {
      calls_.insert(std::move(call));
    }
  }
  void AskSilentOnes(CallId id);

  Turn& turn_;
  Calls calls_;
};

template <typename Answers>
void RepeatedCalls<Answers>::AskSilentOnes(CallId id) {
  constexpr absl::Duration kMaxWait = absl::Seconds(1);
  const auto it = calls_.find(id);
  if (it == calls_.end()) return;
  RepeatedCall& call = it->second;
  // If this server has not answered, its store has failed and may work now. The
  // others must then answer again. Otherwise this server's answer would
  // complete their majority before it is durable.
  const std::vector<ServerNumber>& servers = call.answers.servers();
  const ServerNumber self = turn_.options.self;
  if (std::find(servers.begin(), servers.end(), self) != servers.end() &&
      !call.answers.HasAnswerOf(self)) {
    call.answers.Clear();
  }
  Time arrival = turn_.now;
  for (const ServerNumber server : servers) {
    if (call.answers.HasAnswerOf(server)) continue;
    turn_.Request(server, call.partition, id, call.request);
    arrival = std::max(arrival, turn_.peers.Arrival(server, turn_.now));
  }
  call.timer =
      turn_.timers.At(arrival + call.wait, [this, id] { AskSilentOnes(id); });
  call.wait = std::min(2 * call.wait, kMaxWait);
}

template <typename Answers>
void RepeatedCalls<Answers>::Linked(ServerNumber server) {
  for (const auto& [id, call] : calls_) {
    const std::vector<ServerNumber>& servers = call.answers.servers();
    if (!call.answers.HasAnswerOf(server) &&
        std::find(servers.begin(), servers.end(), server) != servers.end()) {
      turn_.Request(server, call.partition, id, call.request);
    }
  }
}

template <typename Answers>
void RepeatedCalls<Answers>::Adopt(const Map& before) {
  std::vector<CallId> changed;
  for (auto& [id, call] : calls_) {
    const PartitionMap& partition = turn_.partition(call.partition);
    if (!turn_.HasChanged(call.partition, before) ||
        turn_.options.left_out == Rule::kS2) {
      call.answers.SetPartition(partition);
    } else {
      call.answers = Answers(partition);
      changed.push_back(id);
    }
  }
  for (const CallId& id : changed) {
    turn_.timers.Cancel(calls_.at(id).timer);
    AskSilentOnes(id);
  }
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_REPEATED_CALLS_H_
