#include "tests/src/distributed/cluster/sim/simulated_cluster.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/plan.h"
#include "src/distributed/cluster/map/voters.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/src/distributed/cluster/sim/rolling_upgrade.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

std::string AddressOf(size_t number) { return absl::StrCat("server", number); }

// Of a cluster that exists.
Map FirstMap(size_t servers, size_t copies, FeatureLevel level) {
  FixedMapOptions options;
  options.partitions = 64;
  while (servers > 1 && copies > servers) copies -= 2;
  options.copies = static_cast<int>(copies);
  for (size_t i = 1; i <= servers; ++i) {
    options.addresses.push_back(AddressOf(i));
  }
  Map map = *FixedMap(options);
  map.cluster = 1;
  for (Server& server : map.servers) server.directory = server.number;
  return StartAtLevel(std::move(map), level);
}

// Of a record: all but the byte that belongs to one server.
std::string_view SharedBytes(std::string_view record) {
  return record.substr(1);
}

}  // namespace

SimulatedCluster::SimulatedCluster(const Options& options)
    : options_(options),
      world_(options.seed),
      map_(std::make_shared<const Map>(
          FirstMap(options.servers, options.copies, options.level))),
      maps_({{map_->version, map_}}),
      planner_({.world = world_,
                .map = map_,
                .waits_for_catch_up = options.left_out != Rule::kS4,
                .is_up = [this](ServerNumber server) { return is_up(server); },
                .decide = [this](Map next) { Decide(std::move(next)); }}) {
  for (size_t i = 0; i < options.servers; ++i) AddServer();
  if (options.level < kMinLevel) return;
  // With voters the servers have no links before they have greeted.
  while (options.voters && !closed_links_.empty() && world_.error.empty()) {
    RunUntil(world_.events.Next());
  }
}

void SimulatedCluster::AddServer() {
  const ServerNumber number = size() + 1;
  servers_.push_back(std::make_unique<SimulatedServer>(
      world_,
      SimulatedServer::Options{
          .number = number,
          .workers = options_.orders_calls ? 1 : 1 + world_.random.Uniform(2),
          .sync_time = absl::Microseconds(400),
          .hash_seed = options_.seed,
          .left_out = options_.left_out,
          .has_control = options_.voters,
          .on_caught_up =
              [this, number](const CaughtUp& caught_up) {
                if (!options_.voters) {
                  return planner_.NoteCaughtUp(number, caught_up);
                }
                controls_[number - 1]->controller().NoteOwnCaughtUp(caught_up);
              },
          .on_reconnect = [this, number] { Reconnect(number); },
          .on_newer_map =
              [this, number](const Output::NewerMap& newer) {
                if (!options_.voters) {
                  return TellMap(number, absl::Milliseconds(10));
                }
                controls_[number - 1]->controller().NoteNewerMap(newer.server,
                                                                 newer.version);
              },
          .on_wait_for_space =
              [this](CallId id) {
                const auto it = calls_.find(id);
                if (it == calls_.end()) return;  // Its connection broke.
                it->second.last_wait_for_space = world_.now();
              },
          .sweep_interval = options_.sweep_interval,
          .is_spare = map_->servers[number - 1].weight == 0,
          .orders_calls = options_.orders_calls,
          .answers_early = options_.answers_early},
      [this, number](Outgoing&& out) { return Send(number, std::move(out)); }));
  controls_.push_back(nullptr);
  Start(number);
}

// In a long run most servers are gone, and would get most faults and calls.
ServerNumber SimulatedCluster::DrawServer() {
  constexpr ServerNumber kFewServers = 10;
  while (true) {
    const auto number =
        static_cast<ServerNumber>(1 + world_.random.Uniform(size()));
    if (size() <= kFewServers || is_up(number) ||
        map_->Find(number) != nullptr) {
      return number;
    }
  }
}

void SimulatedCluster::RunUntil(Time end) {
  while (world_.error.empty() && world_.events.Next() <= end) {
    const Time next = world_.events.Next();
    // An engine call that had to wait has moved the clock.
    if (next > world_.now()) world_.clock->Advance(next - world_.now());
    world_.events.RunNext();
  }
  if (end > world_.now()) world_.clock->Advance(end - world_.now());
}

// --- The map, with voters ----------------------------------------------------

void SimulatedCluster::StartControl(ServerNumber number) {
  if (must_have_accepted_.erase(number) != 0 && number != restored_) {
    world_.Fail(CheckAccepted(server(number), map_->level));
  }
  absl::StatusOr<std::unique_ptr<SimulatedControl>> control =
      SimulatedControl::Start(
          {.world = world_,
           .server = server(number),
           .send = [this, number](
                       Outgoing&& out) { return Send(number, std::move(out)); },
           .left_out = options_.left_out,
           .keep_level = !offering_.contains(number),
           .scaling = options_.scaling,
           .on_map = [this, number](const auto& map) { NoteMap(number, map); },
           .on_failure =
               [this, number](const absl::Status& why) {
                 NoteFailure(number, why);
               }});
  if (!control.ok()) return world_.Fail(control.status().ToString());
  controls_[number - 1] = *std::move(control);
  // Nobody has greeted this process. The links to an earlier one are broken.
  Reconnect(number);
}

// Asks the next server that works, from a random one on. It leaves out
// CheckChange, so that working servers are replaced, too.
absl::Status SimulatedCluster::Request(const MapChange& change) {
  constexpr absl::Duration kTimeout = absl::Seconds(5);
  const uint64_t first = world_.random.Uniform(size());
  for (size_t i = 0; i < controls_.size(); ++i) {
    SimulatedControl* control = controls_[(first + i) % size()].get();
    if (control == nullptr || !control->is_ready()) continue;
    control->controller().Change(change, kTimeout, [](const absl::Status&) {});
    return absl::OkStatus();
  }
  return absl::UnavailableError("no server works");
}

// A server has stored this map, and acts under it from now on.
void SimulatedCluster::NoteMap(ServerNumber number,
                               const std::shared_ptr<const Map>& map) {
  const auto [known, is_new] = maps_.emplace(map->version, map);
  if (*known->second != *map) {
    return world_.Fail(absl::StrCat("two maps have version ", map->version));
  }
  if (is_new) {
    const absl::Status status = CheckStep(*map_, *map);
    if (!status.ok()) return world_.Fail(status.ToString());
    if (map->level < kMinLevel) world_.Fail("a map has kept a low level");
    if (map->level > std::max(map_->level, kMinLevel)) CheckRise(*map);
    map_ = map;
    for (const ServerNumber voter : map->voters) {
      if (IsUnreachable(voter)) world_.Fail("a voter was never reached");
    }
    while (size() < map_->servers.size()) AddServer();
  }
  ChangeLinks(number, server(number).map(), *map);
}

void SimulatedCluster::CheckRise(const Map& map) {
  for (ServerNumber number = 1; number <= size(); ++number) {
    if (map.Find(number) == nullptr || number == restored_) continue;
    if (is_up(number)) {
      world_.Fail(CheckAccepted(server(number), map.level));
    } else {
      must_have_accepted_.insert(number);
    }
  }
}

// As Transport::SetServers: a server has links to those that its map has.
void SimulatedCluster::ChangeLinks(ServerNumber number, const Map& before,
                                   const Map& map) {
  for (const Server& other : map.servers) {
    const bool is_there = map.Find(other.number) != nullptr;
    const bool was_there = before.Find(other.number) != nullptr;
    if (other.number == number || is_there == was_there) continue;
    if (is_there) {
      OpenLinkLater({number, other.number}, absl::Milliseconds(5));
    } else {
      BreakLink(number, other.number);
      BreakLink(other.number, number);
    }
  }
}

// It is called by the server, which can end only after that.
void SimulatedCluster::NoteFailure(ServerNumber number,
                                   const absl::Status& why) {
  failures_[number] = why;
  world_.After({}, [this, number] { Kill(number, /*power_cut=*/false); });
  const bool was_restored = number == restored_;
  if (was_restored) restored_ = 0;
  if (was_restored || map_->Find(number) == nullptr) return;
  world_.Fail(absl::StrCat("server ", number,
                           " has given up without a reason: ", why.message()));
}

// --- The map -----------------------------------------------------------------

absl::Status SimulatedCluster::Change(const MapChange& change) {
  if (options_.voters) return Request(change);
  absl::StatusOr<Map> next = Apply(*map_, change);
  if (!next.ok()) return next.status();
  if (next->version == map_->version) return absl::OkStatus();
  Decide(*std::move(next));
  if (change.kind == MapChange::Kind::kJoin) {
    AddServer();
    for (ServerNumber other = 1; other < size(); ++other) {
      CloseLink({size(), other});
      CloseLink({other, size()});
    }
  }
  planner_.PlanLater();
  return absl::OkStatus();
}

absl::Status SimulatedCluster::Join(uint32_t weight) {
  const ServerNumber number = size() + 1;
  MapChange change = {
      .kind = MapChange::Kind::kJoin,
      .joining = {.address = AddressOf(number), .directory = number}};
  change.joining.weight = weight;
  return Change(change);
}

absl::Status SimulatedCluster::JoinUnreachable() {
  const ServerNumber number = size() + 1;
  return Change({.kind = MapChange::Kind::kJoin,
                 .joining = {.address = absl::StrCat("nowhere", number),
                             .directory = number}});
}

bool SimulatedCluster::IsUnreachable(ServerNumber number) const {
  return map_->servers[number - 1].address.starts_with("nowhere");
}

void SimulatedCluster::Decide(Map next) {
  const absl::Status status = CheckStep(*map_, next);
  if (!status.ok()) return world_.Fail(status.ToString());
  map_ = std::make_shared<const Map>(std::move(next));
  const absl::Duration longest = options_.late_maps && world_.random.OneIn(4)
                                     ? absl::Seconds(4)
                                     : absl::Milliseconds(5);
  for (ServerNumber number = 1; number <= size(); ++number) {
    TellMap(number, longest);
  }
}

// A server that learns that it is gone ends for good.
void SimulatedCluster::TellMap(ServerNumber number, absl::Duration longest) {
  world_.After(world_.Delay(network_.latency, longest),
               [this, number, map = map_] {
                 if (!is_up(number)) return;
                 if (map->Find(number) == nullptr)
                   return Kill(number, /*power_cut=*/false);
                 server(number).Adopt(map);
               });
}

// Whether another map may come, though all copies are at their owners.
bool SimulatedCluster::MayPlan() const {
  if (!options_.voters) return planner_.is_planning();
  const auto nobody = [](ServerNumber) { return false; };
  return NextMap(*map_, {.is_down = nobody,
                         .is_silent = nobody,
                         .is_caught_up = [](PartitionNumber,
                                            ServerNumber) { return false; },
                         .is_empty = nobody})
      .has_value();
}

std::string SimulatedCluster::FindOpenMove() const {
  if (!map_->backup.empty()) return "the pause for a backup has not ended";
  if (CountOpenMoves(*map_) > 0 || MayPlan()) {
    return absl::StrCat("in map ", map_->version, ", ", CountOpenMoves(*map_),
                        " copies are not at their owners");
  }
  for (const Server& server : map_->servers) {
    if (server.state == Server::State::kLeaving) {
      return absl::StrCat("server ", server.number, " has not left yet");
    }
    if (!is_up(server.number)) continue;
    if (map_->Find(server.number) == nullptr) {
      return absl::StrCat("server ", server.number,
                          " is gone, and still works");
    }
    const uint64_t version = servers_[server.number - 1]->map().version;
    if (version == map_->version) continue;
    return absl::StrCat("server ", server.number, " has map ", version,
                        " instead of ", map_->version);
  }
  return "";
}

// --- Calls -------------------------------------------------------------------

void SimulatedCluster::Submit(ServerNumber number, const Call& call,
                              Answer answer) {
  const CallId id = {.start = number, .number = ++last_call_};
  calls_[id] = {.server = number, .answer = std::move(answer)};
  const PartitionNumber partition = map_->PartitionOf(call.slot());
  SimulatedControl* const control = control_of(number);
  if (control != nullptr && control->is_ready() &&
      control->bypass().Wants(call, partition)) {
    OpenCalls::Done done = [this, id](const absl::StatusOr<Reply>& reply) {
      EndCall(id, reply);
    };
    return control->bypass().Submit(partition, call, options_.timeout, &done);
  }
  server(number).Receive(
      {.from = 0,
       .message = {
           .partition = partition,
           .epoch = 0,
           .call = id,
           .body = ClientCall{.call = call, .timeout = options_.timeout}}});
}

absl::StatusOr<Reply> SimulatedCluster::CallAndWait(ServerNumber number,
                                                    const Call& call) {
  std::optional<absl::StatusOr<Reply>> result;
  Submit(number, call,
         [&](const absl::StatusOr<Reply>& reply) { result = reply; });
  const CallId id = {.start = number, .number = last_call_};
  const Time end = world_.now() + 2 * options_.timeout;
  while (world_.error.empty() && !result.has_value() &&
         world_.events.Next() <= end) {
    RunUntil(world_.events.Next());
  }
  if (!result.has_value()) {
    world_.Fail("a call was never answered");
    EndCall(id, absl::UnknownError("the call was never answered"));
  }
  return *std::move(result);
}

void SimulatedCluster::EndCall(CallId id, const absl::StatusOr<Reply>& reply) {
  const auto it = calls_.find(id);
  if (it == calls_.end()) return world_.Fail("a call was answered twice");
  const Answer answer = std::move(it->second.answer);
  last_wait_for_space_ = it->second.last_wait_for_space;
  calls_.erase(it);
  answer(reply);
}

void SimulatedCluster::BreakConnections() {
  for (ServerNumber number = 1; number <= size(); ++number) {
    BreakConnections(number);
  }
}

void SimulatedCluster::BreakConnections(ServerNumber number) {
  std::vector<CallId> lost;
  for (const auto& [id, call] : calls_) {
    if (call.server == number) lost.push_back(id);
  }
  for (const CallId& id : lost) {
    EndCall(id, absl::UnknownError("the connection broke"));
  }
}

std::string SimulatedCluster::FindForeignRecord() const {
  for (ServerNumber number = 1; number <= size(); ++number) {
    if (!is_up(number)) continue;
    for (const auto& [key, record] : servers_[number - 1]->Records()) {
      const HashSlot slot = SlotOfRecord(key).value();
      if (map_->partitions[map_->PartitionOf(slot)].IsOwner(number)) continue;
      return absl::StrCat("server ", number,
                          " still has a foreign record: ", Escape(key));
    }
  }
  return "";
}

std::string SimulatedCluster::FindUnequalCopy() const {
  std::vector<Store::Changes> records;
  std::map<HashSlot, uint64_t> no_hashes;  // Of all hash slots that are in use.
  for (const auto& server : servers_) {
    records.push_back(server->is_up() ? server->Records() : Store::Changes());
    for (const auto& [key, record] : records.back()) {
      no_hashes[SlotOfRecord(key).value()] = 0;
    }
  }
  for (ServerNumber number = 1; number <= size(); ++number) {
    if (!is_up(number)) continue;  // It is gone.
    std::map<HashSlot, uint64_t> hashes = no_hashes;
    for (const auto& [key, record] : records[number - 1]) {
      const HashSlot slot = SlotOfRecord(key).value();
      const PartitionMap& partition = map_->partitions[map_->PartitionOf(slot)];
      hashes[slot] ^= HashRecord(options_.seed, key, *record).hash;
      // A learner may have missed something: nobody reads its copy alone.
      if (!partition.HasCopy(number)) continue;
      for (const Replica& of : partition.replicas()) {
        const ServerNumber owner = of.server;
        const auto other = records[owner - 1].find(key);
        if (other != records[owner - 1].end() &&
            SharedBytes(*other->second) == SharedBytes(*record)) {
          continue;
        }
        return absl::StrCat("servers ", number, " and ", owner,
                            " have different records of ", ToAbsl(Escape(key)));
      }
    }
    for (const auto& [slot, hash] : hashes) {
      if (servers_[number - 1]->HashOf(slot).value_or(hash) == hash) continue;
      return absl::StrCat("server ", number, " has a wrong hash of slot ",
                          slot);
    }
  }
  return "";
}

// --- The network -------------------------------------------------------------

bool SimulatedCluster::Send(ServerNumber from, Outgoing&& outgoing) {
  if (outgoing.to == 0) {
    EndCall(outgoing.message.call,
            std::get<ClientAnswer>(outgoing.message.body).reply);
    return true;
  }
  const Link link(from, outgoing.to);
  if (closed_links_.contains(link)) return false;
  ++message_count_;
  if (IsCut(link) || world_.random.Uniform(1000) < network_.lost) {
    torn_.insert(link);
    return true;
  }
  const absl::Duration latency =
      world_.Delay(network_.latency, network_.spread) +
      server(from).slow_links().At(world_.now()) +
      server(outgoing.to).slow_links().At(world_.now());
  if (world_.random.Uniform(1000) < network_.doubled) {
    Deliver(from, outgoing, latency + world_.Delay({}, absl::Seconds(3)));
  }
  // Messages keep their order, except for the second copies.
  Time& last = last_arrival_[link];
  last = std::max(last, world_.now() + latency);
  Deliver(from, std::move(outgoing), last - world_.now());
  return true;
}

void SimulatedCluster::Deliver(ServerNumber from, Outgoing outgoing,
                               absl::Duration latency) {
  const uint64_t receiver = ReceiverOf(outgoing);
  if (receiver == 0) return;
  world_.After(
      latency, [this, from, sent = std::move(outgoing), receiver]() mutable {
        if (ReceiverOf(sent) != receiver) return;
        if (SimulatedControl::Takes(sent.message)) {
          controls_[sent.to - 1]->Receive(from, std::move(sent.message));
        } else {
          server(sent.to).Receive(
              {.from = from, .message = std::move(sent.message)});
        }
      });
}

uint64_t SimulatedCluster::ReceiverOf(const Outgoing& outgoing) const {
  const SimulatedServer& server = *servers_[outgoing.to - 1];
  return SimulatedControl::Takes(outgoing.message)
             ? server.process()
             : server.StartOf(outgoing.message.partition);
}

bool SimulatedCluster::IsCut(const Link& link) const {
  const auto cut = cuts_.find(link);
  return cut != cuts_.end() && world_.now() < cut->second;
}

void SimulatedCluster::Reconnect(ServerNumber number) {
  for (ServerNumber other = 1; other <= size(); ++other) {
    if (other == number) continue;
    BreakLink(number, other);
    BreakLink(other, number);
  }
}

// While messages are lost at random, all links are torn all the time.
void SimulatedCluster::BreakTornLinks() {
  if (network_.lost != 0) return;
  for (const Link& link : std::exchange(torn_, {})) {
    if (IsCut(link)) {
      torn_.insert(link);
    } else if (!closed_links_.contains(link)) {
      BreakLink(link.first, link.second);
    }
  }
}

void SimulatedCluster::BreakLink(ServerNumber from, ServerNumber to) {
  TellLink({from, to}, /*is_open=*/false);
  CloseLink({from, to});
}

void SimulatedCluster::TellLink(const Link& link, bool is_open) {
  const auto [from, to] = link;
  if (is_open) {
    server(from).GainLink(to);
  } else {
    server(from).LoseLink(to);
  }
  SimulatedControl* control = controls_[from - 1].get();
  if (control != nullptr && control->is_ready()) {
    control->SetLinked(to, is_open);
  }
}

void SimulatedCluster::CloseLink(const Link& link) {
  if (!closed_links_.insert(link).second) return;
  OpenLinkLater(link, absl::Milliseconds(50));
}

// Nobody links to a server that is gone. With voters, one that does not know it
// of itself tries on, and then the others tell it.
bool SimulatedCluster::IsWanted(const Link& link) const {
  const auto [from, to] = link;
  if (options_.voters) {
    return !failures_.contains(from) &&
           servers_[from - 1]->map().Find(to) != nullptr;
  }
  return map_->Find(from) != nullptr && map_->Find(to) != nullptr;
}

bool SimulatedCluster::CanOpen(const Link& link) const {
  const auto [from, to] = link;
  if (!is_up(from) || !is_up(to) || IsCut(link) || IsCut({to, from}) ||
      IsUnreachable(to)) {
    return false;
  }
  return !options_.voters ||
         (servers_[from - 1]->paused_until() <= world_.now() &&
          servers_[to - 1]->paused_until() <= world_.now());
}

// As in src/distributed/net: each end may refuse the other one. Whoever is
// refused gets the map of the other one.
bool SimulatedCluster::Handshake(const Link& link) {
  if (!options_.voters) return true;
  Controller& sender = controls_[link.first - 1]->controller();
  Controller& receiver = controls_[link.second - 1]->controller();
  const absl::Status refusal = receiver.Handshake(sender.OwnHello()).status();
  const Hello answer = receiver.OwnHello();
  if (refusal.ok()) return sender.Handshake(answer).ok();
  sender.TakeRefusal(link.second, refusal, answer.map);
  return false;
}

void SimulatedCluster::OpenLinkLater(const Link& link, absl::Duration longest) {
  world_.After(
      world_.Delay(absl::Milliseconds(1), longest), [this, link, longest] {
        if (!closed_links_.contains(link) || !IsWanted(link)) return;
        if (!CanOpen(link) || !Handshake(link)) {
          TellLink(link, /*is_open=*/false);
          return OpenLinkLater(link, std::min(2 * longest, absl::Seconds(1)));
        }
        closed_links_.erase(link);
        TellLink(link, /*is_open=*/true);
        if (restored_ == link.first || restored_ == link.second) {
          world_.Fail(absl::StrCat("server ", restored_,
                                   " has an old copy of its directory, and was "
                                   "not refused"));
        }
        const Link back(link.second, link.first);
        // Who has a new link from a server opens its own at once, which takes
        // a moment.
        if (closed_links_.contains(back)) {
          OpenLinkLater(back, absl::Milliseconds(5));
        }
      });
}

// --- Faults ------------------------------------------------------------------

void SimulatedCluster::Start(ServerNumber number) {
  if (is_up(number) || failures_.contains(number)) return;
  const bool restarts = server(number).was_up();
  // Clocks of machines are wrong by up to an hour, either way.
  const auto wrong_seconds =
      static_cast<int64_t>(world_.random.Uniform(7200)) - 3600;
  const absl::Duration wall_clock =
      absl::Hours(24 * 365 * 50) + world_.now() + absl::Seconds(wrong_seconds);
  const absl::Status status = server(number).Start(wall_clock, *map_);
  if (!status.ok()) return world_.Fail(status.ToString());
  if (options_.voters) return StartControl(number);
  TellMap(number, absl::Seconds(1));
  if (map_->version > 1) planner_.PlanLater();
  if (!restarts) return;  // All begin together, with links.
  for (ServerNumber other = 1; other <= size(); ++other) {
    if (other != number) CloseLink({number, other});
  }
}

void SimulatedCluster::Kill(ServerNumber number, bool power_cut) {
  if (!is_up(number)) return;
  planner_.NoteDown(number);
  controls_[number - 1] = nullptr;
  server(number).Kill(power_cut);
  BreakConnections(number);
  if (power_cut) return;  // Nobody is told.
  for (ServerNumber other = 1; other <= size(); ++other) {
    if (other == number) continue;
    world_.After(world_.Delay(network_.latency, network_.spread),
                 [this, other, number] { BreakLink(other, number); });
  }
}

void SimulatedCluster::KeepLevel(ServerNumber number, bool keep) {
  offering_.erase(number);
  if (!keep) offering_.insert(number);
}

void SimulatedCluster::Cut(ServerNumber from, ServerNumber to, Time end) {
  cuts_[{from, to}] = end;
  world_.After(end - world_.now(), [this] { BreakTornLinks(); });
}

void SimulatedCluster::EndCuts() {
  cuts_.clear();
  BreakTornLinks();
}

SimulatedCluster::OldDirectory SimulatedCluster::CopyDirectory(
    ServerNumber number) {
  OldDirectory old = {.server = number,
                      .files = server(number).CopyFiles(),
                      .heartbeat = controls_[number - 1]
                                       ->controller()
                                       .OwnHello()
                                       .heartbeats.newest[number - 1]};
  for (const Server& other : server(number).map().servers) {
    if (other.number != number) old.others.push_back(other.number);
  }
  return old;
}

// A server greets the others before it answers anybody, but it does not wait
// for ever. So an old copy is noticed in time only if somebody who has heard a
// later heartbeat can be reached. If all of those are down, paused or cut off,
// the server may work for a while: see "Heartbeats" in
// docs/internals/cluster.md.
bool SimulatedCluster::MustBeRefused(const OldDirectory& old) const {
  return std::any_of(
      old.others.begin(), old.others.end(), [&](ServerNumber other) {
        const Server* const member = map_->Find(other);
        const SimulatedControl* const control = controls_[other - 1].get();
        return member != nullptr && member->state == Server::State::kMember &&
               !IsUnreachable(other) && control != nullptr &&
               control->is_ready() &&
               control->controller().map()->servers.size() >= old.server &&
               control->controller()
                       .OwnHello()
                       .heartbeats.newest[old.server - 1] > old.heartbeat &&
               servers_[other - 1]->paused_until() <= world_.now() &&
               !IsCut({other, old.server}) && !IsCut({old.server, other});
      });
}

void SimulatedCluster::Restore(const OldDirectory& old) {
  Kill(old.server, /*power_cut=*/false);
  server(old.server).ReplaceFiles(old.files);
  restored_ = old.server;
  Start(old.server);
}

absl::Status SimulatedCluster::FailureOf(ServerNumber number) const {
  const auto failure = failures_.find(number);
  return failure == failures_.end() ? absl::OkStatus() : failure->second;
}

}  // namespace lissom::cluster
