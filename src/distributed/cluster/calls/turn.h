// Turn is what the parts of a worker share during one step: the time, timers,
// random numbers, and the queues of outgoing messages.
//
// A message from the worker to its own server is not sent: the worker takes it
// from `local` in the same turn. So the parts treat all servers alike.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_TURN_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_TURN_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/cluster/calls/peers.h"
#include "src/distributed/cluster/calls/timers.h"
#include "src/distributed/cluster/calls/worker_options.h"
#include "src/distributed/cluster/record/time_in_doubt.h"
#include "src/distributed/cluster/wire/body_size.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/random.h"

namespace lissom::cluster {

// The results of a step.
struct Output {
  std::vector<Outgoing> requests;  // May be sent at once.
  std::vector<Outgoing> answers;   // Only after Store::Commit was OK.
  // This is true once Store::Commit has succeeded: this server has all records
  // of these partitions, or it is leaving and the worker is empty.
  CaughtUp caught_up = {};

  // Another server has a map of this version, or a later one. This server
  // should ask for it: messages wait for it.
  struct NewerMap {
    ServerNumber server = 0;
    uint64_t version = 0;
  };
  std::optional<NewerMap> newer_map = std::nullopt;

  // Why records that another server asked for could not be read. That server
  // will ask again; the status is only for the log.
  absl::Status unreadable = absl::OkStatus();

  // After Worker::Retire: once the answers are sent, the server may stop
  // without harm to any call.
  bool has_retired = false;

  uint64_t conflicts = 0;  // Reads of eventual keys that have met siblings.
};

class Turn {
 public:
  Turn(WorkerOptions worker_options, uint64_t seed)
      : options(std::move(worker_options)),
        map(options.map),
        random(seed),
        key_seeds_(~seed) {}

  const PartitionMap& partition(PartitionNumber number) const {
    return map->partitions[number];
  }
  // Whether the partition has another epoch than in that earlier map.
  bool HasChanged(PartitionNumber number, const Map& before) const {
    return partition(number).epoch() != before.partitions[number].epoch();
  }
  // As in Peers, for the worker of `server` that has the partition.
  bool IsSilent(ServerNumber server, PartitionNumber number) const {
    return peers.IsSilent(server, number, now);
  }
  // Whether the server answers, and is not too slow to lead.
  bool IsFit(ServerNumber server, PartitionNumber number) const {
    return !slow.Contains(server) && !IsSilent(server, number);
  }
  // Returns the first owner with a copy that is fit; 0: there is none.
  ServerNumber FirstFit(PartitionNumber number) const {
    for (const ServerNumber owner : partition(number).owners()) {
      if (partition(number).HasCopy(owner) && IsFit(owner, number))
        return owner;
    }
    return 0;
  }
  // Whether the server is slow, and another one can do its work. It still
  // counts for a majority.
  bool IsAvoided(ServerNumber server, PartitionNumber number) const {
    return !slow.empty() && slow.Contains(server) && FirstFit(number) != 0;
  }
  bool ShouldTry(ServerNumber server, PartitionNumber number) const {
    return peers.ShouldTry(server, number, now);
  }
  // Whether a majority of the owners answers, as far as this worker knows.
  bool MajorityAnswers(PartitionNumber number) const {
    ServerSet answering;
    for (const ServerNumber owner : partition(number).owners()) {
      if (owner == options.self || !IsSilent(owner, number)) {
        answering.Insert(owner);
      }
    }
    return MajorityCounts(partition(number), answering);
  }
  bool IsDiskFull() const {
    return !full.empty() && full.Contains(options.self);
  }

  // Rule P1: while a backup is being made, the server deletes no records.
  bool IsPausedForBackup() const {
    return !map->backup.empty() && options.left_out != Rule::kP1;
  }
  // Whether this server must give up all its records. If so, it does not act as
  // a fallback either.
  bool IsLeaving() const {
    const Server* const self = map->Find(options.self);
    return self == nullptr || self->state == Server::State::kLeaving;
  }
  // Whether the map has no other server, and this one is a majority.
  bool IsAlone(PartitionNumber number) const {
    const std::vector<Replica>& replicas = partition(number).replicas();
    return replicas.size() == 1 && replicas[0].server == options.self &&
           std::all_of(map->servers.rbegin(), map->servers.rend(),
                       [this](const Server& server) {
                         return server.number == options.self ||
                                server.state == Server::State::kGone;
                       });
  }
  // For commands that run now.
  KeyState::Context KeyContext() {
    return {.now_ms = now_ms(),
            .seed = key_seeds_.Next(),
            .unconfirmed = unconfirmed()};
  }
  uint64_t now_ms() const {
    return doubt.has_value() ? doubt->now_ms : wall_ms;
  }
  UnconfirmedTimes unconfirmed() const {
    return doubt.has_value() ? doubt->unconfirmed : UnconfirmedTimes();
  }
  // Rule E4: calls that need a majority and the time wait while this is true.
  bool AwaitsTime() const {
    return !knows_time && !(doubt.has_value() && doubt->works_alone);
  }
  CallId NextCall() { return {options.start, ++calls_}; }

  // Sends a request to an owner or to the leader. It may be sent before the
  // turn is committed.
  void Request(ServerNumber to, PartitionNumber partition, CallId call,
               Body body) {
    if (to != options.self) {
      peers.Asked(to, now, BytesOf(body));
      // Only probes can clear a worker that is suspected by mistake.
      if (IsForCalls(body)) peers.AskedAbout(to, partition, now);
      const auto* const write = std::get_if<MergeRequest>(&body);
      if (write != nullptr && write->record != VersionedRecord() &&
          !this->partition(partition).IsOwner(options.self)) {
        foreign_writes[to].insert(partition);
      }
    }
    Send(to, MessageOf(partition, call, now, std::move(body)),
         &output->requests);
  }
  // Asks for a sign of life.
  void Ping(ServerNumber to, PartitionNumber partition) {
    Request(to, partition, NextCall(), Probe{.retires = retires});
  }
  // Answers the sender of a call: a server, or a client (0).
  void Answer(ServerNumber to, PartitionNumber partition, CallId call,
              Body body) {
    Send(to, MessageOf(partition, call, {}, std::move(body)), &output->answers);
  }
  // Sends an owner's answer, which echoes the time when the request was sent.
  void AnswerAtOnce(const Event& request, Body body) {
    const Message& message = request.message;
    Send(request.from,
         MessageOf(message.partition, message.call, message.sent,
                   std::move(body)),
         &output->answers);
  }

  const WorkerOptions options;
  std::shared_ptr<const Map> map;  // The present one.
  Random random;
  Timers timers;
  Peers peers;
  Time now;
  uint64_t wall_ms = 0;    // The wall clock, since 1970. It may jump.
  bool knows_time = true;  // If not, wall_ms is the earliest possible time.
  std::optional<TimeInDoubt> doubt;
  Time learned_time =
      -absl::InfiniteDuration();  // When knows_time became true.
  ServerSet slow;                 // They have said so; this server may be one.
  ServerSet full;                 // Their disks are; see growth.h.
  ServerSet compacting;  // Those of them that may be about to free space.
  size_t stored_while_full = 0;  // Bytes, beyond what the disk has space for.
  Output* output = nullptr;      // Of the present step.
  bool retires = false;          // The server is about to stop.
  std::deque<Event> local;
  // For each server, the partitions whose records this server has sent to it
  // without owning them, since the link last opened. If the link breaks, some
  // of those records may be lost without any owner noticing.
  std::map<ServerNumber, std::set<PartitionNumber>> foreign_writes;

 private:
  static bool IsForCalls(const Body& request) {
    return std::holds_alternative<Write>(request) ||
           std::holds_alternative<Read>(request) ||
           std::holds_alternative<MergeRequest>(request) ||
           std::holds_alternative<ClientCall>(request) ||
           std::holds_alternative<Probe>(request);
  }
  Message MessageOf(PartitionNumber number, CallId call, Time sent, Body body) {
    return {.partition = number,
            .epoch = partition(number).epoch(),
            .call = call,
            .sent = sent,
            .body = std::move(body)};
  }
  void Send(ServerNumber to, Message message, std::vector<Outgoing>* out) {
    if (to == options.self) {
      local.push_back({.from = to, .message = std::move(message)});
    } else {
      out->push_back({.to = to, .message = std::move(message)});
    }
  }

  Random key_seeds_;
  uint64_t calls_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_TURN_H_
