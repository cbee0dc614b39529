// TableDictionaries are those that the blocks of one new table may use. They
// have different ids. Some places are kept for the values that cannot be
// copied, which may need a dictionary for their mixture.
//
// Threads: thread-safe.
#ifndef LISSOM_TABLE_PACKED_TABLE_DICTIONARIES_H_
#define LISSOM_TABLE_PACKED_TABLE_DICTIONARIES_H_

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>

#include "table/packed/value_dictionary.h"
#include "util/threads/mutex.h"

namespace lissom {

class TableDictionaries {
 public:
  // Limits for Add, by where a dictionary comes from.
  static constexpr size_t kForCopies = kMaxValueDictionaries - 2;
  static constexpr size_t kForKnown = kMaxValueDictionaries - 1;
  static constexpr size_t kForNew = kMaxValueDictionaries;

  // Valid as long as this object.
  ValueDictionaries all() const {
    return {all_.data(), count_.load(std::memory_order_acquire)};
  }
  bool Has(const ValueDictionary& dictionary) const {
    return std::ranges::any_of(all(), [&](const SharedDictionary& one) {
      return one.get() == &dictionary;
    });
  }
  // Adds it if there are fewer than `limit`. Returns Has.
  bool Add(const ValueDictionary& dictionary, size_t limit) {
    MutexLock lock(mu_);
    const ValueDictionaries before = all();
    for (const SharedDictionary& one : before) {
      if (one->id() == dictionary.id()) return one.get() == &dictionary;
    }
    if (before.size() >= limit) return false;
    all_[before.size()] = dictionary.shared_from_this();
    count_.store(before.size() + 1, std::memory_order_release);
    return true;
  }

 private:
  Mutex mu_;  // Serialises Add. No other lock is taken under it.
  std::array<SharedDictionary, kMaxValueDictionaries> all_;
  std::atomic<size_t> count_{0};  // Release in Add, acquire in all().
};

}  // namespace lissom

#endif  // LISSOM_TABLE_PACKED_TABLE_DICTIONARIES_H_
