#include "src/distributed/cluster/repair/damage_repair.h"

#include <algorithm>
#include <cstddef>
#include <set>

#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {

void DamageRepair::RepairLater() {
  is_timed_ = true;
  turn_.timers.At(turn_.now + absl::Seconds(1), [this] {
    is_timed_ = false;
    RepairRecords();
    RecountNextSlot();
  });
}

// The records take turns, so that those without a majority delay no others.
void DamageRepair::RepairRecords() {
  constexpr size_t kMaxRecords = 32;
  for (const CallId& id : std::exchange(asked_, {})) calls_.Cancel(id);
  const std::set<std::string>& damaged = store_.damaged();
  for (size_t left = std::min(damaged.size(), kMaxRecords);
       left > 0 && !damaged.empty(); --left) {
    const auto next = damaged.upper_bound(last_key_);
    last_key_ = next == damaged.end() ? *damaged.begin() : *next;
    const std::string key(KeyOfRecord(last_key_));
    const PartitionNumber partition = turn_.map->PartitionOf(HashSlotOf(key));
    // A read that succeeds removes the key: its record may have been deleted.
    if (KeyOfVersions(last_key_).has_value()) {
      if (!store_.GetVersions(key).ok()) ReadOthers(partition, key);
    } else if (!store_.Get(key, DatabaseOfRecord(last_key_)).ok()) {
      want_(partition);
    }
  }
}

// This server cannot answer itself, so it would make the request begin again
// whenever it is repeated. The new copy begins a new actor (rule V1).
void DamageRepair::ReadOthers(PartitionNumber partition,
                              const std::string& key) {
  std::vector<ServerNumber> others = turn_.partition(partition).owners();
  std::erase(others, turn_.options.self);
  asked_.push_back(calls_.Ask(
      partition, MergeRequest{.key = key}, CopyAnswers(std::move(others)),
      [this, partition, stored = VersionsKey(key)](const CopyAnswers& answers) {
        if (!MajorityCounts(turn_.partition(partition), answers.answered())) {
          return false;
        }
        if (store_.damaged().contains(stored)) {
          store_.ReplaceDamaged(stored,
                                EncodeVersions({.record = answers.MergeAll()}));
        }
        return true;
      }));
}

void DamageRepair::RecountNextSlot() {
  constexpr int kMaxSlots = 1024;
  const std::set<HashSlot>& slots = store_.hashes().unreadable();
  for (int left = kMaxSlots; left > 0 && !slots.empty(); --left) {
    const auto next = slots.upper_bound(last_slot_);
    last_slot_ = next == slots.end() ? *slots.begin() : *next;
    store_.Recount(last_slot_);
    // Only empty hash slots cost nothing. Damage behind them has marked them.
    if (slots.contains(last_slot_) || store_.hashes().Of(last_slot_) != 0u)
      return;
  }
}

}  // namespace lissom::cluster
