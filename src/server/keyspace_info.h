// KeyspaceInfo writes the section "keyspace" of INFO. It keeps its estimate for
// twenty times as long as that took, and at most for ten seconds. So clients
// that ask all the time cost little.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_SERVER_KEYSPACE_INFO_H_
#define LISSOM_SRC_SERVER_KEYSPACE_INFO_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/cluster/store/key_estimate.h"
#include "util/mutex.h"

namespace lissom::server {

class KeyspaceInfo {
 public:
  using Estimate = std::function<absl::StatusOr<cluster::KeyCounts>()>;

  KeyspaceInfo(Estimate estimate, std::shared_ptr<Clock> clock)
      : estimate_(std::move(estimate)), clock_(std::move(clock)) {}

  // Makes a new estimate if that is due, which reads from the disk. After an
  // error the last one stays.
  void Refresh();
  // Returns the section for a `share` of the hash slots, from 0 to 1.
  std::string Section(int eventual_db, double share) const;

 private:
  const Estimate estimate_;
  const std::shared_ptr<Clock> clock_;
  mutable Mutex mu_;
  cluster::KeyCounts counts_ ABSL_GUARDED_BY(mu_) = {};
  absl::Duration due_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_KEYSPACE_INFO_H_
