#include "src/distributed/cluster/calls/listing.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

constexpr size_t kMaxListedBytes = size_t{64} << 10;
// About what a stamp or a hash takes in a message.
constexpr size_t kStampBytes = 24;

std::set<uint32_t> DamagedSlots(const Store& store, const Map& map,
                                PartitionNumber partition) {
  std::set<uint32_t> slots;
  if (store.hashes().unreadable().empty() && store.damaged().empty())
    return slots;
  for (uint32_t slot = map.FirstSlotOf(partition);
       slot < map.FirstSlotOf(partition + 1); ++slot) {
    const auto key = store.damaged().lower_bound(SlotPrefix(slot));
    if (store.hashes().unreadable().contains(static_cast<HashSlot>(slot)) ||
        (key != store.damaged().end() && SlotOfRecord(*key) == slot)) {
      slots.insert(slot);
    }
  }
  return slots;
}

Listed ListSlots(const Store& store, const Map& map,
                 PartitionNumber partition) {
  const auto hashes = store.hashes().Between(map.FirstSlotOf(partition),
                                             map.FirstSlotOf(partition + 1));
  if (!hashes.has_value()) return {.known = false};
  Listed listed;
  const std::set<uint32_t> damaged = DamagedSlots(store, map, partition);
  for (const auto& [slot, hash] : *hashes) {
    if (!damaged.contains(slot))
      listed.hashes.push_back({.part = slot, .hash = hash});
  }
  for (const uint32_t slot : damaged) {
    listed.hashes.push_back({.part = slot, .hash = kDamagedHash});
  }
  return listed;
}

// Reads one hash slot after the other until the answer is full.
class SlotReader {
 public:
  SlotReader(Store& store, const List& list, Epoch epoch)
      : store_(store), list_(list), epoch_(epoch) {}

  absl::StatusOr<Listed> Read() {
    const uint32_t per_slot =
        list_.level == List::Level::kKeys ? kBucketsPerSlot : 1;
    std::optional<uint32_t> last;
    for (const uint32_t part : list_.parts) {
      const uint32_t slot = part / per_slot;
      if (slot == last || listed_.next.has_value()) continue;
      last = slot;
      LISSOM_RETURN_IF_ERROR(ReadSlot(static_cast<HashSlot>(slot)));
      LISSOM_RETURN_IF_ERROR(unreadable_);
    }
    for (const auto& [bucket, hash] : buckets_) {
      listed_.hashes.push_back({.part = bucket, .hash = hash});
    }
    return std::move(listed_);
  }

 private:
  absl::Status ReadSlot(HashSlot slot) {
    const std::string_view from =
        list_.from.has_value() ? std::string_view(*list_.from) : "";
    absl::Status status = store_.Visit(
        slot, from,
        [&](const Store::Entry& entry) { return Add(slot, entry); });
    if (!IsUnreadable(status) || list_.level == List::Level::kRecords) {
      return status;
    }
    // The rest counts as missing, so that anti-entropy goes on.
    if (list_.level != List::Level::kKeys) return absl::OkStatus();
    for (const std::string& key : store_.damaged()) {
      if (SlotOfRecord(key) == slot && !KeyOfVersions(key).has_value()) {
        AddDamaged(key);
      }
    }
    return absl::OkStatus();
  }

  // Only a new write may replace a damaged strong record. No other owner has
  // this stamp, and none has a higher one. So the leader does a read repair
  // (rule B5).
  void AddDamaged(std::string_view stored_key) {
    const Stamp stamp = {
        .ballot = std::max(list_.highest, Ballot{.epoch = epoch_, .server = 1}),
        .count = UINT64_MAX};
    AddStrong(stored_key, {.stamp = stamp});
  }

  void AddStrong(std::string_view stored_key, StrongRecord record) {
    listed_.stamps.push_back({.key = std::string(KeyOfRecord(stored_key)),
                              .record = std::move(record),
                              .database = DatabaseOfRecord(stored_key)});
  }

  // False: the answer is full.
  bool Add(HashSlot slot, const Store::Entry& entry) {
    if (read_bytes_ >= kPieceBytes || listed_bytes_ >= kMaxListedBytes) {
      listed_.next = std::string(entry.stored_key);
      return false;
    }
    read_bytes_ += entry.stored_key.size() + entry.record.size();
    const uint32_t bucket = slot * kBucketsPerSlot + entry.hash.bucket;
    if (list_.level == List::Level::kRecords) {
      unreadable_ = AddRecord(entry);
      return unreadable_.ok();
    } else if (list_.level == List::Level::kBuckets) {
      buckets_[bucket] ^= entry.hash.hash;
    } else if (std::binary_search(list_.parts.begin(), list_.parts.end(),
                                  bucket)) {
      AddKey(entry);
    }
    return true;
  }

  // Fails if the record cannot be read. The server that receives the copy must
  // not conclude that the record does not exist.
  absl::Status AddRecord(const Store::Entry& entry) {
    if (const auto key = KeyOfVersions(entry.stored_key); key.has_value()) {
      absl::StatusOr<StoredVersions> copy = DecodeVersions(entry.record);
      if (!copy.ok()) return copy.status();
      listed_.records.push_back(
          {.key = std::string(*key), .record = std::move(copy->record)});
      return absl::OkStatus();
    }
    absl::StatusOr<StrongRecord> record = DecodeStrongRecord(entry.record);
    if (!record.ok()) return record.status();
    AddStrong(entry.stored_key, *std::move(record));
    return absl::OkStatus();
  }

  void AddKey(const Store::Entry& entry) {
    const std::string_view key = KeyOfRecord(entry.stored_key);
    listed_bytes_ += key.size() + kStampBytes;
    if (KeyOfVersions(entry.stored_key).has_value()) {
      listed_.versions.push_back({.key = std::string(key),
                                  .hash = entry.hash.hash,
                                  .size = entry.record.size()});
      return;
    }
    const absl::StatusOr<StrongRecordView> record =
        ViewStrongRecord(entry.record);
    if (absl::IsDataLoss(record.status())) return AddDamaged(entry.stored_key);
    if (!record.ok()) return;  // It counts as missing.
    AddStrong(entry.stored_key, {.stamp = record->stamp});
  }

  Store& store_;
  const List& list_;
  const Epoch epoch_;
  Listed listed_;
  std::map<uint32_t, uint64_t> buckets_;
  absl::Status unreadable_;
  size_t read_bytes_ = 0;
  size_t listed_bytes_ = 0;
};

}  // namespace

absl::Duration WaitAfterPiece(const WorkerOptions& options) {
  constexpr size_t kBytesPerSecond = size_t{64} << 20;
  return absl::Seconds(1) * options.workers * kPieceBytes / kBytesPerSecond;
}

absl::StatusOr<Listed> ListCopy(Store& store, const Map& map,
                                PartitionNumber partition, const List& list) {
  if (list.level == List::Level::kSlots) {
    return ListSlots(store, map, partition);
  }
  return SlotReader(store, list, map.partitions[partition].epoch()).Read();
}

}  // namespace lissom::cluster
