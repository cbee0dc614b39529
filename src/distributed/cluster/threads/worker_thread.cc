#include "src/distributed/cluster/threads/worker_thread.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/calls/eventual_rules.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/store/db_store.h"
#include "src/distributed/cluster/threads/copy_of.h"
#include "src/distributed/cluster/threads/timed_store.h"
#include "src/distributed/cluster/threads/worker_turn.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/background_thread.h"

namespace lissom::cluster {
namespace {

constexpr absl::Duration kRetryWait = absl::Seconds(1);

bool IsCallOrResult(const Body& body) {
  return std::holds_alternative<ClientCall>(body) ||
         std::holds_alternative<ClientAnswer>(body) ||
         std::holds_alternative<Refused>(body);
}

absl::Status NoWritesError(const absl::Status& cause) {
  return absl::UnavailableError(
      absl::StrCat("the server's database takes no writes: ", cause.message()));
}

absl::Status TooMuchToDoError() {
  return absl::UnavailableError("the server has too much to do");
}

}  // namespace

WorkerThread::WorkerThread(Parts parts, uint64_t seed)
    : parts_(std::move(parts)),
      seed_(seed),
      gauge_(parts_.meter == nullptr ? nullptr
                                     : &parts_.meter->GaugeOf(parts_.worker)),
      stopwatch_(parts_.health == nullptr ? unwatched_
                                          : parts_.health->NewStopwatch()),
      map_(parts_.map),
      thread_(StartBackgroundThread("lissom-worker", [this] { Run(); })) {}

WorkerThread::~WorkerThread() { Stop(); }

void WorkerThread::Stop() {
  {
    MutexLock lock(mu_);
    stopped_ = true;
    changed_.SignalAll();
  }
  if (thread_.joinable()) thread_.join();
}

void WorkerThread::Fail(const absl::Status& why) {
  {
    MutexLock lock(mu_);
    if (!stopped_) ending_ = CopyOf(why);
  }
  Stop();
}

void WorkerThread::Retire() {
  MutexLock lock(mu_);
  retires_ = true;
  changed_.Signal();
}

void WorkerThread::AwaitRetired(absl::Duration end) {
  const std::shared_ptr<Clock> clock = Clock::System();
  MutexLock lock(mu_);
  while (!has_retired_ && !stopped_ && failure_.ok() &&
         clock->Monotonic() < end) {
    retired_.WaitFor(mu_, end - clock->Monotonic());
  }
}

void WorkerThread::NoteRetired() {
  MutexLock lock(mu_);
  has_retired_ = batches_.empty() && ordered_.idle() && !inbox_.HasCalls();
  retired_.SignalAll();
}

void WorkerThread::Interrupt(const absl::Status& why) {
  MutexLock lock(mu_);
  if (!failure_.ok()) return;
  interruption_ = CopyForThread(why);
  changed_.Signal();
}

// The order of the inbox is kept, but its calls may overtake those that were
// begun: a caller that wants an order waits for each result.
void WorkerThread::RescueCalls() {
  const absl::Status wrote_nothing =
      NotWritten("the server's disk is too slow");
  const absl::Status unknown = MaybeWritten("the server's disk is too slow");
  const Time now = parts_.clock.Monotonic();
  std::vector<Item> rescued;
  {
    MutexLock lock(mu_);
    rescued = inbox_.TakeRescued(*parts_.bypass, now);
  }
  Inbox::Rescue(std::move(rescued), *parts_.bypass, now, wrote_nothing);
  clients_.EndOverdue(now, wrote_nothing, unknown);
  RescueOrderedCalls(wrote_nothing, unknown);
}

// Their results leave in order, so they can only end together.
void WorkerThread::RescueOrderedCalls(const absl::Status& wrote_nothing,
                                      const absl::Status& unknown) {
  MutexLock commit_lock(commit_mu_);
  std::vector<OrderedCalls::Batch> batches;
  {
    MutexLock lock(mu_);
    if (!commits_ || stopwatch_.Elapsed() < ordered_timeout_) return;
    batches.swap(batches_);
  }
  Quietly([&] { ordered_.Add(std::move(batches)); });
  ordered_.Fail(wrote_nothing, unknown);
}

// --- What comes in -----------------------------------------------------------

WorkerThread::Item WorkerThread::ItemOf(PartitionNumber partition, Call call,
                                        absl::Duration timeout, Done done) {
  return {.event = {.from = 0,
                    .message = {.partition = partition,
                                .call = {},
                                .body = ClientCall{.call = std::move(call),
                                                   .timeout = timeout}}},
          .done = std::move(done)};
}

absl::Status WorkerThread::Accept(Item* call) {
  Message& message = call->event.message;
  message.call.number = ++calls_;
  if (stopped_ || retires_) return CopyForThread(ending_);
  if (!failure_.ok() && !CanReadHere(message) &&
      !HasOtherCopy(message.partition)) {
    return NoWritesError(failure_);
  }
  return inbox_.Add(call, parts_.clock.Monotonic()) ? absl::OkStatus()
                                                    : TooMuchToDoError();
}

void WorkerThread::Submit(PartitionNumber partition, Call call,
                          absl::Duration timeout, Done done) {
  if (parts_.bypass != nullptr && parts_.bypass->Wants(call, partition)) {
    return parts_.bypass->Submit(partition, std::move(call), timeout, &done);
  }
  Item item = ItemOf(partition, std::move(call), timeout, std::move(done));
  absl::Status refusal;
  {
    MutexLock lock(mu_);
    refusal = Accept(&item);
  }
  refusal.ok() ? changed_.Signal() : item.done(std::move(refusal));
}

// Without a worker, calls that want an order are served like others. A server
// that is alone only reads then.
void WorkerThread::CallAll(std::vector<TaggedCall> calls,
                           const std::shared_ptr<ResultSink>& sink) {
  if (calls.empty() || (calls[0].alone && AcceptInOrder(&calls, sink))) return;
  std::vector<Item> items;
  items.reserve(calls.size());
  for (TaggedCall& tagged : calls) {
    const PartitionNumber partition =
        parts_.map->PartitionOf(tagged.call.slot());
    items.push_back(
        ItemOf(partition, std::move(tagged.call), tagged.timeout,
               [this, sink, tag = tagged.tag](absl::StatusOr<Reply> reply) {
                 TaggedResult result = {.tag = tag, .reply = std::move(reply)};
                 if (std::this_thread::get_id() == thread_id_.load()) {
                   return results_.Add(sink, std::move(result));
                 }
                 // A list in braces would copy the result, and so share its
                 // error between threads.
                 std::vector<TaggedResult> results;
                 results.push_back(std::move(result));
                 sink->Take(std::move(results));
               }));
  }
  if (parts_.bypass != nullptr && !calls[0].alone) {
    for (Item& item : items) {
      Message& message = item.event.message;
      ClientCall& request = std::get<ClientCall>(message.body);
      if (!parts_.bypass->Wants(request.call, message.partition)) continue;
      parts_.bypass->Submit(message.partition, std::move(request.call),
                            request.timeout, &item.done);
    }
  }
  std::vector<TaggedResult> refused;
  {
    MutexLock lock(mu_);
    for (size_t i = 0; i < items.size(); ++i) {
      if (items[i].done == nullptr) continue;
      // A worker has begun meanwhile. It must not run these out of order.
      const bool would_overtake =
          calls[i].alone && failure_.ok() && !stopped_ && !retires_;
      absl::Status refusal =
          would_overtake ? TooMuchToDoError() : Accept(&items[i]);
      if (!refusal.ok())
        refused.push_back({.tag = calls[i].tag, .reply = std::move(refusal)});
    }
  }
  changed_.Signal();
  if (!refused.empty()) sink->Take(std::move(refused));
}

bool WorkerThread::AcceptInOrder(std::vector<TaggedCall>* calls,
                                 const std::shared_ptr<ResultSink>& sink) {
  const Time now = parts_.clock.Monotonic();
  {
    MutexLock lock(mu_);
    if (stopped_ || retires_ || !failure_.ok()) return false;
    ordered_timeout_ = calls->back().timeout;
    batches_.push_back(
        {.calls = std::move(*calls), .sink = sink, .arrived = now});
  }
  changed_.Signal();
  return true;
}

void WorkerThread::Receive(ServerNumber from, uint64_t link,
                           std::vector<Message> messages) {
  {
    MutexLock lock(mu_);
    if (stopped_ || link < first_link_) return;
    for (Message& message : messages) {
      // Without a worker only calls and their results matter. No other server
      // may take a call before it is answered.
      if (!failure_.ok() && !IsCallOrResult(message.body)) continue;
      Item item = {.event = {.from = from, .message = std::move(message)},
                   .done = nullptr};
      const bool is_added = inbox_.Add(&item, parts_.clock.Monotonic());
      if (!is_added && parts_.meter != nullptr) parts_.meter->Doubt();
    }
  }
  changed_.Signal();
}

void WorkerThread::Adopt(std::shared_ptr<const Map> map) {
  MutexLock lock(mu_);
  map_ = std::move(map);
  map_is_new_ = true;
  changed_.Signal();
}

void WorkerThread::LoseLink(ServerNumber server) {
  MutexLock lock(mu_);
  inbox_.NewestLinks().Lose(server);
  changed_.Signal();
}

void WorkerThread::GainLink(ServerNumber server) {
  MutexLock lock(mu_);
  inbox_.NewestLinks().Gain(server);
  changed_.Signal();
}

// --- The thread --------------------------------------------------------------

void WorkerThread::Run() {
  thread_id_.store(std::this_thread::get_id());
  while (true) {
    const absl::Status status = Guarded([this] { return RunWorker(); });
    EndWorker(status);
    if (status.ok()) return;
    Quietly([&] {
      if (gauge_ != nullptr) gauge_->NoteFailure(IsDiskFull(status));
      parts_.log.Log(
          LogLevel::kError,
          absl::StrCat("a worker could not write and is restarting: ",
                       status.ToString()));
    });
    parts_.transport.Reconnect();
    if (!ForwardCalls(status)) return EndWorker(absl::OkStatus());
  }
}

absl::Status WorkerThread::RunWorker() {
  LISSOM_ASSIGN_OR_RETURN(const uint64_t start, parts_.numbers.Next());
  TimedStore store(parts_.db, parts_.sync, parts_.large_keys, stopwatch_);
  store.set_writer([this](const WriteBatch& batch, bool sync) {
    return space_.Write(batch, sync, put_timeout_);
  });
  Worker worker(
      store,
      {.self = parts_.self,
       .map = TakeMap(),
       .start = start,
       .has_links = had_worker_,
       .worker = parts_.worker,
       .workers = parts_.workers,
       .hash_seed = parts_.hash_seed,
       .next_number = [this] { return parts_.numbers.Next(); },
       .run_request = parts_.run_request,
       .on_leader = parts_.on_leader,
       .large_keys = parts_.large_keys,
       .has_space_for_copies = [this] { return space_.HasSpaceForCopies(); }},
      seed_ ^ start, parts_.ledger);
  had_worker_ = true;
  const auto send_early = [this](std::vector<Outgoing> answers) {
    Send(std::move(answers));
    results_.Deliver();
  };
  const TurnParts turn = {worker, store, ordered_, parts_.sync, send_early};
  for (std::optional<Work> work = std::exchange(left_, {}); work.has_value();
       work = TakeWork(worker.NextTimer())) {
    if (gauge_ != nullptr) worker.CheckReplicas(parts_.meter->doubts());
    if (work->new_map != nullptr) worker.Adopt(work->new_map);
    if (work->retires) worker.Retire();
    worker.waiting_puts().BeginTurn(space_.puts_wait());
    const Time now = parts_.clock.Monotonic();
    Output output;
    store.BeginTurn();
    SpaceGuard::FullDisks full = space_.FindFullDisks(parts_.self);
    worker.SetFullServers(std::move(full.servers), std::move(full.overdue));
    if (parts_.health == nullptr) {
      worker.SetWallClock(WallClockMs());
    } else {
      worker.SetWallClock(parts_.health->clock()->KnownMs(),
                          parts_.health->clock()->Doubt());
      worker.SetSlowServers(parts_.health->SlowServers());
    }
    RunUntilCommit(turn,
                   {now, work->events, work->links, work->new_map != nullptr},
                   &output);
    Send(std::move(output.requests));
    if (output.newer_map.has_value()) parts_.on_newer_map(*output.newer_map);
    LISSOM_RETURN_IF_ERROR(Commit(store, worker.waiting_puts()));
    store.EndTurn();
    ordered_.Deliver();
    Send(std::move(output.answers));
    results_.Deliver();
    LogUnreadable(output.unreadable);
    Report(std::move(output.caught_up));
    if (const uint64_t freed = store.TakeFreedBytes();
        freed != 0 && parts_.ledger != nullptr) {
      parts_.ledger->NoteFreed(freed);
    }
    if (output.has_retired) NoteRetired();
    if (gauge_ == nullptr) continue;
    gauge_->NoteCalls(ordered_.partitions());
    gauge_->NoteTurn(work->events, parts_.clock.Monotonic() - now,
                     worker.health(), output.conflicts);
  }
  MutexLock lock(mu_);
  return stopped_ ? absl::OkStatus() : std::move(interruption_);
}

absl::Status WorkerThread::Commit(Store& store, const WaitingPuts& puts) {
  constexpr absl::Duration kMinPutTimeout = absl::Milliseconds(1750);
  put_timeout_ =
      std::max({kMinPutTimeout, puts.timeout(), ordered_.put_timeout()});
  const auto set_commits = [this](bool commits) {
    MutexLock lock(commit_mu_);
    commits_ = commits;
  };
  set_commits(true);
  absl::Status status = Guarded([&] {
    if (!puts.idle()) space_.AwaitSpace(put_timeout_);
    return store.Commit();
  });
  set_commits(false);
  return status;
}

void WorkerThread::Report(CaughtUp caught_up) {
  if (caught_up.copies.empty() && caught_up.is_empty == is_empty_) return;
  const bool is_empty = caught_up.is_empty;
  parts_.on_caught_up(std::move(caught_up));
  is_empty_ = is_empty;
}

void WorkerThread::LogUnreadable(const absl::Status& why) {
  if (why.ok() || why.code() == logged_) return;  // Perhaps another record.
  logged_ = why.code();
  parts_.log.Log(LogLevel::kError,
                 absl::StrCat("other servers cannot get copies of all keys: ",
                              why.ToString()));
}

std::shared_ptr<const Map> WorkerThread::TakeMap() {
  MutexLock lock(mu_);
  map_is_new_ = false;
  return map_;
}

std::optional<WorkerThread::Work> WorkerThread::TakeWork(Time timer) {
  results_.Deliver();
  MutexLock lock(mu_);
  while (!stopped_ && !inbox_.has_events() && !inbox_.has_links() &&
         !map_is_new_ && worker_retires_ == retires_ && interruption_.ok() &&
         batches_.empty() && !ordered_.can_run()) {
    const absl::Duration left = timer - parts_.clock.Monotonic();
    if (left <= absl::ZeroDuration()) break;
    changed_.WaitFor(mu_, left);
  }
  if (stopped_ || !interruption_.ok()) return std::nullopt;
  ordered_.Add(std::exchange(batches_, {}));
  Work work;
  work.retires = worker_retires_ = retires_;
  if (std::exchange(map_is_new_, false)) work.new_map = map_;
  const bool is_disk_slow =
      parts_.health != nullptr && IsOfDisk(parts_.health->slowness());
  work.events =
      inbox_.TakeEvents(parts_.clock.Monotonic(), is_disk_slow, clients_);
  work.links = inbox_.TakeLinks();
  return work;
}

void WorkerThread::Send(std::vector<Outgoing> messages) {
  std::stable_sort(
      messages.begin(), messages.end(),
      [](const Outgoing& a, const Outgoing& b) { return a.to < b.to; });
  for (auto it = messages.begin(); it != messages.end();) {
    const ServerNumber to = it->to;
    std::vector<Message> together;
    for (; it != messages.end() && it->to == to; ++it) {
      together.push_back(std::move(it->message));
    }
    if (to != 0) {
      SendTo(to, std::move(together));
      continue;
    }
    for (Message& message : together) clients_.Answer(std::move(message));
  }
}

void WorkerThread::SendTo(ServerNumber server, std::vector<Message> messages) {
  std::vector<Event> if_unsent;
  for (const Message& message : messages) {
    std::optional<Event> event = Worker::EventOfUnsent(parts_.self, message);
    if (event.has_value()) if_unsent.push_back(*std::move(event));
  }
  if (parts_.transport.Send(server, std::move(messages))) return;
  MutexLock lock(mu_);
  for (Event& event : if_unsent) {
    Item item = {.event = std::move(event), .done = nullptr};
    // There are not more of them than calls.
    inbox_.AddAnyway(&item, parts_.clock.Monotonic());
  }
}

uint64_t WorkerThread::WallClockMs() const {
  return static_cast<uint64_t>(
      std::max<int64_t>(0, absl::ToUnixMillis(parts_.clock.Now())));
}

// This does not need memory, because a lack of memory may be the cause.
void WorkerThread::EndWorker(const absl::Status& cause) {
  absl::Status wrote_nothing;
  std::vector<OrderedCalls::Batch> batches;
  {
    MutexLock lock(mu_);
    failure_ = cause;
    interruption_ = absl::OkStatus();
    retired_.SignalAll();
    first_link_ = parts_.newest_link.load() + 1;
    wrote_nothing = ending_;
    inbox_.TakeAll(&taken_);
    batches.swap(batches_);
  }
  if (!cause.ok()) {
    wrote_nothing = Guarded([&] { return NoWritesError(cause); });
  }
  absl::Status unknown(absl::StatusCode::kUnknown, "");
  Quietly([&] {
    unknown = absl::UnknownError(
        "the server that had the call ended it before it was done");
  });
  for (const Item& item : taken_) {
    if (item.done != nullptr) item.Answer(CopyOf(wrote_nothing));
  }
  taken_.clear();
  clients_.EndAll(wrote_nothing, unknown);
  results_.Deliver();
  Quietly([&] { ordered_.Add(std::move(batches)); });
  ordered_.Fail(wrote_nothing, unknown);
  left_.events.clear();
}

// A server that has started with a full disk gets no number of its own, so
// the wall clock keeps its calls apart from those of its last start. If memory
// runs out, the calls in flight are lost.
bool WorkerThread::ForwardCalls(const absl::Status& cause) {
  std::optional<bool> goes_on;
  const absl::Status status = Guarded([&] {
    std::shared_ptr<const Map> map = TakeMap();
    if (map->servers.size() == 1) return absl::OkStatus();
    const absl::StatusOr<uint64_t> start = parts_.numbers.Next();
    const auto micros =
        static_cast<uint64_t>(absl::ToUnixMicros(parts_.clock.Now()));
    Forwarder forwarder(parts_.self, std::move(map),
                        start.ok() ? CallId{*start, 0}
                                   : CallId{parts_.numbers.Between(), micros});
    goes_on = RunForwarder(forwarder);
    return absl::OkStatus();
  });
  if (goes_on.has_value()) return *goes_on;
  if (!status.ok()) {
    EndWorker(cause);
    parts_.transport.Reconnect();
  }
  return AwaitDatabase(cause);
}

bool WorkerThread::RunForwarder(Forwarder& forwarder) {
  Time next_try = parts_.clock.Monotonic() + kRetryWait;
  while (!forwarder.done()) {
    std::optional<Work> work =
        TakeWork(std::min(forwarder.NextTimer(), next_try));
    if (!work.has_value()) return false;
    if (work->new_map != nullptr) forwarder.Adopt(work->new_map);
    left_.links.Add(work->links);
    ServeOwnReads(&work->events);
    const Time now = parts_.clock.Monotonic();
    Output output;
    forwarder.Step(now, work->events, work->links, &output);
    Send(std::move(output.requests));
    Send(std::move(output.answers));
    if (now < next_try) continue;
    const bool accepts = AcceptsWrites();
    if (accepts) forwarder.Close(parts_.clock.Monotonic());
    next_try = accepts ? absl::InfiniteDuration()
                       : parts_.clock.Monotonic() + kRetryWait;
  }
  left_.events = forwarder.CallsLeft(parts_.clock.Monotonic());
  MutexLock lock(mu_);
  failure_ = absl::OkStatus();
  return true;
}

void WorkerThread::ServeOwnReads(std::vector<Event>* events) {
  std::erase_if(*events, [this](const Event& event) {
    {
      MutexLock lock(mu_);
      if (event.from != 0 || !CanReadHere(event.message)) return false;
    }
    const Call& call = std::get<ClientCall>(event.message.body).call;
    clients_.Answer(
        {.call = event.message.call, .body = ClientAnswer{ReadHere(call)}});
    return true;
  });
}

bool WorkerThread::AcceptsWrites() {
  return Guarded([this] { return space_.WriteTrial(); }).ok();
}

bool WorkerThread::AwaitDatabase(const absl::Status& cause) {
  while (true) {
    const Time end = parts_.clock.Monotonic() + kRetryWait;
    while (parts_.clock.Monotonic() < end) {
      if (!TakeCalls(end)) return false;
      for (const Item& call : taken_) ServeWithoutWorker(call, cause);
      taken_.clear();
    }
    if (!AcceptsWrites()) continue;
    MutexLock lock(mu_);
    failure_ = absl::OkStatus();
    return true;
  }
}

bool WorkerThread::TakeCalls(Time end) {
  results_.Deliver();
  MutexLock lock(mu_);
  while (!stopped_ && !inbox_.has_events() && parts_.clock.Monotonic() < end) {
    changed_.WaitFor(mu_, end - parts_.clock.Monotonic());
  }
  if (stopped_) return false;
  inbox_.TakeAll(&taken_);
  return true;
}

void WorkerThread::ServeWithoutWorker(const Item& item,
                                      const absl::Status& cause) {
  const Event& event = item.event;
  if (item.done != nullptr) {
    const Call& call = std::get<ClientCall>(event.message.body).call;
    return item.Answer(Guarded([&]() -> absl::StatusOr<Reply> {
      {
        MutexLock lock(mu_);
        if (!CanReadHere(event.message)) return NoWritesError(cause);
      }
      return ReadHere(call);
    }));
  }
  if (!std::holds_alternative<ClientCall>(event.message.body)) return;
  Quietly([&] {
    parts_.transport.Send(event.from,
                          {Worker::RefusalWithoutWorker(event.message)});
  });
}

// With one copy, what the database has is what a majority holds (rule B3).
bool WorkerThread::CanReadHere(const Message& message) const {
  const Call& call = std::get<ClientCall>(message.body).call;
  const std::vector<Replica>& replicas =
      map_->partitions[message.partition].replicas();
  return (call.kind == Call::Kind::kGet || call.kind == Call::Kind::kRead) &&
         call.level.read <= 1 && replicas.size() == 1 &&
         replicas[0] == Replica{.server = parts_.self};
}

bool WorkerThread::HasOtherCopy(PartitionNumber partition) const {
  const std::vector<Replica>& replicas = map_->partitions[partition].replicas();
  return replicas.size() > 1 || replicas[0].server != parts_.self;
}

absl::StatusOr<Reply> WorkerThread::ReadHere(const Call& call) {
  LISSOM_RETURN_IF_ERROR(CheckForm(call, parts_.map->copies));
  DbStore store(parts_.db);
  if (call.database == Database::kEventual) {
    LISSOM_ASSIGN_OR_RETURN(const StoredVersions copy,
                            store.GetVersions(call.key));
    return ReplyToGet(call, copy.record, parts_.hash_seed);
  }
  LISSOM_ASSIGN_OR_RETURN(const StrongRecord record,
                          store.Get(call.key, call.database));
  KeyState key(ViewOf(record),
               {.now_ms = WallClockMs(), .seed = ++reads_here_});
  if (key.changed()) {
    return absl::UnavailableError(
        "the key has expired, and the server's database takes no writes");
  }
  return Apply(call, key, parts_.run_request);
}

}  // namespace lissom::cluster
