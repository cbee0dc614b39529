#include "src/distributed/cluster/store/store.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "src/distributed/cluster/store/stored_keys.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

std::string SweptKey(PartitionNumber partition) {
  std::string key = "sswept";
  AppendVarint64(&key, partition);
  return key;
}

}  // namespace

std::optional<uint64_t> IndexedExpiry(std::string_view stored_key,
                                      std::optional<std::string_view> record) {
  if (!record.has_value() || !IsStrong(DatabaseOfRecord(stored_key))) {
    return std::nullopt;
  }
  const absl::StatusOr<StrongRecordView> view = ViewStrongRecord(*record);
  return view.ok() ? view->expiry_ms : std::nullopt;
}

const std::optional<std::string>* Store::Changed(const std::string& key) const {
  static const std::optional<std::string> kDeleted;
  const auto change = changes_.find(key);
  if (change != changes_.end()) return &change->second;
  const auto after = deleted_.upper_bound(key);
  if (after == deleted_.begin()) return nullptr;
  return key < std::prev(after)->second ? &kDeleted : nullptr;
}

absl::StatusOr<std::optional<std::string>> Store::Find(const std::string& key) {
  const std::optional<std::string>* const changed = Changed(key);
  if (changed != nullptr) return *changed;
  for (size_t i = next_ahead_; i < ahead_.size(); ++i) {
    if (ahead_[i].first != key) continue;
    next_ahead_ = i + 1;
    return std::move(ahead_[i].second);
  }
  return Read(key);
}

void Store::ReadAhead(std::span<std::string> stored_keys) {
  ahead_.clear();
  next_ahead_ = 0;
  ReadCached(stored_keys, [&](size_t i, std::optional<std::string_view> bytes) {
    ahead_.emplace_back(std::move(stored_keys[i]), bytes);
  });
}

absl::StatusOr<StrongRecord> Store::Get(std::string_view key,
                                        Database database) {
  Loaded loaded;
  LISSOM_RETURN_IF_ERROR(Load(key, database, &loaded));
  const StrongRecordView& view = loaded.record_;
  StrongRecord record = {
      .stamp = view.stamp, .expiry_ms = view.expiry_ms, .type = view.type};
  if (view.value.has_value() && loaded.bytes_.has_value()) {
    // The value is the end of the record, so it can keep that memory.
    loaded.bytes_->erase(0, loaded.bytes_->size() - view.value->size());
    record.value = std::move(loaded.bytes_);
  }
  return record;
}

absl::Status Store::Load(std::string_view key, Database database,
                         Loaded* loaded) {
  loaded->stored_key_ = RecordKey(key, database);
  loaded->record_ = {};
  const auto read = [&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(loaded->bytes_, Find(loaded->stored_key_));
    if (!loaded->bytes_.has_value()) return absl::OkStatus();
    LISSOM_ASSIGN_OR_RETURN(loaded->record_, ViewStrongRecord(*loaded->bytes_));
    return absl::OkStatus();
  };
  absl::Status status = read();
  NoteRead(loaded->stored_key_, status);
  return status;
}

void Store::Overwrite(Loaded* loaded, const StrongRecord& record) {
  MoveExpiry(loaded->stored_key_, loaded->record_.expiry_ms, record.expiry_ms);
  Replace(std::move(loaded->stored_key_), loaded->bytes_,
          EncodeStrongRecord(record));
}

void Store::Erase(Loaded* loaded) {
  if (!loaded->is_stored()) return;
  MoveExpiry(loaded->stored_key_, loaded->record_.expiry_ms, std::nullopt);
  Replace(std::move(loaded->stored_key_), loaded->bytes_, std::nullopt);
}

void Store::NoteRead(const std::string& stored_key, const absl::Status& read) {
  constexpr size_t kMaxDamaged = 1000;
  if (read.ok()) {
    if (!damaged_.empty()) damaged_.erase(stored_key);
  } else if (absl::IsDataLoss(read) && damaged_.size() < kMaxDamaged) {
    damaged_.insert(stored_key);
  }
}

// The hash of the old record is unknown if the database cannot read it, and may
// differ from the one that was counted. So the hash slot is counted again.
void Store::ReplaceDamaged(const std::string& stored_key, std::string record) {
  hashes_.NoteUnreadable(SlotOfRecord(stored_key).value_or(0));
  ReplaceAndIndex(stored_key, std::nullopt, std::move(record));
  damaged_.erase(stored_key);  // Last: `stored_key` may be that entry.
}

void Store::Recount(HashSlot slot) {
  const bool has_changes = std::any_of(
      hash_changes_.begin(), hash_changes_.end(),
      [slot](const auto& each) { return SlotOfRecord(each.first) == slot; });
  if (has_changes || !hashes_.complete()) return;
  uint64_t hash = 0;
  const absl::Status status = Visit(slot, "", [&hash](const Entry& entry) {
    hash ^= entry.hash.hash;
    return true;
  });
  if (status.ok()) hashes_.Correct(slot, hash);
}

absl::Status Store::Put(std::string_view key, const StrongRecord& record,
                        Database database) {
  Loaded loaded;
  LISSOM_RETURN_IF_ERROR(Load(key, database, &loaded));
  if (!loaded.is_stored() || loaded.record_.stamp < record.stamp) {
    Overwrite(&loaded, record);
  }
  return absl::OkStatus();
}

void Store::Shrink(const std::string& stored_key, const std::string& present,
                   std::optional<std::string> remains) {
  Listener listener = std::exchange(on_stored_, nullptr);
  const uint64_t freed = freed_bytes_;
  ReplaceAndIndex(stored_key, present, std::move(remains));
  freed_bytes_ = freed;
  on_stored_ = std::move(listener);
}

void Store::MoveExpiry(std::string_view stored_key,
                       const std::optional<uint64_t>& before,
                       const std::optional<uint64_t>& after) {
  if (before == after) return;
  if (before.has_value()) DeleteExpiryEntry(ExpiryKey(stored_key, *before));
  if (after.has_value()) changes_[ExpiryKey(stored_key, *after)].emplace();
}

void Store::ReplaceAndIndex(std::string stored_key,
                            const std::optional<std::string>& before,
                            std::optional<std::string> after) {
  MoveExpiry(stored_key, IndexedExpiry(stored_key, before),
             IndexedExpiry(stored_key, after));
  Replace(std::move(stored_key), before, std::move(after));
}

void Store::Replace(std::string stored_key,
                    const std::optional<std::string>& before,
                    std::optional<std::string> after) {
  if (on_stored_ != nullptr) {
    on_stored_(stored_key, after.has_value() ? std::string_view(*after)
                                             : std::string_view());
  }
  if (before.has_value()) {
    const size_t was = stored_key.size() + before->size();
    const size_t is = after.has_value() ? stored_key.size() + after->size() : 0;
    if (is < was) freed_bytes_ += was - is;
  }
  const auto hash_of = [&](const std::optional<std::string>& record) {
    return record.has_value()
               ? HashRecord(hashes_.seed(), stored_key, *record).hash
               : 0;
  };
  const uint64_t change =
      hashes_.keeps_any() ? hash_of(before) ^ hash_of(after) : 0;
  if (after.has_value()) uncommitted_bytes_ += after->size();
  const auto it =
      changes_.insert_or_assign(std::move(stored_key), std::move(after)).first;
  if (hashes_.keeps_any()) hash_changes_.emplace_back(it->first, change);
}

absl::StatusOr<StoredVersions> Store::GetVersions(std::string_view key) {
  const std::string stored_key = VersionsKey(key);
  const absl::StatusOr<std::optional<std::string>> bytes = Find(stored_key);
  absl::StatusOr<StoredVersions> copy = StoredVersions();
  if (!bytes.ok()) {
    copy = bytes.status();
  } else if (bytes->has_value()) {
    copy = DecodeVersions(**bytes);
  }
  NoteRead(stored_key, copy.status());
  return copy;
}

absl::Status Store::PutVersions(std::string_view key,
                                const StoredVersions& copy) {
  return ReplaceRecord(VersionsKey(key), EncodeVersions(copy));
}

absl::Status Store::DeleteVersions(std::string_view key) {
  return ReplaceRecord(VersionsKey(key), std::nullopt);
}

absl::StatusOr<std::optional<std::string>> Store::DeleteRecords(
    std::string_view begin, std::string_view end,
    absl::FunctionRef<Fate(std::string_view stored_key,
                           std::string_view record)>
        judge) {
  std::vector<Run> runs;
  std::optional<std::string> stopped;
  bool goes_on = false;  // Whether the last run is still open.
  LISSOM_RETURN_IF_ERROR(Scan(
      begin, end, [&](std::string_view stored_key, std::string_view record) {
        const std::optional<std::string>* const changed =
            Changed(std::string(stored_key));
        if (changed != nullptr && !changed->has_value()) return true;
        const Fate fate = judge(stored_key, record);
        if (fate == Fate::kDelete) {
          if (!std::exchange(goes_on, true)) runs.emplace_back();
          runs.back().records.push_back(
              {.stored_key = std::string(stored_key),
               .hash = HashRecord(hashes_.seed(), stored_key, record).hash,
               .expiry_ms = IndexedExpiry(stored_key, record),
               .bytes = stored_key.size() + record.size()});
          return true;
        }
        if (std::exchange(goes_on, false)) runs.back().end = stored_key;
        if (fate == Fate::kStop) stopped = stored_key;
        return fate != Fate::kStop;
      }));
  if (goes_on) runs.back().end = end;
  for (Run& run : runs) DeleteRun(&run);
  return stopped;
}

void Store::DeleteRun(Run* run) {
  // For so few records, tombstones cost the database less than a range delete.
  constexpr size_t kFew = 8;
  const bool are_few = run->records.size() <= kFew;
  const std::string begin = run->records.front().stored_key;
  for (Run::Record& record : run->records) {
    std::string& key = record.stored_key;
    if (const std::optional<std::string>* const changed = Changed(key)) {
      ReplaceAndIndex(key, *changed, std::nullopt);
      continue;
    }
    MoveExpiry(key, record.expiry_ms, std::nullopt);
    freed_bytes_ += record.bytes;
    const std::string& kept =
        are_few ? changes_.try_emplace(std::move(key)).first->first
                : keys_in_ranges_.emplace_front(std::move(key));
    hash_changes_.emplace_back(kept, record.hash);
  }
  if (!are_few) AddRange(begin, run->end);
}

// The index does not tell databases apart. So its entries stay if another one
// has records here, and go when they are due.
std::optional<Store::Cleared> Store::Clear(const SlotRange& slots,
                                           Database database) {
  std::string from = SlotPrefix(slots.first);
  const std::string end = SlotPrefix(slots.end);
  const auto change = changes_.lower_bound(from);
  const auto later = deleted_.lower_bound(end);
  if ((change != changes_.end() && change->first < end) ||
      (later != deleted_.begin() && std::prev(later)->second > from)) {
    return std::nullopt;
  }
  Cleared cleared;
  std::vector<std::pair<std::string, std::string>> ranges;
  bool goes_on = false;  // Whether the last range may grow.
  while (from < end) {
    const std::string begin = std::exchange(from, end);
    const auto take = [&](std::string_view stored_key, std::string_view) {
      const std::optional<HashSlot> slot = SlotOfRecord(stored_key);
      if (!slot.has_value()) return true;
      const Database found = DatabaseOfRecord(stored_key);
      const int next = static_cast<int>(found) + 1;
      from = next >= kDatabaseCount
                 ? SlotPrefix(uint32_t{*slot} + 1)
                 : PlaceOfKey(*slot, static_cast<Database>(next), "");
      if (found != database) cleared.has_other_databases = true;
      if (!std::exchange(goes_on, found == database) && goes_on) {
        ranges.emplace_back(PlaceOfKey(*slot, database, ""), "");
      }
      if (goes_on) ranges.back().second = from;
      return false;
    };
    if (!Scan(begin, end, take).ok()) return std::nullopt;
  }
  if (ranges.empty()) return cleared;
  if (!cleared.has_other_databases) {
    AddRange(ExpiryBound(slots.first), ExpiryBound(slots.end));
    emptied_.push_back(slots);
  } else if (hashes_.keeps_any()) {
    return std::nullopt;
  }
  // The database drops the tables that a range delete hides, but keeps its log.
  // So only as many bytes are counted as make a full log worth a compaction.
  constexpr uint64_t kMaxCountedPerSlot = 1024;
  const uint64_t enough =
      freed_bytes_ + kMaxCountedPerSlot * (slots.end - slots.first);
  const auto count = [&](std::string_view stored_key, std::string_view record) {
    freed_bytes_ += stored_key.size() + record.size();
    return freed_bytes_ < enough;
  };
  for (auto& [begin, behind] : ranges) {
    if (freed_bytes_ < enough) Scan(begin, behind, count).IgnoreError();
    AddRange(begin, std::move(behind));
  }
  std::erase_if(damaged_, [this](const std::string& stored_key) {
    return Changed(stored_key) != nullptr && !Changed(stored_key)->has_value();
  });
  cleared.has_deleted = true;
  return cleared;
}

// The ranges never overlap, so that Changed has to look at only one of them.
void Store::AddRange(const std::string& begin, std::string end) {
  auto it = deleted_.lower_bound(begin);
  while (it != deleted_.end() && it->first < end) {
    end = std::max(end, it->second);
    it = deleted_.erase(it);
  }
  deleted_[begin] = std::move(end);
}

absl::Status Store::ReplaceRecord(const std::string& stored_key,
                                  std::optional<std::string> record) {
  LISSOM_ASSIGN_OR_RETURN(const std::optional<std::string> present,
                          Find(stored_key));
  if (record != present) Replace(stored_key, present, std::move(record));
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::string>> Store::NextKey(
    const SlotRange& slots, const std::optional<std::string>& after) {
  std::string begin = SlotPrefix(slots.first);
  if (after.has_value()) {
    begin = VersionsKey(*after);
    begin.push_back('\0');  // The first key after it.
  }
  std::optional<std::string> next;
  LISSOM_RETURN_IF_ERROR(Scan(begin, SlotPrefix(slots.end),
                              [&](std::string_view stored, std::string_view) {
                                next = KeyOfVersions(stored);
                                return !next.has_value();
                              }));
  return next;
}

absl::StatusOr<bool> Store::IsEmpty(const SlotRange& slots) {
  bool is_empty = true;
  LISSOM_RETURN_IF_ERROR(VisitRecords(SlotPrefix(slots.first),
                                      SlotPrefix(slots.end),
                                      [&](std::string_view, std::string_view) {
                                        is_empty = false;
                                        return false;
                                      }));
  return is_empty;
}

absl::StatusOr<Ballot> Store::Promised(PartitionNumber partition) {
  LISSOM_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                          Find(BallotKey(partition)));
  if (!bytes.has_value()) return Ballot();
  return DecodeBallot(*bytes);
}

void Store::Promise(PartitionNumber partition, const Ballot& ballot) {
  changes_[BallotKey(partition)] = EncodeBallot(ballot);
}

uint64_t Store::SweptBefore(PartitionNumber partition) {
  const std::string bytes =
      Find(SweptKey(partition)).value_or(std::nullopt).value_or("");
  uint64_t time_ms = 0;
  return Decoder(bytes).ReadVarint64(&time_ms) ? time_ms : 0;
}

void Store::NoteSweptBefore(PartitionNumber partition, uint64_t time_ms) {
  if (time_ms <= SweptBefore(partition)) return;
  AppendVarint64(&changes_[SweptKey(partition)].emplace(), time_ms);
}

absl::Status Store::Commit() {
  ahead_.clear();
  if (std::exchange(must_sync_, false)) LISSOM_RETURN_IF_ERROR(Sync());
  if (changes_.empty() && deleted_.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(Write(deleted_, changes_));
  for (const SlotRange& slots : emptied_) hashes_.Empty(slots.first, slots.end);
  for (const auto& [key, change] : hash_changes_) hashes_.Change(key, change);
  // The entries of the index have the highest keys.
  for (auto it = changes_.rbegin();
       it != changes_.rend() && it->first.starts_with('x'); ++it) {
    if (it->second.has_value()) expiries_.Note(it->first);
  }
  emptied_.clear();
  uncommitted_bytes_ = 0;
  hash_changes_.clear();
  keys_in_ranges_.clear();
  deleted_.clear();
  changes_.clear();
  return absl::OkStatus();
}

absl::Status Store::HashMore(size_t max_bytes) {
  return hashes_.Count(
      max_bytes, [this](std::string_view begin, SlotHashes::Visitor visitor) {
        return Scan(begin, SlotPrefix(kHashSlotCount), visitor);
      });
}

absl::Status Store::Visit(HashSlot slot, std::string_view from,
                          absl::FunctionRef<bool(const Entry&)> visitor) {
  const std::string first = SlotPrefix(slot);
  const std::string_view begin = std::max(from, std::string_view(first));
  absl::Status status =
      Scan(begin, SlotPrefix(uint32_t{slot} + 1),
           [&](std::string_view key, std::string_view record) {
             return visitor({.stored_key = key,
                             .record = record,
                             .hash = HashRecord(hashes_.seed(), key, record)});
           });
  if (IsUnreadable(status)) hashes_.NoteUnreadable(slot);
  return status;
}

}  // namespace lissom::cluster
