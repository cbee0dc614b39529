#include "src/distributed/cluster/controller/controller.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/agreement/disk_reports.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

// The control thread waits for such a disk, so it could not even end an
// operator's request at its timeout.
absl::Status CheckDiskAnswers(const HealthChecks& health) {
  if (health.slowness() != Slowness::kDiskHangs) return absl::OkStatus();
  return absl::UnavailableError(
      "the disk of this server hangs: ask another server");
}

}  // namespace

Controller::Controller(Parts parts)
    : parts_(std::move(parts)),
      options_(parts_.options),
      db_(parts_.db),
      opened_(options_.clock->Monotonic()),
      updates_({.db = db_,
                .workers_sync = options_.sync_every_write,
                .clock = *options_.clock,
                .adopt = [this](const auto& map) { Adopt(map); },
                .wake = parts_.wake}),
      random_(parts_.seed) {}

// --- Open and Start ----------------------------------------------------------

absl::Status Controller::Open() {
  constexpr absl::Duration kTimeToMeet = absl::Minutes(1);
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace stored, ReadPlace(db_));
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace place,
                          ChoosePlace(stored, options_, random_.Next()));
  if (place.directory != stored.directory || place.map != stored.map) {
    LISSOM_RETURN_IF_ERROR(StorePlace(db_, place));
  }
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
  membership.keep_level = options_.keep_level;
  membership.eventual_db = options_.eventual_db;
  LISSOM_RETURN_IF_ERROR(OpenAt(membership, stored.vote));
  if (options_.join.has_value() && place.map != nullptr &&
      place.map->servers.size() == 1) {
    MutexLock lock(mu_);
    cluster_view_->AskBeforeBegin(options_.join->through.front());
  }
  return absl::OkStatus();
}

absl::Status Controller::OpenAt(const Membership::Options& membership,
                                std::optional<std::string> vote) {
  vote_ = std::move(vote);
  LISSOM_RETURN_IF_ERROR(level_rise_.Load());
  MutexLock lock(mu_);
  cluster_view_.emplace(
      membership,
      [this] {
        mu_.AssertHeld();
        if (!cluster_view_->failure().ok()) ready_.store(false);
        parts_.wake();
      },
      AddressBook::Options{.address = options_.address,
                           .contacts = options_.contacts});
  return cluster_view_->LoadHeartbeats(db_, opened_);
}

absl::Status Controller::Start(Transport& transport, Numbers& numbers) {
  transport_ = &transport;
  health_.ReadLastTime(db_);
  numbers_ = &numbers;
  if (map() != nullptr) SetLinks();
  return StartWorkersWhenMet();
}

// --- Step --------------------------------------------------------------------

// A server that can store nothing still tells the others why.
absl::Status Controller::Step() {
  sweeps_.EndOverdue();
  absl::Status status = StepInOrder();
  if (!status.ok()) Heartbeat().IgnoreError();  // It has the same cause.
  return status;
}

absl::Status Controller::StepInOrder() {
  FollowAddresses();
  updates_.EndOverdue();  // The rest may fail for as long as the disk is full.
  if (ready()) backups_.Step(self(), *transport_, random_);
  LISSOM_RETURN_IF_ERROR(ResumeWrites());
  AskToJoin();
  LISSOM_RETURN_IF_ERROR(TakeLearnedMap());
  LISSOM_RETURN_IF_ERROR(StartWorkersWhenMet());
  if (ready()) relocation_.Step(*map(), self());
  LISSOM_RETURN_IF_ERROR(UpdateMap());
  LISSOM_RETURN_IF_ERROR(RaiseLevel());
  Scale();
  RunSweeps();
  return Heartbeat();
}

absl::Duration Controller::NextWait() const {
  constexpr absl::Duration kSpaceCheckInterval = absl::Milliseconds(100);
  absl::Duration wait = next_heartbeat_ - parts_.heartbeat_clock->Monotonic();
  if (space_.is_overdue()) wait = std::min(wait, kSpaceCheckInterval);
  if (!ready()) return wait;  // Until then UpdateMap runs no timers.
  return std::min(wait,
                  std::min({updates_.NextTimer(), backups_.NextTimer(),
                            level_rise_.NextTimer(), sweeps_.NextTimer()}) -
                      options_.clock->Monotonic());
}

// The database resumes automatically only after transient errors. Each attempt
// may write new files, so the wait grows after each failure.
absl::Status Controller::ResumeWrites() {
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
void Controller::AskToJoin() {
  constexpr absl::Duration kTimeToAnswer = absl::Seconds(3);
  const absl::Duration now = options_.clock->Monotonic();
  if (map() != nullptr || now < next_ask_) return;
  next_ask_ = now + kTimeToAnswer;
  const std::vector<std::string>& through = options_.join->through;
  transport_->SetServers(
      {{.number = 0, .address = through[asked_++ % through.size()]}});
}

void Controller::FollowAddresses() {
  {
    MutexLock lock(mu_);
    cluster_view_->addresses().Step(options_.clock->Monotonic());
    if (cluster_view_->addresses().changes() == address_changes_) return;
  }
  SetLinks();
}

void Controller::SetLinks() {
  std::vector<Server> links;
  uint64_t changes = 0;
  {
    MutexLock lock(mu_);
    links = cluster_view_->addresses().Links();
    changes = cluster_view_->addresses().changes();
  }
  transport_->SetServers(std::move(links));
  address_changes_ = changes;
}

absl::Status Controller::TakeLearnedMap() {
  std::shared_ptr<const Map> learned;
  {
    MutexLock lock(mu_);
    learned = cluster_view_->TakeLearned();
  }
  if (learned == nullptr) return absl::OkStatus();
  if (updates_.has_begun()) {
    updates_.Learn(EncodeMap(*learned));
    return absl::OkStatus();
  }
  StoredPlace place = {.map = learned};
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace stored, ReadPlace(db_));
  // See LevelRise. The server may already have accepted the next level.
  if (learned->level > stored.accepted) {
    place.directory = OwnHello().directory;
    place.accepted = learned->level;
  }
  LISSOM_RETURN_IF_ERROR(StorePlace(db_, place));
  Adopt(learned);
  return absl::OkStatus();
}

// The workers get the map last, so that their messages find links to the new
// servers.
void Controller::Adopt(const std::shared_ptr<const Map>& map) {
  bool belongs = false;
  {
    MutexLock lock(mu_);
    cluster_view_->Adopt(map, options_.clock->Monotonic());
    belongs = map->Find(cluster_view_->self()) != nullptr;
  }
  parts_.on_map(map);
  SetLinks();
  if (belongs) health_.Adopt(map, self());
  // A server that was replaced must not delete what may exist nowhere else.
  if (belongs) parts_.workers.AdoptMap(map);
  if (belongs) backups_.Adopt(map);
}

absl::Status Controller::StartWorkersWhenMet() {
  if (has_workers_) return absl::OkStatus();
  {
    MutexLock lock(mu_);
    if (!cluster_view_->MayBegin(options_.clock->Monotonic(),
                                 options_.handshake_time)) {
      return absl::OkStatus();
    }
  }
  return StartWorkers();
}

absl::Status Controller::StartWorkers() {
  const std::shared_ptr<const Map> map = this->map();
  const ServerNumber self = this->self();
  health_.Adopt(map, self);
  space_.WriteTrial().IgnoreError();  // The workers meet the same error.
  LISSOM_RETURN_IF_ERROR(parts_.workers.StartWorkers(map, self));
  has_workers_ = true;
  backups_.Adopt(map);
  {
    MutexLock lock(mu_);
    cluster_view_->Begin(options_.clock->Monotonic());
    if (!cluster_view_->ready()) return absl::OkStatus();
    ready_.store(true, std::memory_order_release);
  }
  if (parts_.on_ready != nullptr) parts_.on_ready();
  transport_->Hurry();
  Quietly([&] {
    options_.log->Log(
        LogLevel::kInfo,
        absl::StrCat("server ", self, " is ready, in a cluster of ",
                     map->CountServers()));
  });
  return absl::OkStatus();
}

// A server that does not work yet has no links. So it only takes the maps that
// others have.
absl::Status Controller::UpdateMap() {
  std::shared_ptr<const Map> map;
  ServerNumber self = 0;
  std::optional<std::vector<ServerNumber>> down;
  std::vector<ServerNumber> unreachable;
  {
    MutexLock lock(mu_);
    if (!cluster_view_->membership().created()) return absl::OkStatus();
    map = cluster_view_->map();
    self = cluster_view_->self();
    if (cluster_view_->ready()) {
      const absl::Duration now = options_.clock->Monotonic();
      down = cluster_view_->Down(now);
      unreachable = cluster_view_->Unreachable(now);
    }
  }
  if (!updates_.has_begun()) {
    LISSOM_ASSIGN_OR_RETURN(const uint64_t start, numbers_->Next());
    absl::Status status = updates_.Begin({.self = self,
                                          .start = start,
                                          .seed = random_.Next(),
                                          .left_out = parts_.left_out},
                                         std::move(map), vote_, *transport_);
    MutexLock lock(mu_);
    LISSOM_RETURN_IF_ERROR(cluster_view_->NoteFailure(std::move(status)));
  }
  updates_.SetDiskShortage(disks_);
  return updates_.Run(down, unreachable);
}

absl::Status Controller::RaiseLevel() {
  if (!ready()) return absl::OkStatus();
  return level_rise_.Step(*map(), self(), DownServers(), *transport_);
}

void Controller::RunSweeps() {
  if (!ready()) return;
  const std::shared_ptr<const Map> now = map();
  const std::vector<ServerNumber> down = DownServers();
  sweeps_.Step({.map = *now,
                .down = down,
                .now = options_.clock->Monotonic(),
                .refused_writes =
                    down.empty() ? "" : DescribeRefusedWrites(*now, Reports()),
                .lacks_space = MovesWaitForSpace(*now, disks_)},
               self(), *transport_);
}

void Controller::Scale() {
  if (!ready() || parts_.heartbeat_clock->Monotonic() < next_heartbeat_) return;
  const std::shared_ptr<const Map> now = map();
  autoscaling_.Step({.map = *now, .reports = Reports(), .down = DownServers()},
                    self());
}

// A server without links, such as the only server of a cluster, stores no
// heartbeat.
absl::Status Controller::Heartbeat() {
  const absl::Duration now = parts_.heartbeat_clock->Monotonic();
  if (space_.CheckOverdue(now)) meter_.Doubt();  // It has missed writes.
  // Leaders must learn of a full disk before they have begun many writes.
  const std::vector<ServerNumber> full = space_.FullServers(self()).all();
  if (std::exchange(told_full_, full) == full && now < next_heartbeat_) {
    return heartbeat_write_;
  }
  // The process was paused, and the others may have dropped messages to it.
  if (now - next_heartbeat_ > absl::Seconds(1)) meter_.Doubt();
  next_heartbeat_ = now + options_.heartbeat_interval;
  if (space_.Check(now)) meter_.Doubt();
  {
    MutexLock lock(mu_);
    NoteFullOthers();  // Reports also expire.
  }
  meter_.Sample(options_.clock->Monotonic(), space_.Measure());
  disks_ = FindDiskShortage(Reports());
  meter_.HasCaughtUp();  // It stays true, even if a new check begins.
  heartbeat_write_ = absl::OkStatus();
  HeartbeatTable::Heartbeat heartbeat;
  {
    MutexLock lock(mu_);
    heartbeat = cluster_view_->NextHeartbeat(random_);
  }
  if (heartbeat.receivers.empty()) {
    meter_.NoteWrite(absl::OkStatus());
    WriteBatch batch;
    if (map() != nullptr && map()->servers.size() > 1 &&
        health_.PutLastTime(batch)) {
      db_.Write({.timeout = absl::ZeroDuration(), .frees_space = true}, batch)
          .IgnoreError();  // An earlier time will do.
    }
    if (options_.sync_every_write) return absl::OkStatus();
    return Timed([this] { return db_.SyncWal(); });
  }
  if (parts_.defer_heartbeat == nullptr) return StoreAndSend(heartbeat);
  parts_.defer_heartbeat([this, heartbeat] { return StoreAndSend(heartbeat); });
  return absl::OkStatus();
}

// The synced write comes first, so that a server with a hanging disk sends no
// heartbeats. It also makes the earlier writes of the workers durable. If it
// fails, the server sends only its report: no other server may learn a number
// that the directory does not have.
absl::Status Controller::StoreAndSend(
    const HeartbeatTable::Heartbeat& heartbeat) {
  heartbeat_write_ = Timed([&] {
    WriteBatch batch;
    batch.Put(ClusterView::kHeartbeatsKey, heartbeat.stored);
    health_.PutLastTime(batch);
    return space_.WriteHeartbeat(batch);
  });
  meter_.NoteWrite(heartbeat_write_);
  if (IsDiskFull(heartbeat_write_)) {
    parts_.workers.InterruptWorkers(heartbeat_write_);
  }
  Heartbeats sent = heartbeat.heartbeats;
  {
    MutexLock lock(mu_);
    const Map& map = *cluster_view_->map();
    const ServerNumber self = cluster_view_->self();
    if (!heartbeat_write_.ok()) sent.newest[self - 1] = 0;
    sent.reports = reports_.Next(self, OwnReport(map), sent.newest[self - 1],
                                 options_.clock->Monotonic());
  }
  for (const ServerNumber receiver : heartbeat.receivers) {
    Message message;
    message.body = sent;
    transport_->Send(receiver, {std::move(message)});
  }
  return heartbeat_write_;
}

absl::Status Controller::Timed(absl::FunctionRef<absl::Status()> write) {
  heartbeat_watch_.Start();
  absl::Status status = Guarded(write);
  health_.NoteHeartbeatWrite(heartbeat_watch_.Elapsed());
  heartbeat_watch_.Stop();
  return status;
}

// No link opens again, because Handshake refuses all servers.
absl::Status Controller::GiveUp() {
  const absl::Status why = Guarded([this] { return failure(); });
  if (why.ok()) return absl::OkStatus();
  transport_->Reconnect();
  parts_.workers.FailWorkers(why);
  Stop(why);
  Quietly([&] {
    options_.log->Log(
        absl::IsCancelled(why) ? LogLevel::kInfo : LogLevel::kError,
        ToStd(why.message()));
    if (options_.on_failure != nullptr) options_.on_failure();
  });
  // Only the options were wrong: see SingleServerStart and CheckEventualDb.
  if (absl::IsFailedPrecondition(why)) return absl::OkStatus();
  // The reason is stored, because the server could be started again while the
  // others are down and cannot refuse it.
  return StorePlace(db_, {.failure = why});
}

// --- The state ---------------------------------------------------------------

std::shared_ptr<const Map> Controller::map() const {
  MutexLock lock(mu_);
  return cluster_view_->map();
}

ServerNumber Controller::self() const {
  MutexLock lock(mu_);
  return cluster_view_->self();
}

bool Controller::has_failed() const {
  MutexLock lock(mu_);
  return !cluster_view_->failure().ok();
}

absl::Status Controller::failure() const {
  MutexLock lock(mu_);
  return CopyForThread(cluster_view_->failure());
}

absl::Status Controller::NotReadyError() const {
  MutexLock lock(mu_);
  return cluster_view_->NotReadyError();
}

std::string Controller::refusal() const {
  MutexLock lock(mu_);
  return cluster_view_->membership().refusal();
}

std::vector<ServerNumber> Controller::DownServers() const {
  MutexLock lock(mu_);
  return cluster_view_->Down(options_.clock->Monotonic());
}

std::vector<ServerNumber> Controller::UnheardServers() const {
  const ServerSet slow = health_.SlowServers();
  MutexLock lock(mu_);
  const absl::Duration now = options_.clock->Monotonic();
  std::vector<ServerNumber> unheard;
  for (const ServerNumber server : cluster_view_->Down(now)) {
    if (!reports_.Of(server, now).refuses_writes && !slow.Contains(server))
      unheard.push_back(server);
  }
  return unheard;
}

// A server that is alone has nothing to check, also before its first turn.
ServerReport Controller::OwnReport(const Map& map) const {
  ServerReport report = meter_.Report();
  if (space_.is_full()) report.is_disk_full = true;
  report.is_space_overdue = space_.is_overdue();
  if (map.servers.size() == 1) report.partitions_to_repair = 0;
  return report;
}

std::vector<ServerReport> Controller::Reports() const {
  MutexLock lock(mu_);
  std::vector<ServerReport> reports;
  if (cluster_view_->map() == nullptr) return reports;
  const Map& map = *cluster_view_->map();
  const absl::Duration now = options_.clock->Monotonic();
  for (const Server& server : map.servers) {
    reports.resize(server.number);
    reports.back() = server.number == cluster_view_->self()
                         ? OwnReport(map)
                         : reports_.Of(server.number, now);
  }
  return reports;
}

void Controller::NoteFullOthers() {
  if (cluster_view_->map() == nullptr) return;
  const absl::Duration now = options_.clock->Monotonic();
  SpaceGuard::FullDisks full;
  for (const Server& server : cluster_view_->map()->servers) {
    const ServerReport report = reports_.Of(server.number, now);
    if (server.number == cluster_view_->self() || !report.is_disk_full)
      continue;
    full.servers.Insert(server.number);
    if (report.is_space_overdue) full.overdue.Insert(server.number);
  }
  if (space_.SetFullOthers(std::move(full))) parts_.wake();
}

std::vector<ServerNumber> Controller::LevelHeldBackBy() const {
  if (!ready()) return {};
  return level_rise_.HeldBackBy(*map(), self());
}

// --- From other servers ------------------------------------------------------

Hello Controller::OwnHello() const {
  MutexLock lock(mu_);
  return cluster_view_->OwnHello();
}

absl::StatusOr<uint64_t> Controller::Handshake(const Hello& peer) {
  if (peer.joins.has_value()) return PassOnJoin(peer);
  MutexLock lock(mu_);
  LISSOM_RETURN_IF_ERROR(
      cluster_view_->Handshake(peer, options_.clock->Monotonic()));
  // Messages were lost while there was no link.
  meter_.Doubt();
  const std::vector<uint64_t>& newest = peer.heartbeats.newest;
  reports_.NoteHandshake(
      peer.server, peer.server <= newest.size() ? newest[peer.server - 1] : 0);
  level_rise_.NoteOffer(peer.server, peer.levels.offered);
  return ++newest_link_;
}

// The refusal carries the map, from which the server learns that it has joined.
absl::Status Controller::PassOnJoin(const Hello& hello) {
  constexpr absl::Duration kTimeout = absl::Seconds(5);
  MapChange change = {.kind = MapChange::Kind::kJoin, .joining = *hello.joins};
  change.level = hello.levels.max;
  std::shared_ptr<const Map> map;
  {
    MutexLock lock(mu_);
    if (!cluster_view_->ready()) {
      cluster_view_->TakeEarlyJoin(hello);
      return cluster_view_->NotReadyError();
    }
    LISSOM_RETURN_IF_ERROR(cluster_view_->membership().CheckJoining(hello));
    map = cluster_view_->map();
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
    change = {.kind = MapChange::Kind::kReplace,
              .server = before,
              .only_whole = true};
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

void Controller::TakeRefusal(ServerNumber server, const absl::Status& why,
                             const std::string& map) {
  MutexLock lock(mu_);
  cluster_view_->TakeRefusal(server, why, map);
}

bool Controller::IsControlMessage(const Body& body) {
  return std::holds_alternative<Heartbeats>(body) ||
         std::holds_alternative<HealthCheck>(body) ||
         std::holds_alternative<BackupMessage>(body) ||
         std::holds_alternative<MapMessage>(body) ||
         std::holds_alternative<SweepPoll>(body) ||
         std::holds_alternative<SweepReport>(body) ||
         std::holds_alternative<CaughtUp>(body);
}

void Controller::Receive(ServerNumber from, Body body) {
  if (const Heartbeats* const heartbeats = std::get_if<Heartbeats>(&body)) {
    TakeHeartbeats(from, *heartbeats);
  } else if (const HealthCheck* const check = std::get_if<HealthCheck>(&body)) {
    health_.Take(from, *check);
  } else if (std::holds_alternative<SweepPoll>(body) ||
             std::holds_alternative<SweepReport>(body)) {
    sweeps_.Take(from, std::move(body));
  } else if (auto* const backup = std::get_if<BackupMessage>(&body)) {
    backups_.Take(from, std::move(*backup));
  } else {
    // An acceptance also asks for a newer map. Take wakes the driver.
    level_rise_.TakeAcceptance(from, body);
    updates_.Take(from, std::move(body));
  }
}

void Controller::TakeHeartbeats(ServerNumber from,
                                const Heartbeats& heartbeats) {
  {
    MutexLock lock(mu_);
    if (reports_.Take(heartbeats.reports, *cluster_view_->map(),
                      options_.clock->Monotonic())) {
      NoteFullOthers();
    }
    if (!cluster_view_->TakeHeartbeats(from, heartbeats,
                                       options_.clock->Monotonic()))
      return;
  }
  updates_.Hear(from, heartbeats.map);
}

void Controller::SetLinked(ServerNumber server, bool linked) {
  if (!linked) level_rise_.ForgetOffer(server);
  health_.SetLinked(server, linked);
  MutexLock lock(mu_);
  cluster_view_->SetLinked(server, linked, options_.clock->Monotonic());
}

// --- From workers and operators ----------------------------------------------

void Controller::NoteOwnCaughtUp(CaughtUp caught_up) {
  updates_.NoteOwnCaughtUp(std::move(caught_up));
}

void Controller::NoteNewerMap(ServerNumber server, uint64_t version) {
  updates_.Hear(server, version);
}

// If this server refuses writes, Step would not even begin the run.
void Controller::Sweep(absl::Duration timeout, Sweeps::Done done) {
  absl::Status refusal = Guarded([&]() -> absl::Status {
    if (!ready()) return NotReadyError();
    LISSOM_RETURN_IF_ERROR(CheckDiskAnswers(health_));
    const std::string why = DescribeRefusedWrites(*map(), Reports());
    if (why.empty()) return absl::OkStatus();
    return absl::UnavailableError("there is no sweep while " + why);
  });
  if (!refusal.ok()) return done(std::move(refusal));
  sweeps_.Request(timeout, std::move(done));
}

// A server that refuses writes can write no part, and cannot store the pause.
void Controller::Backup(const BackupRequest& request, Backups::Done done) {
  const std::shared_ptr<const Map> now = map();
  std::vector<ServerNumber> absent;
  absl::Status refusal = Guarded([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(CheckDiskAnswers(health_));
    absent = DownServers();
    std::vector<ServerReport> reports = Reports();
    for (ServerNumber server = 1; server <= reports.size(); ++server) {
      ServerReport& report = reports[server - 1];
      if (report.is_disk_full) report.refuses_writes = true;
      if (report.refuses_writes && now->Find(server) != nullptr &&
          !Contains(absent, server)) {
        absent.push_back(server);
      }
    }
    const std::string why = DescribeRefusedWrites(*now, reports);
    if (Contains(absent, self()) ||
        (!why.empty() &&
         !CheckMayLeaveOut(*now, absent, request.majority, parts_.left_out)
              .ok())) {
      return absl::FailedPreconditionError(absl::StrCat(
          "there is no backup while ", why,
          request.majority && !Contains(absent, self())
              ? ""
              : ". A server that works may still make one with MAJORITY"));
    }
    return absl::OkStatus();
  });
  if (!refusal.ok()) return done(std::move(refusal));
  backups_.Begin(request, *now, absent, std::move(done));
}

absl::Status Controller::CheckChange(const MapChange& change) const {
  LISSOM_RETURN_IF_ERROR(CheckDiskAnswers(health_));
  if (!ready()) return NotReadyError();
  LISSOM_RETURN_IF_ERROR(CheckSpaceFor(change, *map(), Reports()));
  // A server with a full disk can be replaced while it runs.
  if (space_.FullServers(self()).Contains(change.server))
    return absl::OkStatus();
  MutexLock lock(mu_);
  return cluster_view_->CheckChange(change, options_.clock->Monotonic());
}

void Controller::Change(MapChange change, absl::Duration timeout,
                        MapUpdates::Done done) {
  updates_.Change(std::move(change), timeout, std::move(done));
}

}  // namespace lissom::cluster
