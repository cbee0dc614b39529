// BackupCoordinator leads all servers through one backup, once the map names
// it.
//
//   the map names the backup --> all servers pause --> each writes its part
//
// The parts are written at different times. Together they still have every
// write that was acknowledged before the command:
//
// 1. Let T be the moment when the last server has confirmed the pause. At T
//    each such write, or one that has replaced it, is on the disk of a server.
//    All servers have a part: none can join while the map names the backup.
// 2. Rule P1: a server whose map names a backup deletes no record. It only
//    replaces a record by a later one. (A worker may still finish one turn
//    under the earlier map. What that turn deletes, other servers had before
//    T.)
// 3. No part is begun before T, and a part counts only if its server's map
//    still names the backup afterwards. So a part has all that its server had
//    at T.
//
// Replicas may go on moving. The part of the new owner may be too early to have
// the records, but the old owner keeps its own until the pause ends. The same
// holds for a fallback and its foreign records. A delete is a write like any
// other: its tombstone is in a part, or else it was swept, and then no server
// has an older record.
//
// The argument does not depend on the coordinator after T. So all parts
// together are a backup, even if the coordinator has died before it could say
// so. If a part is missing, it has the others removed before it reports that.
//
// A backup may leave servers out, as backup_request.h says. Then "all servers"
// are the others. The labels of the parts still name each server that may have
// data, so a restore of any release says what is missing.
//
// It is a state machine without threads or a clock. Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_COORDINATOR_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_COORDINATOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/backup/backup_request.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/rules.h"
#include "src/distributed/cluster/wire/backup_message.h"

namespace lissom::cluster {

class BackupCoordinator {
 public:
  // How often all servers get the request. That also tells them that the
  // coordinator is alive.
  static constexpr absl::Duration kInterval = absl::Milliseconds(100);
  // The backup fails if a server that it waits for is silent for so long.
  static constexpr absl::Duration kSilence = absl::Seconds(10);

  struct Options {
    std::string name;
    uint64_t id = 0;
    absl::Duration deadline = absl::InfiniteDuration();
    bool majority = false;                  // See BackupRequest.
    std::vector<ServerNumber> absent = {};  // They are not asked for a part.
    LeftOutRule left_out = Rule::kNone;
  };
  // `map` names the backup. Each of its servers that is not absent gets a part.
  // One that is silent before the parts begin is left out, too, if it may be.
  BackupCoordinator(Options options, const Map& map, absl::Duration now);

  void Take(ServerNumber from, const BackupMessage& answer, absl::Duration now);
  // Returns the request for all of parts(), if one is due.
  std::optional<BackupMessage> Tick(const Map& map, absl::Duration now);
  absl::Duration NextTimer() const { return next_request_; }

  const std::vector<ServerNumber>& parts() const { return parts_; }
  const std::vector<ServerNumber>& absent() const { return absent_; }
  // The absent servers that may have data.
  std::vector<ServerNumber> missing() const {
    return FindMissingParts(first_map_, absent_, options_.left_out);
  }
  // nullopt: the backup goes on. kFailedPrecondition: it has failed before any
  // part was begun. kAborted: it has failed later. The message names a server.
  const std::optional<absl::Status>& result() const { return result_; }

 private:
  void Begin(BackupMessage::Step step, absl::Duration now);
  // `is_silent`: the server would not answer a further request.
  void Fail(ServerNumber server, const std::string& why, absl::Duration now,
            bool is_silent = false);
  void CheckAwaited(const Map& map, absl::Duration now);
  void LeaveOutSilent(absl::Duration now);
  void EndDiscard();

  const Options options_;
  const Map first_map_;
  std::vector<ServerNumber> absent_;
  std::vector<ServerNumber> parts_;
  BackupMessage::Step step_ = BackupMessage::Step::kPause;
  // The servers that have not done the step, and when each answered last.
  std::map<ServerNumber, absl::Duration> awaited_;
  absl::Duration next_request_;
  // While parts are discarded: why, until when, and where one may be left.
  std::string failure_;
  absl::Duration discard_until_;
  std::set<ServerNumber> left_;
  std::optional<absl::Status> result_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_COORDINATOR_H_
