// SendQueue holds what waits to be sent to one server, as frames. Small frames
// are joined, so that many messages go out in one write.
//
//   closed --Open--> open --Close--> closed   (what waits is dropped)
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_LINKS_SEND_QUEUE_H_
#define LISSOM_SRC_DISTRIBUTED_NET_LINKS_SEND_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <string>
#include <utility>
#include <vector>

#include "src/distributed/cluster/wire/message.h"
#include "util/threads/mutex.h"

namespace lissom::links {

class SendQueue {
 public:
  // The queue holds at most `max_bytes`, or a single larger frame. `wake` is
  // called when frames arrive and the last Take found none, or Take was not
  // called yet. `wake` must not call the queue.
  SendQueue(size_t max_bytes, std::function<void()> wake)
      : max_bytes_(max_bytes), wake_(std::move(wake)) {}

  void Open();
  void Close();

  // Adds the messages. If the queue is closed or full, a message is dropped
  // together with all that follow it. Returns false if all were dropped.
  bool Add(std::vector<cluster::Message> messages);

  // Takes the first frames. Returns "" if there are none; then `wake` is called
  // when the next ones arrive.
  std::string Take();

 private:
  // Returns false if the frame was dropped.
  bool AddFrame(std::string frame, uint64_t opening);

  const size_t max_bytes_;
  const std::function<void()> wake_;
  Mutex mu_;
  bool open_ ABSL_GUARDED_BY(mu_) = false;
  // Counts the calls of Open, so that a frame for one connection is not sent on
  // the next.
  uint64_t opening_ ABSL_GUARDED_BY(mu_) = 0;
  bool taker_waits_ ABSL_GUARDED_BY(mu_) = true;
  // Not a deque: that takes memory while it is empty, and Close must not fail.
  std::list<std::string> frames_ ABSL_GUARDED_BY(mu_);
  size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_DISTRIBUTED_NET_LINKS_SEND_QUEUE_H_
