// KeyCalls answers a client's command by calls to the cluster: one for each key
// of the command, because keys are on different servers.
//
//   DEL a b  -->  delete a -> 1
//                 delete b -> 0   -->  :1
//
// The connection orders these calls like those of any other command.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_KEY_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_KEY_CALLS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/net/resp/writer.h"

namespace lissom::server {

using CallResult = absl::StatusOr<cluster::Reply>;

class KeyCalls {
 public:
  virtual ~KeyCalls() = default;

  // At least 1. Take may lower it to the number of calls that were made.
  virtual size_t size() const = 0;
  // Whether each call is a request of one command, and no transaction.
  virtual bool may_merge() const { return false; }
  // The reply of this call may be as large as so many values.
  virtual size_t CountValues(size_t /*index*/) const { return 1; }
  // Is called once for each index, in their order.
  virtual cluster::Call Make(size_t index) = 0;
  // Is called once for each index, in any order.
  virtual void Take(size_t index, CallResult result) = 0;
  // Writes the one reply, after the last Take.
  virtual void Write(resp::Writer& out) = 0;
};

// Returns KeyCalls that make `calls`, which are at least one, and pass their
// results to `write`, in the same order. If the replies together exceed
// commands::kMaxCommandReplyBytes, the later ones are replaced by errors.
using WriteResults =
    std::function<void(std::span<CallResult> results, resp::Writer& out)>;
std::unique_ptr<KeyCalls> CallsOf(std::vector<cluster::Call> calls,
                                  WriteResults write);

// It ends each error that the other kind of database would not give.
inline constexpr char kEventualDbAdvice[] =
    ". The eventual database gets its number from --eventual-db when a "
    "cluster is created";

// Whether a call with this result has waited unsuccessfully for other servers.
bool IsTimeoutOfCall(const absl::Status& status);

// The error for a failed call. It says whether the call has written nothing
// ("TRYAGAIN", "ERR") or may have written something ("UNKNOWN").
std::string CallErrorText(const absl::Status& status);

// CallFailures words the error of a command whose calls have not all succeeded.
class CallFailures {
 public:
  void Add(absl::Status status);
  bool empty() const { return first_.ok(); }
  // `calls` is the number of all calls. Requires: !empty().
  std::string ErrorText(size_t calls, bool only_reads) const;

 private:
  absl::Status first_;  // But kUnknown takes precedence.
  size_t failed_ = 0;   // Calls that certainly did nothing.
  size_t unknown_ = 0;  // Calls that may have written.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_KEY_CALLS_H_
