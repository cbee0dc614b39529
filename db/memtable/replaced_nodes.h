// ReplacedNodes collects the nodes of a memtable that splits have replaced, and
// hands them out again when no reader can be in them any more. Otherwise half
// of all nodes would be dead, which is 24 bytes for each entry.
//
//   Add --> collected --> waiting for a GracePeriod --> free --> Take
//
// A search is safe inside an EpochGuard. Any other reader, such as a cursor,
// may stay in a node for any time, and so must call KeepAll first.
//
// Threads: KeepAll is thread-safe, the others are for one thread at a time.
#ifndef LISSOM_DB_MEMTABLE_REPLACED_NODES_H_
#define LISSOM_DB_MEMTABLE_REPLACED_NODES_H_

#include <atomic>
#include <cstdint>
#include <utility>

#include "db/memtable/slot_node.h"
#include "util/guarded.h"
#include "util/memory/arena.h"
#include "util/threads/grace_period.h"

namespace lissom {

// The padding keeps what writers change out of the cache lines of readers.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding)
class ReplacedNodes {
 public:
  // No node that the caller can find after this call is ever reused.
  void KeepAll() const {
    if (keeps_all_.load(std::memory_order_acquire) == 0) [[unlikely]]
      keeps_all_.exchange(1, std::memory_order_acq_rel);
  }

  // Requires: no link leads to the node any more when Advance is next called.
  void Add(Arena::Ref ref, SlotNode& node) {
    node.next_replaced = std::exchange(collected_, ref);
    --until_due_;
  }

  // Returns a free node, or kNull.
  Arena::Ref Take(const Arena& arena) {
    const auto at_free = [&] {
      return reinterpret_cast<const SlotNode*>(arena.Resolve(free_));
    };
    if (free_ == Arena::kNull) return Arena::kNull;
    const Arena::Ref ref = std::exchange(free_, at_free()->next_replaced);
    if (free_ != Arena::kNull) at_free()->Prefetch();
    return ref;
  }

  // Moves nodes on to their next stage if enough have been added. Requires: no
  // thread is inserting, because inserts use no EpochGuard.
  void Advance() {
    if (until_due_ <= 0) [[unlikely]]
      AdvanceNow();
  }

 private:
  // So many nodes share the cost of a grace period.
  static constexpr int64_t kNodesAtOnce = 128;

  [[gnu::noinline]] void AdvanceNow() {
    until_due_ = kNodesAtOnce;
    // Unlike a load, this orders the writer and the first KeepAll: either it
    // sees that call, or the reader cannot find the waiting nodes any more.
    if (keeps_all_.fetch_add(0, std::memory_order_acq_rel) != 0) return;
    Quietly([this] {  // The first use of epochs allocates memory.
      if (free_ != Arena::kNull || !grace_.HasEnded()) return;
      free_ = std::exchange(waiting_, std::exchange(collected_, Arena::kNull));
      grace_.Begin();
    });
  }

  mutable std::atomic<uint8_t> keeps_all_{0};
  alignas(64) int64_t until_due_ = kNodesAtOnce;
  // Three lists, which are linked by next_replaced.
  Arena::Ref collected_ = Arena::kNull;
  Arena::Ref waiting_ = Arena::kNull;
  Arena::Ref free_ = Arena::kNull;
  GracePeriod grace_;  // Of waiting_.
};

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_REPLACED_NODES_H_
