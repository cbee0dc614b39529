#include "tests/src/distributed/cluster/sim/simulation.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace lissom::cluster {
namespace {

// The search for an order grows exponentially with unknown calls.
constexpr size_t kMaxUnknown = 8;
constexpr size_t kMaxCalls = 200;

// With voters some faults take so long that the others call a server down, give
// up its moves, and begin to work without its handshake.
constexpr absl::Duration kLongOutage = absl::Seconds(30);

// Kinds of faults that are drawn less often than the others.
constexpr int kOneLinkFault = -1;
constexpr int kPausesFault = -2;
constexpr int kStopFault = -3;
// These need voters.
constexpr int kFullDiskFault = -4;
constexpr int kSlowServerFault = -5;
constexpr int kWrongClockFault = -6;
constexpr int kBoundedDisksFault = -7;

// Its end would break the connections of its clients.
bool MayBeGoneSoon(const SimulatedServer& server) {
  const Map& map = server.map();
  const Server* const self = map.Find(server.number());
  if (self != nullptr && self->state == Server::State::kMember) return false;
  return std::none_of(
      map.partitions.begin(), map.partitions.end(),
      [&](const PartitionMap& each) { return each.IsOwner(server.number()); });
}

Call CallOf(const RecordedCall& recorded, const std::string& key) {
  using Condition = Call::Condition;
  Call call;
  call.key = key;
  switch (recorded.kind) {
    case RecordedCall::Kind::kGet:
      return call;
    case RecordedCall::Kind::kDelete:
      call.kind = Call::Kind::kDelete;
      return call;
    case RecordedCall::Kind::kIncrement:
      call.kind = Call::Kind::kIncrement;
      return call;
    case RecordedCall::Kind::kSet:
      break;
    case RecordedCall::Kind::kSetIfAbsent:
      call.condition = Condition::kIfAbsent;
      break;
    case RecordedCall::Kind::kSetIfPresent:
      call.condition = Condition::kIfPresent;
      break;
    case RecordedCall::Kind::kSetIfEqual:
      call.condition = Condition::kIfEqual;
      call.expected = std::to_string(recorded.expected);
      break;
  }
  call.kind = Call::Kind::kSet;
  call.value = std::to_string(recorded.argument);
  return call;
}

std::optional<int64_t> AnswerOf(RecordedCall::Kind kind, const Reply& reply) {
  if (kind != RecordedCall::Kind::kGet) return reply.number;
  if (!reply.value.has_value()) return std::nullopt;
  return std::stoll(*reply.value);
}

// Whether spares replace servers. See ChangeMap for the runs in which no server
// is replaced. Some others are left to UseOldDirectory.
bool SparesReplace(const SimulationOptions& options) {
  return options.spares && options.faults &&
         options.database == Database::kStrong && options.seed % 3 != 0;
}

// A removed server learns that it is gone from the servers that it knows. If
// all of them have been removed too, only an operator can stop it.
void StopStrandedServers(SimulatedCluster& cluster) {
  const auto is_member = [&cluster](const Server& server) {
    return cluster.map().Find(server.number) != nullptr;
  };
  for (ServerNumber number = 1; number <= cluster.map().servers.size();
       ++number) {
    if (!cluster.is_up(number) || cluster.map().Find(number) != nullptr)
      continue;
    const std::vector<Server>& known = cluster.server(number).map().servers;
    if (std::none_of(known.begin(), known.end(), is_member)) {
      cluster.Kill(number, /*power_cut=*/false);
    }
  }
}

}  // namespace

Simulation::Simulation(const SimulationOptions& options)
    : options_(options),
      timeout_(
          absl::Milliseconds(options.faults ? 125 << options.seed % 5 : 2000)),
      cluster_({.seed = options.seed,
                .servers = options.servers,
                .copies = options.seed / 4 % 2 == 0 ? 3u : 5u,
                .timeout = timeout_,
                .voters = options.voters,
                .late_maps = options.faults,
                .left_out = options.left_out,
                .level = options.level,
                .sweep_interval = options.sweeps ? absl::Seconds(7)
                                                 : absl::InfiniteDuration(),
                .scaling = options.spares ? SimulatedSpares::QuickScaling(
                                                SparesReplace(options))
                                          : ScalingOptions(),
                .orders_calls = options.alone,
                .answers_early = options.answers_early}),
      random_(cluster_.world().random),
      // Two partitions with two keys each. A server with two workers has one of
      // these partitions in each worker.
      keys_({"{a}1", "{a}2", "{k}1", "{k}2"}),
      version_clients_(cluster_) {}

SimulationResult Simulation::Run() {
  if (options_.faults) {
    DrawNetwork();
    DisturbLater();
  }
  if (options_.lasting != LastingFault::Kind::kNone) {
    lasting_.emplace(cluster_, options_.lasting, options_.database,
                     options_.length);
  }
  if (options_.sweeps)
    sweeps_.emplace(cluster_, options_.database, options_.length);
  if (options_.spares) {
    spares_.emplace(cluster_, SparesReplace(options_), options_.length);
  }
  if (options_.backups) {
    backups_.emplace(cluster_, options_.voters, options_.length);
  }
  if (options_.changes) ChangeMapLater();
  if (options_.voters) waits_.emplace(cluster_, options_.length);
  if (options_.voters && options_.changes) RemoveUnreachableLater();
  if (options_.upgrades) upgrade_.emplace(cluster_, options_.length);
  for (size_t i = 0; i < options_.clients; ++i) CallLater();
  RunAndCountServers();
  EndFaults();
  // The last pause may go on for as long, and then a call takes two seconds.
  cluster_.RunUntil(cluster_.world().now() + absl::Seconds(4) +
                    (options_.voters ? kLongOutage : absl::Seconds(4)));
  World& world = cluster_.world();
  if (cluster_.open_calls() != 0) world.Fail("a call was never answered");
  // They may have done something, which explains what others saw.
  cluster_.BreakConnections();
  for (const auto check :
       {&Simulation::AwaitOwners, &Simulation::AwaitLevel,
        &Simulation::FinishSpares, &Simulation::AwaitEqualCopies,
        &Simulation::FinishWaits, &Simulation::FinishSweeps,
        &Simulation::CallEveryServer}) {
    if (!world.error.empty()) break;
    world.Fail((this->*check)());
  }
  if (lasting_.has_value()) result_.checked_calls = lasting_->checked_calls();
  if (sweeps_.has_value()) result_.swept = sweeps_->CountRemoved();
  if (spares_.has_value()) result_.spares = spares_->Count();
  if (backups_.has_value()) result_.backups = backups_->pause_count();
  result_.paths = world.paths;
  result_.maps = cluster_.map().version;
  result_.error = FindWrongHistory();
  result_.wrong_history = !result_.error.empty();
  if (!result_.wrong_history) result_.error = world.error;
  return result_;
}

void Simulation::RunAndCountServers() {
  for (Time end = absl::Seconds(1); end <= options_.length;
       end += absl::Seconds(1)) {
    cluster_.RunUntil(end);
    for (const Server& server : cluster_.map().servers) {
      if (server.state != Server::State::kGone) ++result_.server_seconds;
    }
  }
  cluster_.RunUntil(options_.length);
}

// --- Faults ------------------------------------------------------------------

void Simulation::DrawNetwork() {
  cluster_.network() = {
      .latency = absl::Microseconds(100 + random_.Uniform(2000)),
      .spread = absl::Milliseconds(1 << random_.Uniform(10)),
      .lost = random_.OneIn(2) ? 0 : random_.Uniform(100),
      .doubled = random_.OneIn(2) ? 0 : random_.Uniform(100)};
  between_calls_ = absl::Milliseconds(60 << random_.Uniform(5));
  // Few kinds at a time: otherwise one hides what another does.
  while (fault_kinds_.empty()) {
    for (int kind = 0; kind < 5; ++kind) {
      if (random_.OneIn(2)) fault_kinds_.push_back(kind);
    }
  }
  for (const int kind : {kOneLinkFault, kPausesFault, kStopFault}) {
    if (random_.OneIn(4)) fault_kinds_.push_back(kind);
  }
  for (const int kind : {kFullDiskFault, kSlowServerFault, kWrongClockFault,
                         kBoundedDisksFault}) {
    if (options_.voters && random_.OneIn(4)) fault_kinds_.push_back(kind);
  }
  between_faults_ = absl::Milliseconds(200 << random_.Uniform(5));
  restores_directories_ = options_.voters && options_.changes &&
                          options_.database == Database::kStrong &&
                          !SparesReplace(options_) && random_.OneIn(2);
}

void Simulation::DisturbLater() {
  World& world = cluster_.world();
  world.After(world.Delay({}, 3 * between_faults_), [this] {
    if (calm_) return;
    Disturb();
    DisturbLater();
  });
}

// While a server has an old directory, nothing else may fail: whoever knows
// that must be able to say so.
void Simulation::Disturb() {
  if (cluster_.restored() != 0) return;
  World& world = cluster_.world();
  const ServerNumber number = DrawServer();
  const Time end =
      world.now() + DrawOutage(absl::Milliseconds(5), absl::Seconds(4));
  switch (fault_kinds_[random_.Uniform(fault_kinds_.size())]) {
    case kFullDiskFault:
      return FillDiskUntil(number, end);
    case kBoundedDisksFault:
      return BoundDisksUntil(number, end);
    case kSlowServerFault:
      return SickServer::Strike(cluster_, number,
                                static_cast<Slowness>(1 + random_.Uniform(4)),
                                std::min(end, options_.length));
    case kWrongClockFault:
      return SetClockWrongUntil(end);
    case kOneLinkFault:
      return CutOneLink(number);
    case kPausesFault:
      return PauseAgainAndAgain(number, 3);
    case kStopFault:
      return StopForAWhile(number);
    case 0:
      return random_.OneIn(2) ? KillForAWhile(number) : KillNearCommit(number);
    case 1:
      return cluster_.server(number).PauseUntil(end);
    case 2:
      cluster_.server(number).disk().fail_next_write = true;
      return;
    case 3:
      cluster_.server(number).disk().reads_fail_until = end;
      return;
    default:
      return CutForAWhile(number, end);
  }
}

absl::Duration Simulation::DrawOutage(absl::Duration least,
                                      absl::Duration usual) {
  const bool is_long = options_.voters && random_.OneIn(4);
  return cluster_.world().Delay(least, is_long ? kLongOutage : usual);
}

// Between them copies move, so there are few.
void Simulation::ChangeMapLater() {
  World& world = cluster_.world();
  world.After(world.Delay(absl::Milliseconds(1), absl::Seconds(8)), [this] {
    if (calm_) return;
    ChangeMap();
    ChangeMapLater();
  });
}

int Simulation::CountDataServers() const {
  const std::vector<Server>& servers = cluster_.map().servers;
  return static_cast<int>(
      std::count_if(servers.begin(), servers.end(),
                    [](const Server& server) { return server.KeepsData(); }));
}

// Many changes are refused, because too few servers would be left. Of the
// eventual database a write that one copy has may be lost with its server, so
// there no server is replaced. Without faults none is replaced either.
void Simulation::ChangeMap() {
  constexpr int kMaxDataServers = 7;
  MapChange change = {.server = DrawServer()};
  switch (random_.Uniform(4)) {
    case 0:
      change.kind = MapChange::Kind::kLeave;
      break;
    case 1:
      if (options_.database == Database::kEventual || !options_.faults) return;
      if (restores_directories_) return UseOldDirectory(change.server);
      change.kind = MapChange::Kind::kReplace;
      break;
    case 2:
      change.kind = MapChange::Kind::kSetWeight;
      change.weight = static_cast<uint32_t>(50 << random_.Uniform(3));
      break;
    default:
      if (CountDataServers() >= kMaxDataServers) return;
      (options_.voters && options_.faults && random_.OneIn(5)
           ? cluster_.JoinUnreachable()
           : cluster_.Join())
          .IgnoreError();
      return;
  }
  cluster_.Change(change).IgnoreError();
}

// Copies the directory of a server. A later call starts that server with the
// copy. That is a lost disk, so no other server may lose its own before the
// copies are complete again.
void Simulation::UseOldDirectory(ServerNumber number) {
  if (lost_ != 0) return;
  if (!old_directory_.has_value()) {
    if (cluster_.is_up(number)) old_directory_ = cluster_.CopyDirectory(number);
    return;
  }
  const ServerNumber old = old_directory_->server;
  // A replacement may also succeed in part, and keep the server in the map.
  const absl::StatusOr<Map> replaced =
      Apply(cluster_.map(), {.kind = MapChange::Kind::kReplace, .server = old});
  if (cluster_.map().Find(old) == nullptr) {
    old_directory_.reset();
  } else if (cluster_.is_up(old) && replaced.ok() &&
             replaced->Find(old) == nullptr &&
             cluster_.MustBeRefused(*old_directory_)) {
    lost_ = old;
    cluster_.Restore(*std::exchange(old_directory_, std::nullopt));
    ReplaceLater(old);
  }
}

// As a person does who reads why the server has stopped, until it is done.
void Simulation::ReplaceLater(ServerNumber number) {
  cluster_.world().After(absl::Seconds(6), [this, number] {
    if (cluster_.map().Find(number) == nullptr) {
      if (absl::IsDataLoss(cluster_.FailureOf(number))) {
        ++result_.refused_directories;
      }
      lost_ = 0;
      return;
    }
    cluster_.Change({.kind = MapChange::Kind::kReplace, .server = number})
        .IgnoreError();
    ReplaceLater(number);
  });
}

// As a person does who notices the wrong address.
void Simulation::RemoveUnreachableLater() {
  cluster_.world().After(absl::Seconds(15), [this] {
    for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
      if (!cluster_.IsUnreachable(number) || number == cluster_.restored())
        continue;
      cluster_.Kill(number, /*power_cut=*/false);
      if (cluster_.map().Find(number) == nullptr) continue;
      cluster_.Change({.kind = MapChange::Kind::kReplace, .server = number})
          .IgnoreError();
    }
    RemoveUnreachableLater();
  });
}

// A commit takes so little time that a kill seldom meets it. So the server
// pauses there, and is killed meanwhile.
void Simulation::KillNearCommit(ServerNumber number) {
  SimulatedServer& server = cluster_.server(number);
  const absl::Duration pause = absl::Seconds(1);
  if (random_.OneIn(2)) {
    server.PauseBeforeCommit(pause);
  } else {
    server.PauseAfterCommit(pause);
  }
  cluster_.world().After(pause, [this, number] {
    if (!calm_) KillForAWhile(number);
  });
}

void Simulation::KillForAWhile(ServerNumber number) {
  if (!cluster_.is_up(number) || cluster_.restored() != 0) return;
  ++result_.kills;
  const bool power_cut = random_.OneIn(2);
  if (power_cut) ++result_.power_cuts;
  cluster_.Kill(number, power_cut);
  World& world = cluster_.world();
  world.After(DrawOutage(absl::Milliseconds(1), absl::Seconds(3)),
              [this, number] { cluster_.Start(number); });
}

// From one other server or from all, in one direction or in both.
void Simulation::CutForAWhile(ServerNumber number, Time end) {
  const ServerNumber only = random_.OneIn(3) ? DrawServer() : 0;
  const uint64_t direction = random_.Uniform(4);  // 2 and 3: both.
  for (ServerNumber peer = 1; peer <= cluster_.size(); ++peer) {
    if (only != 0 && peer != only) continue;
    if (direction != 0) cluster_.Cut(number, peer, end);
    if (direction != 1) cluster_.Cut(peer, number, end);
    // Some networks say so.
    if (peer != number && random_.OneIn(4)) cluster_.BreakLink(number, peer);
  }
}

// It lasts long enough for other faults to meet the relays.
void Simulation::CutOneLink(ServerNumber number) {
  const ServerNumber peer = number % cluster_.size() + 1;
  if (peer == number) return;
  const Time end = cluster_.world().now() +
                   cluster_.world().Delay(absl::Seconds(2), absl::Seconds(8));
  cluster_.Cut(number, peer, end);
  cluster_.Cut(peer, number, end);
  if (random_.OneIn(2)) cluster_.BreakLink(number, peer);
}

void Simulation::PauseAgainAndAgain(ServerNumber number, int times) {
  if (calm_ || times == 0 || cluster_.restored() != 0) return;
  World& world = cluster_.world();
  const absl::Duration pause =
      world.Delay(absl::Milliseconds(200), absl::Seconds(1));
  cluster_.server(number).PauseUntil(world.now() + pause);
  world.After(2 * pause,
              [this, number, times] { PauseAgainAndAgain(number, times - 1); });
}

// As after SIGTERM, but the server may be killed before it has finished.
void Simulation::StopForAWhile(ServerNumber number) {
  if (!cluster_.is_up(number)) return;
  SimulatedServer& server = cluster_.server(number);
  server.Retire();
  World& world = cluster_.world();
  world.After(world.Delay({}, absl::Milliseconds(500)),
              [this, number, process = server.process()] {
                if (cluster_.server(number).process() != process) return;
                cluster_.Kill(number, /*power_cut=*/false);
                cluster_.Start(number);
              });
}

void Simulation::FillDiskUntil(ServerNumber number, Time end) {
  const SimulatedControl* const control = cluster_.control_of(number);
  if (control == nullptr || !control->is_ready()) return;
  cluster_.server(number).FillDisk();
  World& world = cluster_.world();
  world.After(end - world.now(),
              [this, number] { cluster_.server(number).FreeDisk(); });
}

// The disk of one server, or those of all, have a little space left or none.
void Simulation::BoundDisksUntil(ServerNumber number, Time end) {
  const bool bounds_all = random_.OneIn(3);
  World& world = cluster_.world();
  for (ServerNumber each = 1; each <= cluster_.size(); ++each) {
    if (each != number && !bounds_all) continue;
    SimulatedServer& server = cluster_.server(each);
    const SimulatedControl* const control = cluster_.control_of(each);
    if (control == nullptr || !control->is_ready()) continue;
    server.LetPutsWaitUntil(end);
    server.BoundDisk(random_.OneIn(2) ? 0 : random_.Uniform(30'000));
    world.After(5 * (end - world.now()), [&server] { server.FreeDisk(); });
  }
}

// Always the same server, so that the right clocks are a majority.
void Simulation::SetClockWrongUntil(Time end) {
  if (options_.values) return;
  const std::shared_ptr<SkewedClock> clock = cluster_.server(1).clock();
  clock->jump = absl::Hours(random_.OneIn(2) ? 1000 : -1000);
  World& world = cluster_.world();
  world.After(end - world.now(),
              [clock] { clock->jump = absl::ZeroDuration(); });
}

void Simulation::EndFaults() {
  calm_ = true;
  cluster_.network() = Network();
  cluster_.EndCuts();
  for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
    SimulatedServer& server = cluster_.server(number);
    server.PauseBeforeCommit(absl::ZeroDuration());
    server.PauseAfterCommit(absl::ZeroDuration());
    server.FreeDisk();
    server.LetPutsWaitUntil(Time());
    server.disk().fail_next_write = false;
    server.disk().reads_fail_until = absl::ZeroDuration();
    if (cluster_.map().Find(number) != nullptr) cluster_.Start(number);
  }
  // With voters that takes time, and AwaitOwners does it.
  while (!options_.voters && NeedsServer()) {
    const absl::Status status = cluster_.Join();
    if (!status.ok()) return cluster_.world().Fail(status.ToString());
  }
}

// Without a server for each copy, lost ones would stay lost.
bool Simulation::NeedsServer() const {
  return options_.changes && CountDataServers() < cluster_.map().copies;
}

// --- Clients -----------------------------------------------------------------

void Simulation::CallLater() {
  World& world = cluster_.world();
  world.After(world.Delay({}, between_calls_), [this] {
    if (calm_) return;
    const ServerNumber number = DrawServer();
    if (cluster_.is_up(number) &&
        (options_.faults || !MayBeGoneSoon(cluster_.server(number)))) {
      BeginCall(number);
    } else {
      CallLater();
    }
  });
}

void Simulation::BeginCall(ServerNumber number) {
  if (options_.database == Database::kEventual) {
    return version_clients_.Submit(
        number, [this, number,
                 begin = cluster_.world().now()](const absl::Status& status) {
          CheckTime(number, begin);
          Count(status);
          CallLater();
        });
  }
  if (options_.values) {
    const auto done = [this, number, begin = cluster_.world().now()](
                          const absl::Status& status, bool is_last) {
      CheckTime(number, begin);
      Count(status);
      if (is_last) CallLater();
    };
    if (!value_clients_.Submit(number, done)) CallLater();
    return;
  }
  using Kind = RecordedCall::Kind;
  constexpr Kind kKinds[] = {
      Kind::kGet,         Kind::kGet,          Kind::kGet,    Kind::kSet,
      Kind::kSetIfAbsent, Kind::kSetIfPresent, Kind::kDelete, Kind::kIncrement,
      Kind::kIncrement,   Kind::kSetIfEqual};
  const std::string key = DrawKey();
  RecordedCall call;
  call.kind = kKinds[random_.Uniform(std::size(kKinds))];
  if (options_.sweeps && random_.OneIn(4)) call.kind = Kind::kDelete;
  call.begin = NextTimestamp();
  call.argument = static_cast<int64_t>(1000 * call.begin);
  call.expected = last_seen_[key];
  cluster_.Submit(number, CallOf(call, key),
                  [this, number, begin = cluster_.world().now(), key,
                   call](const absl::StatusOr<Reply>& reply) {
                    CheckTime(number, begin);
                    EndCall(key, call, reply);
                    CallLater();
                  });
}

// A server that was not paused answers when the client's timeout ends, at the
// latest. It may have to end a turn first, or wait for its watchdog. A single
// server lets a put wait five seconds longer for disk space, and the timeout of
// a call behind it in its stream begins only then.
void Simulation::CheckTime(ServerNumber number, Time begin) {
  constexpr absl::Duration kTurn = absl::Milliseconds(5);
  const absl::Duration time = cluster_.world().now() - begin;
  SimulatedServer& server = cluster_.server(number);
  const absl::Duration watchdog = server.slow_disk().end >= begin
                                      ? SlownessCheck::kInterval
                                      : absl::ZeroDuration();
  const absl::Duration for_space =
      std::clamp(cluster_.last_wait_for_space() - begin, absl::ZeroDuration(),
                 timeout_ + absl::Seconds(5));
  if (time <= timeout_ + kTurn + watchdog + for_space ||
      server.stalled_until() >= begin)
    return;
  cluster_.world().Fail(absl::StrCat("server ", number, " took ",
                                     absl::FormatDuration(time),
                                     " to answer a call"));
}

std::string Simulation::DrawKey() {
  std::string& key = keys_[random_.Uniform(keys_.size())];
  const History& history = histories_[key];
  // Open calls may still join the history.
  if (history.unknown() + options_.clients > kMaxUnknown + 2 ||
      history.size() + options_.clients > kMaxCalls) {
    key += "'";
  }
  return key;
}

void Simulation::EndCall(const std::string& key, RecordedCall call,
                         const absl::StatusOr<Reply>& reply) {
  Count(reply.status());
  if (reply.ok()) {
    call.end = NextTimestamp();
    call.answer = AnswerOf(call.kind, *reply);
    if (call.kind == RecordedCall::Kind::kGet ||
        call.kind == RecordedCall::Kind::kIncrement) {
      last_seen_[key] = call.answer.value_or(0);
    }
    histories_[key].Add(call);
  } else if (absl::IsUnknown(reply.status()) &&
             call.kind != RecordedCall::Kind::kGet) {
    histories_[key].Add(call);  // A read without an answer says nothing.
  }
}

void Simulation::Count(const absl::Status& status) {
  // A server that is about to be gone sends its clients to the others.
  if (absl::IsUnavailable(status) &&
      absl::StrContains(status.message(), "is leaving the cluster"))
    return;
  if (!status.ok() && !options_.faults && !lasting_.has_value() &&
      options_.level >= kMinLevel) {
    cluster_.world().Fail(
        absl::StrCat("a call has failed without a fault: ", status.ToString()));
  }
  if (status.ok()) {
    ++result_.answered;
  } else if (absl::IsUnknown(status)) {
    ++result_.unknown;
  } else if (absl::IsUnavailable(status)) {
    ++result_.refused;  // It certainly did nothing.
  } else {
    cluster_.world().Fail(status.ToString());
  }
}

// --- The end -----------------------------------------------------------------

// Without a rule they may never come, and then only the history counts.
std::string Simulation::AwaitOwners() {
  const World& world = cluster_.world();
  const Time end =
      world.now() + (options_.left_out == Rule::kNone ? absl::Minutes(30)
                                                      : absl::Seconds(30));
  std::string foreign = cluster_.FindForeignRecord();
  while ((lost_ != 0 || NeedsServer() || !cluster_.has_settled() ||
          !foreign.empty()) &&
         world.error.empty()) {
    if (world.now() >= end) {
      return foreign.empty() ? "the copies never came to their owners: " +
                                   cluster_.FindOpenMove()
                             : foreign;
    }
    if (end - world.now() < absl::Minutes(1) && options_.voters)
      StopStrandedServers(cluster_);
    if (options_.voters && NeedsServer()) cluster_.Join().IgnoreError();
    cluster_.RunUntil(world.now() + absl::Seconds(10));
    foreign = cluster_.FindForeignRecord();
  }
  return "";
}

// The new level may want other voters.
std::string Simulation::AwaitLevel() {
  if (!upgrade_.has_value()) return "";
  const std::string error = upgrade_->Finish();
  return error.empty() ? AwaitOwners() : error;
}

std::string Simulation::FinishSpares() {
  if (!spares_.has_value()) return "";
  const std::string error = spares_->Finish();
  return error.empty() ? AwaitOwners() : error;
}

// Nothing that was missed may wait for the comparison of each hour.
std::string Simulation::AwaitEqualCopies() {
  const World& world = cluster_.world();
  const Time end =
      world.now() + absl::Minutes(options_.left_out == Rule::kNone ? 2 : 0);
  std::string unequal = cluster_.FindUnequalCopy();
  while (!unequal.empty() && world.error.empty() && world.now() < end) {
    cluster_.RunUntil(world.now() + absl::Seconds(10));
    unequal = cluster_.FindUnequalCopy();
  }
  return unequal;
}

std::string Simulation::FinishSweeps() {
  if (!sweeps_.has_value()) return "";
  std::string error = sweeps_->SweepAll();
  if (error.empty()) error = AwaitEqualCopies();
  sweeps_->ReadDeletedKeys();
  return error;
}

bool Simulation::CallAfterAll(ServerNumber number, RecordedCall::Kind kind,
                              const std::string& key) {
  const RecordedCall call = {.kind = kind, .begin = NextTimestamp()};
  const absl::StatusOr<Reply> reply =
      cluster_.CallAndWait(number, CallOf(call, key));
  EndCall(key, call, reply);
  return reply.ok();
}

std::string Simulation::CallEveryServer() {
  if (options_.database == Database::kEventual) {
    return version_clients_.ReadAll();
  }
  const auto silent = [](ServerNumber number, const std::string& key) {
    return absl::StrCat("after all faults have ended, server ", number,
                        " does not answer for ", key);
  };
  // Nothing that was written may be lost, of keys that rest for long neither.
  for (const auto& [key, history] : histories_) {
    const ServerNumber number = cluster_.NextUp(DrawServer());
    if (!CallAfterAll(number, RecordedCall::Kind::kGet, key)) {
      return silent(number, key);
    }
  }
  for (std::string& key : keys_) {
    for (ServerNumber number = 1; number <= cluster_.size(); ++number) {
      if (!cluster_.is_up(number)) continue;  // It is gone.
      if (histories_[key].size() + 2 > History::kMaxCalls) key += "'";
      if (!CallAfterAll(number, RecordedCall::Kind::kGet, key) ||
          !CallAfterAll(number, RecordedCall::Kind::kIncrement, key)) {
        return silent(number, key);
      }
    }
  }
  return value_clients_.ReadAll();
}

std::string Simulation::FindWrongHistory() const {
  if (sweeps_.has_value() && !sweeps_->back_from_the_dead().empty()) {
    return absl::StrCat(sweeps_->back_from_the_dead(),
                        " is back from the dead");
  }
  if (options_.database == Database::kEventual) {
    return version_clients_.FindError();
  }
  for (const auto& [key, history] : histories_) {
    if (history.IsLinearizable()) continue;
    return absl::StrCat("no order explains what clients saw of ", key, ":\n",
                        history.ToString());
  }
  return value_clients_.FindError();
}

}  // namespace lissom::cluster
