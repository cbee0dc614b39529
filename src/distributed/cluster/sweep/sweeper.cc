#include "src/distributed/cluster/sweep/sweeper.h"

#include <algorithm>
#include <utility>

#include "src/distributed/cluster/calls/listing.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/sweep/remains.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// Each pause ends the turn, so its removals are committed before the next
// piece.
constexpr absl::Duration kMinSweepPause = absl::Microseconds(200);

}  // namespace

Sweeper::Sweeper(Store& store, Turn& turn, std::shared_ptr<SweepLedger> ledger)
    : store_(store),
      turn_(turn),
      ledger_(ledger != nullptr ? std::move(ledger)
                                : std::make_shared<SweepLedger>()),
      watch_(store, turn) {
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < turn_.map->swept.size();
       p += options.workers) {
    const auto partition = static_cast<PartitionNumber>(p);
    if (!HasSweepEpoch(*turn_.map, partition)) continue;
    ledger_->Finish(partition, {.epoch = turn_.partition(partition).epoch(),
                                .obstacle = SweepObstacle::kRestarted,
                                .server = options.self});
  }
  store_.OnStored([this](std::string_view stored_key, std::string_view record) {
    NoteStored(stored_key, record);
  });
}

// No owner agrees to remove a strong value, so the watch need not know of it.
void Sweeper::NoteStored(std::string_view stored_key, std::string_view record) {
  const bool is_garbage = IsGarbage(stored_key, record);
  if (!is_garbage && !record.empty() &&
      !KeyOfVersions(stored_key).has_value()) {
    return;
  }
  const std::optional<HashSlot> slot = SlotOfRecord(stored_key);
  if (!slot.has_value()) return;
  const PartitionNumber partition = turn_.map->PartitionOf(*slot);
  watch_.NoteChange(partition, stored_key);
  if (is_garbage) ledger_->NoteGarbage(partition);
}

bool Sweeper::Adopt(const Map& before) {
  const ServerNumber self = turn_.options.self;
  for (auto it = unfinished_.begin(); it != unfinished_.end();) {
    const PartitionNumber partition = (it++)->first;
    if (turn_.HasChanged(partition, before)) {
      Finish(partition, SweepObstacle::kMapChanged, self);
    }
  }
  const std::vector<PartitionNumber> begun = watch_.Adopt(before);
  for (const PartitionNumber partition : begun) {
    if (!turn_.partition(partition).IsOwner(self)) continue;
    unfinished_[partition] = {.map = turn_.map, .time = turn_.now};
    ledger_->Begin(partition, turn_.partition(partition).epoch());
  }
  // By then equal clocks have passed all earlier tombstones.
  if (!job_.has_value()) ContinueAfter(absl::Milliseconds(1));
  return !begun.empty();
}

// --- One piece after the other -----------------------------------------------

void Sweeper::ContinueAfter(absl::Duration wait) {
  turn_.timers.Cancel(timer_);
  if (unfinished_.empty()) return;
  timer_ = turn_.timers.At(turn_.now + wait, [this] { Continue(); });
}

// A partition does not wait long for its turn, because it has no anti-entropy
// meanwhile. The coordinator gives it another sweep.
void Sweeper::Continue() {
  constexpr absl::Duration kMaxWait = absl::Minutes(5);
  const ServerNumber self = turn_.options.self;
  if (!job_.has_value()) {
    const auto& [partition, beginning] = *unfinished_.begin();
    job_ = Job{.partition = partition,
               .next = SlotPrefix(turn_.map->FirstSlotOf(partition)),
               .slowest_clock_ms = turn_.wall_ms};
    if (turn_.now - beginning.time > kMaxWait) {
      return EndJob(SweepObstacle::kOverloaded, self);
    }
  }
  ledger_->NoteProgress();
  if (!job_->next.has_value()) return EndJob(SweepObstacle::kNone, 0);
  const SweepObstacle obstacle = FindOwnObstacle();
  if (obstacle != SweepObstacle::kNone) return EndJob(obstacle, self);
  if (!ReadPiece().ok()) return EndJob(SweepObstacle::kUnreadable, self);
  if (job_->question.records.empty()) return ContinueAfter(job_->pause);
  Ask();
}

// Rule T3 needs the servers of the map that began the sweep. A later map may
// lack one that has sent an old record under this epoch.
SweepObstacle Sweeper::FindOwnObstacle() const {
  const PartitionNumber partition = job_->partition;
  if (!turn_.map->backup.empty() || unfinished_.at(partition).map->version !=
                                        turn_.partition(partition).epoch()) {
    return SweepObstacle::kMapChanged;
  }
  return watch_.ObstacleOf(partition);
}

absl::Status Sweeper::ReadPiece() {
  constexpr size_t kMaxRecords = 512;  // Each costs every owner a lookup.
  const WorkerOptions& options = turn_.options;
  Job& job = *job_;
  std::vector<SweepQuestion::Record>& records = job.question.records;
  records.clear();
  const std::string begin = std::exchange(job.next, std::nullopt).value_or("");
  size_t bytes = 0;
  LISSOM_RETURN_IF_ERROR(store_.VisitRecords(
      begin, SlotPrefix(turn_.map->FirstSlotOf(job.partition + 1)),
      [&](std::string_view stored_key, std::string_view record) {
        if (bytes >= kPieceBytes || records.size() == kMaxRecords) {
          job.next = std::string(stored_key);
          return false;
        }
        bytes += stored_key.size() + record.size();
        ++job.result.records;
        const Remains remains =
            RemainsOf(stored_key, record, options.self, turn_.wall_ms);
        if (remains.IsSmaller()) {
          records.push_back(
              {.stored_key = std::string(stored_key),
               .hash = HashOfRemains(options.hash_seed, stored_key, record,
                                     remains)});
        } else if (IsGarbage(stored_key, record)) {
          ++job.result.garbage;  // It will expire.
        }
        return true;
      }));
  const size_t work =
      std::max(bytes, records.size() * kPieceBytes / kMaxRecords);
  job.pause =
      std::max(kMinSweepPause, WaitAfterPiece(options) * work / kPieceBytes);
  return absl::OkStatus();
}

// --- Questions and answers ---------------------------------------------------

void Sweeper::Ask() {
  Job& job = *job_;
  const std::vector<ServerNumber>& owners =
      turn_.partition(job.partition).owners();
  job.awaited.insert(owners.begin(), owners.end());
  if (!job.has_asked_all && turn_.options.left_out != Rule::kT3) {
    for (const Server& server : unfinished_.at(job.partition).map->servers) {
      if (server.state != Server::State::kGone)
        job.awaited.insert(server.number);
    }
  }
  job.awaited.erase(turn_.options.self);
  job.agreed.assign(job.question.records.size(), true);
  job.call = turn_.NextCall();
  job.asked = turn_.now;
  if (job.awaited.empty()) return RemoveAgreed();
  AskAgain();
}

// All partitions need the answer of a silent server, so none waits for it
// again.
void Sweeper::AskAgain() {
  constexpr absl::Duration kBetweenQuestions = absl::Milliseconds(500);
  constexpr absl::Duration kTimeToAnswer = absl::Seconds(5);
  const Job& job = *job_;
  if (turn_.now - job.asked >= kTimeToAnswer) {
    const ServerNumber silent = *job.awaited.begin();
    while (!unfinished_.empty()) {
      Finish(unfinished_.begin()->first, SweepObstacle::kSilent, silent);
    }
    return;
  }
  for (const ServerNumber server : job.awaited) {
    const bool owns = turn_.partition(job.partition).IsOwner(server);
    turn_.Request(server, job.partition, job.call,
                  owns ? job.question : SweepQuestion());
  }
  timer_ =
      turn_.timers.At(turn_.now + kBetweenQuestions, [this] { AskAgain(); });
}

// Rule T8: a new owner gets the time from the source of its copy (Transfer).
void Sweeper::Take(const Event& event, const SweepAnswer& answer) {
  const PartitionNumber partition = event.message.partition;
  if (!turn_.partition(partition).HasCopy(turn_.options.self) &&
      turn_.partition(partition).IsOwner(turn_.options.self)) {
    store_.NoteSweptBefore(partition, answer.time_ms);
  }
  if (!job_.has_value() || event.message.call != job_->call ||
      !job_->awaited.contains(event.from)) {
    return;
  }
  if (answer.obstacle != SweepObstacle::kNone) {
    return EndJob(answer.obstacle, event.from);
  }
  Job& job = *job_;
  if (turn_.partition(job.partition).IsOwner(event.from)) {
    if (answer.agreed.size() != job.agreed.size()) return;
    for (size_t i = 0; i < job.agreed.size(); ++i) {
      if (!answer.agreed[i]) job.agreed[i] = false;
    }
  }
  job.slowest_clock_ms = std::min(job.slowest_clock_ms, answer.time_ms);
  job.awaited.erase(event.from);
  if (job.awaited.empty()) RemoveAgreed();
}

// --- Removal -----------------------------------------------------------------

void Sweeper::RemoveAgreed() {
  const ServerNumber self = turn_.options.self;
  Job& job = *job_;
  job.has_asked_all = true;
  const SweepObstacle obstacle = FindOwnObstacle();
  if (obstacle != SweepObstacle::kNone) return EndJob(obstacle, self);
  for (size_t i = 0; i < job.agreed.size(); ++i) {
    if (!Remove(job.question.records[i], job.agreed[i]).ok()) {
      return EndJob(SweepObstacle::kUnreadable, self);
    }
  }
  ContinueAfter(job.pause);
}

// The record is read again, because a write may have replaced it meanwhile.
absl::Status Sweeper::Remove(const SweepQuestion::Record& record,
                             bool is_agreed) {
  const std::string& key = record.stored_key;
  if (!watch_.IsUnchanged(job_->partition, key)) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const std::optional<std::string> present,
                          store_.GetStored(key));
  if (!present.has_value()) return absl::OkStatus();
  Remains remains = RemainsOf(key, *present, turn_.options.self, turn_.wall_ms);
  const bool is_ahead =
      remains.time_ms != 0 && remains.time_ms >= job_->slowest_clock_ms;
  if (!is_agreed || is_ahead ||
      record.hash !=
          HashOfRemains(turn_.options.hash_seed, key, *present, remains)) {
    if (IsGarbage(key, *present)) ++job_->result.garbage;
  } else if (remains.kind == Remains::Kind::kNothing ||
             remains.kind == Remains::Kind::kExpired) {
    store_.Shrink(key, *present, std::nullopt);
    ++job_->result.removed;
    // Rule T8. Only another owner can be left with the record.
    if (remains.time_ms != 0 &&
        turn_.partition(job_->partition).owners().size() > 1) {
      store_.NoteSweptBefore(job_->partition, remains.time_ms + 1);
    }
  } else if (remains.kind == Remains::Kind::kPart) {
    store_.Shrink(key, *present, std::move(remains.record));
  }
  return absl::OkStatus();
}

void Sweeper::EndJob(SweepObstacle obstacle, ServerNumber server) {
  Finish(job_->partition, obstacle, server);
  ContinueAfter(kMinSweepPause);
}

void Sweeper::Finish(PartitionNumber partition, SweepObstacle obstacle,
                     ServerNumber server) {
  SweepLedger::Result result;
  if (job_.has_value() && job_->partition == partition) {
    result = job_->result;
    job_.reset();
    turn_.timers.Cancel(timer_);
  }
  result.epoch = unfinished_.at(partition).map->partitions[partition].epoch();
  result.obstacle = obstacle;
  result.server = server;
  unfinished_.erase(partition);
  watch_.NoteFinished(partition);
  ledger_->Finish(partition, result);
}

}  // namespace lissom::cluster
