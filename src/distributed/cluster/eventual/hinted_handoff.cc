#include "src/distributed/cluster/eventual/hinted_handoff.h"

#include <utility>

#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// No more records are sent while this many bytes are in flight. A single record
// may be larger.
constexpr size_t kMaxBytes = size_t{1} << 20;

}  // namespace

absl::StatusOr<std::optional<std::string>> HintedHandoff::NextKey(
    PartitionNumber partition, const std::optional<std::string>& after) {
  const Map& map = *turn_.map;
  return store_.NextKey({.first = map.FirstSlotOf(partition),
                         .end = map.FirstSlotOf(partition + 1)},
                        after);
}

void HintedHandoff::Notice(PartitionNumber partition) {
  if (turn_.partition(partition).IsOwner(turn_.options.self)) return;
  const auto [it, is_new] = rounds_.try_emplace(partition);
  it->second.changed = turn_.now;
  if (is_new) BeginLater(partition);
}

void HintedHandoff::BeginLater(PartitionNumber partition) {
  constexpr absl::Duration kWait = absl::Seconds(1);
  turn_.timers.At(turn_.now + kWait, [this, partition] {
    due_.push_back(partition);
    BeginRounds();
  });
}

void HintedHandoff::BeginRounds() {
  constexpr size_t kMaxRunning = 8;  // Owners may answer with large records.
  while (running_ < kMaxRunning && bytes_ < kMaxBytes && !due_.empty()) {
    const auto it = rounds_.find(due_.front());
    due_.pop_front();
    // This server owns the partition now, or has owned it in the meantime.
    if (it == rounds_.end() || it->second.asked.has_value()) continue;
    if (!CanBegin(it->first)) {
      BeginLater(it->first);
      continue;
    }
    it->second.key.reset();
    it->second.begin = turn_.now;
    ++running_;
    GoOn(it);
  }
}

// A round whose owners are silent would only delay the other rounds. The
// requests only probe the silent owners: they change no data, whether they are
// answered or not.
bool HintedHandoff::CanBegin(PartitionNumber partition) {
  if (turn_.IsPausedForBackup()) return false;
  for (const ServerNumber owner : turn_.partition(partition).owners()) {
    if (!turn_.IsSilent(owner, partition) || !turn_.ShouldTry(owner, partition))
      continue;
    turn_.Request(owner, partition, turn_.NextCall(), List());
    // Only the answer to a probe says that an owner is no longer about to stop.
    turn_.Ping(owner, partition);
  }
  return turn_.MajorityAnswers(partition);
}

void HintedHandoff::Adopt() {
  for (auto it = rounds_.begin(); it != rounds_.end();) {
    if (!turn_.partition(it->first).IsOwner(turn_.options.self)) {
      ++it;
      continue;
    }
    if (it->second.asked.has_value()) {
      calls_.Cancel(*it->second.asked);
      bytes_ -= it->second.bytes;
      --running_;
    }
    it = rounds_.erase(it);
  }
  BeginRounds();
}

void HintedHandoff::GoOn(Rounds::iterator it) {
  it->second.asked.reset();
  bytes_ -= std::exchange(it->second.bytes, 0);
  if (bytes_ >= kMaxBytes) {  // Wait for other rounds to send large records.
    it->second.changed = turn_.now;
    return End(it);
  }
  const absl::StatusOr<bool> sent = SendNext(it);
  if (sent.ok() && *sent) return;
  if (!sent.ok()) it->second.changed = turn_.now;
  End(it);
}

absl::StatusOr<bool> HintedHandoff::SendNext(Rounds::iterator it) {
  constexpr absl::Duration kTimeout = absl::Seconds(5);
  auto& [partition, round] = *it;
  LISSOM_ASSIGN_OR_RETURN(const std::optional<std::string> key,
                          NextKey(partition, round.key));
  if (!key.has_value()) return false;
  LISSOM_ASSIGN_OR_RETURN(StoredVersions copy, store_.GetVersions(*key));
  round.key = key;
  const VectorClock clock = copy.record.clock;
  MergeRequest request = {.key = *key, .record = std::move(copy.record)};
  round.bytes = BodySize()(request);
  bytes_ += round.bytes;
  // The listener is not called before this function returns.
  const CallId asked = calls_.Ask(
      partition, std::move(request),
      [this, it, clock](const CopyAnswers& answers) {
        if (!MajorityCounts(turn_.partition(it->first), answers.answered())) {
          return false;
        }
        Delete(it, clock);
        GoOn(it);
        BeginRounds();
        return true;
      });
  round.asked = asked;
  turn_.timers.At(turn_.now + kTimeout, [this, it, asked] {
    if (calls_.Find(asked) == nullptr) return;
    calls_.Cancel(asked);
    it->second.asked.reset();
    bytes_ -= std::exchange(it->second.bytes, 0);
    it->second.changed = turn_.now;
    End(it);
    BeginRounds();
  });
  return true;
}

// Deletes the record unless a write has changed it since it was sent. Comparing
// the clocks is enough: records with equal clocks are equal.
void HintedHandoff::Delete(Rounds::iterator it, const VectorClock& sent) {
  const std::string& key = *it->second.key;
  const absl::StatusOr<StoredVersions> copy = store_.GetVersions(key);
  if (turn_.IsPausedForBackup() || !copy.ok() || copy->record.clock != sent ||
      !store_.DeleteVersions(key).ok()) {
    it->second.changed = turn_.now;
  }
}

void HintedHandoff::End(Rounds::iterator it) {
  --running_;
  if (it->second.changed >= it->second.begin) {
    BeginLater(it->first);
  } else {
    rounds_.erase(it);
  }
}

}  // namespace lissom::cluster
