#include "src/distributed/cluster/node/node.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/plan.h"
#include "util/guarded.h"
#include "util/random.h"
#include "util/status_macros.h"
#include "util/threads/background_thread.h"

namespace lissom::cluster {
namespace {

// One worker keeps the order of a connection's commands without a wait between
// them, which a server that is alone promises. `map` may be null.
size_t WorkerCount(size_t wanted, const Map* map) {
  if (wanted != 0) return wanted;
  if (map != nullptr && map->CountServers() == 1) return 1;
  // One processor is left for the threads of the sockets.
  return std::clamp<size_t>(std::thread::hardware_concurrency(), 2, 33) - 1;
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
    : options_(std::move(options)),
      db_(db),
      controller_({.options = options_,
                   .db = db,
                   .workers = *this,
                   .heartbeat_clock = Clock::System(),
                   .seed = SystemSeed(),
                   .wake = [this] { Wake(); },
                   .run_in_background =
                       [this](std::function<void()> task) {
                         RunBackupTask(std::move(task));
                       },
                   .on_map = [this](const auto&) { Signal(); },
                   .on_ready = [this] { Signal(); },
                   .ledger = ledger_,
                   .compactor = &compactor_,
                   .wake_health = [this] { watchdog_.Wake(); }}) {}

Node::~Node() {
  Stop();
  if (backup_.joinable()) backup_.join();
}

// --- Open, Start, Stop -------------------------------------------------------

absl::StatusOr<std::unique_ptr<Node>> Node::Open(NodeOptions options, DB& db) {
  std::unique_ptr<Node> node(new Node(std::move(options), db));
  LISSOM_RETURN_IF_ERROR(node->controller_.Open());
  node->worker_count_ = WorkerCount(node->options_.workers, node->map().get());
  LISSOM_ASSIGN_OR_RETURN(
      node->numbers_,
      Numbers::Open(db, static_cast<uint64_t>(
                            absl::ToUnixMicros(node->options_.clock->Now()))));
  return node;
}

absl::Status Node::Start(Transport& transport) {
  transport_ = &transport;
  return Guarded([this] {
    LISSOM_RETURN_IF_ERROR(controller_.Start(*transport_, *numbers_));
    control_ =
        StartBackgroundThread("lissom-control", [this] { RunControl(); });
    return absl::OkStatus();
  });
}

void Node::Retire(absl::Duration limit) {
  constexpr absl::Duration kTimeToSend = absl::Milliseconds(50);
  if (!ready() || !CountSignals().has_value()) return;
  const std::shared_ptr<Clock> clock = Clock::System();
  const absl::Duration last_moment = clock->Monotonic() + limit;
  bypass_->Retire();
  workers_.Retire(limit);
  while (!bypass_->idle() && clock->Monotonic() < last_moment) {
    AwaitSignal(CountSignals().value_or(0), kTimeToSend);
  }
}

void Node::Stop() {
  {
    MutexLock lock(mu_);
    stopped_ = true;
    changed_.SignalAll();
  }
  if (control_.joinable()) control_.join();
  watchdog_.Stop();
  compactor_.Stop();
  workers_.Stop();
  controller_.Stop(absl::CancelledError("the server has stopped"));
}

// --- The control thread ------------------------------------------------------

void Node::RunControl() {
  absl::Status last;
  absl::Duration wait = absl::ZeroDuration();
  while (AwaitWork(wait)) {
    absl::Status status = Guarded([this] { return controller_.Step(); });
    // A full disk fails every second, perhaps with another file.
    if (!status.ok() && status.code() != last.code()) {
      Quietly([&] {
        options_.log->Log(LogLevel::kError,
                          absl::StrCat("the server: ", status.ToString()));
      });
    }
    wait = status.ok() ? controller_.NextWait() : options_.heartbeat_interval;
    last = std::move(status);
  }
  // If the reason cannot be stored, the others have to find the fault again.
  controller_.GiveUp().IgnoreError();
}

bool Node::AwaitWork(absl::Duration wait) {
  {
    MutexLock lock(mu_);
    if (!stopped_ && !woken_ && wait > absl::ZeroDuration()) {
      changed_.WaitFor(mu_, wait);
    }
    woken_ = false;
    if (stopped_) return false;
  }
  return !controller_.has_failed();
}

void Node::RunBackupTask(std::function<void()> task) {
  if (backup_.joinable()) backup_.join();  // It has done its work.
  backup_ = StartBackgroundThread("lissom-backup", std::move(task));
}

absl::Status Node::StartWorkers(const std::shared_ptr<const Map>& map,
                                ServerNumber self) {
  keys_.Adopt(*map, worker_count_);
  HealthChecks& health = controller_.health();
  if (!bypass_.has_value()) {
    bypass_.emplace(Bypass::Parts{.health = health,
                                  .transport = *transport_,
                                  .self = self,
                                  .start = numbers_->Next().value_or(0),
                                  .wake = [this] { watchdog_.Wake(); }},
                    map);
  }
  if (workers_.empty()) LISSOM_RETURN_IF_ERROR(StartWorkerThreads(map, self));
  return Guarded([&] {
    watchdog_.Start({health, *bypass_, workers_, requests_, *transport_});
    return absl::OkStatus();
  });
}

absl::Status Node::StartWorkerThreads(const std::shared_ptr<const Map>& map,
                                      ServerNumber self) {
  return workers_.Start(
      {.db = db_,
       .numbers = *numbers_,
       .clock = *controller_.health().clock(),
       .log = *options_.log,
       .transport = *transport_,
       .newest_link = controller_.newest_link(),
       .map = map,
       .self = self,
       .sync = options_.sync_every_write,
       .hash_seed = map->cluster,
       .workers = worker_count_,
       .on_caught_up =
           [this](CaughtUp caught_up) {
             controller_.NoteOwnCaughtUp(std::move(caught_up));
           },
       .on_newer_map =
           [this](const Output::NewerMap& newer) {
             controller_.NoteNewerMap(newer.server, newer.version);
           },
       .meter = &controller_.meter(),
       .ledger = ledger_,
       .run_request = options_.run_request,
       .on_leader =
           [this](PartitionNumber partition, ServerNumber server) {
             leaders_.Note(partition, server);
           },
       .health = &controller_.health(),
       .bypass = &*bypass_,
       .large_keys = &large_keys_,
       .space = &controller_.space()});
}

void Node::AdoptMap(const std::shared_ptr<const Map>& map) {
  keys_.Adopt(*map, worker_count_);
  if (bypass_.has_value()) bypass_->Adopt(map);
  workers_.Adopt(map);
}

void Node::FailWorkers(const absl::Status& why) { workers_.Fail(why); }

// --- Waiting -----------------------------------------------------------------

// The cause may be a failure, so the waiting clients look too.
void Node::Wake() {
  MutexLock lock(mu_);
  woken_ = true;
  ++signals_;
  changed_.SignalAll();
}

void Node::Signal() {
  MutexLock lock(mu_);
  ++signals_;
  changed_.SignalAll();
}

std::optional<uint64_t> Node::CountSignals() const {
  MutexLock lock(mu_);
  if (stopped_) return std::nullopt;
  return signals_;
}

void Node::AwaitSignal(uint64_t seen, absl::Duration timeout) {
  MutexLock lock(mu_);
  if (!stopped_ && signals_ == seen) changed_.WaitFor(mu_, timeout);
}

// --- From other servers ------------------------------------------------------

Hello Node::OwnHello() { return controller_.OwnHello(); }

absl::StatusOr<uint64_t> Node::Handshake(const Hello& peer) {
  return controller_.Handshake(peer);
}

void Node::TakeRefusal(ServerNumber server, const absl::Status& why,
                       const std::string& map) {
  controller_.TakeRefusal(server, why, map);
}

void Node::Receive(ServerNumber from, uint64_t link,
                   std::vector<Message> messages) {
  if (!ready()) return;
  const auto control = std::stable_partition(
      messages.begin(), messages.end(), [](const Message& each) {
        return !Controller::IsControlMessage(each.body) &&
               !Bypass::IsAnswer(each);
      });
  for (auto it = control; it != messages.end(); ++it) {
    if (Controller::IsControlMessage(it->body)) {
      controller_.Receive(from, std::move(it->body));
    } else {
      bypass_->Receive(from, std::move(*it));
    }
  }
  messages.erase(control, messages.end());
  workers_.Receive(from, link, std::move(messages));
}

void Node::LoseLink(ServerNumber server) {
  leaders_.SetLinked(server, false);
  if (!ready()) return;
  controller_.SetLinked(server, false);
  bypass_->SetLinked(server, false);
  workers_.LoseLink(server);
}

void Node::GainLink(ServerNumber server) {
  leaders_.SetLinked(server, true);
  if (!ready()) return;
  controller_.SetLinked(server, true);
  bypass_->SetLinked(server, true);
  workers_.GainLink(server);
}

// --- Calls of clients and operators ------------------------------------------

std::shared_ptr<const Map> Node::map() const { return controller_.map(); }

ServerNumber Node::self() const { return controller_.self(); }

absl::Status Node::failure() const { return controller_.failure(); }

std::string Node::refusal() const { return controller_.refusal(); }

std::vector<ServerNumber> Node::DownServers() const {
  return controller_.UnheardServers();
}

std::vector<ServerNumber> Node::UnfitServers() const {
  std::vector<ServerNumber> unfit = DownServers();
  const ServerSet slow = controller_.health().SlowServers();
  unfit.insert(unfit.end(), slow.all().begin(), slow.all().end());
  return unfit;
}

std::vector<ServerNumber> Node::AbsentServers() const {
  const std::shared_ptr<const Map> now = map();
  if (now == nullptr) return {};
  const std::vector<ServerNumber> unfit = UnfitServers();
  std::vector<ServerNumber> absent;
  for (const Server& server : now->servers) {
    if (!leaders_.Answers(server.number, unfit))
      absent.push_back(server.number);
  }
  return absent;
}

std::vector<ServerNumber> Node::Leaders() const {
  const std::shared_ptr<const Map> now = map();
  const std::vector<ServerNumber> down = UnfitServers();
  std::vector<ServerNumber> leaders(now == nullptr ? 0
                                                   : now->partitions.size());
  for (PartitionNumber p = 0; p < leaders.size(); ++p) {
    leaders[p] = leaders_.Find(*now, p, down);
  }
  return leaders;
}

ServerNumber Node::LeaderOf(PartitionNumber partition) const {
  const std::shared_ptr<const Map> now = map();
  if (now == nullptr || partition >= now->partitions.size()) return 0;
  return leaders_.FindPresent(*now, partition, UnfitServers());
}

absl::Status Node::AwaitReady(absl::Duration timeout) {
  if (ready()) return absl::OkStatus();
  const absl::Duration end = options_.clock->Monotonic() + timeout;
  while (true) {
    const std::optional<uint64_t> seen = CountSignals();
    if (ready()) return absl::OkStatus();
    if (!seen.has_value())
      return absl::CancelledError("the server has stopped");
    const absl::Duration left = end - options_.clock->Monotonic();
    if (left <= absl::ZeroDuration() || controller_.has_failed()) {
      return controller_.NotReadyError();
    }
    AwaitSignal(*seen, left);
  }
}

void Node::Submit(Call call, absl::Duration timeout, Done done) {
  if (!ready()) return done(controller_.NotReadyError());
  workers_.Submit(std::move(call), timeout, std::move(done));
}

void Node::Change(MapChange change, absl::Duration timeout,
                  std::function<void(absl::Status)> done) {
  absl::Status refusal =
      Guarded([&] { return controller_.CheckChange(change); });
  if (!refusal.ok()) return done(std::move(refusal));
  controller_.Change(std::move(change), timeout,
                     requests_.Track(timeout, std::move(done)));
}

void Node::Backup(const BackupRequest& request,
                  std::function<void(BackupResult)> done) {
  if (!ready()) return done(controller_.NotReadyError());
  controller_.Backup(request,
                     requests_.Track(request.timeout, std::move(done)));
}

absl::Status Node::AwaitSettled(absl::Duration timeout) {
  const absl::Duration end = options_.clock->Monotonic() + timeout;
  LISSOM_RETURN_IF_ERROR(AwaitReady(timeout));
  std::shared_ptr<const Map> checked;
  std::string left;
  while (true) {
    const std::optional<uint64_t> seen = CountSignals();
    if (!seen.has_value())
      return absl::CancelledError("the server has stopped");
    // Read this before the map. A leaving server fails by adopting its last
    // map, and the result must be OK if that map is settled.
    const bool was_ready = ready();
    if (std::shared_ptr<const Map> newest = map(); newest != checked) {
      checked = std::move(newest);
      left = WhatIsLeft(*checked);
      if (left.empty()) return absl::OkStatus();
      continue;
    }
    if (!was_ready) return controller_.NotReadyError();
    const absl::Duration rest = end - options_.clock->Monotonic();
    if (rest <= absl::ZeroDuration()) return absl::UnavailableError(left);
    AwaitSignal(*seen, rest);
  }
}

}  // namespace lissom::cluster
