// Numbers is a server's one source of numbers that never repeat, whatever
// happens to the process, the machine or its clock. A worker draws its start
// number here.
//
// When the process starts, the counter goes on from the larger of the wall
// clock in microseconds and the first number that was not reserved on disk. So
// a database that lost its last reservation to a disk without syncs still gets
// new numbers, as long as the clock is right.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_CLUSTER_STORE_NUMBERS_H_
#define LISSOM_SRC_CLUSTER_STORE_NUMBERS_H_

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "util/mutex.h"

namespace lissom::cluster {

class Numbers {
 public:
  // How many are reserved by one write.
  static constexpr uint64_t kReserved = 1'000'000;

  // `wall_micros` is the time since 1970. kDataLoss: the stored number is
  // damaged.
  static absl::StatusOr<std::unique_ptr<Numbers>> Open(DB& db,
                                                       uint64_t wall_micros);

  // Cost: a synced write for every millionth number. Reserves again when half
  // are left, so that a worker gets one even while the disk is full. An error:
  // none are left and the database refuses to write.
  absl::StatusOr<uint64_t> Next();

 private:
  Numbers(DB& db, uint64_t next) : db_(db), next_(next), end_(next) {}
  absl::Status Reserve() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  DB& db_;
  Mutex mu_;  // Held over a write: few numbers are drawn.
  uint64_t next_ ABSL_GUARDED_BY(mu_);
  uint64_t end_ ABSL_GUARDED_BY(mu_);  // The first that is not reserved.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_STORE_NUMBERS_H_
