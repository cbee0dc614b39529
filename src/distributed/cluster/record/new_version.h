// MakeVersion makes the new version of a put or a delete in the eventual
// database, at one server: an owner of the key, or a fallback.
//
// Rule V1: a server continues to count under its newest actor only if it
// certainly knows all of its events there. This is so if its worker has created
// the actor since the worker started, and if StoredVersions::may_continue is
// true. Otherwise the server creates a new actor. Without the rule, after a
// power cut, or when a fallback receives a record again after its hinted
// handoff, one event could stand for two values. All copies would then keep one
// of them and lose the other.
//
// Plain calls: a SET or DEL without a context replaces what its write quorum
// knows. The server that coordinates the call reads that many copies, merges
// them with Receive, calls MakePlainVersion, and sends the record to the
// owners. Versions that appear meanwhile stay: their writes are concurrent with
// this one.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_NEW_VERSION_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_NEW_VERSION_H_

#include <cstddef>
#include <cstdint>
#include <functional>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/record/context.h"
#include "src/distributed/cluster/record/versions.h"

namespace lissom::cluster {

// A put never takes a record beyond these limits, but a merge may.
inline constexpr size_t kMaxVersions = 64;
inline constexpr size_t kMaxVersionsBytes = size_t{32} << 20;  // All values.

// The source of new actors for a worker.
struct Actors {
  uint32_t server = 0;
  // The worker's start number. All actors that it has created are higher.
  uint64_t start = 0;
  // Returns a number that the server has never used (see Numbers::Next).
  std::function<absl::StatusOr<uint64_t>()> next;
};

struct NewVersion {
  StoredVersions copy;
  Context context;  // What the client had seen, and its new version.
};

// Returns `copy` with `version` in place of the versions that `seen` covers.
// Sets the event of `version`.
// kFailedPrecondition: more than kMaxVersions or kMaxVersionsBytes would be
// left. Any other error: a new actor could not be created.
absl::StatusOr<NewVersion> MakeVersion(StoredVersions copy, const Context& seen,
                                       Version version, const Actors& actors);

// Replaces all versions of `copy` with `version`.
absl::StatusOr<NewVersion> MakePlainVersion(StoredVersions copy,
                                            Version version,
                                            const Actors& actors);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_NEW_VERSION_H_
