#include "src/cluster/worker/forwarder.h"

#include <algorithm>
#include <variant>

#include "absl/status/status.h"
#include "src/cluster/calls/call_rules.h"
#include "src/cluster/worker/worker.h"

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
  Call& call = it->second;
  call.partition = message.partition;
  call.command = request.command;
  call.deadline = now_ + request.timeout;
  absl::Status status = CheckCommand(call.command, *map_);
  const Level& level = call.command.level;
  if (status.ok() && map_->level < kSecondLevel &&
      std::min(level.read, level.write) < Level::kAll) {
    status = absl::UnavailableError(
        "nothing was written: this quorum needs feature level 2");
  }
  if (!status.ok()) return Finish(it, std::move(status));
  call.expiry =
      timers_.At(call.deadline, [this, id = message.call] { GiveUp(id); });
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
    return Finish(it, answer->reply);
  }
  const auto* const refused = std::get_if<Refused>(&message.body);
  if (refused == nullptr) return;
  Call& call = it->second;
  Ballot& highest = highest_[call.partition];
  // The first refusal that names a later leader is no reason to try others.
  call.refusals = refused->promised > highest ? 0 : call.refusals + 1;
  highest = std::max(highest, refused->promised);
  forwarded_.erase(forwarded);
  call.server = 0;
  timers_.At(now_ + absl::Milliseconds(5) * std::min<size_t>(call.refusals, 10),
             [this, id = it->first] { Forward(id); });
}

// The leader may be no owner in this server's map, if that is old.
std::vector<ServerNumber> Forwarder::ServersFor(const Call& call) const {
  const PartitionMap& partition = map_->partitions[call.partition];
  std::vector<ServerNumber> servers;
  const auto known = highest_.find(call.partition);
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
  Call& call = it->second;
  const std::vector<ServerNumber> all = ServersFor(call);
  std::vector<ServerNumber> awake;
  for (const ServerNumber server : all) {
    if (!peers_.IsSilent(server, now_)) {
      awake.push_back(server);
    } else if (!peers_.IsLost(server) && peers_.ShouldTry(server, now_)) {
      // Any server answers a call that has no time left, and does nothing.
      ++last_call_.number;
      Send(server, call, last_call_,
           {.command = {.key = call.command.key, .value = ""},
            .timeout = absl::ZeroDuration()});
    }
  }
  if (awake.empty()) {
    timers_.At(now_ + absl::Milliseconds(25), [this, id] { Forward(id); });
    return;
  }
  ++last_call_.number;
  call.forwarded_as = last_call_;
  call.server = awake[call.refusals % awake.size()];
  forwarded_[call.forwarded_as] = id;
  Send(call.server, call, call.forwarded_as,
       {.command = call.command,
        .timeout = (call.deadline - now_) * 7 / 8,
        .highest = highest_[call.partition],
        .take_over = awake.front() != all.front() || call.refusals > 2});
  if (!call.command.only_reads() || call.command.reserves) return;
  timers_.At(now_ + 2 * Peers::kMinTimeout, [this, as = call.forwarded_as] {
    const auto again = forwarded_.find(as);
    if (again != forwarded_.end()) GiveUp(again->second);
  });
}

// The receiver would drop a ballot of an epoch that it does not know yet.
void Forwarder::Send(ServerNumber to, const Call& call, CallId as,
                     ClientCall request) {
  if (request.highest.epoch > map_->partitions[call.partition].epoch()) {
    request.highest = Ballot();
  }
  peers_.Asked(to, now_, BodySize()(request));
  output_->requests.push_back({.to = to,
                               .message = {.partition = call.partition,
                                           .epoch = 0,
                                           .call = as,
                                           .sent = now_,
                                           .body = std::move(request)}});
}

void Forwarder::GiveUp(CallId id) {
  const auto it = calls_.find(id);
  Call& call = it->second;
  if (call.server != 0 && !call.command.only_reads()) {
    return Finish(it, absl::UnknownError("it may have been written: the server "
                                         "that has the call does not answer"));
  }
  if (call.deadline <= now_) {
    return Finish(it, absl::UnavailableError(
                          "nothing was written: the server's database takes no "
                          "writes, and too few of the key's servers answer"));
  }
  forwarded_.erase(call.forwarded_as);
  call.server = 0;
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
  for (const auto& [id, call] : calls_) {
    events.push_back(
        {.from = 0,
         .message = {.partition = call.partition,
                     .call = id,
                     .body = ClientCall{.command = call.command,
                                        .timeout = call.deadline - now}}});
  }
  return events;
}

}  // namespace lissom::cluster
