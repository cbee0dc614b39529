#include "src/distributed/cluster/controller/sweeps.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/voters.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/threads/copy_of.h"
#include "util/error.h"
#include "util/guarded.h"

namespace lissom::cluster {
namespace {

// The old files take space as long as a part of a backup has links to them.
bool HasSpaceForRewrite(const NodeOptions& options) {
  constexpr int kMaxDiskPercent = 90;
  if (options.measure_disk == nullptr) return true;
  const DiskUse disk = options.measure_disk();
  return disk.data_percent <= std::max(0, kMaxDiskPercent - disk.disk_percent);
}

// Returns which share of the partitions of the server at `address` are `count`.
double ShareOfOwnPartitions(size_t count, const Map& map,
                            const std::string& address) {
  size_t own = 0;
  for (const Server& server : map.servers) {
    if (server.address != address) continue;
    for (const PartitionMap& partition : map.partitions) {
      if (partition.IsOwner(server.number)) ++own;
    }
  }
  return static_cast<double>(count) / static_cast<double>(std::max(own, count));
}

}  // namespace

// --- From other threads ------------------------------------------------------

void Sweeps::Request(absl::Duration timeout, Done done) {
  absl::Status refusal = Guarded([&] {
    Waiters waiter;
    waiter.push_back({.deadline = parts_.options.clock->Monotonic() + timeout});
    MutexLock lock(mu_);
    if (!stopped_.ok()) return CopyForThread(stopped_);
    waiter.back().done = std::move(done);  // Nothing can fail after this.
    waiters_.splice(waiters_.end(), waiter);
    return absl::OkStatus();
  });
  if (refusal.ok()) return parts_.wake();
  done(std::move(refusal));
}

void Sweeps::Take(ServerNumber from, Body message) {
  constexpr size_t kMaxInbox = 2 * kMaxServers;
  {
    MutexLock lock(mu_);
    if (inbox_.size() >= kMaxInbox) return;
    inbox_.emplace_back(from, std::move(message));
  }
  parts_.wake();
}

std::vector<ServerNumber> Sweeps::OverdueBlockers() const {
  MutexLock lock(mu_);
  return overdue_blockers_;
}

void Sweeps::Stop(const absl::Status& why) {
  {
    MutexLock lock(mu_);
    if (stopped_.ok()) stopped_ = why;
  }
  EndWaiters([](const Waiter&) { return true; }, why);
}

void Sweeps::EndWaiters(absl::FunctionRef<bool(const Waiter&)> is_ended,
                        const absl::Status& result) {
  Waiters ended;
  {
    MutexLock lock(mu_);
    for (auto it = waiters_.begin(); it != waiters_.end();) {
      const auto next = std::next(it);
      if (is_ended(*it)) ended.splice(ended.end(), waiters_, it);
      it = next;
    }
  }
  for (const Waiter& waiter : ended) {
    Quietly([&] { waiter.done(CopyOf(result)); });
  }
}

// --- The control thread ------------------------------------------------------

void Sweeps::EndOverdue() {
  const Time now = parts_.options.clock->Monotonic();
  EndWaiters([now](const Waiter& each) { return each.deadline <= now; },
             overdue_);
}

void Sweeps::Step(const View& view, ServerNumber self, Transport& transport) {
  constexpr absl::Duration kTimeToAgree = absl::Seconds(10);
  const auto send = [&](ServerNumber to, Body body) {
    if (to == self) return Take(self, std::move(body));
    Message message;
    message.body = std::move(body);
    transport.Send(to, {std::move(message)});
  };
  Compact(view.map);
  if (view.map.backup.empty()) CompactDeadBytes(view.now, /*at_once=*/false);
  std::vector<std::pair<ServerNumber, Body>> inbox;
  {
    MutexLock lock(mu_);
    inbox.swap(inbox_);
  }
  for (const auto& [from, body] : inbox) {
    if (const auto* report = std::get_if<SweepReport>(&body)) {
      coordinator_.Take(from, *report, view.now);
    } else if (const auto* poll = std::get_if<SweepPoll>(&body)) {
      send(from, Answer(view, self, *poll));
    }
  }
  BeginRun(view, self);
  SweepCoordinator::Output output = coordinator_.Step(view);
  if (output.result.has_value()) EndRun(*output.result, view.now);
  for (const ServerNumber server : output.polled) send(server, output.poll);
  if (output.change.has_value()) {
    // The coordinator sees the result in the map.
    parts_.updates.Change(*std::move(output.change), kTimeToAgree,
                          [](const absl::Status&) {});
  }
  FindBlockers(view, self);
}

void Sweeps::Compact(const Map& map) {
  if (parts_.compactor != nullptr && parts_.compactor->busy()) return;
  std::vector<RangeCompactor::Range> ranges;
  const std::vector<PartitionNumber> swept = parts_.ledger.TakeToCompact(map);
  ranges.reserve(2 * swept.size());
  for (const PartitionNumber partition : swept) {
    ranges.push_back({.begin = SlotPrefix(map.FirstSlotOf(partition)),
                      .end = SlotPrefix(map.FirstSlotOf(partition + 1))});
  }
  for (const PartitionNumber partition : swept) {
    ranges.push_back({.begin = ExpiryBound(map.FirstSlotOf(partition)),
                      .end = ExpiryBound(map.FirstSlotOf(partition + 1))});
  }
  if (ranges.empty() || parts_.compactor == nullptr) return;
  if (parts_.compactor->TakeFailure()) {
    dead_bytes_.NoteFailure(parts_.options.clock->Monotonic());
  }
  parts_.compactor->Start(std::move(ranges));
  dead_bytes_.Add(parts_.ledger.TakeFreedBytes());
  dead_bytes_.NoteSweep(
      ShareOfOwnPartitions(swept.size(), map, parts_.options.address));
}

void Sweeps::CompactDeadBytes(Time now, bool at_once) {
  RangeCompactor* const compactor = parts_.compactor;
  if (compactor == nullptr || compactor->busy()) return;
  if (compactor->TakeFailure()) dead_bytes_.NoteFailure(now);
  dead_bytes_.Add(parts_.ledger.TakeFreedBytes());
  const auto measure = [compactor] { return compactor->DatabaseBytes(); };
  if (at_once ? dead_bytes_.AreMany(measure)
              : dead_bytes_.IsDue(now, measure) &&
                    HasSpaceForRewrite(parts_.options)) {
    compactor->Start(
        {{.begin = SlotPrefix(0), .end = ExpiryBound(kHashSlotCount)}});
    dead_bytes_.NoteCompaction(now);
  }
}

// A compaction does not tell its progress, and may take hours.
SweepReport Sweeps::Answer(const View& view, ServerNumber self,
                           const SweepPoll& poll) {
  SweepReport report = parts_.ledger.Report(view.map, self, poll);
  // Whoever asks this server for a sweep expects the space back, also if it is
  // alone and so has no tombstones. The last batch has the last partition.
  const auto ends_requested_run = [&] {
    MutexLock lock(mu_);
    return std::ranges::any_of(waiters_, &Waiter::is_served) &&
           std::ranges::count(poll.partitions,
                              view.map.partitions.size() - 1) != 0;
  };
  if (!report.is_busy && poll.epoch > finished_epoch_ &&
      parts_.compactor != nullptr && !parts_.compactor->busy() &&
      view.map.backup.empty() && ends_requested_run()) {
    finished_epoch_ = poll.epoch;
    CompactDeadBytes(view.now, /*at_once=*/true);
  }
  if (parts_.compactor != nullptr && parts_.compactor->busy()) {
    report.is_busy = true;
    ++busy_polls_;
  }
  report.progress += busy_polls_;
  return report;
}

void Sweeps::BeginRun(const View& view, ServerNumber self) {
  const absl::Duration interval = parts_.options.sweep_interval;
  if (!std::exchange(has_begun_, true)) next_run_ = view.now + interval;
  if (coordinator_.running() || view.now < rests_until_) return;
  {
    MutexLock lock(mu_);
    for (Waiter& waiter : waiters_) waiter.is_served = true;
    if (!waiters_.empty()) {
      return coordinator_.Begin(SweepCoordinator::Scope::kAll);
    }
  }
  // The tombstones of small values are as large as those were.
  constexpr absl::Duration kIntervalWithoutSpace = absl::Seconds(15);
  if (view.lacks_space && interval != absl::InfiniteDuration())
    next_run_ = std::min(next_run_, view.now + kIntervalWithoutSpace);
  if (view.now < next_run_) return;
  next_run_ = view.now + interval;
  if (FindPlanner(view.map, view.down) == self) {
    coordinator_.Begin(SweepCoordinator::Scope::kDue);
  } else {
    coordinator_ = SweepCoordinator();  // It forgets its silent server.
  }
}

// Each new epoch puts anti-entropy off for a second, so runs must not follow
// each other without a pause.
void Sweeps::EndRun(const absl::StatusOr<uint64_t>& result, Time now) {
  constexpr absl::Duration kRest = absl::Seconds(2);
  rests_until_ = now + kRest;
  EndWaiters([](const Waiter& each) { return each.is_served; },
             result.status());
  if (result.ok() && *result == 0) return;
  parts_.options.log->Log(
      LogLevel::kInfo,
      result.ok() ? absl::StrCat("a sweep has removed ", *result,
                                 " tombstones from all copies together")
                  : absl::StrCat("a sweep has ended early: ",
                                 result.status().message()));
}

// With rare runs, a single failure would look as if it had lasted for a day.
void Sweeps::FindBlockers(const View& view, ServerNumber self) {
  constexpr absl::Duration kBetweenLooks = absl::Seconds(10);
  if (view.now < next_look_) return;
  next_look_ = view.now + kBetweenLooks;
  std::vector<ServerNumber> suspects = view.down;
  if (parts_.options.sweep_interval < SweepBlockers::kAlarmAfter) {
    const ServerSet reported = parts_.ledger.Blockers(view.map, self);
    suspects.insert(suspects.end(), reported.all().begin(),
                    reported.all().end());
    suspects.push_back(coordinator_.silent());
  }
  ServerSet blockers;
  for (const ServerNumber server : suspects) {
    if (view.map.Find(server) != nullptr) blockers.Insert(server);
  }
  std::vector<ServerNumber> overdue = blockers_.Update(blockers, view.now);
  MutexLock lock(mu_);
  overdue_blockers_ = std::move(overdue);
}

Time Sweeps::NextTimer() const {
  Time next = coordinator_.NextTimer();
  MutexLock lock(mu_);
  if (!coordinator_.running()) {
    next = waiters_.empty() ? std::max(next_run_, rests_until_) : rests_until_;
  }
  for (const Waiter& waiter : waiters_) next = std::min(next, waiter.deadline);
  return next;
}

}  // namespace lissom::cluster
