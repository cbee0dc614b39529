#include "src/cluster/calls/listing.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "src/cluster/map/hash_slot.h"
#include "src/cluster/store/stored_keys.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

constexpr size_t kMaxListedBytes = size_t{64} << 10;
// About what a stamp or a hash takes in a message.
constexpr size_t kStampBytes = 24;

Listed ListSlots(const Store& store, const Map& map,
                 PartitionNumber partition) {
  const auto hashes = store.hashes().Between(map.FirstSlotOf(partition),
                                             map.FirstSlotOf(partition + 1));
  if (!hashes.has_value()) return {.known = false};
  Listed listed;
  for (const auto& [slot, hash] : *hashes) {
    listed.hashes.push_back({.part = slot, .hash = hash});
  }
  return listed;
}

// Reads one hash slot after the other until the answer is full.
class SlotReader {
 public:
  SlotReader(Store& store, const List& list) : store_(store), list_(list) {}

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
    return store_.Visit(slot, from, [&](const Store::Entry& entry) {
      return Add(slot, entry);
    });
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
    std::string key(KeyOfRecord(entry.stored_key));
    if (KeyOfVersions(entry.stored_key).has_value()) {
      absl::StatusOr<StoredVersions> copy = DecodeVersions(entry.record);
      if (!copy.ok()) return copy.status();
      listed_.records.push_back(
          {.key = std::move(key), .record = std::move(copy->record)});
      return absl::OkStatus();
    }
    absl::StatusOr<StrongRecord> record = DecodeStrongRecord(entry.record);
    if (!record.ok()) return record.status();
    listed_.stamps.push_back(
        {.key = std::move(key), .record = *std::move(record)});
    return absl::OkStatus();
  }

  void AddKey(const Store::Entry& entry) {
    std::string key(KeyOfRecord(entry.stored_key));
    listed_bytes_ += key.size() + kStampBytes;
    if (KeyOfVersions(entry.stored_key).has_value()) {
      listed_.versions.push_back({.key = std::move(key),
                                  .hash = entry.hash.hash,
                                  .size = entry.record.size()});
      return;
    }
    const absl::StatusOr<StrongRecord> record =
        DecodeStrongRecord(entry.record);
    if (!record.ok()) return;  // It counts as missing.
    listed_.stamps.push_back(
        {.key = std::move(key), .record = {.stamp = record->stamp}});
  }

  Store& store_;
  const List& list_;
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
  return SlotReader(store, list).Read();
}

}  // namespace lissom::cluster
