#include "src/distributed/cluster/store/key_estimate.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/record/versions.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

void CountRecord(Database database, std::string_view bytes, uint64_t now_ms,
                 KeyCount* count) {
  const auto add = [&](const auto& each) {
    if (!each.value.has_value() || HasExpired(each.expiry_ms, now_ms)) {
      return false;
    }
    ++count->keys;
    if (each.expiry_ms.has_value()) ++count->expiring;
    return true;
  };
  if (IsStrong(database)) {
    const absl::StatusOr<StrongRecordView> record = ViewStrongRecord(bytes);
    if (record.ok()) add(*record);
  } else if (const auto copy = DecodeVersions(bytes); copy.ok()) {
    for (const Version& version : copy->record.versions) {
      if (add(version)) break;
    }
  }
}

}  // namespace

absl::StatusOr<KeyCounts> EstimateKeys(DB& db, const Map& map,
                                       ServerNumber self, uint64_t now_ms) {
  constexpr size_t kMaxRecords = 20'000;
  constexpr size_t kMaxBytes = size_t{32} << 20;
  const auto owned_slots_before = [&](uint32_t end) {
    double slots = 0;
    for (uint32_t slot = 0; slot < end; ++slot) {
      const PartitionNumber p = map.PartitionOf(static_cast<HashSlot>(slot));
      if (map.partitions[p].HasCopy(self)) ++slots;
    }
    return slots;
  };
  const std::string end = SlotPrefix(kHashSlotCount);
  ReadOptions options;
  options.fill_cache = false;
  options.iterate_upper_bound = end;
  const std::unique_ptr<Iterator> it = db.NewIterator(options);
  KeyCounts counts = {};
  size_t records = 0;
  size_t bytes = 0;
  for (it->Seek(SlotPrefix(0)); it->Valid() && records < kMaxRecords &&
                                bytes < kMaxBytes && it->PrepareValue().ok();
       it->Next(), ++records) {
    bytes += it->value().size();
    const std::optional<HashSlot> slot = SlotOfRecord(it->key());
    if (!slot.has_value()) continue;
    const Database database = DatabaseOfRecord(it->key());
    if (static_cast<size_t>(database) < counts.size() &&
        map.partitions[map.PartitionOf(*slot)].HasCopy(self)) {
      CountRecord(database, it->value(), now_ms,
                  &counts[static_cast<size_t>(database)]);
    }
  }
  LISSOM_RETURN_IF_ERROR(it->status());
  const double owned = owned_slots_before(kHashSlotCount);
  double scale = kHashSlotCount / std::max(owned, 1.0);
  if (it->Valid()) {
    // The entries of the database limit the error if hash slots are uneven, and
    // are all that is known if the first one is too large.
    const double by_entries =
        static_cast<double>(db.GetMetrics().estimated_keys) /
        static_cast<double>(records);
    const double read = owned_slots_before(SlotOfRecord(it->key()).value_or(0));
    scale *= std::max(
        1.0, read == 0 ? by_entries : std::min(by_entries, owned / read));
  }
  for (KeyCount& count : counts) {
    for (uint64_t* const number : {&count.keys, &count.expiring}) {
      *number = static_cast<uint64_t>(
          std::llround(static_cast<double>(*number) * scale));
    }
  }
  return counts;
}

}  // namespace lissom::cluster
