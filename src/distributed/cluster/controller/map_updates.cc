#include "src/distributed/cluster/controller/map_updates.h"

#include <algorithm>
#include <iterator>

#include "src/distributed/cluster/store/stored_map.h"
#include "src/distributed/cluster/threads/copy_of.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::cluster {

absl::Status MapUpdates::Begin(const MapKeeper::Options& options,
                               std::shared_ptr<const Map> map,
                               const std::optional<std::string>& vote,
                               Transport& transport) {
  transport_ = &transport;
  keeper_.emplace(options, std::move(map));
  if (!vote.has_value()) return absl::OkStatus();
  absl::Status status = keeper_->Load(*vote);
  if (!status.ok()) keeper_.reset();
  return status;
}

// --- From other threads ------------------------------------------------------

void MapUpdates::Add(Task task) {
  constexpr size_t kMaxWaiting = 1000;
  {
    MutexLock lock(mu_);
    if (!stopped_.ok() || tasks_.size() >= kMaxWaiting) return;
    tasks_.push_back(std::move(task));
  }
  parts_.wake();
}

void MapUpdates::Take(ServerNumber from, Body message) {
  Add([from, message = std::move(message)](MapKeeper& keeper, Time now,
                                           MapKeeper::Output* output) {
    keeper.Take(from, message, now, output);
  });
}

void MapUpdates::Learn(std::string map) {
  Add([map = std::move(map)](MapKeeper& keeper, Time,
                             MapKeeper::Output* output) {
    keeper.Learn(map, output);
  });
}

void MapUpdates::Hear(ServerNumber from, uint64_t version) {
  Add([from, version](MapKeeper& keeper, Time now, MapKeeper::Output* output) {
    keeper.Hear(from, version, now, output);
  });
}

// No report is dropped, because the workers send each only once.
void MapUpdates::NoteOwnCaughtUp(CaughtUp caught_up) {
  {
    MutexLock lock(mu_);
    if (!stopped_.ok()) return;
    caught_up_.push_back(std::move(caught_up));
    if (caught_up_.size() > 1) return;
  }
  parts_.wake();
}

void MapUpdates::Change(MapChange change, absl::Duration timeout, Done done) {
  absl::Status refusal = Guarded([&] {
    Changes wanted;
    wanted.push_back({.change = std::move(change),
                      .deadline = parts_.clock.Monotonic() + timeout});
    MutexLock lock(mu_);
    if (!stopped_.ok()) return CopyForThread(stopped_);
    wanted.back().done = std::move(done);  // Nothing can fail after this.
    changes_.splice(changes_.end(), wanted);
    return absl::OkStatus();
  });
  if (refusal.ok()) return parts_.wake();
  done(std::move(refusal));
}

void MapUpdates::Stop(const absl::Status& why) {
  Changes changes;
  {
    MutexLock lock(mu_);
    if (!stopped_.ok()) return;
    stopped_ = why;
    tasks_.clear();
    caught_up_.clear();
    changes.swap(changes_);
  }
  End(changes, why);
}

MapUpdates::Changes MapUpdates::Remove(
    absl::FunctionRef<bool(const Wanted&)> is_removed) {
  Changes removed;
  MutexLock lock(mu_);
  for (auto it = changes_.begin(); it != changes_.end();) {
    const auto next = std::next(it);
    if (is_removed(*it)) removed.splice(removed.end(), changes_, it);
    it = next;
  }
  return removed;
}

void MapUpdates::End(const Changes& changes, const absl::Status& result) {
  for (const Wanted& change : changes) {
    Quietly([&] { change.done(CopyOf(result)); });
  }
}

// --- The control thread ------------------------------------------------------

std::optional<MapUpdates::Task> MapUpdates::NextTask() {
  MutexLock lock(mu_);
  if (tasks_.empty()) return std::nullopt;
  Task task = std::move(tasks_.front());
  tasks_.pop_front();
  return task;
}

void MapUpdates::EndOverdue() {
  const Time now = parts_.clock.Monotonic();
  const Changes overdue =
      Remove([now](const Wanted& change) { return change.deadline <= now; });
  for (const Wanted& change : overdue) {
    if (change.request != 0) keeper_->Withdraw(change.request);
  }
  End(overdue, overdue_);
}

absl::Status MapUpdates::Run(
    const std::optional<std::vector<ServerNumber>>& down,
    const std::vector<ServerNumber>& unreachable) {
  LISSOM_RETURN_IF_ERROR(Finish());
  while (const std::optional<Task> task = NextTask()) {
    (*task)(*keeper_, parts_.clock.Monotonic(), &output_);
    LISSOM_RETURN_IF_ERROR(Finish());
  }
  LISSOM_RETURN_IF_ERROR(TakeCaughtUp());
  if (!down.has_value()) return absl::OkStatus();
  RequestChanges();
  keeper_->Tick(parts_.clock.Monotonic(), *down, &output_, unreachable);
  return Finish();
}

// Rule S4: after the report, other servers may delete their copies, so this
// copy must survive a power cut. The syncs are spaced out, because the calls of
// the server wait for each of them.
absl::Status MapUpdates::TakeCaughtUp() {
  constexpr absl::Duration kBetweenSyncs = absl::Milliseconds(250);
  const Time now = parts_.clock.Monotonic();
  size_t count = 0;
  {
    MutexLock lock(mu_);
    count = caught_up_.size();
  }
  if (count == 0 || now < next_caught_up_) return absl::OkStatus();
  if (!parts_.workers_sync) LISSOM_RETURN_IF_ERROR(parts_.db.SyncWal());
  next_caught_up_ = now + kBetweenSyncs;
  MutexLock lock(mu_);
  const auto end = caught_up_.begin() + static_cast<ptrdiff_t>(count);
  for (auto it = caught_up_.begin(); it != end; ++it)
    keeper_->NoteOwnCaughtUp(*it);
  caught_up_.erase(caught_up_.begin(), end);
  return absl::OkStatus();
}

void MapUpdates::RequestChanges() {
  MutexLock lock(mu_);
  for (Wanted& wanted : changes_) {
    if (wanted.request == 0) wanted.request = keeper_->Request(wanted.change);
  }
}

// After an error, all of `output_` is processed again, which is idempotent.
// Without memory a message is lost, as on a broken link, but an answer is never
// lost.
absl::Status MapUpdates::Finish() {
  if (output_.vote.has_value() || output_.map != nullptr) {
    LISSOM_RETURN_IF_ERROR(
        StorePlace(parts_.db, {.map = output_.map, .vote = output_.vote}));
  }
  if (output_.map != nullptr) parts_.adopt(output_.map);
  MapKeeper::Output output = std::exchange(output_, MapKeeper::Output());
  for (Outgoing& outgoing : output.messages) {
    Quietly(
        [&] { transport_->Send(outgoing.to, {std::move(outgoing.message)}); });
  }
  for (const MapKeeper::Answer& answer : output.answers) {
    End(Remove([&](const Wanted& change) {
          return change.request == answer.request;
        }),
        answer.result);
  }
  return absl::OkStatus();
}

absl::Duration MapUpdates::NextTimer() const {
  absl::Duration next =
      keeper_.has_value() ? keeper_->NextTimer() : absl::InfiniteDuration();
  MutexLock lock(mu_);
  if (!caught_up_.empty()) next = std::min(next, next_caught_up_);
  for (const Wanted& change : changes_) next = std::min(next, change.deadline);
  return next;
}

}  // namespace lissom::cluster
