#include "src/distributed/cluster/calls/leader_watch.h"

namespace lissom::cluster {

bool LeaderWatch::HoldsBack(PartitionNumber partition, ServerNumber leader,
                            CallId id) {
  constexpr size_t kMany = 8;
  const auto it = writes_.find(Key(partition, leader));
  if (it == writes_.end() || it->second.away < kMany ||
      it->second.held.has_value())
    return false;
  it->second.held = id;
  return true;
}

void LeaderWatch::NoteSent(PartitionNumber partition, ServerNumber leader) {
  const auto [it, is_new] = writes_.try_emplace(Key(partition, leader));
  ++it->second.away;
  if (is_new) LookLater(it->first);
}

void LeaderWatch::NoteEnded(PartitionNumber partition, ServerNumber leader) {
  Writes& writes = writes_.at(Key(partition, leader));
  --writes.away;
  writes.quiet_looks = 0;
  Release(writes);
}

void LeaderWatch::LookLater(Key key) {
  turn_.timers.At(turn_.now + absl::Milliseconds(100),
                  [this, key] { Look(key); });
}

void LeaderWatch::Look(Key key) {
  const auto [partition, leader] = key;
  Writes& writes = writes_.at(key);
  if (writes.away == 0) {
    writes_.erase(key);
    return;
  }
  LookLater(key);
  if (++writes.quiet_looks < 2) return;
  const bool has_answered = !turn_.peers.IsAsked(leader, partition);
  if (has_answered) turn_.Ping(leader, partition);
  if ((has_answered && writes.quiet_looks > 2) ||
      turn_.IsSilent(leader, partition))
    Release(writes);
}

void LeaderWatch::Release(Writes& writes) {
  if (const std::optional<CallId> held =
          std::exchange(writes.held, std::nullopt))
    release_(*held);
}

}  // namespace lissom::cluster
