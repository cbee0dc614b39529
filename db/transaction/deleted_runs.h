// DeletedRuns remembers runs of keys of the database that a batch deletes one
// by one. The iterators of the batch find them, and pass a known run with one
// seek. So taking the first key again and again does not become quadratic.
//
// The iterators that share it are numbered. Each one must see at most the keys
// of the database that those before it see, and at least their deletes. So a
// run holds for the iterator that has found it, and for all later ones.
//
// Calls throw what allocations and comparators throw.
// Threads: thread-safe. No other lock is taken under its mutex.
#ifndef LISSOM_DB_TRANSACTION_DELETED_RUNS_H_
#define LISSOM_DB_TRANSACTION_DELETED_RUNS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "table/format/internal_key.h"
#include "util/threads/mutex.h"

namespace lissom {

class DeletedRuns {
 public:
  // Stepping over fewer keys is about as fast as a seek.
  static constexpr uint64_t kMinKeys = 8;

  explicit DeletedRuns(const KeyOrder& order)
      : before_{order}, runs_(before_) {}

  // The batch deletes all keys of the database from `first` to `last`.
  void Add(uint64_t iterator, std::string first, std::string last);
  // Moves `key` to the end of its run in this direction. False: it stays.
  bool MoveToEnd(uint64_t iterator, bool forward, std::string& key) const;

 private:
  struct Before {
    bool operator()(std::string_view a, std::string_view b) const {
      return order.CompareUser(a, b) < 0;
    }
    KeyOrder order;
  };
  struct Run {
    std::string first = {};
    uint64_t iterator = 0;  // The first one for which it holds.
  };

  const Before before_;
  mutable Mutex mu_;
  // By their last keys. They do not overlap.
  std::map<std::string, Run, Before> runs_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_DELETED_RUNS_H_
