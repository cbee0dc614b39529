// UpdateGroups keeps the updates that one server makes of a busy key from
// conflicting with each other. While an UpdateCall of a key is under way,
// further updates wait. Then their functions run in order as one UpdateCall,
// with one read and one write. A group is complete before its read, so no
// member sees a value from before its own begin.
//
// Threads: thread-safe. It does not block. Make it with std::make_shared.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_UPDATE_GROUPS_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_UPDATE_GROUPS_H_

#include <list>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/record/database.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/types/update_call.h"
#include "util/threads/mutex.h"

namespace lissom::commands {

class UpdateGroups : public std::enable_shared_from_this<UpdateGroups> {
 public:
  // As UpdateCall::Start. Requires: `task` has no watch, and all callers pass
  // equivalent parts.
  void Start(const UpdateCall::Parts& parts, UpdateCall::Task task,
             absl::Duration timeout);

 private:
  struct Update {
    UpdateCall::Task task = {};
    absl::Duration end = absl::ZeroDuration();  // By the monotonic clock.
    absl::Status status = {};                   // Of its function's last run.
    bool needs_space = false;                   // In that run.
    bool runs_alone = false;
  };
  using Group = std::list<Update>;
  // With equal timeouts, a group ends before those that wait for it must.
  using Name = std::tuple<cluster::Database, std::string, absl::Duration>;
  using Waiting = std::map<Name, Group>;

  // Runs the updates that wait, or removes the key if there are none.
  void RunNext(const UpdateCall::Parts& parts, Waiting::iterator key) noexcept;
  // Takes the updates out of `group`, unless it throws.
  void Begin(const UpdateCall::Parts& parts, Waiting::iterator key,
             Group& group);
  // Puts the updates that need no disk space back, to run one by one.
  void Separate(Group& group, Waiting::iterator key);
  static absl::Status RunFunctions(Group& group, cluster::KeyState& key);
  static void End(Group& group, const absl::Status& status) noexcept;

  Mutex mu_;
  // For each key that has a group under way.
  Waiting waiting_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_UPDATE_GROUPS_H_
