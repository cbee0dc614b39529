#include "src/distributed/cluster/store/expiry_schedule.h"

#include <cstddef>
#include <optional>

#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {
namespace {

// Keys may be long. A prefix of a lower bound is a lower bound, too.
constexpr size_t kMaxCursorBytes = 256;

}  // namespace

void ExpirySchedule::Note(std::string_view entry) {
  const std::optional<ExpiryEntry> parsed = ParseExpiryKey(entry);
  if (!parsed.has_value() || parsed->expiry_ms == kNever) return;
  Cursor& cursor = cursors_[parsed->slot];
  cursor.slot = parsed->slot;
  if (cursor.from.empty() || entry < cursor.from) {
    cursor.from = entry.substr(0, kMaxCursorBytes);
  }
  const uint64_t due_ms = parsed->expiry_ms + 1;
  if (due_ms < cursor.visit_ms) MoveVisit(&cursor, due_ms);
}

void ExpirySchedule::Update(const Cursor& cursor) {
  Cursor& kept = cursors_.at(cursor.slot);
  kept.from.assign(cursor.from, 0, kMaxCursorBytes);
  kept.horizon_ms = cursor.horizon_ms;
  MoveVisit(&kept, cursor.visit_ms);
}

void ExpirySchedule::MoveVisit(Cursor* cursor, uint64_t visit_ms) {
  if (visit_ms == cursor->visit_ms) return;
  if (visit_ms != kNever) visits_.emplace(visit_ms, cursor->slot);
  visits_.erase({cursor->visit_ms, cursor->slot});
  cursor->visit_ms = visit_ms;
}

}  // namespace lissom::cluster
