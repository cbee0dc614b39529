#include "src/distributed/cluster/strong/strong_replica.h"

#include <utility>

#include "src/distributed/cluster/calls/growth.h"
#include "src/distributed/cluster/calls/listing.h"
#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {

Ballot StrongReplica::Promised(PartitionNumber partition) {
  if (const auto it = promised_.find(partition); it != promised_.end()) {
    return it->second;
  }
  const absl::StatusOr<Ballot> stored = store_.Promised(partition);
  if (!stored.ok()) return Ballot();
  promised_[partition] = *stored;
  return *stored;
}

std::optional<StrongReplica::Answer> StrongReplica::Refusal(
    PartitionNumber partition, const Ballot& ballot) {
  const Ballot promised = Promised(partition);
  // Not in the cache: the store failed, so the promise is not known.
  if (!promised_.contains(partition)) return Answer(std::nullopt);
  if (ballot < promised && turn_.options.left_out != Rule::kB2) {
    return Answer(Refused{promised});
  }
  if (ballot > promised) {
    store_.Promise(partition, ballot);
    promised_[partition] = ballot;
  }
  return std::nullopt;
}

StrongReplica::Answer StrongReplica::Take(PartitionNumber partition,
                                          const Promise& promise) {
  if (auto refusal = Refusal(partition, promise.ballot)) return *refusal;
  return Done();
}

StrongReplica::Answer StrongReplica::Take(PartitionNumber partition,
                                          const Write& write) {
  if (auto refusal = Refusal(partition, write.record.stamp.ballot)) {
    return *refusal;
  }
  if (!HasSpaceFor(partition, write)) return Refused{Promised(partition)};
  // A late copy of an older write of this ballot changes nothing.
  const absl::Status status =
      store_.Put(write.key, write.record, write.database);
  const bool is_newest = NoteStamp(partition, write.record.stamp);
  if (status.ok()) return Done();
  // Rule D1. This worker has stored no later write, and a write that was sent
  // to an earlier worker came before this one. So the stamp is higher than that
  // of the damaged record. A copy that is still moving may have any stamps.
  if (!IsDamaged(write) || !is_newest ||
      !turn_.partition(partition).HasCopy(turn_.options.self)) {
    return std::nullopt;
  }
  store_.ReplaceDamaged(RecordKey(write.key, write.database),
                        EncodeStrongRecord(write.record));
  return Done();
}

bool StrongReplica::NoteStamp(PartitionNumber partition, const Stamp& stamp) {
  Stamp& newest = newest_[partition];
  if (stamp <= newest) return false;
  newest = stamp;
  return true;
}

bool StrongReplica::HasSpaceFor(PartitionNumber partition, const Write& write) {
  return !turn_.IsDiskFull() ||
         MayStoreWithoutSpace(
             turn_, partition,
             store_.Get(write.key, write.database).value_or(StrongRecord()),
             write.record);
}

bool StrongReplica::IsDamaged(const Write& write) {
  return !store_.Get(write.key, write.database).ok() &&
         store_.damaged().contains(RecordKey(write.key, write.database));
}

StrongReplica::Answer StrongReplica::Take(PartitionNumber partition,
                                          const Read& read) {
  absl::StatusOr<StrongRecord> present = store_.Get(read.key, read.database);
  // Without an answer this server would seem silent, and take no part in the
  // anti-entropy that repairs the record.
  if (absl::IsDataLoss(present.status())) return Refused{Promised(partition)};
  if (!present.ok()) return std::nullopt;
  if (read.ballot != Ballot()) {
    if (auto refusal = Refusal(partition, read.ballot)) return *refusal;
  }
  return Found{.record = *std::move(present), .promised = Promised(partition)};
}

StrongReplica::Answer StrongReplica::Take(PartitionNumber partition,
                                          const Copy& copy) {
  if (auto refusal = Refusal(partition, copy.ballot)) return *refusal;
  bool has_all = true;
  for (const Write& each : copy.records) {
    // No majority depends on a copy, and a check follows when there is space.
    if (turn_.IsDiskFull() && each.record.value.has_value()) continue;
    NoteStamp(partition, each.record.stamp);
    if (store_.Put(each.key, each.record, each.database).ok()) continue;
    has_all = false;
    if (!IsDamaged(each)) break;
  }
  if (!has_all) return std::nullopt;
  return Done();
}

// The sender may be a leader that was replaced. A List changes nothing, so the
// sender needs no promise.
StrongReplica::Answer StrongReplica::Take(PartitionNumber partition,
                                          const List& list) {
  const Ballot promised = Promised(partition);
  if (list.highest < promised) return Refused{promised};
  absl::StatusOr<Listed> listed = ListCopy(store_, *turn_.map, partition, list);
  if (!listed.ok()) {
    turn_.output->unreadable = listed.status();
    return std::nullopt;
  }
  return *std::move(listed);
}

}  // namespace lissom::cluster
