#include "db/transaction/deleted_runs.h"

#include <algorithm>
#include <utility>

namespace lissom {

void DeletedRuns::Add(uint64_t iterator, std::string first, std::string last) {
  MutexLock lock(mu_);
  auto met = runs_.lower_bound(first);
  while (met != runs_.end() && !before_(last, met->second.first)) {
    if (before_(met->second.first, first)) first = met->second.first;
    if (before_(last, met->first)) last = met->first;
    iterator = std::max(iterator, met->second.iterator);
    met = runs_.erase(met);
  }
  runs_.emplace_hint(met, std::move(last), Run{std::move(first), iterator});
}

bool DeletedRuns::MoveToEnd(uint64_t iterator, bool forward,
                            std::string& key) const {
  MutexLock lock(mu_);
  const auto run = runs_.lower_bound(key);
  if (run == runs_.end() || run->second.iterator > iterator ||
      before_(key, run->second.first)) {
    return false;
  }
  const std::string& end = forward ? run->first : run->second.first;
  if (!(forward ? before_(key, end) : before_(end, key))) return false;
  key = end;
  return true;
}

}  // namespace lissom
