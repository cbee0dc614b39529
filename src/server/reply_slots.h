// ReplySlots limits, for all clients together, the writes under way that return
// values. Nobody knows the size of such a reply beforehand, and it must be kept
// even if it finds no room. A client's oldest call needs no slot, so no client
// waits for another one.
//
// Threads: thread-compatible, together with its slots. It outlives them.
#ifndef LISSOM_SRC_SERVER_REPLY_SLOTS_H_
#define LISSOM_SRC_SERVER_REPLY_SLOTS_H_

#include <algorithm>
#include <cstddef>
#include <memory>

namespace lissom::server {

class ReplySlots {
 public:
  struct Release {
    void operator()(ReplySlots* slots) const { ++slots->free_; }
  };
  using Slot = std::unique_ptr<ReplySlots, Release>;

  // One client never has more such calls, so alone it finds enough slots.
  static constexpr size_t kMinSlots = 64;
  static constexpr size_t kBufferBytesOfSlot = size_t{4} << 20;

  explicit ReplySlots(size_t client_buffer)
      : free_(std::max(kMinSlots, client_buffer / kBufferBytesOfSlot)) {}

  bool has_free() const { return free_ > 0; }
  // Requires: has_free().
  Slot Take() {
    --free_;
    return Slot(this);
  }

 private:
  size_t free_;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_REPLY_SLOTS_H_
