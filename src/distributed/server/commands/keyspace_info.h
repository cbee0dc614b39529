// KeyspaceInfo writes the section "keyspace" of INFO. It keeps its estimate for
// twenty times as long as that took, and at most for ten seconds. So clients
// that ask all the time cost little.
//
// An estimate reads from the disk, so it has a thread of its own. If it takes
// longer than kMaxWait, the clients get the last one.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_KEYSPACE_INFO_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_KEYSPACE_INFO_H_

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/store/key_estimate.h"
#include "src/distributed/server/commands/settled_waits.h"
#include "util/threads/mutex.h"

namespace lissom::server {

class KeyspaceInfo {
 public:
  using Estimate = std::function<absl::StatusOr<cluster::KeyCounts>()>;
  using Done = std::function<void(const KeyspaceInfo&)>;

  static constexpr absl::Duration kMaxWait = absl::Milliseconds(500);

  KeyspaceInfo(Estimate estimate, std::shared_ptr<Clock> clock)
      : estimate_(std::move(estimate)), clock_(std::move(clock)) {}
  ~KeyspaceInfo() { Stop(); }
  KeyspaceInfo(const KeyspaceInfo&) = delete;
  KeyspaceInfo& operator=(const KeyspaceInfo&) = delete;

  // Begins a new estimate if that is due and none runs. Calls `done`, at once
  // or in another thread, when it has ended or has run for about kMaxWait.
  // After an error the last one stays. `done` must not own this object.
  void Refresh(Done done);
  // Waits for the estimate that runs, and begins no further one.
  void Stop();
  // Returns the section for a `share` of the hash slots, from 0 to 1.
  std::string Section(int eventual_db, double share) const;

 private:
  void MakeEstimate();
  // kUnavailable: it still runs.
  absl::Status AwaitEstimate(absl::Duration timeout);

  const Estimate estimate_;
  const std::shared_ptr<Clock> clock_;
  mutable Mutex mu_;
  cluster::KeyCounts counts_ ABSL_GUARDED_BY(mu_) = {};
  absl::Duration due_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  absl::Duration began_ ABSL_GUARDED_BY(mu_);
  bool is_running_ ABSL_GUARDED_BY(mu_) = false;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_ ABSL_GUARDED_BY(mu_);  // Of the last estimate.
  CondVar ended_;
  // Its thread uses the fields above.
  SettledWaits waits_{
      [this](absl::Duration timeout) { return AwaitEstimate(timeout); },
      clock_};
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_KEYSPACE_INFO_H_
