// VersionCalls coordinates calls on the eventual database, both from this
// server's clients and forwarded by other servers:
//
//   GET        reads the copies of all owners and merges the answers when R
//              have arrived. It updates stale owners before it answers the
//              client (read repair).
//   SET, DEL   make a new version in this server's copy, and send the record to
//              all owners. They are done when W copies have it.
//
// A SET or DEL without a context replaces all versions that its write quorum
// knows, so it reads that many copies first (see new_version.h).
//
// While owners are silent, the next servers of the preference list act as
// fallbacks (a sloppy quorum), unless the call is strict. A call waits for an
// owner that is only slow, because a fallback would report the key as missing.
//
// Fallbacks also take the values that full owners have no space for. These
// owners still answer, so reads then ask both, and wait for all of them.
//
// A copy that is damaged on a majority has no repair. A write with the context
// kDamagedContext replaces this server's damaged copy, and no version. Only an
// operator may ask for that, because the copy forgets what it has acknowledged.
//
// Calls on one key do not wait for each other: a new version is made within one
// turn.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_VERSION_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_VERSION_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "src/distributed/cluster/calls/client_calls.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/eventual/copy_calls.h"
#include "src/distributed/cluster/eventual/quorum.h"
#include "src/distributed/cluster/eventual/version_replica.h"
#include "src/distributed/cluster/record/context.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class VersionCalls {
 public:
  static constexpr char kDamagedContext[] = "damaged";

  // The arguments must outlive this object.
  VersionCalls(VersionReplica& replica, CopyCalls& copies, Turn& turn)
      : replica_(replica), copies_(copies), turn_(turn) {}

  // See ClientCalls::FindCoordinator.
  Destination FindCoordinator(PartitionNumber partition, const Call& call,
                              int refusals) const;

  // Answers `from` with a ClientAnswer, or with Refused if this server cannot
  // use its own copy and has done nothing. Requires: CheckEventual was OK.
  void Submit(ServerNumber from, CallId name, PartitionNumber partition,
              const ClientCall& request);

  // The map has changed. Calls on partitions whose epoch has changed ask the
  // current owners (rule S2).
  void Adopt(const Map& before);

  bool idle() const { return calls_.empty(); }
  // Visits the keys of the calls that have made a version, and still send it.
  void VisitOpenWrites(
      absl::FunctionRef<void(PartitionNumber, const std::string&)> visit)
      const {
    for (const auto& [id, pending] : calls_) {
      if (pending.has_written) visit(pending.partition, pending.call.key);
    }
  }

 private:
  struct VersionCall {
    ServerNumber from = 0;
    CallId name;  // The id by which `from` knows the call.
    PartitionNumber partition = 0;
    Call call;
    Timers::Id expiry;
    Time half_time = absl::ZeroDuration();  // Half of the timeout is over.
    std::optional<Context> seen;            // The decoded call.context.
    CallId asked;                           // The request in flight.
    bool has_written = false;               // It has made its version.
    bool waits_for_all = false;             // A quorum is too few for `asked`.
    Reply reply;
  };
  using Listener = std::function<void(const CopyAnswers&)>;

  void Read(CallId id);
  void TakeRead(CallId id, const CopyAnswers& answers);
  void RepairWithoutSpace(CallId id, const VersionedRecord& record,
                          const CopyAnswers& answers,
                          std::vector<ServerNumber> behind);
  void ReadAgainIfLate(CallId id, const std::vector<ServerNumber>& awaited);
  void Repair(CallId id, const VersionedRecord& record,
              const std::vector<ServerNumber>& behind);

  // Ends a SET for which disks are too full, and returns whether it has.
  bool EndsWithoutSpace(CallId id);
  void BeginWrite(CallId id);
  bool IsOwnCopyEnough(const VersionCall& pending) const;
  bool MustReadFirst(const VersionCall& pending);
  void ReadFirst(CallId id, const Quorum& quorum);
  void SearchOwnWrite(CallId id, bool asks_all_servers);
  void Write(CallId id, VersionedRecord reported);
  void SearchTombstones(CallId id, VersionedRecord reported,
                        uint64_t swept_before);
  void WriteAt(CallId id, VersionedRecord reported, uint64_t time_ms);
  // Sends the record with the new version. `has_copy` says whether this server
  // has already stored it.
  void SendWritten(CallId id, VersionedRecord record, bool has_copy);
  bool KnowsOwnWrite(const VersionCall& pending,
                     const VersionedRecord& reported);
  void TakeWritten(CallId id, const CopyAnswers& answers);
  void EndFailedWrite(CallId id, const absl::Status& status);

  // Sends `record` to the servers of `answers`, and to fallbacks if necessary.
  // Calls `listener` once, when a quorum has the record.
  void Ask(CallId id, VersionedRecord record, CopyAnswers answers,
           const Quorum& quorum, Listener listener);
  void AddFallbacksOfFullOwners(PartitionNumber partition,
                                CopyAnswers* answers) const;
  void AskFallbacks(PartitionNumber partition, CallId asked,
                    const Quorum& quorum, bool needs_space);
  // Whether those of the answers that count for the call are a quorum.
  bool HasQuorum(const VersionCall& pending, const CopyAnswers& answers,
                 const Quorum& quorum) const;
  // See CountMissing.
  size_t Missing(PartitionNumber partition, const ServerSet& servers,
                 const Quorum& quorum) const;
  void NoteFallbacks(VersionCall* pending, const CopyAnswers& answers,
                     const Quorum& quorum);
  void Expire(CallId id);
  void End(CallId id, Body answer);

  Quorum ReadQuorum(const VersionCall& pending) const;
  Quorum WriteQuorum(const VersionCall& pending) const;
  ServerSet Nearest(const ServerSet& servers, int refusals) const;
  ServerSet Awake(PartitionNumber partition,
                  const std::vector<ServerNumber>& servers) const;

  VersionReplica& replica_;
  CopyCalls& copies_;
  Turn& turn_;
  std::map<CallId, VersionCall> calls_;  // The ids are this worker's own.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_VERSION_CALLS_H_
