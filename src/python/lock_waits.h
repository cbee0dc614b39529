// LockWaits tells the transactions of a database whether the lock that they
// wait for is passing from one to the next, or stays with one holder.
//
// A thread that is given a lock must get the GIL before it can go on. Beside
// threads that compute, that takes 5 ms for each of them. So a queue for a key
// may take seconds, although no transaction is slow.
//
// Threads: all functions need the GIL.
#ifndef LISSOM_SRC_PYTHON_LOCK_WAITS_H_
#define LISSOM_SRC_PYTHON_LOCK_WAITS_H_

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace lissom::python {

class LockWaits {
 public:
  // A call that asks for the lock of a key. The key must outlive it.
  class Wait {
   public:
    Wait(LockWaits& all, uint32_t family, std::string_view key)
        : all_(all), family_(family), key_(key) {
      all_.waits_.push_back(this);
    }
    Wait(const Wait&) = delete;
    Wait& operator=(const Wait&) = delete;
    ~Wait() { std::erase(all_.waits_, this); }

    // Returns whether the lock has got a new holder since the last call.
    bool TakeProgress() { return std::exchange(has_progress_, false); }

    // Tells the others who wait for this key that `holder` has its lock.
    void NoteLocked(uint64_t holder) const {
      for (Wait* const other : all_.waits_) {
        if (other->family_ != family_ || other->key_ != key_) continue;
        if (std::exchange(other->holder_, holder) != holder) {
          other->has_progress_ = true;
        }
      }
    }

   private:
    LockWaits& all_;
    const uint32_t family_;
    const std::string_view key_;
    uint64_t holder_ = 0;  // The last one that it has heard of.
    bool has_progress_ = false;
  };

  // Returns a number for a transaction: 1, 2, 3, ...
  uint64_t NewHolder() { return ++holders_; }

 private:
  std::vector<Wait*> waits_;  // About one for each thread, at most.
  uint64_t holders_ = 0;
};

}  // namespace lissom::python

#endif  // LISSOM_SRC_PYTHON_LOCK_WAITS_H_
