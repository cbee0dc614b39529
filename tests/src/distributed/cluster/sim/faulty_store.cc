#include "tests/src/distributed/cluster/sim/faulty_store.h"

#include <utility>

#include "absl/status/status.h"
#include "util/status_macros.h"

namespace lissom::cluster {

absl::Status FaultyStore::ReplayLog() {
  const Changes changes = std::exchange(faults_.left_in_log, {});
  return changes.empty() ? absl::OkStatus() : DbStore::Write({}, changes);
}

bool FaultyStore::ReadFails() {
  return world_.now() < faults_.reads_fail_until && world_.random.OneIn(3);
}

absl::StatusOr<std::optional<std::string>> FaultyStore::Read(
    const std::string& key) {
  if (ReadFails()) {
    return absl::AbortedError("the simulated disk cannot read this");
  }
  return DbStore::Read(key);
}

absl::Status FaultyStore::Scan(std::string_view begin, std::string_view end,
                               SlotHashes::Visitor visitor) {
  if (ReadFails()) {
    return absl::AbortedError("the simulated disk cannot read these");
  }
  return DbStore::Scan(begin, end, visitor);
}

absl::Status FaultyStore::LeaveInLog(const Ranges& deleted) {
  Changes& left = faults_.left_in_log;
  for (const auto& [begin, end] : deleted) {
    for (auto it = left.lower_bound(begin); it != left.lower_bound(end); ++it) {
      it->second.reset();
    }
    LISSOM_RETURN_IF_ERROR(DbStore::Scan(
        begin, end, [&left](std::string_view key, std::string_view) {
          left[std::string(key)].reset();
          return true;
        }));
  }
  return absl::OkStatus();
}

absl::Status FaultyStore::Write(const Ranges& deleted, const Changes& changes) {
  const bool fails = std::exchange(faults_.fail_next_write, false);
  const uint64_t outcome = fails ? world_.random.Uniform(3) : 0;
  if (!fails || outcome == 1) {
    LISSOM_RETURN_IF_ERROR(DbStore::Write(deleted, changes));
    // The log is replayed in order, so a later write hides an earlier one.
    Changes& left = faults_.left_in_log;
    for (const auto& [begin, end] : deleted) {
      left.erase(left.lower_bound(begin), left.lower_bound(end));
    }
    for (const auto& [key, value] : changes) left.erase(key);
  } else if (outcome == 2) {
    LISSOM_RETURN_IF_ERROR(LeaveInLog(deleted));
    for (const auto& [key, value] : changes) faults_.left_in_log[key] = value;
  }
  return fails ? absl::AbortedError("the simulated disk has failed")
               : absl::OkStatus();
}

}  // namespace lissom::cluster
