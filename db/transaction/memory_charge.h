// MemoryCharge adds the memory of one object to a total that many share, until
// it is destroyed. It rounds up, so most changes do not touch the total.
// Thread-compatible.
#ifndef LISSOM_DB_TRANSACTION_MEMORY_CHARGE_H_
#define LISSOM_DB_TRANSACTION_MEMORY_CHARGE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace lissom {

class MemoryCharge {
 public:
  explicit MemoryCharge(std::atomic<uint64_t>& total) : total_(total) {}
  ~MemoryCharge() { Set(0); }
  MemoryCharge(const MemoryCharge&) = delete;
  MemoryCharge& operator=(const MemoryCharge&) = delete;

  void Set(size_t bytes) {
    constexpr uint64_t kStep = 2048;
    const uint64_t rounded = (bytes + kStep - 1) / kStep * kStep;
    if (rounded == charged_) return;
    // The difference may wrap around; the sum is right.
    total_.fetch_add(rounded - charged_, std::memory_order_relaxed);
    charged_ = rounded;
  }

 private:
  std::atomic<uint64_t>& total_;
  uint64_t charged_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_MEMORY_CHARGE_H_
