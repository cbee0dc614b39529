#include "db/output/cache_use.h"

#include <array>
#include <cstdint>
#include <span>

#include "util/epoch.h"

namespace lissom {
namespace {

constexpr uint64_t kSamples = 256;

bool SampleIsMuchCached(std::span<const Version::Tables> lists) {
  uint64_t bytes = 0;
  for (const Version::Tables tables : lists) {
    for (const auto& table : tables) bytes += table->meta().size;
  }
  // The samples are evenly spaced in the bytes of all tables.
  const uint64_t distance = bytes / kSamples + 1;
  uint64_t next = distance / 2;  // From the beginning of the current table.
  uint64_t samples = 0;
  uint64_t cached = 0;
  const EpochGuard guard;
  for (const Version::Tables tables : lists) {
    for (const auto& table : tables) {
      const uint64_t size = table->meta().size;
      for (; next < size; next += distance) {
        const TableReader* const reader = table->Peek();
        ++samples;
        if (reader != nullptr && reader->IsCachedAt(next)) ++cached;
      }
      next -= size;
    }
  }
  return cached > 0 && 8 * cached >= samples;
}

}  // namespace

bool IsMuchCached(std::initializer_list<Version::Tables> lists) {
  return SampleIsMuchCached({lists.begin(), lists.size()});
}

bool IsMuchCached(const Version& version) {
  std::array<Version::Tables, Version::kLevels> levels;
  for (size_t n = 0; n < levels.size(); ++n) {
    levels[n] = version.level(static_cast<int>(n));
  }
  return SampleIsMuchCached(levels);
}

}  // namespace lissom
