// ReplySlots limits, for all clients together, the calls under way that return
// values, because the size of such a reply is not known in advance. A client's
// oldest call needs no slot, so no client waits for another one.
//
// Threads: thread-compatible, together with its slots. It outlives them.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_REPLY_SLOTS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_REPLY_SLOTS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>

namespace lissom::server {

class ReplySlots {
 public:
  struct Release {
    void operator()(ReplySlots* slots) const { ++slots->free_; }
  };
  using Slot = std::unique_ptr<ReplySlots, Release>;

  // Their replies must be kept even without room. One client never has more
  // than 64 such calls, so alone it finds enough slots.
  static ReplySlots ForWrites(size_t client_buffer) {
    return ReplySlots(std::max<size_t>(64, client_buffer / (size_t{4} << 20)));
  }
  // These hold their values only until they end.
  static ReplySlots ForReads(size_t client_buffer) {
    return ReplySlots(16 * ForWrites(client_buffer).free_);
  }

  explicit ReplySlots(size_t count) : free_(count) {}

  bool has_free() const { return free_ > 0; }
  // Requires: has_free().
  Slot Take() {
    --free_;
    return Slot(this);
  }

  // Counts the calls whose keys have turned out to be large.
  void NoteLargeKey() { ++large_keys_; }
  uint64_t large_keys() const { return large_keys_; }

 private:
  size_t free_;
  uint64_t large_keys_ = 0;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_REPLY_SLOTS_H_
