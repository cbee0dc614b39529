#include "src/distributed/cluster/worker/worker.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/keys/single_server_flush.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/cluster/worker/message_check.h"

namespace lissom::cluster {
namespace {

constexpr Epoch kWithoutWorker = 0;  // No map has this epoch.

bool IsRequestToOwner(const Body& body) {
  return std::holds_alternative<Promise>(body) ||
         std::holds_alternative<Write>(body) ||
         std::holds_alternative<Read>(body) ||
         std::holds_alternative<Copy>(body) ||
         std::holds_alternative<List>(body) ||
         std::holds_alternative<SweepQuestion>(body) ||
         std::holds_alternative<MergeRequest>(body);
}

}  // namespace

Worker::Worker(Store& store, WorkerOptions options, uint64_t seed,
               std::shared_ptr<SweepLedger> ledger)
    : turn_(std::move(options), seed),
      store_(store),
      replica_(store, turn_),
      quorum_calls_(turn_),
      copy_calls_(turn_),
      hinted_handoff_(store, copy_calls_, turn_),
      removal_(store, hinted_handoff_, turn_),
      version_replica_(store, std::bind_front(&Removal::Notice, &removal_),
                       turn_),
      version_calls_(version_replica_, copy_calls_, turn_),
      client_calls_(
          store, quorum_calls_, turn_,
          [this](PartitionNumber partition) { return RouteCall(partition); },
          [this](PartitionNumber partition, const Call& call, int refusals) {
            return version_calls_.FindCoordinator(partition, call, refusals);
          }),
      anti_entropy_(
          store, turn_,
          [this](PartitionNumber partition) { return FindLeader(partition); },
          [this](PartitionNumber partition, Database database,
                 const std::string& key) {
            ReadRepair(partition, database, key);
          }),
      transfer_(store, version_replica_, turn_),
      sweeper_(store, turn_, std::move(ledger)) {
  if (!turn_.options.has_links) AwaitLinks(nullptr);
  // The requests are sent in the first step.
  turn_.timers.At(absl::ZeroDuration(), [this] { transfer_.Adopt(nullptr); });
  if (turn_.options.on_leader == nullptr) return;
  for (size_t p = turn_.options.worker; p < turn_.map->partitions.size();
       p += turn_.options.workers) {
    const auto partition = static_cast<PartitionNumber>(p);
    const Ballot promised = replica_.Promised(partition);
    if (promised.server != 0)
      turn_.options.on_leader(partition, promised.server);
  }
}

void Worker::AwaitLinks(const Map* before) {
  for (const Server& server : turn_.map->servers) {
    const bool is_new =
        before == nullptr || before->Find(server.number) == nullptr;
    if (is_new && server.number != turn_.options.self) {
      turn_.peers.Await(server.number);
    }
  }
}

// A step handles messages from servers first, then link changes, then calls
// from clients. What a server sent before its link broke still counts, and
// calls must not be forwarded to a server that has just been lost.
void Worker::Step(Time now, std::span<const Event> events,
                  const LinkChanges& links, Output* output) {
  turn_.now = now;
  turn_.output = output;
  turn_.learned_time = std::min(turn_.learned_time, now);
  const CallId first_call = turn_.NextCall();
  TakeMap();
  waiting_puts_.Release();
  const auto take = [&](bool of_clients) {
    for (const Event& event : events) {
      if ((event.from == 0) != of_clients) continue;
      Take(event);
      TakeLocal();
    }
  };
  take(/*of_clients=*/false);
  TakeLinks(links, first_call);
  if (!links.opened.empty()) replica_check_.Retry();
  replica_check_.Want(doubts_);
  take(/*of_clients=*/true);
  expirer_.Step();
  TakeLocal();
  while (turn_.timers.Next() <= now) {
    turn_.timers.RunNext();
    TakeLocal();
  }
  damage_repair_.Notice();
  const bool has_calls = turn_.retires && HasCalls();
  succession_.EndStep(has_calls);
  output->has_retired = succession_.has_retired() && !has_calls;
  HoldAnswers();
  output->caught_up.is_empty = turn_.IsLeaving() && IsEmpty();
  turn_.output = nullptr;
}

void Worker::TakeMessages(Time now, std::span<const Event> messages,
                          Output* output) {
  turn_.now = now;
  turn_.output = output;
  for (const Event& event : messages) {
    Take(event);
    TakeLocal();
  }
  HoldAnswers();
  turn_.output = nullptr;
}

Leader* Worker::SingleCopyLeaderOf(PartitionNumber partition,
                                   const Call& call) {
  if (next_map_ != nullptr || turn_.IsDiskFull() || !IsStrong(call.database) ||
      call.kind >= Call::Kind::kFetch || HasToken(call) ||
      waiting_puts_.MustWait(call)) {
    return nullptr;
  }
  if (partition < single_copy_leaders_.size() &&
      single_copy_leaders_[partition] != nullptr) {
    return single_copy_leaders_[partition];
  }
  const auto leader = leaders_.find(partition);
  if (leader == leaders_.end() || !turn_.IsAlone(partition)) return nullptr;
  single_copy_leaders_.resize(turn_.map->partitions.size());
  return single_copy_leaders_[partition] = leader->second.get();
}

std::optional<absl::StatusOr<Reply>> Worker::RunAlone(Time now,
                                                      PartitionNumber partition,
                                                      const Call& call) {
  Leader* const leader = SingleCopyLeaderOf(partition, call);
  if (leader == nullptr) return std::nullopt;
  turn_.now = now;
  absl::Status status = CheckForm(call, turn_.map->copies);
  if (!status.ok()) return absl::StatusOr<Reply>(std::move(status));
  return leader->RunAlone(call);
}

std::vector<std::string> Worker::RunAlone(
    Time now, PartitionNumber partition,
    std::span<const Call* const> requests) {
  requests = {
      requests.begin(),
      std::find_if(requests.begin(), requests.end(),
                   [this](const Call* request) {
                     return waiting_puts_.MustWait(*request) ||
                            !CheckForm(*request, turn_.map->copies).ok();
                   })};
  std::vector<std::string> replies;
  if (requests.empty() || turn_.options.run_request == nullptr) return replies;
  Leader* const leader = SingleCopyLeaderOf(partition, *requests[0]);
  if (leader == nullptr) return replies;
  turn_.now = now;
  leader->RunAlone(*requests[0], [&](KeyState& key) {
    replies = ApplyRequests(requests, key, turn_.options.run_request);
  });
  return replies;
}

WorkerHealth Worker::health() const {
  return {.doubts = replica_check_.doubts(),
          .partitions = replica_check_.partitions(),
          .open_partitions = replica_check_.open_partitions() +
                             (hinted_handoff_.idle() ? 0 : 1),
          .is_behind = replica_check_.is_behind(),
          .silent_servers = replica_check_.silent_servers(),
          .damaged_records = store_.damaged().size(),
          .unreadable_slots = store_.hashes().unreadable().size()};
}

bool Worker::IsAboutToLeave() const {
  return turn_.IsLeaving() && !turn_.map->OwnsAPartition(turn_.options.self);
}

bool Worker::HasCalls() const {
  return !client_calls_.idle() || !version_calls_.idle() || !relay_.idle() ||
         !key_pages_.idle() || !waiting_puts_.idle() ||
         std::any_of(leaders_.begin(), leaders_.end(),
                     [](const auto& each) { return each.second->has_calls(); });
}

// The others close their links to a server that is gone, so it must have
// answered its calls by then.
bool Worker::IsEmpty() const {
  if (!IsAboutToLeave() || HasCalls() || !succession_.idle()) return false;
  return removal_.idle() && hinted_handoff_.idle();
}

// Leaders adopt the map first, so that a call that has written nothing starts
// again and finds its new leader at once.
void Worker::TakeMap() {
  if (next_map_ == nullptr) return;
  single_copy_leaders_.clear();
  const std::shared_ptr<const Map> before =
      std::exchange(turn_.map, std::exchange(next_map_, nullptr));
  AwaitLinks(before.get());
  if (sweeper_.Adopt(*before)) TellSweeperOpenWrites();
  for (const auto& [partition, leader] : leaders_) {
    if (turn_.HasChanged(partition, *before)) leader->Adopt();
  }
  succession_.Adopt(*before);
  removal_.Adopt(*before);  // Before anything is written under the new map.
  version_calls_.Adopt(*before);
  offers_.Adopt(*before);
  quorum_calls_.Adopt(*before);
  copy_calls_.Adopt(*before);
  key_pages_.Adopt(*before);
  hinted_handoff_.Adopt();
  anti_entropy_.Adopt(*before);
  transfer_.Adopt(&*before);
  replica_check_.Adopt();
  TakeLocal();
  early_bytes_ = 0;
  for (EarlyEvent& early : std::exchange(early_events_, {})) {
    if (auto* call = std::get_if<ClientCall>(&early.event.message.body)) {
      call->timeout -= turn_.now - early.since;
    }
    Take(early.event);
    TakeLocal();
  }
}

void Worker::TellSweeperOpenWrites() {
  for (const auto& entry : leaders_) {
    entry.second->VisitOpenWrites([&](const std::string& stored_key) {
      sweeper_.NoteOpenWrite(entry.first, stored_key);
    });
  }
  version_calls_.VisitOpenWrites(
      [this](PartitionNumber partition, const std::string& key) {
        sweeper_.NoteOpenWrite(partition, VersionsKey(key));
      });
}

// Calls from `first_call` on were forwarded in this step. They have not been
// sent yet, so they are not lost.
void Worker::TakeLinks(const LinkChanges& links, CallId first_call) {
  for (const ServerNumber server : links.broken) {
    // The server may have been running anti-entropy. (Further attempts to reach
    // it report the link as broken again.)
    if (!turn_.peers.IsLost(server)) anti_entropy_.LinkChanged(server);
    turn_.peers.Lost(server);
  }
  for (const ServerNumber server : links.opened) {
    turn_.peers.Linked(server);
    for (const PartitionNumber partition :
         std::exchange(turn_.foreign_writes[server], {})) {
      anti_entropy_.TellLeader(partition);
    }
    quorum_calls_.Linked(server);
    copy_calls_.Linked(server);
    key_pages_.Linked(server);
    anti_entropy_.LinkChanged(server);
    transfer_.Linked(server);
  }
  for (const ServerNumber server : links.broken) {
    client_calls_.LoseServer(server, first_call);
    relay_.LoseServer(server, first_call);
    TakeLocal();
  }
}

// A server forwards calls as soon as its own link is open. If one of the two
// servers has just started, the link back opens a moment later. Large answers
// do not wait for it: most of them are of reads, which are retried.
void Worker::HoldAnswers() {
  constexpr absl::Duration kLongest = absl::Seconds(1);
  constexpr size_t kMaxHeldBytes = 4096;
  const auto may_leave = [this](const Outgoing& answer) {
    if (turn_.peers.HasLink(answer.to)) return true;
    const auto* const reply = std::get_if<ClientAnswer>(&answer.message.body);
    if (reply == nullptr) {
      return !std::holds_alternative<Refused>(answer.message.body);
    }
    return BytesOf(answer.message.body) > kMaxHeldBytes;
  };
  std::vector<Outgoing>& answers = turn_.output->answers;
  for (HeldAnswer& held : std::exchange(held_answers_, {})) {
    if (may_leave(held.answer)) {
      answers.push_back(std::move(held.answer));
    } else if (turn_.now - held.since <= kLongest) {
      held_answers_.push_back(std::move(held));
    }
  }
  const auto first_held =
      std::stable_partition(answers.begin(), answers.end(), may_leave);
  for (auto it = first_held; it != answers.end(); ++it) {
    held_answers_.push_back({.since = turn_.now, .answer = std::move(*it)});
  }
  answers.erase(first_held, answers.end());
}

// If a call was never sent, no other server has run it. So it may be forwarded
// to another server, as if the first one had refused it (rule S6). Requests to
// owners are resent anyway.
std::optional<Event> Worker::EventOfUnsent(ServerNumber self,
                                           const Message& request) {
  if (!std::holds_alternative<ClientCall>(request.body)) return std::nullopt;
  return Event{.from = self,
               .message = {.partition = request.partition,
                           .epoch = request.epoch,
                           .call = request.call,
                           .body = Refused()}};
}

void Worker::TakeLocal() {
  while (!turn_.local.empty()) {
    const Event event = std::move(turn_.local.front());
    turn_.local.pop_front();
    Take(event);
  }
}

void Worker::Take(const Event& event) {
  const Message& message = event.message;
  const bool from_elsewhere =
      event.from != 0 && event.from != turn_.options.self;
  if (from_elsewhere && message.epoch == kWithoutWorker) {
    // The workers of a server go on beside its bypass.
    if (!IsOfBypass(message.call)) turn_.peers.DoesNothing(event.from);
  } else if (from_elsewhere) {
    turn_.peers.Heard(event.from, turn_.now);
    turn_.peers.HeardAbout(event.from, message.partition, turn_.now);
    if (std::holds_alternative<Probed>(message.body) ||
        std::holds_alternative<Done>(message.body) ||
        std::holds_alternative<Found>(message.body) ||
        std::holds_alternative<Merged>(message.body)) {
      turn_.peers.Answered(event.from, turn_.now - message.sent);
      if (message.partition < turn_.map->partitions.size() &&
          turn_.peers.BeginsToMeasure(event.from, turn_.now)) {
        turn_.Ping(event.from, message.partition);
      }
    }
  }
  if (message.partition >= turn_.map->partitions.size() ||
      (event.from != 0 && !IsOfThisMap(event))) {
    return;
  }
  if (from_elsewhere &&
      !IsPossible(message, *turn_.map, Highest(message.partition).round)) {
    return;
  }
  std::visit([&](const auto& body) { Handle(event, body); }, message.body);
}

void Worker::Handle(const Event& event, const ClientCall& request) {
  const Message& message = event.message;
  if (request.timeout <= absl::ZeroDuration()) {
    turn_.Answer(
        event.from, message.partition, message.call,
        ClientAnswer{NotWritten("the server had no time for the call")});
  } else if (event.from == 0) {
    TakeClientCall(message, request);
  } else {
    TakeForwardedCall(event, request);
  }
}

void Worker::Handle(const Event& event, const ClientAnswer& answer) {
  client_calls_.TakeAnswer(event.message.call, answer);
  relay_.PassBack(event.message.call, event.message.body);
}

void Worker::Handle(const Event& event, const Done&) {
  quorum_calls_.Take(event.from, event.message.call, StrongRecord());
}

void Worker::Handle(const Event& event, const Found& found) {
  Learn(event.message.partition, found.promised);
  quorum_calls_.Take(event.from, event.message.call, found.record);
  client_calls_.TakeFound(event.message.call, found.record);
}

void Worker::Handle(const Event& event, const MergeRequest& request) {
  const PartitionNumber partition = event.message.partition;
  if (!version_replica_.HasSpaceFor(partition, request)) {
    return turn_.AnswerAtOnce(event, Refused());  // It must not seem silent.
  }
  std::optional<Merged> merged = version_replica_.Take(partition, request);
  if (!merged.has_value()) return anti_entropy_.Want(partition);
  turn_.AnswerAtOnce(event, *std::move(merged));
}

void Worker::Handle(const Event& event, const Merged& merged) {
  copy_calls_.Take(event.from, event.message.call, merged.other);
  anti_entropy_.Take(event.message.partition, event.message.call, merged);
}

void Worker::Handle(const Event& event, const Refused& refused) {
  const Message& message = event.message;
  Learn(message.partition, refused.promised);
  if (turn_.full.Contains(event.from) && leaders_.contains(message.partition))
    LeaderOf(message.partition).TakeRefusal(event.from, message.call);
  routes_.ForgetRelay(client_calls_.RelayedTo(message.call));
  client_calls_.TakeRefusal(message.call);
  transfer_.Take(message.partition, message.call, refused);
  relay_.PassBack(message.call, message.body);
  anti_entropy_.Take(message.partition, message.call, refused);
  replica_check_.Take(message.call, refused);
}

void Worker::Handle(const Event& event, const Finished& finished) {
  if (turn_.partition(event.message.partition).HasCopy(turn_.options.self)) {
    LeaderOf(event.message.partition).TakeFinished(finished);
  }
}

void Worker::Handle(const Event& event, const Listed& listed) {
  const Message& message = event.message;
  key_pages_.Take(event.from, message.call, listed);
  anti_entropy_.Take(message.partition, message.call, listed);
  transfer_.Take(message.partition, message.call, listed);
  replica_check_.Take(message.call, listed);
}

Message Worker::RefusalWithoutWorker(const Message& call) {
  return {.partition = call.partition,
          .epoch = kWithoutWorker,
          .call = call.call,
          .body = Refused()};
}

bool Worker::IsOfThisMap(const Event& event) {
  constexpr size_t kMaxEarlyBytes = size_t{8} << 20;
  const Message& message = event.message;
  const Epoch epoch = turn_.partition(message.partition).epoch();
  if (message.epoch == epoch) return true;
  if (message.epoch < epoch) {
    // Without an answer the sender would take this server for silent. The epoch
    // of the answer also makes it fetch the map.
    if (IsRequestToOwner(message.body)) {
      turn_.Answer(event.from, message.partition, message.call, Refused());
    }
    const bool is_answer = std::holds_alternative<Done>(message.body) ||
                           std::holds_alternative<Found>(message.body);
    return std::holds_alternative<ClientCall>(message.body) ||
           std::holds_alternative<Probe>(message.body) ||
           std::holds_alternative<Probed>(message.body) ||
           std::holds_alternative<ClientAnswer>(message.body) ||
           std::holds_alternative<Refused>(message.body) ||
           (is_answer && turn_.options.left_out == Rule::kS2);
  }
  turn_.output->newer_map = {.server = event.from, .version = message.epoch};
  const size_t bytes = sizeof(EarlyEvent) + BytesOf(message.body);
  if (early_bytes_ + bytes <= kMaxEarlyBytes) {
    early_bytes_ += bytes;
    early_events_.push_back({.since = turn_.now, .event = event});
  } else if (std::holds_alternative<ClientCall>(message.body)) {
    RefuseEarlyCalls(event);
  }
  return false;
}

// Refuses `last` and the earlier waiting calls of the same server. Once `last`
// is handled, they would be mistaken for late duplicates.
void Worker::RefuseEarlyCalls(const Event& last) {
  const auto refuse = [this](const Event& event) {
    const Message& message = event.message;
    turn_.Answer(event.from, message.partition, message.call,
                 Refused{Highest(message.partition)});
  };
  if (!IsNewCall(last)) return;
  std::erase_if(early_events_, [&](const EarlyEvent& early) {
    const Message& message = early.event.message;
    if (early.event.from != last.from ||
        message.partition != last.message.partition ||
        !std::holds_alternative<ClientCall>(message.body)) {
      return false;
    }
    early_bytes_ -= sizeof(EarlyEvent) + BytesOf(message.body);
    refuse(early.event);
    return true;
  });
  refuse(last);
}

template <typename Request>
void Worker::ServeOwner(const Event& event, const Request& request) {
  const PartitionNumber partition = event.message.partition;
  if (!turn_.partition(partition).IsOwner(turn_.options.self)) return;
  StrongReplica::Answer answer = replica_.Take(partition, request);
  // The store has failed, and may have missed a write.
  if (!answer.has_value()) return anti_entropy_.Want(partition);
  turn_.AnswerAtOnce(event, *std::move(answer));
  Learn(partition, replica_.Promised(partition));
}

// Another owner that asks for hash slots has a reason to want anti-entropy,
// which the leader runs. If only the link between the sender and the leader is
// broken, the sender must not replace the leader for this: the clients of other
// servers would notice it.
void Worker::Handle(const Event& event, const List& list) {
  if (list.level == List::Level::kNames) return key_pages_.Serve(event, list);
  const PartitionNumber partition = event.message.partition;
  if (sweeper_.IsSweeping(partition) &&
      turn_.partition(partition).IsOwner(event.from)) {
    return turn_.AnswerAtOnce(event, Refused{Highest(partition)});
  }
  // A sender that does not know the leader asks the wrong server, and only
  // once.
  if (list.level == List::Level::kSlots && list.parts.empty() &&
      list.highest < Highest(partition)) {
    anti_entropy_.Want(partition);
  }
  if (!turn_.partition(partition).HasCopy(event.from)) {
    // The sender is receiving a copy, or has sent records as a fallback. It
    // does not care which server is the leader.
    List any = list;
    any.highest = Highest(partition);
    removal_.Give(partition, event.from);
    ServeOwner(event, any);
    if (!turn_.partition(partition).IsOwner(event.from)) {
      WantAsLeader(partition);
    }
    return;
  }
  if (list.instead_of != 0 &&
      !turn_.peers.IsSilent(list.instead_of, turn_.now)) {
    return turn_.AnswerAtOnce(event, Refused{Highest(partition)});
  }
  ServeOwner(event, list);
  if (event.from == turn_.options.self) return;
  Learn(partition, list.highest);
  // A ReplicaCheck names a hash slot, and only compares.
  if (list.level == List::Level::kSlots && list.parts.empty()) {
    WantAsLeader(partition);
  }
}

void Worker::WantAsLeader(PartitionNumber partition) {
  if (FindLeader(partition).server == turn_.options.self) {
    anti_entropy_.Want(partition);
  }
}

// Returns false for a late duplicate of a call that was accepted or refused.
bool Worker::IsNewCall(const Event& event) {
  CallId& last = last_forwarded_[{event.from, event.message.partition,
                                  IsOfBypass(event.message.call)}];
  if (event.message.call <= last) return false;
  last = event.message.call;
  return true;
}

void Worker::TakeClientCall(const Message& message, const ClientCall& request) {
  if (!IsAboutToLeave()) {
    if (request.call.kind == Call::Kind::kList) {
      if (request.call.page.deletes && !IsBusy(message.partition) &&
          !sweeper_.IsSweeping(message.partition) &&
          FlushAlone(store_, tombstones_, turn_, message, request.call)) {
        return;
      }
      return key_pages_.Begin(message.partition, message.call, request);
    }
    if (request.call.kind == Call::Kind::kOffer) {
      return offers_.Begin(message.partition, message.call, request);
    }
    return client_calls_.Begin(message.partition, message.call, request);
  }
  turn_.Answer(0, message.partition, message.call,
               ClientAnswer{NotWritten(
                   "this server is leaving the cluster; use another one")});
}

void Worker::Handle(const Event& event, const Probe& probe) {
  const PartitionNumber partition = event.message.partition;
  turn_.peers.SetRetires(event.from, partition, probe.retires);
  succession_.PassOn(partition);
  turn_.AnswerAtOnce(event,
                     Probed{.about = probe.about,
                            .contact = routes_.Witness(partition, probe.about),
                            .highest = Highest(partition),
                            .retires = turn_.retires});
}

void Worker::Handle(const Event& event, const Probed& probed) {
  const PartitionNumber partition = event.message.partition;
  turn_.peers.SetRetires(event.from, partition, probed.retires);
  Learn(partition, probed.highest);
  routes_.Take(partition, event.from, probed);
  succession_.TakeAnswer(partition, event.from, event.message.call);
  client_calls_.Resume(partition);
}

// A leader whose copy has moved may still have writes to finish. It is asked to
// name its successor, and the next exchange repairs the key.
void Worker::ReadRepair(PartitionNumber partition, Database database,
                        const std::string& key) {
  if (FindLeader(partition).server != turn_.options.self ||
      !succession_.MayLead(partition)) {
    return;
  }
  const ServerNumber leader = succession_.LeaderOf(partition);
  if (leader == turn_.options.self || turn_.IsSilent(leader, partition)) {
    LeaderOf(partition).ReadRepair(key, database);
  } else if (!turn_.peers.IsAsked(leader, partition)) {
    // After a restart, a server without a copy does not know that it has led.
    turn_.Request(leader, partition, CallId(), Refused{Highest(partition)});
    turn_.Ping(leader, partition);
  }
}

void Worker::TakeForwardedCall(const Event& event, const ClientCall& request) {
  if (!IsNewCall(event)) return;
  if (request.relay_to != 0 || !waiting_puts_.Take(event, request))
    RunForwardedCall(event);
}

void Worker::RunForwardedCall(const Event& event) {
  const auto& request = std::get<ClientCall>(event.message.body);
  const PartitionNumber partition = event.message.partition;
  const CallId id = event.message.call;
  const bool is_eventual = !IsStrong(request.call.database);
  if ((is_eventual || request.relay_to != 0) &&
      event.from != turn_.options.self && (turn_.retires || IsAboutToLeave())) {
    return turn_.Answer(event.from, partition, id, Refused());
  }
  if (request.relay_to != 0) {
    return relay_.Forward(event.from, id, partition, request);
  }
  if (is_eventual) {
    return version_calls_.Submit(event.from, id, partition, request);
  }
  // The request may name a ballot of this server that was lost in a crash.
  Learn(partition, request.highest);
  succession_.PassOn(partition);
  if (ShouldLead(event.from, partition, request)) {
    LeaderOf(partition).Submit(event.from, id, request);
  } else {
    turn_.Answer(event.from, partition, id, Refused{Highest(partition)});
  }
}

// A server that still waits for records is never chosen: it could not run
// anti-entropy, and no majority needs it.
Destination Worker::FindLeader(PartitionNumber partition) {
  const PartitionMap& place = turn_.partition(partition);
  const std::vector<ServerNumber>& owners = place.owners();
  const Ballot& highest = Highest(partition);
  // The first owner leads if there was no leader yet, or its copy has moved.
  const ServerNumber leader =
      place.HasCopy(highest.server) ? highest.server : owners.front();
  if (!turn_.peers.IsSilent(leader, turn_.now)) {
    return {.server = leader, .highest = highest};
  }
  for (const ServerNumber owner : owners) {
    if (place.HasCopy(owner) && !turn_.peers.IsSilent(owner, turn_.now)) {
      return {.server = owner, .highest = highest, .instead_of = leader};
    }
  }
  return {.server = leader, .highest = highest};
}

Destination Worker::RouteCall(PartitionNumber partition) {
  return routes_.Find(partition, succession_.LeaderOf(partition),
                      Highest(partition));
}

// This server either runs a forwarded call or refuses it. If it looked for the
// leader itself, two servers could send the call back and forth.
bool Worker::ShouldLead(ServerNumber from, PartitionNumber partition,
                        const ClientCall& request) {
  if (!succession_.MayLead(partition)) return false;
  const auto it = leaders_.find(partition);
  if (it != leaders_.end() && it->second->active()) return true;
  const ServerNumber leader = succession_.LeaderOf(partition);
  // A leader forwards calls only if its database refuses writes.
  const bool is_wanted =
      from == leader ||
      (request.take_over && request.highest == Highest(partition));
  return leader == turn_.options.self ||
         (is_wanted &&
          routes_.Witness(partition, leader) == Probed::Contact::kSilent);
}

Leader& Worker::LeaderOf(PartitionNumber partition) {
  std::unique_ptr<Leader>& leader = leaders_[partition];
  if (leader == nullptr) {
    leader = std::make_unique<Leader>(partition, Highest(partition), store_,
                                      quorum_calls_, tombstones_, turn_);
  }
  return *leader;
}

bool Worker::IsBusy(PartitionNumber partition) const {
  const auto it = leaders_.find(partition);
  return it != leaders_.end() && it->second->has_calls();
}

const Ballot& Worker::Highest(PartitionNumber partition) {
  const auto [it, is_new] = highest_.try_emplace(partition);
  if (is_new && turn_.partition(partition).IsOwner(turn_.options.self)) {
    it->second = replica_.Promised(partition);
  }
  return it->second;
}

void Worker::Learn(PartitionNumber partition, const Ballot& ballot) {
  if (ballot <= Highest(partition)) return;
  highest_[partition] = ballot;
  if (turn_.options.on_leader)
    turn_.options.on_leader(partition, ballot.server);
  // This server is taking the partition over. Some owners may have refused the
  // previous leader's last write, while the others have stored it.
  if (ballot.server == turn_.options.self) anti_entropy_.Want(partition);
  const auto it = leaders_.find(partition);
  if (it != leaders_.end()) it->second->Learn(ballot);
}

}  // namespace lissom::cluster
