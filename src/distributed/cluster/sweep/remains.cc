#include "src/distributed/cluster/sweep/remains.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/cluster/record/versions.h"
#include "src/distributed/cluster/store/slot_hashes.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/coding.h"

namespace lissom::cluster {
namespace {

// A strong tombstone ends with its flags (record/FORMAT.md).
bool MayBeTombstone(std::string_view record) { return record.ends_with('\1'); }

// Whether the first version of an eventual record has a value without an
// expiry.
bool BeginsWithLastingValue(std::string_view record) {
  constexpr uint64_t kNumbersOfEvent = 3;
  Decoder decoder(record);
  uint16_t head = 0;
  uint64_t actors = 0;
  if (!decoder.ReadFixed16(&head) || !decoder.ReadVarint64(&actors))
    return false;
  // The clock, the number of versions, and the event and time of the first.
  for (uint64_t left = (actors + 1) * kNumbersOfEvent + 2; left > 0; --left) {
    if (uint64_t number = 0; !decoder.ReadVarint64(&number)) return false;
  }
  uint8_t flags = 0;
  return decoder.ReadByte(&flags) && flags == 0;
}

Remains RemainsOfVersions(StoredVersions copy, ServerNumber self,
                          uint64_t now_ms) {
  const std::vector<Version>& versions = copy.record.versions;
  uint64_t time_ms = 0;
  for (const Version& each : versions)
    time_ms = std::max(time_ms, each.time_ms);
  if (std::none_of(versions.begin(), versions.end(), [](const Version& each) {
        return each.value.has_value();
      })) {
    return {.kind = Remains::Kind::kNothing, .time_ms = time_ms};
  }
  if (std::all_of(versions.begin(), versions.end(), [&](const Version& each) {
        return !each.value.has_value() || HasExpired(each.expiry_ms, now_ms);
      })) {
    return {.kind = Remains::Kind::kExpired, .time_ms = time_ms};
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
                  ServerNumber self, uint64_t now_ms) {
  if (KeyOfVersions(stored_key).has_value()) {
    absl::StatusOr<StoredVersions> copy = DecodeVersions(record);
    if (!copy.ok()) return {.kind = Remains::Kind::kDamaged};
    return RemainsOfVersions(*std::move(copy), self, now_ms);
  }
  if (!MayBeTombstone(record)) return {};
  const absl::StatusOr<StrongRecordView> strong = ViewStrongRecord(record);
  if (!strong.ok()) return {.kind = Remains::Kind::kDamaged};
  return {.kind = strong->value.has_value() ? Remains::Kind::kAll
                                            : Remains::Kind::kNothing};
}

uint64_t HashOfRemains(uint64_t seed, std::string_view stored_key,
                       std::string_view record, const Remains& remains) {
  if (remains.kind == Remains::Kind::kNothing) return 0;
  if (remains.kind == Remains::Kind::kPart) record = remains.record;
  const uint64_t hash = HashRecord(seed, stored_key, record).hash;
  return remains.kind == Remains::Kind::kExpired ? hash << 2 | 2 : hash | 1;
}

bool IsGarbage(std::string_view stored_key, std::string_view record) {
  constexpr size_t kActorCountAt = 2;
  constexpr uint8_t kMaxUsualActors = 8;
  const bool is_eventual = KeyOfVersions(stored_key).has_value();
  const bool has_long_clock =
      is_eventual && record.size() > kActorCountAt &&
      static_cast<uint8_t>(record[kActorCountAt]) > kMaxUsualActors;
  const bool may_go = is_eventual
                          ? !record.empty() && !BeginsWithLastingValue(record)
                          : MayBeTombstone(record);
  if (!has_long_clock && !may_go) return false;
  const Remains remains =
      RemainsOf(stored_key, record, /*self=*/0, /*now_ms=*/UINT64_MAX);
  return remains.IsSmaller() &&
         (has_long_clock || remains.kind != Remains::Kind::kPart);
}

}  // namespace lissom::cluster
