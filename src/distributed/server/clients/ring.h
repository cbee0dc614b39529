// Ring is a queue whose elements have consecutive numbers. It reuses its slots,
// so that a steady flow of elements needs no allocation.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_RING_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_RING_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "util/check.h"

namespace lissom::server {

template <typename T>
class Ring {
 public:
  // The number of the first element, and that of the next one to come.
  uint64_t first() const { return first_; }
  uint64_t next() const { return next_; }
  size_t size() const { return static_cast<size_t>(next_ - first_); }
  bool empty() const { return first_ == next_; }

  // References live until the next Push or Pop.
  T& operator[](uint64_t number) {
    LISSOM_DCHECK(number - first_ < size());
    return slots_[number & (slots_.size() - 1)];
  }
  T& front() { return (*this)[first_]; }
  T& back() { return (*this)[next_ - 1]; }

  // The new element may have the contents of an earlier one.
  T& Push() {
    if (size() == slots_.size()) Grow();
    ++next_;
    return back();
  }
  // It does not destroy the element, unless it gives its slots up.
  void Pop() {
    if (++first_ == next_ && slots_.size() > kKeptSlots) {
      std::vector<T>().swap(slots_);
    }
  }

 private:
  static constexpr size_t kKeptSlots = 32;

  void Grow() {
    std::vector<T> slots(std::max<size_t>(1, 2 * slots_.size()));
    for (uint64_t number = first_; number != next_; ++number) {
      slots[number & (slots.size() - 1)] = std::move((*this)[number]);
    }
    slots_.swap(slots);
  }

  std::vector<T> slots_;  // None, or a power of two.
  uint64_t first_ = 0;
  uint64_t next_ = 0;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_RING_H_
