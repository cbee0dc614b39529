#include "src/cluster/node/node.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "src/cluster/map/map_bytes.h"
#include "src/cluster/map/plan.h"
#include "src/cluster/node/node_place.h"
#include "src/cluster/store/stored_map.h"
#include "util/background_thread.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

size_t WorkerCount(size_t wanted) {
  if (wanted != 0) return wanted;
  return std::clamp(size_t{2} * std::thread::hardware_concurrency(), size_t{4},
                    size_t{32});
}

std::vector<Server> OthersOf(const Map& map, ServerNumber self) {
  std::vector<Server> others;
  for (const Server& server : map.servers) {
    if (server.number != self && server.state != Server::State::kGone) {
      others.push_back(server);
    }
  }
  return others;
}

// Empty: the cluster has settled. Costs milliseconds in a large cluster.
std::string WhatIsLeft(const Map& map) {
  if (const size_t moves = CountOpenMoves(map); moves != 0) {
    return absl::StrCat(moves,
                        " copies of partitions are not yet where they "
                        "belong");
  }
  for (const Server& server : map.servers) {
    if (server.state != Server::State::kLeaving) continue;
    return absl::StrCat("server ", server.number, " is leaving");
  }
  return "";
}

}  // namespace

Node::Node(NodeOptions options, DB& db)
    : options_([&] {
        options.workers = WorkerCount(options.workers);
        return std::move(options);
      }()),
      opened_(options_.clock->Monotonic()),
      db_(db),
      updates_({.db = db,
                .workers_sync = options_.sync_every_write,
                .clock = *options_.clock,
                .adopt = [this](const auto& map) { Adopt(map); },
                .wake =
                    [this] {
                      MutexLock lock(mu_);
                      Wake();
                    }}) {}

Node::~Node() { Stop(); }

// --- Open, Start, Stop -------------------------------------------------------

absl::StatusOr<std::unique_ptr<Node>> Node::Open(NodeOptions options, DB& db) {
  std::unique_ptr<Node> node(new Node(std::move(options), db));
  LISSOM_RETURN_IF_ERROR(node->OpenPlace());
  LISSOM_ASSIGN_OR_RETURN(
      node->numbers_,
      Numbers::Open(db, static_cast<uint64_t>(
                            absl::ToUnixMicros(node->options_.clock->Now()))));
  return node;
}

absl::Status Node::OpenPlace() {
  constexpr absl::Duration kTimeToMeet = absl::Minutes(1);
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace stored, ReadPlace(db_));
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace place,
                          ChoosePlace(stored, options_, SystemSeed()));
  if (place.directory != stored.directory || place.map != stored.map) {
    LISSOM_RETURN_IF_ERROR(StorePlace(db_, place));
  }
  vote_ = stored.vote;
  Membership::Options membership = {.directory = place.directory,
                                    .map = place.map};
  if (place.map == nullptr) {
    membership.joining = options_.join->server;
    membership.joining.address = options_.address;
    membership.old_map = options_.join->map;
  } else {
    membership.self = FindAddress(*place.map, options_.address);
    const bool was_created = stored.map != nullptr && stored.map->cluster != 0;
    if (!was_created && place.map->cluster != 0) {
      membership.alone_until = opened_ + kTimeToMeet;
    }
  }
  MutexLock lock(mu_);
  standing_.emplace(membership, [this] {
    mu_.AssertHeld();
    if (!standing_->failure().ok()) ready_.store(false);
    Wake();
  });
  return standing_->LoadHeartbeats(db_, opened_);
}

absl::Status Node::Start(Transport& transport) {
  transport_ = &transport;
  return Guarded([this] {
    const std::shared_ptr<const Map> map = this->map();
    if (map != nullptr) transport_->SetServers(OthersOf(*map, self()));
    LISSOM_RETURN_IF_ERROR(StartWorkersWhenMet());
    control_ =
        StartBackgroundThread("lissom-control", [this] { RunControl(); });
    return absl::OkStatus();
  });
}

void Node::Stop() {
  {
    MutexLock lock(mu_);
    stopped_ = true;
    changed_.SignalAll();
  }
  if (control_.joinable()) control_.join();
  workers_.Stop();
  updates_.Stop(absl::CancelledError("the server has stopped"));
}

// --- The control thread ------------------------------------------------------

void Node::RunControl() {
  absl::Status last;
  absl::Duration wait = absl::ZeroDuration();
  while (AwaitWork(wait)) {
    absl::Status status = Guarded([this] { return Control(); });
    // A full disk fails every second, perhaps with another file.
    if (!status.ok() && status.code() != last.code()) {
      Quietly([&] {
        options_.log->Log(LogLevel::kError,
                          absl::StrCat("the server: ", status.ToString()));
      });
    }
    wait = status.ok() ? NextWait() : options_.heartbeat_interval;
    last = std::move(status);
  }
  GiveUp();
}

bool Node::AwaitWork(absl::Duration wait) {
  MutexLock lock(mu_);
  if (!stopped_ && !woken_ && wait > absl::ZeroDuration()) {
    changed_.WaitFor(mu_, wait);
  }
  woken_ = false;
  return standing_->failure().ok() && !stopped_;
}

absl::Duration Node::NextWait() const {
  const absl::Duration until_heartbeat =
      next_heartbeat_ - Clock::System()->Monotonic();
  if (!ready()) return until_heartbeat;  // Until then UpdateMap runs no timers.
  return std::min(until_heartbeat,
                  updates_.NextTimer() - options_.clock->Monotonic());
}

absl::Status Node::Control() {
  updates_.EndOverdue();  // The rest may fail for as long as the disk is full.
  LISSOM_RETURN_IF_ERROR(ResumeWrites());
  AskToJoin();
  LISSOM_RETURN_IF_ERROR(TakeLearnedMap());
  LISSOM_RETURN_IF_ERROR(StartWorkersWhenMet());
  LISSOM_RETURN_IF_ERROR(UpdateMap());
  return Heartbeat();
}

// The database resumes automatically only after transient errors. Each attempt
// may write new files, so the wait grows after each failure.
absl::Status Node::ResumeWrites() {
  constexpr absl::Duration kMaxWait = absl::Minutes(1);
  const absl::Duration now = options_.clock->Monotonic();
  if (now < next_resume_) return absl::OkStatus();
  absl::Status status = db_.Resume();
  resume_wait_ =
      status.ok()
          ? absl::ZeroDuration()
          : std::clamp(2 * resume_wait_, options_.heartbeat_interval, kMaxWait);
  next_resume_ = now + resume_wait_;
  return status;
}

// Any server of the cluster can forward the request to the others. The servers
// are asked in turn, because one may be down.
void Node::AskToJoin() {
  constexpr absl::Duration kTimeToAnswer = absl::Seconds(3);
  const absl::Duration now = options_.clock->Monotonic();
  if (map() != nullptr || now < next_ask_) return;
  next_ask_ = now + kTimeToAnswer;
  const std::vector<std::string>& through = options_.join->through;
  transport_->SetServers(
      {{.number = 0, .address = through[asked_++ % through.size()]}});
}

absl::Status Node::TakeLearnedMap() {
  std::shared_ptr<const Map> learned;
  {
    MutexLock lock(mu_);
    learned = standing_->TakeLearned();
  }
  if (learned == nullptr) return absl::OkStatus();
  if (updates_.has_begun()) {
    updates_.Learn(EncodeMap(*learned));
    return absl::OkStatus();
  }
  LISSOM_RETURN_IF_ERROR(StorePlace(db_, {.map = learned}));
  Adopt(learned);
  return absl::OkStatus();
}

// The workers get the map last, so that their messages find links to the new
// servers.
void Node::Adopt(const std::shared_ptr<const Map>& map) {
  std::vector<Server> others;
  bool belongs = false;
  {
    MutexLock lock(mu_);
    standing_->Adopt(map, options_.clock->Monotonic());
    const ServerNumber self = standing_->self();
    others = OthersOf(*map, self);
    belongs = map->Find(self) != nullptr;
    changed_.SignalAll();
  }
  transport_->SetServers(std::move(others));
  // A server that was replaced must not delete what may exist nowhere else.
  if (belongs) workers_.Adopt(map);
}

absl::Status Node::StartWorkersWhenMet() {
  if (!workers_.empty()) return absl::OkStatus();
  {
    MutexLock lock(mu_);
    if (!standing_->MayBegin(options_.clock->Monotonic(),
                             options_.handshake_time)) {
      return absl::OkStatus();
    }
  }
  return StartWorkers();
}

absl::Status Node::StartWorkers() {
  const std::shared_ptr<const Map> map = this->map();
  const ServerNumber self = this->self();
  LISSOM_RETURN_IF_ERROR(
      workers_.Start({.db = db_,
                      .numbers = *numbers_,
                      .clock = *options_.clock,
                      .log = *options_.log,
                      .transport = *transport_,
                      .newest_link = newest_link_,
                      .map = map,
                      .self = self,
                      .sync = options_.sync_every_write,
                      .hash_seed = map->cluster,
                      .workers = options_.workers,
                      .on_caught_up =
                          [this](CaughtUp caught_up) {
                            updates_.NoteOwnCaughtUp(std::move(caught_up));
                          },
                      .on_newer_map =
                          [this](const Output::NewerMap& newer) {
                            updates_.Hear(newer.server, newer.version);
                          }}));
  {
    MutexLock lock(mu_);
    standing_->Begin(options_.clock->Monotonic());
    if (!standing_->ready()) return absl::OkStatus();
    ready_.store(true, std::memory_order_release);
    changed_.SignalAll();
  }
  transport_->Hurry();
  Quietly([&] {
    options_.log->Log(
        LogLevel::kInfo,
        absl::StrCat("server ", self, " is ready, in a cluster of ",
                     OthersOf(*map, self).size() + 1));
  });
  return absl::OkStatus();
}

// A server that does not work yet has no links. So it only takes the maps that
// others have.
absl::Status Node::UpdateMap() {
  std::shared_ptr<const Map> map;
  ServerNumber self = 0;
  std::optional<std::vector<ServerNumber>> down;
  std::vector<ServerNumber> unreachable;
  {
    MutexLock lock(mu_);
    if (!standing_->membership().created()) return absl::OkStatus();
    map = standing_->map();
    self = standing_->self();
    if (standing_->ready()) {
      const absl::Duration now = options_.clock->Monotonic();
      down = standing_->Down(now);
      unreachable = standing_->Unreachable(now);
    }
  }
  if (!updates_.has_begun()) {
    LISSOM_ASSIGN_OR_RETURN(const uint64_t start, numbers_->Next());
    absl::Status status =
        updates_.Begin({.self = self, .start = start, .seed = SystemSeed()},
                       std::move(map), vote_, *transport_);
    MutexLock lock(mu_);
    LISSOM_RETURN_IF_ERROR(standing_->NoteFailure(std::move(status)));
  }
  return updates_.Run(down, unreachable);
}

// The synced write comes first, so that a server with a hanging disk sends no
// heartbeats. It also makes the earlier writes of the workers durable. A server
// without links, such as the only server of a cluster, stores no heartbeat. The
// system clock sets the pace, even in tests with another clock.
absl::Status Node::Heartbeat() {
  const absl::Duration now = Clock::System()->Monotonic();
  if (now < next_heartbeat_) return absl::OkStatus();
  next_heartbeat_ = now + options_.heartbeat_interval;
  HeartbeatTable::Heartbeat heartbeat;
  {
    MutexLock lock(mu_);
    heartbeat = standing_->NextHeartbeat(random_);
  }
  if (heartbeat.receivers.empty()) {
    return options_.sync_every_write ? absl::OkStatus() : db_.SyncWal();
  }
  LISSOM_RETURN_IF_ERROR(
      db_.Put({.sync = true}, Standing::kHeartbeatsKey, heartbeat.stored));
  for (const ServerNumber receiver : heartbeat.receivers) {
    Message message;
    message.body = heartbeat.heartbeats;
    transport_->Send(receiver, {std::move(message)});
  }
  return absl::OkStatus();
}

// No link opens again, because Handshake refuses all servers. This has no
// effect if the node has only stopped.
void Node::GiveUp() {
  const absl::Status why = Guarded([this] { return failure(); });
  if (why.ok()) return;
  transport_->Reconnect();
  workers_.Fail(why);
  updates_.Stop(why);
  Quietly([&] {
    options_.log->Log(
        absl::IsCancelled(why) ? LogLevel::kInfo : LogLevel::kError,
        ToStd(why.message()));
    if (options_.on_failure != nullptr) options_.on_failure();
  });
  // The reason is stored, because the server could be started again while the
  // others are down and cannot refuse it. If this write fails, the others have
  // to find the fault again.
  StorePlace(db_, {.failure = why}).IgnoreError();
}

void Node::Wake() {
  woken_ = true;
  changed_.SignalAll();
}

// --- What the others say -----------------------------------------------------

absl::Status Node::failure() const {
  MutexLock lock(mu_);
  return CopyForThread(standing_->failure());
}

void Node::TakeRefusal(ServerNumber server, const absl::Status& why,
                       const std::string& map) {
  MutexLock lock(mu_);
  standing_->TakeRefusal(server, why, map);
}

std::string Node::refusal() const {
  MutexLock lock(mu_);
  return standing_->membership().refusal();
}

std::vector<ServerNumber> Node::DownServers() const {
  MutexLock lock(mu_);
  return standing_->Down(options_.clock->Monotonic());
}

Hello Node::OwnHello() {
  MutexLock lock(mu_);
  return standing_->OwnHello();
}

absl::StatusOr<uint64_t> Node::Handshake(const Hello& peer) {
  if (peer.joins.has_value()) return PassOnJoin(peer);
  MutexLock lock(mu_);
  LISSOM_RETURN_IF_ERROR(
      standing_->Handshake(peer, options_.clock->Monotonic()));
  return ++newest_link_;
}

// The refusal carries the map, from which the server learns that it has joined.
absl::Status Node::PassOnJoin(const Hello& hello) {
  constexpr absl::Duration kTimeout = absl::Seconds(5);
  MapChange change = {.kind = MapChange::Kind::kJoin, .joining = *hello.joins};
  std::shared_ptr<const Map> map;
  {
    MutexLock lock(mu_);
    if (!standing_->ready()) return standing_->NotReadyError();
    LISSOM_RETURN_IF_ERROR(standing_->membership().CheckJoining(hello));
    map = standing_->map();
  }
  LISSOM_RETURN_IF_ERROR(
      CheckMissing(*map, FindDirectory(*map, hello.directory), DownServers()));
  const ServerNumber before = change.joining.number;
  if (map->Find(before) != nullptr) {
    if (!Contains(DownServers(), before)) {
      return absl::UnavailableError(
          absl::StrCat("server ", before,
                       " is up, or was some seconds ago, so the server that "
                       "is to replace it has to wait"));
    }
    // The old server is removed first. The new one joins at a later handshake.
    change = {.kind = MapChange::Kind::kReplace, .server = before};
  }
  LISSOM_RETURN_IF_ERROR(Apply(*map, change).status());
  bool is_asked = false;
  {
    MutexLock lock(mu_);
    is_asked = std::exchange(join_is_asked_, true);
  }
  if (!is_asked) {
    updates_.Change(std::move(change), kTimeout, [this](const absl::Status&) {
      MutexLock lock(mu_);
      join_is_asked_ = false;
    });
  }
  return absl::UnavailableError("the cluster decides whether the server joins");
}

void Node::Receive(ServerNumber from, uint64_t link,
                   std::vector<Message> messages) {
  if (!ready()) return;
  for (Message& message : messages) {
    if (const Heartbeats* const heartbeats =
            std::get_if<Heartbeats>(&message.body)) {
      TakeHeartbeats(from, *heartbeats);
    } else if (std::holds_alternative<MapMessage>(message.body) ||
               std::holds_alternative<CaughtUp>(message.body)) {
      updates_.Take(from, std::move(message.body));
    } else {
      workers_.Receive(from, link, std::move(message));
    }
  }
}

void Node::TakeHeartbeats(ServerNumber from, const Heartbeats& heartbeats) {
  {
    MutexLock lock(mu_);
    if (!standing_->TakeHeartbeats(from, heartbeats,
                                   options_.clock->Monotonic()))
      return;
  }
  updates_.Hear(from, heartbeats.map);
}

void Node::SetLinked(ServerNumber server, bool linked) {
  MutexLock lock(mu_);
  standing_->SetLinked(server, linked, options_.clock->Monotonic());
}

void Node::LoseLink(ServerNumber server) {
  if (!ready()) return;
  SetLinked(server, false);
  workers_.LoseLink(server);
}

void Node::GainLink(ServerNumber server) {
  if (!ready()) return;
  SetLinked(server, true);
  workers_.GainLink(server);
}

// --- Calls of clients and operators ------------------------------------------

std::shared_ptr<const Map> Node::map() const {
  MutexLock lock(mu_);
  return standing_->map();
}

ServerNumber Node::self() const {
  MutexLock lock(mu_);
  return standing_->self();
}

absl::Status Node::AwaitReady(absl::Duration timeout) {
  if (ready()) return absl::OkStatus();
  const absl::Duration end = options_.clock->Monotonic() + timeout;
  MutexLock lock(mu_);
  while (!ready()) {
    if (stopped_) return absl::CancelledError("the server has stopped");
    const absl::Duration left = end - options_.clock->Monotonic();
    if (left <= absl::ZeroDuration() || !standing_->failure().ok()) {
      return standing_->NotReadyError();
    }
    changed_.WaitFor(mu_, left);
  }
  return absl::OkStatus();
}

void Node::Call(Command command, absl::Duration timeout, Done done) {
  if (!ready()) {
    absl::Status why;
    {
      MutexLock lock(mu_);
      why = standing_->NotReadyError();
    }
    return done(std::move(why));
  }
  workers_.Call(std::move(command), timeout, std::move(done));
}

absl::Status Node::CheckChange(const MapChange& change) const {
  MutexLock lock(mu_);
  return standing_->CheckChange(change, options_.clock->Monotonic());
}

void Node::Change(MapChange change, absl::Duration timeout,
                  std::function<void(absl::Status)> done) {
  absl::Status refusal = Guarded([&] { return CheckChange(change); });
  if (!refusal.ok()) return done(std::move(refusal));
  updates_.Change(std::move(change), timeout, std::move(done));
}

absl::Status Node::AwaitSettled(absl::Duration timeout) {
  const absl::Duration end = options_.clock->Monotonic() + timeout;
  LISSOM_RETURN_IF_ERROR(AwaitReady(timeout));
  while (true) {
    {
      MutexLock lock(mu_);
      if (stopped_) return absl::CancelledError("the server has stopped");
    }
    const std::shared_ptr<const Map> map = this->map();
    const std::string left = WhatIsLeft(*map);
    if (left.empty()) return absl::OkStatus();
    MutexLock lock(mu_);
    while (standing_->map() == map) {
      if (stopped_) return absl::CancelledError("the server has stopped");
      if (!ready()) return standing_->NotReadyError();
      const absl::Duration rest = end - options_.clock->Monotonic();
      if (rest <= absl::ZeroDuration()) return absl::UnavailableError(left);
      changed_.WaitFor(mu_, rest);
    }
  }
}

}  // namespace lissom::cluster
