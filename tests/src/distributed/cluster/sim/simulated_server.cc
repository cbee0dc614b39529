#include "tests/src/distributed/cluster/sim/simulated_server.h"

#include <algorithm>
#include <cerrno>
#include <deque>
#include <optional>
#include <utility>
#include <variant>

#include "src/distributed/cluster/node/node_keys.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/cluster/threads/worker_turn.h"
#include "src/distributed/types/request.h"
#include "tests/support/test_env.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

constexpr uint64_t kLargeDiskBytes = uint64_t{1} << 40;

lissom::Options SmallDatabase(World& world, std::shared_ptr<FileSystem> files) {
  lissom::Options options;
  options.create_if_missing = true;
  options.file_system = std::move(files);
  options.executor = world.executor;
  options.clock = world.clock;
  options.info_log = std::make_shared<NullLogger>();
  options.random_seed = world.random.Next() | 1;
  options.write_buffer_size = size_t{64} << 10;
  options.block_cache_size = size_t{1} << 20;
  options.max_open_files = 64;
  return options;
}

// What a server acts under that does not keep rule S3 or S5: a replica that
// moves, or a lost one, counts with its next server alone.
std::shared_ptr<const Map> WithoutRule(std::shared_ptr<const Map> map,
                                       Rule rule) {
  if (rule != Rule::kS3 && rule != Rule::kS5) return map;
  Map wrong = *map;
  for (PartitionMap& partition : wrong.partitions) {
    std::vector<Replica> replicas = partition.replicas();
    std::vector<ServerNumber> learners = partition.learners();
    for (Replica& replica : replicas) {
      const bool is_lost = replica.server == 0;
      if (replica.next == 0 || is_lost != (rule == Rule::kS5)) continue;
      if (!is_lost) learners.push_back(replica.server);
      replica.server = std::exchange(replica.next, 0);
    }
    partition = PartitionMap(partition.epoch(), std::move(replicas),
                             std::move(learners));
  }
  return std::make_shared<const Map>(std::move(wrong));
}

}  // namespace

// The connections of the clients whose calls keep their order. There are few,
// so that calls often wait behind others.
class SimulatedServer::Streams final : public ResultSink {
 public:
  explicit Streams(SimulatedServer& server) : server_(server) {}

  CallTag Begin(CallId id, const Call& call) {
    constexpr uint64_t kStreams = 3;
    const uint64_t stream = server_.world_.random.Uniform(kStreams);
    const bool is_put = !call.only_reads() && call.kind != Call::Kind::kDelete;
    open_[stream].push_back({.id = id, .is_put = is_put});
    return {.stream = stream, .number = id.number};
  }

  // A put that runs while space is short gets a longer timeout. If it is still
  // open in the next turn, it holds up its stream.
  void BeginTurn(bool lacks_space) {
    for (auto& [stream, open] : open_) {
      const bool waits = !open.empty() && open.front().may_wait;
      for (OpenCall& call : open) {
        if (waits) server_.options_.on_wait_for_space(call.id);
        call.may_wait = call.is_put && lacks_space;
      }
      if (waits) open.front().may_wait = true;
    }
  }

  void Take(std::vector<TaggedResult> results) override {
    for (TaggedResult& result : results) {
      std::deque<OpenCall>& open = open_[result.tag.stream];
      if (open.empty() || open.front().id.number != result.tag.number) {
        return server_.world_.Fail("a call has overtaken one of its stream");
      }
      const CallId call = open.front().id;
      open.pop_front();
      server_.AnswerClient(call, std::move(result.reply));
    }
  }

 private:
  struct OpenCall {
    CallId id;
    bool is_put = false;
    bool may_wait = false;  // For disk space.
  };

  SimulatedServer& server_;
  std::map<uint64_t, std::deque<OpenCall>> open_;  // By stream.
};

SimulatedServer::SimulatedServer(World& world, Options options, Send send)
    : world_(world),
      options_(std::move(options)),
      send_(std::move(send)),
      files_(std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false})) {}

SimulatedServer::~SimulatedServer() {
  if (is_up()) Kill(/*power_cut=*/false);
}

absl::Status SimulatedServer::Start(absl::Duration wall_clock,
                                    const Map& given) {
  absl::Status status = OpenAll(wall_clock, given);
  if (!status.ok()) Kill(/*power_cut=*/false);
  return status;
}

absl::Status SimulatedServer::OpenAll(absl::Duration wall_clock,
                                      const Map& given) {
  bounded_files_ = std::make_shared<SmallDisk>(kLargeDiskBytes, files_);
  faulty_files_ = std::make_shared<FaultInjectionFileSystem>(bounded_files_);
  had_full_disk_ = false;
  clock_->skew =
      absl::Milliseconds(absl::ToInt64Seconds(wall_clock) % kMaxClockErrorMs);
  health_ = nullptr;
  meter_ = nullptr;
  space_ = nullptr;
  LISSOM_ASSIGN_OR_RETURN(
      db_, DB::Open(SmallDatabase(world_, faulty_files_), "/db"));
  LISSOM_RETURN_IF_ERROR(FaultyStore(*db_, world_, disk_).ReplayLog());
  LISSOM_ASSIGN_OR_RETURN(
      numbers_,
      Numbers::Open(
          *db_, static_cast<uint64_t>(absl::ToInt64Microseconds(wall_clock))));
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace stored, ReadPlace(*db_));
  map_ = stored.map;
  if (map_ == nullptr) {
    map_ = std::make_shared<const Map>(given);
    LISSOM_RETURN_IF_ERROR(StorePlace(*db_, {.map = map_}));
  }
  if (max_space_bytes_ != 0) LimitSpace(max_space_bytes_);
  swept_before_ = CountSwept();
  ledger_ = std::make_shared<SweepLedger>();
  ++process_;
  paused_until_ = absl::ZeroDuration();
  pause_before_commit_ = absl::ZeroDuration();
  pause_after_commit_ = absl::ZeroDuration();
  disk_ = {};
  workers_.resize(options_.workers);
  return options_.has_control ? absl::OkStatus() : BeginWorkers();
}

absl::Status SimulatedServer::BeginWorkers() {
  for (size_t index = 0; index < workers_.size(); ++index) {
    // Without a control part the servers of a new cluster begin with links.
    const bool has_links = process_ == 1 && !options_.has_control;
    LISSOM_RETURN_IF_ERROR(BeginWorker(index, has_links));
  }
  return absl::OkStatus();
}

void SimulatedServer::Adopt(std::shared_ptr<const Map> map) {
  if (map->version <= map_->version) return;
  if (!options_.has_control && options_.left_out != Rule::kS1) {
    const absl::Status status = StorePlace(*db_, {.map = map});
    if (!status.ok()) return world_.Fail(status.ToString());
  }
  map_ = std::move(map);
  for (size_t index = 0; index < workers_.size(); ++index) {
    if (workers_[index].forwarder != nullptr)
      workers_[index].forwarder->Adopt(map_);
    if (workers_[index].worker == nullptr) continue;
    workers_[index].worker->Adopt(WithoutRule(map_, options_.left_out));
    workers_[index].has_map = true;
    WakeAt(index, world_.now());
  }
}

absl::Status SimulatedServer::BeginWorker(size_t index, bool has_links) {
  WorkerOfServer& worker = workers_[index];
  LISSOM_ASSIGN_OR_RETURN(worker.start, numbers_->Next());
  if (meter_ != nullptr) meter_->GaugeOf(index);
  worker.store = std::make_unique<FaultyStore>(*db_, world_, disk_);
  if (space_ != nullptr)
    worker.store->set_writer(
        [space = space_](const WriteBatch& batch, bool sync) {
          return space->Write(batch, sync);
        });
  worker.worker = std::make_unique<Worker>(
      *worker.store,
      WorkerOptions{.self = options_.number,
                    .map = WithoutRule(map_, options_.left_out),
                    .start = worker.start,
                    .has_links = has_links,
                    .worker = index,
                    .workers = workers_.size(),
                    .hash_seed = options_.hash_seed,
                    .next_number = [this] { return numbers_->Next(); },
                    .left_out = options_.left_out,
                    .run_request = commands::RunRequest},
      world_.random.Next(), ledger_);
  worker.first_map = map_;
  worker.ordered = std::make_unique<OrderedCalls>(*map_, *world_.clock);
  worker.streams = std::make_shared<Streams>(*this);
  WakeAt(index, world_.now());
  return absl::OkStatus();
}

void SimulatedServer::EndWorker(size_t index) {
  const WorkerOfServer worker = std::exchange(workers_[index], {});
  workers_[index].links = worker.links;
  for (const auto& [call, deadline] : worker.clients) {
    AnswerClient(call, absl::UnknownError("the disk has failed"));
  }
  worker.ordered->Fail(absl::UnavailableError("the disk has failed"),
                       absl::UnknownError("the disk has failed"));
  options_.on_reconnect();
  if (meter_ != nullptr) meter_->GaugeOf(index).NoteFailure(had_full_disk_);
  if (had_full_disk_) return BeginForwarder(index);
  After(world_.Delay({}, absl::Seconds(1)), [this, index] {
    const absl::Status status = BeginWorker(index, /*has_links=*/true);
    if (!status.ok()) world_.Fail(status.ToString());
  });
}

void SimulatedServer::SetHealth(HealthChecks& health) {
  health_ = &health;
  stopwatches_.resize(workers_.size());
  for (Stopwatch*& each : stopwatches_) each = &health.NewStopwatch();
}

void SimulatedServer::FillDisk() {
  had_full_disk_ = true;
  faulty_files_->Arm({.op = FileOp::kAppend,
                      .kind = IoContext::Kind::kWal,
                      .sticky = true,
                      .error_number = ENOSPC});
}

void SimulatedServer::BoundDisk(uint64_t free_bytes) {
  had_full_disk_ = true;
  bounded_files_->set_capacity(bounded_files_->used() + free_bytes);
}

void SimulatedServer::LimitSpace(uint64_t bytes) {
  max_space_bytes_ = bytes;
  const absl::Status status =
      db_->SetOptions({{"max_space_bytes", std::to_string(bytes)}});
  if (!status.ok()) world_.Fail(status.ToString());
}

void SimulatedServer::FreeDisk() {
  if (!is_up()) return;
  faulty_files_->DisarmAll();
  bounded_files_->set_capacity(kLargeDiskBytes);
}

// The health of a worker is not known before its turn has ended.
void SimulatedServer::AddBusyTime(absl::Duration time) {
  for (size_t index = 0; index < workers_.size(); ++index) {
    const WorkerOfServer& worker = workers_[index];
    if (meter_ == nullptr || worker.worker == nullptr || worker.in_turn)
      continue;
    meter_->GaugeOf(index).NoteTurn({}, time, worker.worker->health(), 0);
  }
}

void SimulatedServer::InterruptWorkers() {
  for (size_t index = 0; index < workers_.size(); ++index) {
    if (workers_[index].worker == nullptr) continue;
    workers_[index].is_interrupted = true;
    workers_[index].needs_turn = true;
    WakeAt(index, world_.now());
  }
}

void SimulatedServer::BeginForwarder(size_t index) {
  const absl::StatusOr<uint64_t> start = numbers_->Next();
  if (!start.ok()) return world_.Fail(start.status().ToString());
  workers_[index].start = *start;
  workers_[index].forwarder = std::make_unique<Forwarder>(
      options_.number, map_, CallId{.start = *start});
  AwaitSpace(index);
}

void SimulatedServer::AwaitSpace(size_t index) {
  After(absl::Seconds(1), [this, index] {
    if (!space_->WriteTrial().ok()) return AwaitSpace(index);
    workers_[index].forwarder->Close(world_.now());
    WakeAt(index, world_.now());
  });
}

void SimulatedServer::ForwardTurn(size_t index) {
  WorkerOfServer& worker = workers_[index];
  worker.forwarder_links.Add(worker.links);
  Output output;
  worker.forwarder->Step(world_.now(), TakeInbox(index),
                         std::exchange(worker.links, {}), &output);
  SendRequests(index, output);
  SendAnswers(index, std::move(output.answers));
  if (!worker.forwarder->done()) {
    return WakeAt(index, !worker.inbox.has_events()
                             ? worker.forwarder->NextTimer()
                             : world_.now());
  }
  for (Event& call : worker.forwarder->CallsLeft(world_.now())) {
    AddToInbox(index, std::move(call));
  }
  worker.links = std::exchange(worker.forwarder_links, {});
  worker.forwarder.reset();
  const absl::Status status = BeginWorker(index, /*has_links=*/true);
  if (!status.ok()) world_.Fail(status.ToString());
}

void SimulatedServer::SendRequests(size_t index, Output& output) {
  for (Outgoing& request : output.requests) {
    if (send_(std::move(request))) continue;
    // NOLINTNEXTLINE(bugprone-use-after-move): an unsent message is unchanged.
    const Message& unsent = request.message;
    std::optional<Event> event = Worker::EventOfUnsent(options_.number, unsent);
    if (event.has_value()) AddToInbox(index, *std::move(event));
  }
}

void SimulatedServer::SendAnswers(size_t index, std::vector<Outgoing> answers) {
  for (Outgoing& answer : answers) {
    if (answer.to == 0) {
      if (workers_[index].rescued.erase(answer.message.call) != 0) continue;
      workers_[index].clients.erase(answer.message.call);
    }
    send_(std::move(answer));
  }
}

void SimulatedServer::AnswerClient(CallId call, absl::StatusOr<Reply> reply) {
  send_({.to = 0,
         .message = {.call = call, .body = ClientAnswer{std::move(reply)}}});
}

void SimulatedServer::AddToInbox(size_t index, Event event) {
  WorkerOfServer& worker = workers_[index];
  Inbox::Item item = {.event = std::move(event), .done = nullptr};
  Message& message = item.event.message;
  const auto client = worker.clients.find(message.call);
  if (item.event.from == 0 && client != worker.clients.end()) {
    std::get<ClientCall>(message.body).timeout = client->second - world_.now();
    item.done = [this, call = message.call](absl::StatusOr<Reply> reply) {
      AnswerClient(call, std::move(reply));
    };
  }
  worker.inbox.AddAnyway(&item, world_.now());
}

// A client has been waiting since its call arrived.
std::vector<Event> SimulatedServer::TakeInbox(size_t index) {
  std::vector<Event> events;
  if (!workers_[index].inbox.has_events()) return events;
  std::deque<Inbox::Item> items;
  workers_[index].inbox.TakeAll(&items);
  for (Inbox::Item& item : items) {
    if (item.done != nullptr) {
      std::get<ClientCall>(item.event.message.body).timeout -=
          world_.now() - item.arrived;
    }
    events.push_back(std::move(item.event));
  }
  return events;
}

// Calls that keep their order have no timeout while they wait.
Time SimulatedServer::stalled_until() const {
  const bool rescues = options_.has_control && !options_.orders_calls;
  return std::max({paused_until_, hangs_until_,
                   rescues ? unnoticed_until_ : slow_disk_.end});
}

void SimulatedServer::RescueCalls(Bypass& bypass) {
  const Time now = world_.now();
  if (!IsOfDisk(health_->slowness())) {
    if (now < slow_disk_.end) unnoticed_until_ = now + SlownessCheck::kInterval;
    return;
  }
  for (size_t index = 0; index < workers_.size(); ++index) {
    WorkerOfServer& worker = workers_[index];
    std::vector<Inbox::Item> waiting = worker.inbox.TakeRescued(bypass, now);
    for (const Inbox::Item& item : waiting) {
      worker.clients.erase(item.event.message.call);
    }
    Inbox::Rescue(std::move(waiting), bypass, now,
                  absl::UnavailableError("the disk is too slow"));
    // Unlike OpenCalls, this ends calls in the order of their numbers.
    std::vector<CallId> overdue;
    for (const auto& [call, deadline] : worker.clients) {
      if (deadline <= now) overdue.push_back(call);
    }
    for (const CallId& call : overdue) {
      worker.clients.erase(call);
      worker.rescued.insert(call);
      AnswerClient(call, absl::UnknownError("the disk is too slow"));
    }
  }
}

uint64_t SimulatedServer::StartOf(PartitionNumber partition) const {
  return is_up() ? workers_[partition % workers_.size()].start : 0;
}

Store::Changes SimulatedServer::Records() const {
  Store::Changes records;
  const std::unique_ptr<Iterator> it = db_->NewIterator();
  for (it->Seek(SlotPrefix(0)); it->Valid() && SlotOfRecord(it->key());
       it->Next()) {
    records.emplace(it->key(), it->value());
  }
  if (!it->status().ok()) world_.Fail(it->status().ToString());
  return records;
}

std::optional<uint64_t> SimulatedServer::HashOf(HashSlot slot) const {
  const WorkerOfServer& worker =
      workers_[map_->PartitionOf(slot) % workers_.size()];
  return worker.store == nullptr ? std::nullopt
                                 : worker.store->hashes().Of(slot);
}

void SimulatedServer::Retire() {
  for (size_t index = 0; index < workers_.size(); ++index) {
    if (workers_[index].worker == nullptr) continue;
    workers_[index].worker->Retire();
    workers_[index].needs_turn = true;
    WakeAt(index, world_.now());
  }
}

bool SimulatedServer::has_retired() const {
  return std::all_of(
      workers_.begin(), workers_.end(),
      [](const WorkerOfServer& each) { return each.has_retired; });
}

void SimulatedServer::Kill(bool power_cut) {
  // The image comes first: the database writes when it is destroyed.
  std::shared_ptr<MemoryFileSystem> image =
      power_cut ? files_->CrashImageNow(CrashPolicy::Torn(world_.random.Next()))
                : files_->Clone();
  if (power_cut && world_.random.OneIn(2)) disk_.left_in_log.clear();
  workers_.clear();
  numbers_.reset();
  db_.reset();
  files_ = std::move(image);
}

void SimulatedServer::ReplaceFiles(std::shared_ptr<MemoryFileSystem> files) {
  files_ = std::move(files);
  disk_.left_in_log.clear();
}

void SimulatedServer::Receive(Event event) {
  const Message& message = event.message;
  const size_t index = message.partition % workers_.size();
  WorkerOfServer& worker = workers_[index];
  if (event.from == 0) {
    if (worker.worker == nullptr && worker.forwarder == nullptr) {
      return AnswerClient(message.call,
                          absl::UnavailableError("there is no worker"));
    }
    // A real server makes usual calls meanwhile, too.
    if (options_.orders_calls && worker.worker != nullptr &&
        map_->CountServers() == 1 && !world_.random.OneIn(4)) {
      return ReceiveInOrder(std::move(event.message));
    }
    worker.clients[message.call] =
        world_.now() + std::get<ClientCall>(message.body).timeout;
  }
  AddToInbox(index, std::move(event));
  WakeAt(index, world_.now());
}

void SimulatedServer::ReceiveInOrder(Message message) {
  const WorkerOfServer& worker = workers_[0];
  ClientCall& request = std::get<ClientCall>(message.body);
  const CallTag tag = worker.streams->Begin(message.call, request.call);
  const TaggedCall tagged = {.tag = tag,
                             .call = std::move(request.call),
                             .timeout = request.timeout,
                             .alone = true};
  worker.ordered->Add(
      {{.calls = {tagged}, .sink = worker.streams, .arrived = world_.now()}});
  WakeAt(0, world_.now());
}

void SimulatedServer::LoseLink(ServerNumber server) {
  ChangeLinks([server](LinkChanges& links) { links.Lose(server); });
}

void SimulatedServer::GainLink(ServerNumber server) {
  ChangeLinks([server](LinkChanges& links) { links.Gain(server); });
}

template <typename Change>
void SimulatedServer::ChangeLinks(Change change) {
  if (!is_up()) return;
  for (size_t index = 0; index < workers_.size(); ++index) {
    change(workers_[index].links);
    if (workers_[index].start != 0) WakeAt(index, world_.now());
  }
}

void SimulatedServer::WakeAt(size_t index, Time when) {
  WorkerOfServer& worker = workers_[index];
  when = std::max(when, worker.hangs_until);
  if (worker.in_turn || when >= worker.next_wake) return;
  worker.next_wake = when;
  // Most turns end with the same next timer as the turn before.
  if (when == worker.spare_wake) return;
  const Time now = world_.now();
  if (when > now) worker.spare_wake = when;
  After(std::max(when, now) - now, [this, index, when] {
    WorkerOfServer& woken = workers_[index];
    if (woken.spare_wake == when) woken.spare_wake = absl::InfiniteDuration();
    if (woken.next_wake == when) BeginTurn(index);
  });
}

void SimulatedServer::BeginTurn(size_t index) {
  WorkerOfServer& worker = workers_[index];
  worker.next_wake = absl::InfiniteDuration();
  if (worker.is_interrupted) return EndWorker(index);
  if (worker.forwarder != nullptr) return ForwardTurn(index);
  worker.in_turn = true;
  bool lacks_space = world_.now() < puts_wait_until_;
  worker.worker->waiting_puts().BeginTurn(lacks_space);
  if (health_ == nullptr) {
    worker.worker->SetWallClock(wall_ms());
  } else {
    worker.worker->SetWallClock(health_->clock()->KnownMs(),
                                health_->clock()->Doubt());
    worker.worker->SetSlowServers(health_->SlowServers());
    // Compactions take no time here, so half of the servers pretend.
    const ServerSet full = space_->FullServers(options_.number);
    const bool compacts =
        puts_wait_until_ != Time() && options_.number % 2 == 0;
    worker.worker->SetFullServers(full, compacts ? full : ServerSet());
    if (compacts && !full.empty()) lacks_space = true;
    stopwatches_[index]->Start();
  }
  worker.streams->BeginTurn(lacks_space);
  if (meter_ != nullptr) worker.worker->CheckReplicas(meter_->doubts());
  worker.needs_turn = false;
  const auto send_early = [this, index](std::vector<Outgoing> answers) {
    for (const Outgoing& answer : answers) {
      if (answer.to == 0) ++world_.paths.before_sync;
    }
    SendAnswers(index, std::move(answers));
  };
  // A client that gets an early answer may call again at once.
  std::vector<Event> events = TakeInbox(index);
  Output& output = worker.output;
  RunUntilCommit({.worker = *worker.worker,
                  .store = *worker.store,
                  .ordered = *worker.ordered,
                  .sync = true,
                  .send_early = send_early},
                 {.now = world_.now(),
                  .events = events,
                  .links = std::exchange(worker.links, {}),
                  .has_new_map = std::exchange(worker.has_map, false)},
                 &output);
  world_.paths.ordered += worker.ordered->partitions().size();
  world_.paths.alone += worker.ordered->alone_count();
  if (options_.answers_early) {
    worker.ordered->Deliver();
    SendAnswers(index, std::exchange(output.answers, {}));
  }
  SendRequests(index, output);
  if (output.newer_map.has_value()) options_.on_newer_map(*output.newer_map);
  const absl::Duration slowdown = worker.store->has_changes()
                                      ? slow_disk_.At(world_.now())
                                      : absl::ZeroDuration();
  After(slowdown + world_.Delay(options_.sync_time / 4, options_.sync_time),
        [this, index] { Commit(index); });
}

void SimulatedServer::Commit(size_t index) {
  const absl::Duration before =
      std::exchange(pause_before_commit_, absl::ZeroDuration());
  if (before > absl::ZeroDuration()) {
    PauseUntil(world_.now() + before);
    return After({}, [this, index] { Commit(index); });
  }
  const absl::Status status = workers_[index].store->Commit();
  if (health_ != nullptr) stopwatches_[index]->Stop();
  if (absl::IsAborted(status) || (!status.ok() && had_full_disk_)) {
    return EndWorker(index);
  }
  if (!status.ok()) return world_.Fail(status.ToString());
  while (world_.executor->RunOne()) {
  }
  if (pause_after_commit_ == absl::ZeroDuration()) return EndTurn(index);
  PauseUntil(world_.now() +
             std::exchange(pause_after_commit_, absl::ZeroDuration()));
  After({}, [this, index] { EndTurn(index); });
}

void SimulatedServer::EndTurn(size_t index) {
  WorkerOfServer& worker = workers_[index];
  Output output = std::exchange(worker.output, {});
  worker.ordered->Deliver();
  SendAnswers(index, std::move(output.answers));
  if (meter_ != nullptr) {
    meter_->GaugeOf(index).NoteTurn({}, options_.sync_time / 2,
                                    worker.worker->health(), output.conflicts);
  }
  worker.has_retired = output.has_retired;
  worker.is_empty = output.caught_up.is_empty;
  CaughtUp caught_up = output.caught_up;
  caught_up.is_empty =
      std::all_of(workers_.begin(), workers_.end(),
                  [](const WorkerOfServer& each) { return each.is_empty; });
  if (caught_up != CaughtUp()) options_.on_caught_up(caught_up);
  worker.in_turn = false;
  const bool idle = !worker.inbox.has_events() && worker.links.empty() &&
                    !worker.has_map && !worker.needs_turn &&
                    !worker.ordered->can_run();
  WakeAt(index, idle ? worker.worker->NextTimer() : world_.now());
}

}  // namespace lissom::cluster
