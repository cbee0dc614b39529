// LargeKeys remembers which of the keys that this server has read or written
// have large values. The port of the clients lets few calls on them run at a
// time. The log and the metrics name the largest ones.
//
// It is a hint: it forgets a key if another one takes its place in the table,
// and knows none after a start.
//
// Threads: thread-safe. Only the largest keys need the lock.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_LARGE_KEYS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_LARGE_KEYS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/record/database.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class LargeKeys {
 public:
  static constexpr size_t kMinBytes = size_t{128} << 10;
  static constexpr size_t kMinNamedBytes = size_t{1} << 20;
  static constexpr size_t kMaxNamed = 10;
  // A key is named for so long after its last use.
  static constexpr absl::Duration kNamedTime = absl::Minutes(10);

  struct Named {
    Database database = Database::kStrong;
    std::string name = {};  // The start of the key, escaped.
    size_t bytes = 0;
    absl::Duration used = {};  // By the monotonic clock.
  };

  // How much longer a call on so many bytes may take on busy servers.
  static absl::Duration TimeFor(size_t bytes) {
    return absl::Seconds(static_cast<double>(bytes) / (2 << 20));
  }

  // Both outlive it.
  LargeKeys(Clock& clock, Logger& log) : clock_(clock), log_(log) {}

  // The key has a value or a record of this size now.
  void Note(Database database, std::string_view key, size_t bytes) {
    if (bytes >= kMinBytes || has_any()) Update(database, key, bytes);
  }
  // Returns about that size, or 0 if the key is not known to be large.
  size_t SizeOf(Database database, std::string_view key) const {
    return has_any() ? Find(database, key) : 0;
  }
  std::vector<Named> Largest() const;

 private:
  bool has_any() const { return has_any_.load(std::memory_order_relaxed); }
  void Update(Database database, std::string_view key, size_t bytes);
  size_t Find(Database database, std::string_view key) const;
  // Returns whether the log should name the key.
  bool Rank(const Named& key);

  Clock& clock_;
  Logger& log_;
  // These order no other memory. An entry has the upper bits of the key's hash,
  // and the size in KiB in its lower bits.
  std::atomic<bool> has_any_ = false;
  std::array<std::atomic<uint64_t>, 16384> table_ = {};

  mutable Mutex mu_;
  std::vector<Named> named_ ABSL_GUARDED_BY(mu_);
  // The log gets kMaxNamed lines in each kNamedTime.
  absl::Duration log_since_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  size_t logged_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_LARGE_KEYS_H_
