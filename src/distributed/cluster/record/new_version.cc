#include "src/distributed/cluster/record/new_version.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

size_t ValueBytes(const Version& version) {
  return version.value.has_value() ? version.value->size() : 0;
}

absl::Status CheckRoom(const std::vector<Version>& left, const Version& added) {
  size_t bytes = ValueBytes(added);
  for (const Version& version : left) bytes += ValueBytes(version);
  if (left.size() < kMaxVersions && bytes <= kMaxVersionsBytes) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError("reconcile the versions first");
}

// Rule V1.
absl::StatusOr<EventId> NextEvent(const StoredVersions& copy,
                                  const Actors& actors) {
  const std::optional<EventId> last =
      copy.record.clock.LastEventOf(actors.server);
  if (copy.may_continue && last.has_value() &&
      last->actor.number > actors.start) {
    return EventId{.actor = last->actor, .count = last->count + 1};
  }
  LISSOM_ASSIGN_OR_RETURN(const uint64_t number, actors.next());
  const EventId first = {.actor = {actors.server, number}, .count = 1};
  // The actor was used before if the server has an old directory and a wrong
  // time. The new version would then count as replaced at once.
  if (copy.record.clock.Covers(first)) {
    return absl::InternalError("this server has used its new actor before");
  }
  return first;
}

}  // namespace

absl::StatusOr<NewVersion> MakeVersion(StoredVersions copy, const Context& seen,
                                       Version version, const Actors& actors) {
  VersionedRecord& record = copy.record;
  // Merging a record with this clock and no versions removes all versions that
  // the clock covers.
  Receive(&copy, {.clock = seen.clock}, actors.server);
  std::erase_if(record.versions,
                [&seen](const Version& old) { return old.event == seen.own; });
  LISSOM_RETURN_IF_ERROR(CheckRoom(record.versions, version));
  LISSOM_ASSIGN_OR_RETURN(version.event, NextEvent(copy, actors));
  record.clock.Join(VectorClock(version.event));
  // This is false if actor numbers have gone backwards, so that the event's
  // actor is not the server's newest.
  copy.may_continue = record.clock.LastEventOf(actors.server) == version.event;
  Context context = {.clock = record.clock};
  if (!record.versions.empty()) {
    context = {.clock = seen.clock, .own = version.event};
  }
  record.versions.insert(
      std::lower_bound(record.versions.begin(), record.versions.end(), version),
      std::move(version));
  return NewVersion{.copy = std::move(copy), .context = std::move(context)};
}

absl::StatusOr<NewVersion> MakePlainVersion(StoredVersions copy,
                                            Version version,
                                            const Actors& actors) {
  const Context all = {.clock = copy.record.clock};
  return MakeVersion(std::move(copy), all, std::move(version), actors);
}

}  // namespace lissom::cluster
