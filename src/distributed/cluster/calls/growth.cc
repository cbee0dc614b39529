#include "src/distributed/cluster/calls/growth.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/wire/call_errors.h"

namespace lissom::cluster {

namespace {

size_t WeightOfValue(const std::optional<std::string>& value) {
  constexpr size_t kForKeyAndStamp = 100;
  return value.has_value() ? kForKeyAndStamp + value->size() : 0;
}

bool MayExceed(Turn& turn, PartitionNumber partition, size_t bytes) {
  constexpr size_t kMaxBytes = size_t{1} << 20;
  if (FindNeededFullOwner(turn, partition) == 0 ||
      (bytes != 0 && turn.stored_while_full >= kMaxBytes)) {
    return false;
  }
  turn.stored_while_full += bytes;
  return true;
}

}  // namespace

ServerNumber FindFullOwner(const Turn& turn, PartitionNumber partition) {
  if (turn.full.empty()) return 0;
  for (const ServerNumber owner : turn.partition(partition).owners()) {
    if (turn.full.Contains(owner)) return owner;
  }
  return 0;
}

ServerNumber FindNeededFullOwner(const Turn& turn, PartitionNumber partition) {
  if (turn.full.empty()) return 0;
  ServerNumber full = 0;
  ServerSet others;
  for (const ServerNumber owner : turn.partition(partition).owners()) {
    if (turn.full.Contains(owner)) {
      full = owner;
    } else if (!turn.IsSilent(owner, partition)) {
      others.Insert(owner);
    }
  }
  return MajorityCounts(turn.partition(partition), others) ? 0 : full;
}

bool ExpectsSpace(const Turn& turn, PartitionNumber partition) {
  const std::vector<ServerNumber>& owners = turn.partition(partition).owners();
  return std::any_of(owners.begin(), owners.end(), [&](ServerNumber owner) {
    return turn.compacting.Contains(owner);
  });
}

absl::Status WithFullDisk(absl::Status error, const Turn& turn,
                          PartitionNumber partition) {
  const ServerNumber full = FindFullOwner(turn, partition);
  if (full == 0 || !(absl::IsUnavailable(error) || absl::IsUnknown(error)) ||
      ReasonOf(error) != Reason::kNone) {
    return error;
  }
  return WithReason(
      Reason::kNamesFullDisk,
      {error.code(), absl::StrCat(error.message(), "; the disk of server ",
                                  full, " is full")});
}

absl::StatusOr<Reply> ApplyWithoutSpace(const Call& call, KeyState& key,
                                        const Turn& turn, ServerNumber full) {
  const RunRequest run_request = turn.options.run_request;
  StrongRecordView before = {.expiry_ms = key.expiry_ms(), .type = key.type()};
  if (key.exists()) before.value = key.bytes();
  KeyState after(before, key.context());
  // The second run has the same seed, and so the same result.
  const bool changes = Apply(call, after, run_request).ok() && after.changed();
  const bool keeps_value =
      before.value == after.bytes() && before.expiry_ms != after.expiry_ms();
  if (changes && after.exists() && after.size() >= key.size() && !keeps_value) {
    return FullDiskRefusal(
        full, ExpectsSpace(turn, turn.map->PartitionOf(call.slot())));
  }
  return Apply(call, key, run_request);
}

bool MayStoreWithoutSpace(Turn& turn, PartitionNumber partition,
                          const StrongRecord& before,
                          const StrongRecord& after) {
  const size_t bytes = WeightOfValue(after.value);
  return bytes == 0 || bytes < WeightOfValue(before.value) ||
         after.stamp <= before.stamp ||
         MayExceed(turn, partition, after.value == before.value ? 0 : bytes);
}

bool MayStoreWithoutSpace(Turn& turn, PartitionNumber partition,
                          const VersionedRecord& before,
                          const VersionedRecord& after) {
  size_t added = 0;
  for (const Version& version : after.versions) {
    if (before.Find(version.event) == nullptr)
      added += WeightOfValue(version.value);
  }
  return added == 0 || MayExceed(turn, partition, added);
}

}  // namespace lissom::cluster
