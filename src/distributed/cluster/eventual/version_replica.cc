#include "src/distributed/cluster/eventual/version_replica.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "src/distributed/cluster/calls/growth.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

bool ReplacesValue(const VersionedRecord& record,
                   const VersionReplica::WriteArgs& write) {
  const std::vector<const Version*> versions =
      NewestFirst(record, write.version.time_ms);
  return std::any_of(
      versions.begin(), versions.end(), [&write](const Version* version) {
        return version->value.has_value() &&
               (!write.seen.has_value() || version->event == write.seen->own ||
                write.seen->clock.Covers(version->event));
      });
}

}  // namespace

// If rule V1 is left out, the server keeps counting under the same actor, even
// if it has forgotten earlier versions.
VersionReplica::VersionReplica(Store& store, OnStored on_stored, Turn& turn)
    : store_(store),
      on_stored_(std::move(on_stored)),
      turn_(turn),
      actors_{
          .server = turn.options.self,
          .start = turn.options.left_out == Rule::kV1 ? 0 : turn.options.start,
          .next = turn.options.next_number} {}

std::optional<Merged> VersionReplica::Take(PartitionNumber partition,
                                           const MergeRequest& request) {
  absl::StatusOr<StoredVersions> copy = store_.GetVersions(request.key);
  if (!copy.ok()) return std::nullopt;
  if (copy->record == request.record) return Merged();
  if (request.record != VersionedRecord()) {
    if (!MayStore(partition)) return std::nullopt;
    Receive(&*copy, request.record, actors_.server);
    if (!store_.PutVersions(request.key, *copy).ok()) return std::nullopt;
    on_stored_(partition, request.key);
  }
  if (copy->record == request.record) return Merged();
  return Merged{.other = std::move(copy->record)};
}

bool VersionReplica::HasSpaceFor(PartitionNumber partition,
                                 const MergeRequest& request) {
  if (!turn_.IsDiskFull() || request.record.versions.empty()) return true;
  const VersionedRecord before = CopyOf(request.key);
  VersionedRecord after = before;
  Merge(&after, request.record);
  return MayStoreWithoutSpace(turn_, partition, before, after);
}

bool VersionReplica::Knows(std::string_view key, const EventId& event) {
  return CopyOf(key).clock.Covers(event);
}

VersionedRecord VersionReplica::CopyOf(std::string_view key) {
  absl::StatusOr<StoredVersions> copy = store_.GetVersions(key);
  return copy.ok() ? std::move(copy->record) : VersionedRecord();
}

absl::StatusOr<VersionReplica::Written> VersionReplica::Write(
    PartitionNumber partition, WriteArgs write) {
  if (!MayStore(partition)) {
    return absl::UnavailableError("the server leaves the cluster");
  }
  // No other copy could repair a damaged record, so the write replaces it.
  // The copy of a learner does not count.
  const PartitionMap& place = turn_.partition(partition);
  absl::StatusOr<StoredVersions> present = store_.GetVersions(write.key);
  const bool is_only_copy =
      place.owners().size() == 1 ||
      (place.replicas().size() == 1 && place.HasCopy(actors_.server));
  const bool is_replaced = !present.ok() &&
                           (is_only_copy || write.replaces_damage) &&
                           store_.damaged().contains(VersionsKey(write.key));
  if (is_replaced) present = StoredVersions();
  if (!present.ok()) return present.status();
  StoredVersions copy = *std::move(present);
  Receive(&copy, write.reported, actors_.server);
  if (turn_.options.left_out == Rule::kV1) copy.may_continue = true;
  const bool replaces_value = ReplacesValue(copy.record, write);
  absl::StatusOr<NewVersion> made =
      write.seen.has_value()
          ? MakeVersion(std::move(copy), *write.seen, std::move(write.version),
                        actors_)
          : MakePlainVersion(std::move(copy), std::move(write.version),
                             actors_);
  if (!made.ok()) return made.status();
  if (is_replaced) {
    store_.ReplaceDamaged(VersionsKey(write.key), EncodeVersions(made->copy));
  } else {
    LISSOM_RETURN_IF_ERROR(store_.PutVersions(write.key, made->copy));
  }
  on_stored_(partition, write.key);
  return Written{.record = std::move(made->copy.record),
                 .context = std::move(made->context),
                 .replaces_value = replaces_value};
}

}  // namespace lissom::cluster
