// RepeatedCalls asks some servers the same question, and asks those again that
// stay silent, until its listener has heard enough or the call is cancelled. So
// the question must change nothing when it comes twice.
//
// `Answers` says whom to ask, and gathers what they answer: QuorumAnswers for
// strong records, CopyAnswers for records with versions.
//
// Invariant: if the worker's own server is asked, its answer is the first to
//   count. It is there in the turn of the question, and others answer in a
//   later turn. So when they complete a majority, it is durable.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_CALLS_REPEATED_CALLS_H_
#define LISSOM_SRC_CLUSTER_CALLS_REPEATED_CALLS_H_

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "src/cluster/calls/turn.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

template <typename Answers>
class RepeatedCalls {
 public:
  // Told after each answer. True: it has what it needs, and the call ends.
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
  // Ends the call and returns its question; nullopt: it had ended.
  std::optional<Body> Withdraw(const CallId& id) {
    auto call = calls_.extract(id);
    if (call.empty()) return std::nullopt;
    return std::move(call.mapped().request);
  }

  // The map has changed. Questions about a partition that has another epoch now
  // go to its present owners, and earlier answers do not count (rule S2).
  void Adopt(const Map& before);

  // There is a new link to `server`. What it was asked before is lost, so it is
  // asked again at once.
  void Linked(ServerNumber server);

  // What is answered so far. Null: the call has ended.
  const Answers* Find(CallId id) const {
    const auto it = calls_.find(id);
    return it == calls_.end() ? nullptr : &it->second.answers;
  }
  // Asks one more server. Requires: the call is open.
  void AlsoAsk(CallId id, ServerNumber server) {
    Call& call = calls_.at(id);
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
  struct Call {
    PartitionNumber partition;
    Body request;
    Listener listener;
    Answers answers;
    // Until it asks the silent ones again.
    absl::Duration wait = absl::Milliseconds(100);
    Timers::Id timer = {};
  };
  using Calls = std::map<CallId, Call>;

  CallId Begin(Call call) {
    const CallId id = turn_.NextCall();
    calls_.emplace(id, std::move(call));
    AskSilentOnes(id);
    return id;
  }
  // Takes the call out meanwhile: the listener may begin and cancel others.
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
  Call& call = it->second;
  // Its own store has failed and may work now. The others must answer again:
  // this server's answer would complete their majority before it is durable.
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

#endif  // LISSOM_SRC_CLUSTER_CALLS_REPEATED_CALLS_H_
