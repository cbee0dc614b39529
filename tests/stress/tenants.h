// Tenants are 30 databases that share the memory budget of the one under
// stress, and a rate limiter among each other. Each has a thread that replaces
// its content in bursts and reads it back. The first bursts meet a rate limit
// that is far too low. Later the rate changes, and the usual size of values
// moves between 100 bytes and 200 KB. Any call that fails ends the run.
#ifndef LISSOM_TESTS_STRESS_TENANTS_H_
#define LISSOM_TESTS_STRESS_TENANTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "tests/stress/tally.h"
#include "util/random.h"
#include "util/threads/mutex.h"

namespace lissom::stress {

class Tenants {
 public:
  static constexpr size_t kDatabases = 30;

  struct Plan {
    std::string directory;  // Its content is removed.
    std::shared_ptr<ResourceManager> resources;
    uint64_t seed = 0;
    absl::Duration duration;  // All value sizes occur within this time.
  };

  Tenants(const Plan& plan, Tally& tally);
  // Closes the databases while their threads are using them.
  ~Tenants();

 private:
  void ChangeSizesAndRates();
  void Run(size_t index);
  // These return false if the run is over.
  bool WriteAndReadBurst(DB& db, Random& random);
  bool Succeeded(const char* operation, const absl::Status& status) const;
  bool Pause(absl::Duration time);

  const Plan plan_;
  Tally& tally_;
  const absl::Duration phase_;  // How long one value size lasts.
  const std::shared_ptr<RateLimiter> limiter_;
  std::string noise_;  // Values are parts of it.
  std::atomic<size_t> usual_size_;
  Mutex mu_;
  CondVar stopping_;
  std::atomic<bool> stopped_{false};  // Written under mu_.
  std::vector<std::unique_ptr<DB>> databases_;
  std::vector<std::thread> threads_;
};

}  // namespace lissom::stress

#endif  // LISSOM_TESTS_STRESS_TENANTS_H_
