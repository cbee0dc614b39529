#include "src/distributed/cluster/store/db_store.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {

void DbStore::NoteSize(std::string_view stored_key, size_t bytes) {
  if (large_keys_ == nullptr || !SlotOfRecord(stored_key).has_value()) {
    return;
  }
  large_keys_->Note(DatabaseOfRecord(stored_key), KeyOfRecord(stored_key),
                    bytes);
}

absl::StatusOr<std::optional<std::string>> DbStore::Read(
    const std::string& key) {
  std::string value;
  absl::Status status = db_.Get(ReadOptions(), key, &value);
  NoteSize(key, value.size());
  if (absl::IsNotFound(status)) return std::nullopt;
  if (!status.ok()) return status;
  return std::optional<std::string>(std::move(value));
}

void DbStore::ReadCached(std::span<const std::string> keys, Taker take) {
  constexpr size_t kMaxBytesAhead = size_t{16} << 10;  // Of each record.
  const size_t count = std::min(keys.size(), kMaxReadAhead);
  std::array<std::string_view, kMaxReadAhead> views;
  std::copy_n(keys.begin(), count, views.begin());
  std::array<PinnedValue, kMaxReadAhead> values;
  std::array<absl::Status, kMaxReadAhead> statuses;
  ReadOptions options;
  options.read_tier = ReadTier::kCacheOnly;
  db_.MultiGet(options, std::span(views).first(count),
               std::span(values).first(count),
               std::span(statuses).first(count));
  for (size_t i = 0; i < count; ++i) {
    const bool is_found = statuses[i].ok();
    const std::string_view value = values[i].view();
    if (is_found ? value.size() >= kMaxBytesAhead
                 : !absl::IsNotFound(statuses[i])) {
      continue;
    }
    NoteSize(keys[i], value.size());
    take(i, is_found ? std::optional(value) : std::nullopt);
  }
}

absl::Status DbStore::Scan(std::string_view begin, std::string_view end,
                           SlotHashes::Visitor visitor) {
  ReadOptions options;
  options.fill_cache = false;  // Keep the cache for the clients' reads.
  options.iterate_upper_bound = end;
  const std::unique_ptr<Iterator> it = db_.NewIterator(options);
  for (it->Seek(begin); it->Valid() && it->PrepareValue().ok(); it->Next()) {
    if (!visitor(it->key(), it->value())) break;
  }
  return it->status();
}

absl::Status DbStore::Write(const Ranges& deleted, const Changes& changes) {
  constexpr size_t kMaxKeptBytes = size_t{256} << 10;
  batch_.Clear();
  for (const auto& [begin, end] : deleted) batch_.DeleteRange(begin, end);
  for (const auto& [key, value] : changes) {
    NoteSize(key, value.has_value() ? value->size() : 0);
    if (value.has_value()) {
      batch_.Put(key, *value);
    } else {
      batch_.Delete(key);
    }
  }
  absl::Status status = writer_ == nullptr ? db_.Write({.sync = sync_}, batch_)
                                           : writer_(batch_, sync_);
  if (batch_.ByteSize() > kMaxKeptBytes) {
    const WriteBatch freed = std::exchange(batch_, WriteBatch());
  }
  return status;
}

}  // namespace lissom::cluster
