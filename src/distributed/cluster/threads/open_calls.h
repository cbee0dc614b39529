// OpenCalls has the calls of clients that were begun and are not answered yet.
// Each gets one answer, from whichever thread has one first.
//
// Threads: thread-safe. It holds no lock while it calls a client.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_OPEN_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_OPEN_CALLS_H_

#include <cstdint>
#include <functional>
#include <unordered_map>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/threads/failed_calls.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class OpenCalls {
 public:
  using Done = std::function<void(absl::StatusOr<Reply>)>;

  // `failed` is told the results, unless it is null. It is not told those of
  // offers, for which no client waits.
  explicit OpenCalls(FailedCalls* failed = nullptr) : failed_(failed) {}

  // Takes `*done`, unless it throws. `call` holds a ClientCall, whose timeout
  // counts from `now`.
  void Add(const Message& call, absl::Duration now, Done* done);
  // `answer` holds a ClientAnswer. No effect if its call is not open.
  void Answer(Message answer);
  // These end reads with `wrote_nothing`, and the others with `unknown`. The
  // second needs no memory.
  void EndOverdue(absl::Duration now, const absl::Status& wrote_nothing,
                  const absl::Status& unknown);
  void EndAll(const absl::Status& wrote_nothing, const absl::Status& unknown);
  bool empty() {
    MutexLock lock(mu_);
    return calls_.empty();
  }

 private:
  struct OpenCall {
    Done done;
    bool only_reads = false;
    bool is_offer = false;
    absl::Duration begin;
    absl::Duration deadline;
  };
  using Calls = std::unordered_map<uint64_t, OpenCall>;  // By CallId::number.

  FailedCalls* const failed_;
  Mutex mu_;
  Calls calls_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_OPEN_CALLS_H_
