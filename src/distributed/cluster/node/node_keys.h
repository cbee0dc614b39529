// NodeKeys is the KeyAccess of a node.
//
// A server that is alone has the only copy of each key, and its database shows
// a write only when that is committed. So what the database has is what a
// majority holds (rule B3), and any thread may read it.
//
// Threads: thread-safe. Adopt is for the control thread.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_NODE_NODE_KEYS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_NODE_NODE_KEYS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "src/distributed/cluster/controller/controller.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/cluster/threads/worker_threads.h"

namespace lissom::cluster {

class NodeKeys final : public KeyAccess {
 public:
  // All of them outlive it.
  NodeKeys(DB& db, const Controller& controller, WorkerThreads& workers,
           LargeKeys& large_keys)
      : db_(db),
        controller_(controller),
        workers_(workers),
        large_keys_(large_keys) {}

  // Call it before the server's `workers` get the map.
  void Adopt(const Map& map, size_t workers);

  Mode mode() const override;
  void CallAll(std::vector<TaggedCall> calls,
               const std::shared_ptr<ResultSink>& sink) override;
  bool ReadAtOnce(Database database, std::string_view key,
                  const KeyState::Context& context,
                  absl::FunctionRef<void(KeyState&)> read) override;
  void ReadEachAtOnce(Database database, std::span<const std::string_view> keys,
                      const KeyState::Context& context,
                      absl::FunctionRef<bool(KeyState&)> read) override;
  const LargeKeys* large_keys() const override { return &large_keys_; }

 private:
  // Returns the value of a key for which the database has returned `status`
  // and `bytes`. nullopt: it needs a call.
  std::optional<KeyState> StateOf(Database database, std::string_view key,
                                  const absl::Status& status,
                                  std::string_view bytes,
                                  const KeyState::Context& context);

  DB& db_;
  const Controller& controller_;
  WorkerThreads& workers_;
  LargeKeys& large_keys_;
  // Adopt stores these, and all threads load them.
  std::atomic<bool> is_only_server_ = false;
  std::atomic<uint64_t> alone_in_ = 0;  // The version of the map; 0: not alone.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_NODE_NODE_KEYS_H_
