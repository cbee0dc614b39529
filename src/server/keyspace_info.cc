#include "src/server/keyspace_info.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "src/server/sessions.h"

namespace lissom::server {

void KeyspaceInfo::Refresh() {
  const absl::Duration began = clock_->Monotonic();
  {
    MutexLock lock(mu_);
    if (began < due_) return;
  }
  const absl::StatusOr<cluster::KeyCounts> counts = estimate_();
  const absl::Duration now = clock_->Monotonic();
  MutexLock lock(mu_);
  if (counts.ok()) counts_ = *counts;
  due_ = now + std::min(20 * (now - began), absl::Seconds(10));
}

std::string KeyspaceInfo::Section(int eventual_db, double share) const {
  const auto part = [share](uint64_t count) {
    return std::llround(static_cast<double>(count) * share);
  };
  std::string text = "# Keyspace\r\n";
  MutexLock lock(mu_);
  for (int number = 0; number < cluster::kDatabaseCount; ++number) {
    const cluster::KeyCount& count =
        counts_[static_cast<size_t>(SwapEventual(number, eventual_db))];
    if (part(count.keys) == 0) continue;
    absl::StrAppend(&text, "db", number, ":keys=", part(count.keys),
                    ",expires=", part(count.expiring), ",avg_ttl=0\r\n");
  }
  return text;
}

}  // namespace lissom::server
