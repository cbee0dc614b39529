// Upkeep calls what an operator calls, while the load goes on: flushes, syncs,
// compactions and their cancelling, checks of all checksums, numbers, a reader
// beside the writer, followers, feeds, copies, new options, column families
// that come and go.
#ifndef LISSOM_TESTS_STRESS_UPKEEP_H_
#define LISSOM_TESTS_STRESS_UPKEEP_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <vector>

#include "absl/functional/function_ref.h"
#include "tests/stress/picture.h"
#include "tests/stress/stage.h"
#include "tests/stress/temporary_family.h"
#include "util/random.h"
#include "util/threads/mutex.h"

namespace lissom::stress {

// What the workers' upkeep shares: long calls are made one at a time, and one
// worker may cancel another's.
struct UpkeepShare {
  std::atomic<bool> compacting{false};
  std::atomic<bool> verifying{false};
  std::atomic<bool> copying{false};
  std::atomic<bool> setting_options{false};
  std::atomic<bool> using_family{false};
  Mutex mu;
  std::stop_source stop ABSL_GUARDED_BY(mu);
};

class Upkeep {
 public:
  Upkeep(Stage& stage, UpkeepShare& share, Random& random);

  // Each returns false if the database was closed.
  bool Flush(const Lease& lease);
  // Creates a column family, changes it or drops it.
  bool UseFamily(const Lease& lease);
  // Reads it while another worker does that.
  bool LookAtFamily(const Lease& lease) { return temporary_.Look(lease); }
  bool SyncWal(const Lease& lease);
  bool CompactRange(const Lease& lease);
  bool CancelCompactRange(const Lease& lease);
  bool Verify(const Lease& lease);
  bool LookAtNumbers(const Lease& lease);
  bool OpenReadOnly(const Lease& lease);
  bool Copy(const Lease& lease);  // A checkpoint, a backup or a repair.
  bool Follow(const Lease& lease);
  bool ReadFeed(const Lease& lease);
  bool ReadPrefix(const Lease& lease);
  bool SetOptions(const Lease& lease);

 private:
  // Looks at a stretch of each part in the database that `open` returns.
  bool LookElsewhere(
      const Lease& lease, Picture::Least least, std::string_view operation,
      absl::FunctionRef<absl::StatusOr<std::shared_ptr<DB>>()> open);

  const ColumnFamily& DrawFamily(const Lease& lease) {
    return lease.families[random_.Uniform(lease.families.size())];
  }

  Stage& stage_;
  UpkeepShare& share_;
  Random& random_;
  TemporaryFamily temporary_;
  std::shared_ptr<DB> follower_;  // It lives through the reopens of the writer.
  std::vector<uint64_t> floors_;
  uint64_t sequence_ = 0;  // The last one seen in sequence_round_.
  uint64_t sequence_round_ = 0;
};

}  // namespace lissom::stress

#endif  // LISSOM_TESTS_STRESS_UPKEEP_H_
