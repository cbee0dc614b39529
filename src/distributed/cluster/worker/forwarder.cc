#include "src/distributed/cluster/worker/forwarder.h"

#include <algorithm>
#include <variant>

#include "absl/status/status.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/cluster/worker/worker.h"

namespace lissom::cluster {

Forwarder::Forwarder(ServerNumber self, std::shared_ptr<const Map> map,
                     CallId last_call)
    : self_(self), map_(std::move(map)), last_call_(last_call) {
  for (const Server& server : map_->servers) peers_.Lost(server.number);
}

// What a server sent before its link broke still counts.
void Forwarder::Step(Time now, std::span<const Event> events,
                     const LinkChanges& links, Output* output) {
  now_ = now;
  output_ = output;
  const CallId last_sent = last_call_;
  for (const Event& event : events) {
    if (event.from != 0) Take(event);
  }
  for (const ServerNumber server : links.broken) peers_.Lost(server);
  for (const ServerNumber server : links.opened) peers_.Linked(server);
  std::vector<CallId> lost;
  for (const auto& [as, id] : forwarded_) {
    if (links.broken.empty() || as > last_sent) break;
    if (links.broken.contains(calls_.at(id).server)) lost.push_back(id);
  }
  for (const CallId& id : lost) GiveUp(id);
  for (const Event& event : events) {
    if (event.from != 0) continue;
    Begin(event.message, std::get<ClientCall>(event.message.body));
  }
  while (timers_.Next() <= now) timers_.RunNext();
  output_ = nullptr;
}

void Forwarder::Begin(const Message& message, const ClientCall& request) {
  const auto it = calls_.try_emplace(message.call).first;
  ForwardedCall& pending = it->second;
  pending.partition = message.partition;
  pending.call = request.call;
  pending.deadline = now_ + request.timeout;
  absl::Status status = CheckForm(pending.call, map_->copies);
  if (!status.ok()) return Finish(it, std::move(status));
  pending.expiry =
      timers_.At(pending.deadline, [this, id = message.call] { GiveUp(id); });
  Forward(message.call);
}

// An event from this server reports a call that could not be sent.
void Forwarder::Take(const Event& event) {
  const Message& message = event.message;
  if (std::holds_alternative<ClientCall>(message.body)) {
    output_->answers.push_back(
        {.to = event.from, .message = Worker::RefusalWithoutWorker(message)});
    return;
  }
  if (event.from != self_ && message.epoch == 0) {
    peers_.DoesNothing(event.from);
  } else if (event.from != self_) {
    peers_.Heard(event.from, now_);
  }
  const auto forwarded = forwarded_.find(message.call);
  if (forwarded == forwarded_.end()) return;
  const auto it = calls_.find(forwarded->second);
  if (const auto* answer = std::get_if<ClientAnswer>(&message.body)) {
    const bool retries =
        MayRetryForSpace(answer->reply.status(), now_ - it->second.sent,
                         it->second.deadline - now_);
    return retries ? RetryAfter(kSpaceRetryWait, it)
                   : Finish(it, answer->reply);
  }
  const auto* const refused = std::get_if<Refused>(&message.body);
  if (refused == nullptr) return;
  ForwardedCall& pending = it->second;
  Ballot& highest = highest_[pending.partition];
  // The first refusal that names a later leader is no reason to try others.
  pending.refusals = refused->promised > highest ? 0 : pending.refusals + 1;
  highest = std::max(highest, refused->promised);
  RetryAfter(absl::Milliseconds(5) * std::min<size_t>(pending.refusals, 10),
             it);
}

void Forwarder::RetryAfter(absl::Duration wait, Calls::iterator it) {
  forwarded_.erase(it->second.forwarded_as);
  it->second.server = 0;
  timers_.At(now_ + wait, [this, id = it->first] { Forward(id); });
}

// The leader may be no owner in this server's map, if that is old.
std::vector<ServerNumber> Forwarder::ServersFor(
    const ForwardedCall& pending) const {
  const PartitionMap& partition = map_->partitions[pending.partition];
  std::vector<ServerNumber> servers;
  const auto known = highest_.find(pending.partition);
  if (known != highest_.end() && map_->Find(known->second.server) != nullptr &&
      (partition.HasCopy(known->second.server) ||
       known->second.epoch > partition.epoch())) {
    servers.push_back(known->second.server);
  }
  for (const ServerNumber owner : partition.owners()) {
    if (partition.HasCopy(owner) && !Contains(servers, owner)) {
      servers.push_back(owner);
    }
  }
  std::erase(servers, self_);
  return servers;
}

void Forwarder::Forward(CallId id) {
  const auto it = calls_.find(id);
  if (it == calls_.end() || is_closed_ || it->second.deadline <= now_) return;
  ForwardedCall& pending = it->second;
  const std::vector<ServerNumber> all = ServersFor(pending);
  std::vector<ServerNumber> awake;
  for (const ServerNumber server : all) {
    if (!peers_.IsSilent(server, now_)) {
      awake.push_back(server);
    } else if (!peers_.IsLost(server) && peers_.ShouldTry(server, now_)) {
      // Any server answers a call that has no time left, and does nothing.
      ++last_call_.number;
      Send(server, pending, last_call_,
           {.call = {.key = pending.call.key, .value = ""},
            .timeout = absl::ZeroDuration()});
    }
  }
  if (awake.empty()) {
    timers_.At(now_ + absl::Milliseconds(25), [this, id] { Forward(id); });
    return;
  }
  ++last_call_.number;
  pending.forwarded_as = last_call_;
  pending.sent = now_;
  pending.server = awake[pending.refusals % awake.size()];
  forwarded_[pending.forwarded_as] = id;
  Send(pending.server, pending, pending.forwarded_as,
       {.call = pending.call,
        .timeout = (pending.deadline - now_) * 7 / 8,
        .highest = highest_[pending.partition],
        .take_over = awake.front() != all.front() || pending.refusals > 2});
  if (!pending.call.only_reads() || pending.call.reserves) return;
  timers_.At(now_ + 2 * Peers::kMinTimeout, [this, as = pending.forwarded_as] {
    const auto again = forwarded_.find(as);
    if (again != forwarded_.end()) GiveUp(again->second);
  });
}

// The receiver would drop a ballot of an epoch that it does not know yet.
void Forwarder::Send(ServerNumber to, const ForwardedCall& pending, CallId as,
                     ClientCall request) {
  if (request.highest.epoch > map_->partitions[pending.partition].epoch()) {
    request.highest = Ballot();
  }
  peers_.Asked(to, now_, BodySize()(request));
  output_->requests.push_back({.to = to,
                               .message = {.partition = pending.partition,
                                           .epoch = 0,
                                           .call = as,
                                           .sent = now_,
                                           .body = std::move(request)}});
}

void Forwarder::GiveUp(CallId id) {
  const auto it = calls_.find(id);
  ForwardedCall& pending = it->second;
  if (pending.server != 0 && !pending.call.only_reads()) {
    return Finish(it,
                  MaybeWritten("the server that has the call does not answer"));
  }
  if (pending.deadline <= now_) {
    return Finish(it, NotWritten("the server's database takes no writes, and "
                                 "too few of the key's servers answer"));
  }
  forwarded_.erase(pending.forwarded_as);
  pending.server = 0;
  Forward(id);
}

void Forwarder::Finish(Calls::iterator it, absl::StatusOr<Reply> reply) {
  timers_.Cancel(it->second.expiry);
  forwarded_.erase(it->second.forwarded_as);
  output_->answers.push_back(
      {.to = 0,
       .message = {.partition = it->second.partition,
                   .call = it->first,
                   .body = ClientAnswer{std::move(reply)}}});
  calls_.erase(it);
}

void Forwarder::Close(Time now) {
  if (std::exchange(is_closed_, true)) return;
  timers_.At(now + absl::Seconds(1), [this] {
    while (!forwarded_.empty()) GiveUp(forwarded_.begin()->second);
  });
}

std::vector<Event> Forwarder::CallsLeft(Time now) const {
  std::vector<Event> events;
  events.reserve(calls_.size());
  for (const auto& [id, pending] : calls_) {
    events.push_back(
        {.from = 0,
         .message = {.partition = pending.partition,
                     .call = id,
                     .body = ClientCall{.call = pending.call,
                                        .timeout = pending.deadline - now}}});
  }
  return events;
}

}  // namespace lissom::cluster
