// VersionedRecord is what servers store for a key of the eventual database: the
// versions that no later write has replaced, and a clock of all writes that the
// record takes into account. Two clients that do not know of each other's
// writes leave two versions side by side; users call them siblings.
//
//   clock     n1 3, n2 1        three writes of server 1 and one of server 2
//   versions  n1 3: "otter"     the first two writes of server 1 are replaced
//             n2 1: "heron"
//
// Merge tells an old version from a new one by the clock: if a record covers
// the event of a version and does not have that version, it was replaced.
//
// Invariants: the clock covers the events of all versions. The versions are in
//   the order of their events, each event once.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_VERSIONS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_VERSIONS_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/record/vector_clock.h"

namespace lissom::cluster {

struct Version {
  EventId event = {};  // The write that made it.
  // The time of the write since 1970, by the clock of the server that the
  // client has called.
  uint64_t time_ms = 0;
  std::optional<std::string> value = std::nullopt;  // nullopt: a tombstone.
  // When the value expires, in milliseconds since 1970. A tombstone has none.
  std::optional<uint64_t> expiry_ms = std::nullopt;

  auto operator<=>(const Version&) const = default;
};

struct VersionedRecord {
  VectorClock clock = {};
  std::vector<Version> versions = {};

  // Returns null if the record has no version of that event.
  const Version* Find(const EventId& event) const;

  bool operator==(const VersionedRecord&) const = default;
};

// Returns the versions that have not expired at `now_ms`, including tombstones,
// sorted by time, newest first. The results point into `record`.
std::vector<const Version*> NewestFirst(
    const VersionedRecord& record, uint64_t now_ms,
    const UnconfirmedTimes& unconfirmed = {});

// Merges `other` into `into`. The order in which servers merge their records
// does not matter, nor how often: they all end up with the same one.
void Merge(VersionedRecord* into, const VersionedRecord& other);

// A server's own copy of a record. The default value means that the server has
// no record.
struct StoredVersions {
  VersionedRecord record = {};
  // Rule V1: the copy was never missing since the server's last write, and
  // knows all events of the server's newest actor. Other servers never see
  // this.
  bool may_continue = false;

  bool operator==(const StoredVersions&) const = default;
};

// Merges a record that another server has sent into the copy of server `self`.
void Receive(StoredVersions* copy, const VersionedRecord& sent, uint32_t self);

// FORMAT.md shows the bytes. Equal records have equal bytes except for the
// first one, which is may_continue.
std::string EncodeVersions(const StoredVersions& copy);
// kUnimplemented: a newer release wrote the record.
// kDataLoss: the bytes are not a record.
absl::StatusOr<StoredVersions> DecodeVersions(std::string_view bytes);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_VERSIONS_H_
