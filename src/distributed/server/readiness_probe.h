// ReadinessProbe finds out whether a server would answer a client. It does what
// a client does: several times a second it reads a strong key.
//
// Threads: thread-safe. It has a thread of its own.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_READINESS_PROBE_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_READINESS_PROBE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "absl/time/time.h"
#include "src/distributed/cluster/threads/pausing_thread.h"
#include "src/distributed/member/member.h"

namespace lissom::server {

class ReadinessProbe {
 public:
  struct Deps {  // As in Member.
    std::function<bool()> ready;
    std::function<void(cluster::Call, absl::Duration, Member::Done)> submit;
  };

  // `timeout` is that of the clients' calls. Throws what std::thread does.
  ReadinessProbe(Deps deps, absl::Duration timeout);

  // False if no read has succeeded for as long as the timeout.
  bool is_answered() const;

 private:
  // The reads may outlive the probe.
  struct Results {
    std::atomic<int64_t> unanswered{0};  // The reads since the last success.
    std::atomic<int64_t> good_key{0};
  };

  void Read();

  const Deps deps_;
  const absl::Duration timeout_;
  const std::shared_ptr<Results> results_ = std::make_shared<Results>();
  cluster::PausingThread thread_;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_READINESS_PROBE_H_
