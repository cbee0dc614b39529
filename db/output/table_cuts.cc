#include "db/output/table_cuts.h"

#include <utility>

namespace lissom {

size_t TableCutter::PassSamples(std::string_view user_key) {
  size_t passed = 0;
  for (; next_sample_ < cuts_.samples.size(); ++next_sample_) {
    const int side = order_.CompareUser(cuts_.samples[next_sample_], user_key);
    if (side > 0) break;
    // A sample of this key is a tombstone that is written again. A cut after it
    // would divide the tombstones, and reads may never pay for a short rest.
    if (side < 0) ++passed;
  }
  return passed;
}

bool TableCutter::CutsBefore(std::string_view user_key, uint64_t table_bytes) {
  // Tombstones that are spread over the table make no cuts.
  constexpr size_t kMinSamples = 2;
  int side = 0;
  if (cuts_.after.has_value() &&
      order_.CompareUser(user_key, *cuts_.after) > 0) {
    ++side;
  }
  if (cuts_.before.has_value() &&
      order_.CompareUser(user_key, *cuts_.before) >= 0) {
    ++side;
  }
  const bool follows_run = PassSamples(user_key) >= kMinSamples;
  const bool cuts = std::exchange(side_, side) != side || follows_run ||
                    (is_small_ && table_bytes >= cuts_.small_bytes);
  if (cuts) is_small_ = follows_run;
  return cuts;
}

}  // namespace lissom
