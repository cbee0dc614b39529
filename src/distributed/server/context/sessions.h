// Sessions: what the server knows of each connected client.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SESSIONS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SESSIONS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/net/resp/writer.h"
#include "src/distributed/server/context/command_stats.h"
#include "src/distributed/server/context/users.h"

namespace lissom::server {

class CommandQueue;
struct WatchedKey;

struct Session {
  uint64_t id = 0;            // From 1; never used again.
  std::string address;        // HOST:PORT of the client.
  std::string local_address;  // HOST:PORT that the client connected to.
  absl::Duration since;       // By the monotonic clock.
  std::string name;           // CLIENT SETNAME.
  cluster::Database database = cluster::Database::kStrong;  // SELECT.
  cluster::Consistency level = {};                          // LISSOM LEVEL.
  std::shared_ptr<const User> user = nullptr;               // AUTH.
  int wrong_passwords = 0;
  resp::Protocol protocol = resp::Protocol::kResp2;  // HELLO.
  bool any_replica = false;                          // READONLY.
  std::shared_ptr<CommandQueue> queue = nullptr;     // MULTI.
  std::shared_ptr<WatchedKey> watched = nullptr;     // WATCH.
  // The servers with hash slots in the last CLUSTER SLOTS, SHARDS or NODES.
  std::vector<cluster::ServerNumber> shown_leaders = {};
  int selected = 0;  // The client's number of `database`.
};

// Threads: thread-compatible.
class Sessions {
 public:
  // `stats` may be null. It is told how many clients there are.
  explicit Sessions(CommandStats* stats = nullptr) : stats_(stats) {}

  // The result lives until Close is called with its id.
  Session& Open(std::string address, std::string local_address,
                absl::Duration now) {
    const uint64_t id = ++opened_;
    if (stats_ != nullptr) stats_->SetClients(sessions_.size() + 1);
    return sessions_[id] = {.id = id,
                            .address = std::move(address),
                            .local_address = std::move(local_address),
                            .since = now,
                            .name = {}};
  }
  void Close(uint64_t id) {
    sessions_.erase(id);
    if (stats_ != nullptr) stats_->SetClients(sessions_.size());
  }

  const std::map<uint64_t, Session>& all() const { return sessions_; }
  uint64_t opened() const { return opened_; }  // Since the start.

 private:
  CommandStats* const stats_;
  std::map<uint64_t, Session> sessions_;
  uint64_t opened_ = 0;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SESSIONS_H_
