#include "src/cluster/store/db_store.h"

#include <memory>
#include <utility>

#include "src/cluster/store/stored_keys.h"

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
  const absl::Status status = db_.Get(ReadOptions(), key, &value);
  NoteSize(key, value.size());
  if (absl::IsNotFound(status)) return std::nullopt;
  if (!status.ok()) return status;
  return std::optional<std::string>(std::move(value));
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
  absl::Status status = db_.Write({.sync = sync_}, batch_);
  if (batch_.ByteSize() > kMaxKeptBytes) {
    const WriteBatch freed = std::exchange(batch_, WriteBatch());
  }
  return status;
}

}  // namespace lissom::cluster
