#include "db/data_files/merge_cost.h"

#include <cmath>

namespace lissom {

void MergeSpeed::Note(Compression compression, uint64_t entries, uint64_t bytes,
                      absl::Duration cpu_time) {
  // A job with this estimate halves the weight of all earlier jobs.
  constexpr double kHalfLife = 1 << 23;
  const uint64_t time = TimeOfMerging(entries, bytes);
  if (time < 4 * TimeOfMerging(0, 0) || cpu_time <= absl::ZeroDuration())
    return;
  const auto estimated = static_cast<double>(time);
  const double weight = std::exp2(-estimated / kHalfLife);
  MutexLock lock(mu_);
  Times& times = by_level_[compression.level()];
  times.estimated = weight * times.estimated + estimated;
  times.measured =
      weight * times.measured + absl::FDivDuration(cpu_time, kTimeUnit);
}

double MergeSpeed::Slowdown(Compression compression) const {
  MutexLock lock(mu_);
  const auto found = by_level_.find(compression.level());
  // The time of zstd doubles about every three levels.
  return std::max(1.0, found == by_level_.end()
                           ? std::exp2(compression.level() / 3.0)
                           : found->second.measured / found->second.estimated);
}

}  // namespace lissom
