#include "util/random.h"

#include <chrono>

#include "util/os/system/process.h"

namespace lissom {

uint64_t SystemSeed() {
  uint64_t seed = 0;
  if (!sys::GetRandomBytes(&seed, sizeof seed)) {
    // This may fail before the kernel has collected enough randomness, or if a
    // filter forbids the call. The clock still gives two processes different
    // seeds.
    seed = static_cast<uint64_t>(
        std::chrono::steady_clock::now().time_since_epoch().count());
  }
  return seed;
}

}  // namespace lissom
