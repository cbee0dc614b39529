#include "src/distributed/cluster/sweep/sweep_coordinator.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/plan.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

absl::Status PreventedBy(ServerNumber server, const std::string& why) {
  return absl::UnavailableError(
      absl::StrCat("server ", server, " prevents the sweep: ", why));
}

absl::Status ErrorOfObstacle(SweepObstacle obstacle, ServerNumber server) {
  switch (obstacle) {
    case SweepObstacle::kSilent:
      return PreventedBy(server, "it does not answer");
    case SweepObstacle::kForeignRecords:
      return PreventedBy(server,
                         "it has records that it has yet to pass on to their "
                         "owners");
    case SweepObstacle::kRestarted:
      return PreventedBy(server, "it has restarted meanwhile");
    case SweepObstacle::kUnreadable:
      return PreventedBy(server, "it cannot read some of its records");
    case SweepObstacle::kOverloaded:
      return PreventedBy(server, "too many of its keys change meanwhile");
    case SweepObstacle::kNone:
    case SweepObstacle::kMapChanged:
      break;
  }
  return absl::UnavailableError("the map has changed during the sweep");
}

// Moves come first: a new epoch would make their transfers begin again.
absl::Status CheckClusterForSweep(const SweepCoordinator::View& view) {
  LISSOM_RETURN_IF_ERROR(CheckMaySweep(view.map));
  if (!view.refused_writes.empty()) {
    return absl::UnavailableError("there is no sweep while " +
                                  view.refused_writes);
  }
  if (!view.down.empty()) {
    return PreventedBy(view.down.front(),
                       absl::StrCat("it is down. Start it, or use LISSOM "
                                    "REPLACE ",
                                    view.down.front()));
  }
  // The moves may wait for the space that a sweep would free.
  if (view.lacks_space || CountOpenMoves(view.map) == 0)
    return absl::OkStatus();
  return absl::UnavailableError(
      "there is no sweep while copies of partitions have to move");
}

}  // namespace

void SweepCoordinator::Begin(Scope scope) {
  const ServerNumber silent = silent_;
  *this = SweepCoordinator();
  silent_ = silent;
  phase_ = Phase::kBegin;
  scope_ = scope;
  next_step_ = -absl::InfiniteDuration();
}

SweepCoordinator::Output SweepCoordinator::Step(const View& view) {
  Output output;
  if (!running() || (view.now < next_step_ && phase_ != Phase::kRaise)) {
    return output;
  }
  absl::Status status = Advance(view, &output);
  if (status.ok() && has_left_out_ && phase_ == Phase::kPause &&
      to_do_.empty()) {
    status = absl::UnavailableError(
        "the sweep has left out the partitions whose copies wait for space");
  }
  if (!status.ok()) {
    phase_ = Phase::kIdle;
    output.result.emplace(std::move(status));
  } else if (phase_ == Phase::kPause && to_do_.empty()) {
    phase_ = Phase::kIdle;
    silent_ = 0;
    output.result.emplace(removed_);
  }
  return output;
}

absl::Status SweepCoordinator::Advance(const View& view, Output* output) {
  switch (phase_) {
    case Phase::kBegin:
      return BeginRun(view);
    case Phase::kPause:
      return BeginBatch(view, output);
    case Phase::kRaise:
      return AwaitEpochs(view);
    case Phase::kPoll:
      return awaited_.empty() ? EndBatch(view) : Poll(view, output);
    case Phase::kIdle:
      break;
  }
  return absl::OkStatus();
}

absl::Status SweepCoordinator::BeginRun(const View& view) {
  LISSOM_RETURN_IF_ERROR(CheckClusterForSweep(view));
  if (scope_ == Scope::kDue) {
    BeginPolls(view);
    return absl::OkStatus();
  }
  for (PartitionNumber p = 0; p < view.map.partitions.size(); ++p) {
    to_do_.push_back(p);
  }
  phase_ = Phase::kPause;
  return absl::OkStatus();
}

absl::Status SweepCoordinator::BeginBatch(const View& view, Output* output) {
  constexpr absl::Duration kTimeForVoters = absl::Seconds(10);
  LISSOM_RETURN_IF_ERROR(CheckClusterForSweep(view));
  poll_ = {.epoch = view.map.version + 1};
  while (!to_do_.empty() && poll_.partitions.size() < batch_size_) {
    if (std::ranges::all_of(view.map.partitions[to_do_.front()].replicas(),
                            IsWhole)) {
      poll_.partitions.push_back(to_do_.front());
    } else {
      has_left_out_ = true;
    }
    to_do_.pop_front();
  }
  if (poll_.partitions.empty()) return absl::OkStatus();
  output->change = MapChange{.kind = MapChange::Kind::kSweep,
                             .partitions = poll_.partitions,
                             .min_epoch = poll_.epoch};
  phase_ = Phase::kRaise;
  next_step_ = view.now + kTimeForVoters;
  return absl::OkStatus();
}

absl::Status SweepCoordinator::AwaitEpochs(const View& view) {
  if (std::all_of(poll_.partitions.begin(), poll_.partitions.end(),
                  [&](PartitionNumber partition) {
                    return LastSweepOf(view.map, partition) >= poll_.epoch;
                  })) {
    BeginPolls(view);
    return absl::OkStatus();
  }
  if (view.now < next_step_) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(CheckClusterForSweep(view));
  return absl::UnavailableError(
      "no majority of the voters has agreed to the sweep in time");
}

void SweepCoordinator::BeginPolls(const View& view) {
  reported_.clear();
  for (const Server& server : view.map.servers) {
    if (server.state == Server::State::kGone) continue;
    awaited_[server.number] = {.since = view.now};
  }
  phase_ = Phase::kPoll;
  phase_began_ = view.now;
  next_step_ = view.now;
}

// The time for progress is longer than an owner waits for an answer, so that
// the owner can name the server that is really silent.
absl::Status SweepCoordinator::Poll(const View& view, Output* output) {
  constexpr absl::Duration kTimeForProgress = absl::Seconds(20);
  std::erase_if(awaited_, [&](const auto& entry) {
    return view.map.Find(entry.first) == nullptr;
  });
  for (const auto& [server, awaited] : awaited_) {
    if (Contains(view.down, server) ||
        view.now - awaited.since >= kTimeForProgress) {
      silent_ = server;
      return ErrorOfObstacle(SweepObstacle::kSilent, server);
    }
  }
  output->poll = poll_;
  for (const auto& [server, awaited] : awaited_) {
    output->polled.push_back(server);
  }
  next_step_ = view.now + std::clamp((view.now - phase_began_) / 4,
                                     absl::Milliseconds(50), absl::Seconds(1));
  return absl::OkStatus();
}

void SweepCoordinator::Take(ServerNumber from, const SweepReport& report,
                            Time now) {
  const auto it = awaited_.find(from);
  if (phase_ != Phase::kPoll || report.epoch != poll_.epoch ||
      it == awaited_.end()) {
    return;
  }
  if (report.is_busy) {
    if (report.progress != it->second.progress) {
      it->second = {.progress = report.progress, .since = now};
    }
    return;
  }
  awaited_.erase(it);
  if (from == silent_ && poll_.epoch != 0) silent_ = 0;
  if (awaited_.empty()) next_step_ = now;
  removed_ += report.removed;
  reported_.insert(report.partitions.begin(), report.partitions.end());
  if (!report.partitions.empty()) {
    obstacle_ = report.obstacle;
    obstacle_at_ = report.server;
  }
}

// The pause after a failure gives hinted handoff and anti-entropy their time.
absl::Status SweepCoordinator::EndBatch(const View& view) {
  constexpr int kMaxFailedBatches = 3;
  constexpr absl::Duration kPauseAfterFailure = absl::Seconds(2);
  size_t left = 0;
  for (const PartitionNumber partition : reported_) {
    if (partition >= view.map.partitions.size()) break;
    to_do_.push_back(partition);
    ++left;
  }
  phase_ = Phase::kPause;
  if (poll_.epoch == 0) return absl::OkStatus();
  if (left > 0) next_step_ = view.now + kPauseAfterFailure;
  if (left < poll_.partitions.size()) {
    failed_batches_ = 0;
    return absl::OkStatus();
  }
  if (obstacle_ == SweepObstacle::kOverloaded && batch_size_ > 1) {
    batch_size_ = (poll_.partitions.size() + 7) / 8;
    return absl::OkStatus();
  }
  if (++failed_batches_ < kMaxFailedBatches) return absl::OkStatus();
  return ErrorOfObstacle(obstacle_, obstacle_at_);
}

}  // namespace lissom::cluster
