#include "db/data_files/view_ages.h"

#include <algorithm>
#include <utility>

namespace lissom {

void ViewAges::Add(std::weak_ptr<const void> view, uint64_t last_table,
                   absl::Duration now) {
  MutexLock lock(mu_);
  // The policy searches again after each new View, so it misses no release.
  std::erase_if(views_, [](const Entry& each) { return each.view.expired(); });
  views_.push_back(
      {.view = std::move(view), .last_table = last_table, .published = now});
}

bool ViewAges::KeptSince(uint64_t table, absl::Duration time) {
  MutexLock lock(mu_);
  for (Entry& each : views_) {
    if (each.published >= time) break;
    if (each.last_table < table || each.view.expired()) continue;
    each.is_awaited = true;
    awaits_.store(true, std::memory_order_relaxed);
    return true;
  }
  return false;
}

bool ViewAges::TakeRelease() {
  if (!awaits_.load(std::memory_order_relaxed)) return false;
  MutexLock lock(mu_);
  bool is_released = false;
  for (Entry& each : views_) {
    if (each.view.expired() || &each == &views_.back())
      is_released |= std::exchange(each.is_awaited, false);
  }
  if (std::ranges::none_of(views_, &Entry::is_awaited))
    awaits_.store(false, std::memory_order_relaxed);
  return is_released;
}

}  // namespace lissom
