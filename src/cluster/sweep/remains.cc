#include "src/cluster/sweep/remains.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/cluster/record/strong_record.h"
#include "src/cluster/record/versions.h"
#include "src/cluster/store/slot_hashes.h"
#include "src/cluster/store/stored_keys.h"

namespace lissom::cluster {
namespace {

// A tombstone of either database ends with its flags (record/FORMAT.md).
bool MayBeTombstone(std::string_view record) { return record.ends_with('\1'); }

Remains RemainsOfVersions(StoredVersions copy, ServerNumber self) {
  const std::vector<Version>& versions = copy.record.versions;
  if (std::none_of(versions.begin(), versions.end(), [](const Version& each) {
        return each.value.has_value();
      })) {
    Remains nothing = {.kind = Remains::Kind::kNothing};
    for (const Version& each : versions) {
      nothing.time_ms = std::max(nothing.time_ms, each.time_ms);
    }
    return nothing;
  }
  VectorClock used;
  for (const EventId& last : copy.record.clock.last_events()) {
    if (std::any_of(versions.begin(), versions.end(), [&](const Version& each) {
          return each.event.actor == last.actor;
        })) {
      used.Join(VectorClock(last));
    }
  }
  if (used == copy.record.clock) return {};
  // Rule V1: the server must not go back to an earlier actor of its own.
  if (used.LastEventOf(self) != copy.record.clock.LastEventOf(self)) {
    copy.may_continue = false;
  }
  copy.record.clock = std::move(used);
  return {.kind = Remains::Kind::kPart, .record = EncodeVersions(copy)};
}

}  // namespace

Remains RemainsOf(std::string_view stored_key, std::string_view record,
                  ServerNumber self) {
  if (KeyOfVersions(stored_key).has_value()) {
    absl::StatusOr<StoredVersions> copy = DecodeVersions(record);
    if (!copy.ok()) return {.kind = Remains::Kind::kDamaged};
    return RemainsOfVersions(*std::move(copy), self);
  }
  if (!MayBeTombstone(record)) return {};
  const absl::StatusOr<StrongRecord> strong = DecodeStrongRecord(record);
  if (!strong.ok()) return {.kind = Remains::Kind::kDamaged};
  return {.kind = strong->value.has_value() ? Remains::Kind::kAll
                                            : Remains::Kind::kNothing};
}

uint64_t HashOfRemains(uint64_t seed, std::string_view stored_key,
                       std::string_view record, const Remains& remains) {
  if (remains.kind == Remains::Kind::kNothing) return 0;
  if (remains.kind == Remains::Kind::kPart) record = remains.record;
  return HashRecord(seed, stored_key, record).hash | 1;
}

bool IsGarbage(std::string_view stored_key, std::string_view record) {
  constexpr size_t kActorCountAt = 2;
  constexpr uint8_t kMaxUsualActors = 8;
  const bool has_long_clock =
      KeyOfVersions(stored_key).has_value() && record.size() > kActorCountAt &&
      static_cast<uint8_t>(record[kActorCountAt]) > kMaxUsualActors;
  if (!has_long_clock && !MayBeTombstone(record)) return false;
  const Remains remains = RemainsOf(stored_key, record, /*self=*/0);
  return has_long_clock ? remains.IsSmaller()
                        : remains.kind == Remains::Kind::kNothing;
}

}  // namespace lissom::cluster
