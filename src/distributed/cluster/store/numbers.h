// Numbers is a server's only source of numbers that never repeat, whatever
// happens to the process, the machine or its clock. A worker gets its start
// number here.
//
// When the process starts, the counter continues from the larger of the wall
// clock in microseconds and the first number that was not reserved on disk. So
// even if a disk that ignores syncs has lost the last reservation, the numbers
// are new, as long as the clock is right.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_NUMBERS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_NUMBERS_H_

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class Numbers {
 public:
  // How many numbers one write reserves.
  static constexpr uint64_t kReserved = 1'000'000;

  // `wall_micros` is the time since 1970. kDataLoss: the stored number is
  // damaged.
  static absl::StatusOr<std::unique_ptr<Numbers>> Open(DB& db,
                                                       uint64_t wall_micros);

  // Cost: a synced write for every millionth number. Reserves again when half
  // are left, so that a worker gets a number even while the disk is full. Fails
  // if no numbers are left and the database refuses to write.
  absl::StatusOr<uint64_t> Next();

  // For a server that gets no number. The result is above all earlier results
  // of Next and below all later ones, but it repeats, even after a restart.
  uint64_t Between();

 private:
  Numbers(DB& db, uint64_t next, uint64_t stored)
      : db_(db), next_(next), end_(next), stored_(stored) {}
  absl::Status Reserve() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  DB& db_;
  Mutex mu_;  // Held during a write, which is fine: Next is rarely called.
  uint64_t next_ ABSL_GUARDED_BY(mu_);
  uint64_t end_ ABSL_GUARDED_BY(mu_);     // The first unreserved number.
  uint64_t stored_ ABSL_GUARDED_BY(mu_);  // Next never returns it.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_NUMBERS_H_
