// KeyCalls answers a client's command by calls to the cluster: one for each key
// of the command, because keys are on different servers.
//
//   DEL a b  -->  delete a -> 1
//                 delete b -> 0   -->  :1
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_SERVER_KEY_CALLS_H_
#define LISSOM_SRC_SERVER_KEY_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/cluster/wire/message.h"
#include "src/net/resp/writer.h"

namespace lissom::server {

class KeyCalls {
 public:
  enum class Form : uint8_t {
    kValue,     // The value, or null.
    kOk,        // OK, or null if it was not set.
    kNumber,    // The sum of the numbers.
    kPresence,  // How many keys have a value.
    kVersions,  // All values of the key, and the context.
    kContext,   // The new context, and whether a fallback took the write.
  };

  // Calls `command` once for each of `keys`, which replaces the command's own
  // key. Requires: `keys` is not empty.
  KeyCalls(cluster::Command command, std::vector<std::string> keys, Form form)
      : command_(std::move(command)), keys_(std::move(keys)), form_(form) {}

  // The calls may be made at the same time, but those on equal keys in order.
  bool has_next() const { return next_ < keys_.size(); }
  // Requires: has_next().
  cluster::Command Next();

  // Records the result of one of the calls.
  void Take(absl::StatusOr<cluster::Reply> reply);
  bool complete() const { return finished_ == keys_.size(); }

  // Writes the reply. If a call has failed, the reply is an error that says
  // whether the command has written nothing ("TRYAGAIN", "ERR") or may have
  // written something ("UNKNOWN"). Requires: complete().
  void Write(resp::Writer& out) const;

 private:
  void TakeFailure(absl::Status status);
  std::string ErrorText() const;

  cluster::Command command_;
  std::vector<std::string> keys_;
  Form form_;
  size_t next_ = 0;
  size_t finished_ = 0;

  cluster::Reply last_;  // Not kept for kPresence: values may be large.
  int64_t sum_ = 0;
  absl::Status failure_;  // The first one, but kUnknown takes precedence.
  size_t failed_ = 0;     // Calls that certainly did nothing.
  size_t unknown_ = 0;    // Calls that may have written.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_KEY_CALLS_H_
