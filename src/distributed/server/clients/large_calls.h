// LargeCalls holds back the calls of all clients that read or write large
// values. So they neither fill the queues of the workers, in which other calls
// would wait and they would time out, nor take much memory together.
//
// Each large key has at most one call under way, and all of them together have
// kMaxBytes of values, or one value. The keys take turns. The requests that
// wait for a key travel as one, whichever clients have sent them.
//
// A call's timeout begins when it leaves, and grows with its size. If it finds
// no servers, the calls that have waited for its key at least as long fail,
// too. In a cluster it counts towards kMaxBytes only for the timeout of a small
// call, so that a key without a majority does not hold up the others for long.
//
// That timeout counts as at least a second, and a large call gets a second more
// for each 2 MiB.
//
// The server learns that a key is large when it first reads or stores it. If a
// read times out while the server learns that of its key or of many others, it
// is repeated once. Scripts, WATCH and reads of several keys do not count
// towards kMaxBytes. Scripts on one key share their reads, as do WATCH commands
// (SharedWatches).
//
// Requires: no other call of its stream waits for the key of a large call
//   (CallOrder), because that could overtake it.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_LARGE_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_LARGE_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/threads/key_access.h"

namespace lissom::server {

// Returns the size of the call or of its key's value if that is large, and
// otherwise 0. `keys` may be null.
size_t LargeBytesOf(const cluster::Call& call, const cluster::LargeKeys* keys);

class LargeCalls {
 public:
  static constexpr size_t kMaxBytes = size_t{8} << 20;

  LargeCalls(const cluster::KeyAccess& keys, Clock& clock)
      : keys_(keys), clock_(clock) {}

  // Takes the large calls out of `calls`, and adds those that may leave now.
  void Admit(std::vector<cluster::TaggedCall>* calls);
  // While it is true, call Admit from time to time.
  bool has_waiting() const { return !turns_.empty(); }

  // Whether it is the tag of a call that Admit has added.
  static bool IsOwn(const cluster::CallTag& tag) {
    return tag.stream >= kFirstStream;
  }
  // Takes the result of such a call, and returns those of the clients' calls.
  std::vector<cluster::TaggedResult> Take(cluster::TaggedResult result);

  // Forgets the calls of `stream` that have not left yet.
  void DropWaiting(uint64_t stream);
  // Forgets all calls, and names their streams. For when memory has run out.
  void Abandon(absl::FunctionRef<void(uint64_t stream)> close);

 private:
  static constexpr uint64_t kFirstStream = uint64_t{1} << 63;

  struct Held {
    cluster::TaggedCall tagged;
    uint64_t since = 0;     // next_stream_ when it came.
    bool may_merge = true;  // Not after a full disk has refused its group.
  };
  struct Queue {
    std::deque<Held> calls;
    size_t sent = 0;   // So many of the first are under way, as one call.
    size_t bytes = 0;  // What that counts.
    absl::Duration counts_until;  // By the monotonic clock.
  };
  using Queues = std::map<std::pair<cluster::Database, std::string>, Queue>;
  using Results = std::vector<cluster::TaggedResult>;

  static cluster::Call Merge(Queue& queue);
  static void Split(std::string_view replies, Queue& queue, Results* results);
  static void Fail(const absl::Status& status, Queue& queue, Results* results);
  static void FailWaiting(const absl::Status& status, uint64_t until,
                          Queue& queue, Results* results);
  void StopCountingOverdue(absl::Duration now);

  const cluster::KeyAccess& keys_;
  Clock& clock_;
  Queues queues_;
  std::deque<Queues::iterator> turns_;  // Those without a call under way.
  std::map<uint64_t, Queues::iterator> under_way_;  // By the call's stream.
  size_t bytes_ = 0;                                // Of these.
  uint64_t next_stream_ = kFirstStream;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_LARGE_CALLS_H_
