// RedisClient is a connection to a server that speaks Redis's protocol (RESP2).
// hiredis does the work.
//
// The error code says whether a failed write took effect:
//
//   kUnavailable   certainly nothing: the server says so, or cannot be reached
//   kUnknown       perhaps it was written: the server says so, or the
//                  connection broke before the answer came
//
// Thread-compatible.
#ifndef LISSOM_SRC_DEMO_CLUSTER_REDIS_CLIENT_H_
#define LISSOM_SRC_DEMO_CLUSTER_REDIS_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/net/sockets/numeric_address.h"

struct redisContext;  // NOLINT(readability-identifier-naming): hiredis's name.

namespace lissom::tools {

class RedisClient {
 public:
  using Command = std::vector<std::string>;  // The name first.
  // nullopt is a null reply. An array is returned with one element per line.
  using Reply = absl::StatusOr<std::optional<std::string>>;

  enum class Database : uint8_t { kStrong, kEventual };  // 0 and 1.

  static absl::StatusOr<std::unique_ptr<RedisClient>> Connect(
      const NumericAddress& server, Database database = Database::kStrong);
  ~RedisClient();
  RedisClient(const RedisClient&) = delete;
  RedisClient& operator=(const RedisClient&) = delete;

  // Returns the bytes that are sent for `command`.
  static std::string Encode(const Command& command);

  // An answer that takes longer than 10 seconds breaks the connection. Then all
  // further calls fail.
  Reply Ask(const Command& command);

  // Pipelines the commands 0 to `count` - 1, and passes the replies to `take`
  // in order. Requires: the commands are short.
  void AskAll(size_t count, absl::FunctionRef<Command(size_t)> command,
              absl::FunctionRef<void(size_t, const Reply&)> take);

 private:
  explicit RedisClient(redisContext* context) : context_(context) {}
  void Queue(const Command& command);  // Receive sends it.
  // Returns the reply to the oldest unanswered command.
  Reply Receive();
  void Break(const char* why);

  redisContext* const context_;  // Owned.
  absl::Status broken_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_REDIS_CLIENT_H_
