// SlowLog keeps the last commands that took long, for the command SLOWLOG.
// Their time includes the wait for the disk and for other servers.
//
// Threads: only the thread that serves the clients uses it.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SLOW_LOG_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SLOW_LOG_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"

namespace lissom::server {

class SlowLog {
 public:
  static constexpr size_t kMaxEntries = 128;

  struct Entry {
    absl::Time when;
    absl::Duration time;
    // They are shortened as in Redis, to 32 of 128 bytes. Those that may
    // contain a password are left out.
    std::vector<std::string> arguments;
    std::string client_address;
    std::string client_name;
    uint64_t id = 0;  // Add sets it.
  };

  // Add is for commands that take at least this long.
  absl::Duration threshold() const { return threshold_; }
  void set_threshold(absl::Duration threshold) { threshold_ = threshold; }

  void Add(Entry entry) {
    entry.id = added_++;
    entries_.push_front(std::move(entry));
    if (entries_.size() > kMaxEntries) entries_.pop_back();
  }
  void Clear() { entries_.clear(); }
  const std::deque<Entry>& entries() const {
    return entries_;
  }  // Newest first.

 private:
  absl::Duration threshold_ = absl::Milliseconds(10);
  std::deque<Entry> entries_;
  uint64_t added_ = 0;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SLOW_LOG_H_
