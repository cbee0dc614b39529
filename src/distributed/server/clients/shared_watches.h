// SharedWatches makes the fetches of WATCH on large keys, each of which reads
// the whole value. A key has one under way. The clients that come meanwhile
// share the next one, so a token is never older than the WATCH that gets it.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_SHARED_WATCHES_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_SHARED_WATCHES_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/server/context/key_calls.h"
#include "util/guarded.h"
#include "util/threads/mutex.h"

namespace lissom::server {

class SharedWatches : public std::enable_shared_from_this<SharedWatches> {
 public:
  using Done = std::function<void(CallResult)>;
  using SubmitCall = std::function<void(cluster::Call, absl::Duration, Done)>;

  explicit SharedWatches(SubmitCall call) : call_(std::move(call)) {}

  // The result has no value. If memory runs out, `done` may be dropped.
  void Fetch(const cluster::Call& fetch, absl::Duration timeout, Done done) {
    Group group;
    group.push_back(std::move(done));
    Queues::iterator queue;
    {
      MutexLock lock(mu_);
      const auto [it, is_new] =
          queues_.try_emplace({fetch.database, fetch.key});
      if (!is_new) return it->second.push_back(std::move(group[0]));
      queue = it;
    }
    Send(queue, fetch, timeout, std::move(group));
  }

 private:
  using Group = std::vector<Done>;
  using Queues = std::map<std::pair<cluster::Database, std::string>, Group>;

  // A fetch under way. If it is dropped without a result, the clients that wait
  // are dropped, too. Otherwise their key would never get another fetch.
  struct Turn {
    Turn(std::shared_ptr<SharedWatches> owner, Queues::iterator of_key)
        : watches(std::move(owner)), queue(of_key) {}
    ~Turn() {
      if (!has_result) watches->DropWaiting(queue);
    }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

    const std::shared_ptr<SharedWatches> watches;
    const Queues::iterator queue;
    bool has_result = false;
  };

  void Send(Queues::iterator queue, const cluster::Call& fetch,
            absl::Duration timeout, Group group) {
    if (group.empty()) return;
    std::shared_ptr<Turn> turn;
    Quietly([&] {
      turn = std::make_shared<Turn>(shared_from_this(), queue);
      call_(
          fetch, timeout,
          [turn, fetch, timeout, group = std::move(group)](CallResult result) {
            turn->has_result = true;
            if (result.ok()) result->value.reset();
            for (const Done& done : group) Quietly([&] { done(result); });
            SharedWatches& self = *turn->watches;
            self.Send(turn->queue, fetch, timeout,
                      self.TakeWaiting(turn->queue));
          });
    });
    if (turn == nullptr) DropWaiting(queue);
  }
  void DropWaiting(Queues::iterator queue) {
    while (!TakeWaiting(queue).empty()) {
    }
  }
  // Removes the queue if it is empty.
  Group TakeWaiting(Queues::iterator queue) {
    MutexLock lock(mu_);
    Group group = std::exchange(queue->second, {});
    if (group.empty()) queues_.erase(queue);
    return group;
  }

  const SubmitCall call_;
  Mutex mu_;
  // The keys with a fetch under way, and the clients that wait for the next.
  Queues queues_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_SHARED_WATCHES_H_
