#include "src/rocksdb/write/batch.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <memory>
#include <utility>

#include "src/rocksdb/open/database.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

using Kind = Record::Kind;

static_assert(std::endian::native == std::endian::little);
constexpr size_t kCountOffset = 8;
constexpr char kPaddingTag = 13;  // A record without content.

struct Tags {
  char of_default_family;
  char of_other_family;
};
// The index is the Kind.
constexpr std::array<Tags, 6> kTags = {
    {{1, 5}, {2, 6}, {15, 14}, {0, 4}, {7, 8}, {3, 3}}};

bool HasValue(Kind kind) { return kind <= Kind::kDeleteRange; }

[[noreturn]] void ThrowMalformed() {
  throw Error("Corruption: the bytes are not a batch");
}

void AppendVarint(size_t number, std::string& to) {
  for (; number >= 0x80; number >>= 7) to += static_cast<char>(number | 0x80);
  to += static_cast<char>(number);
}

void AppendSized(std::string_view bytes, std::string& to) {
  if (bytes.size() > UINT32_MAX) Reject("a key or a value is too large");
  AppendVarint(bytes.size(), to);
  to += bytes;
}

std::string_view Take(std::string_view& rest, size_t size) {
  if (size > rest.size()) ThrowMalformed();
  const std::string_view taken = rest.substr(0, size);
  rest.remove_prefix(size);
  return taken;
}

uint32_t TakeVarint(std::string_view& rest) {
  uint32_t number = 0;
  for (int shift = 0; shift < 32; shift += 7) {
    const auto byte = static_cast<uint8_t>(Take(rest, 1)[0]);
    number |= static_cast<uint32_t>(byte & 0x7f) << shift;
    if (byte < 0x80) return number;
  }
  ThrowMalformed();
}

// A quick Batch::Read for most records: puts into the default family, with
// sizes of one byte. False: this is none.
bool ReadSmallPut(std::string_view bytes, size_t& offset, Record& record) {
  const char* const at = bytes.data() + offset;
  const size_t room = bytes.size() - offset;
  if (room < 3 || at[0] != kTags[0].of_default_family) return false;
  const size_t key_size = static_cast<uint8_t>(at[1]);
  if (key_size >= 0x80 || 3 + key_size > room) return false;
  const size_t value_size = static_cast<uint8_t>(at[2 + key_size]);
  if (value_size >= 0x80 || 3 + key_size + value_size > room) return false;
  record.key = {at + 2, key_size};
  record.value = {at + 3 + key_size, value_size};
  offset += 3 + key_size + value_size;
  return true;
}

uint32_t IdOf(const rocksdb_column_family_handle_t* family) {
  return family == nullptr ? 0 : family->family->handle.id();
}

// Adds a put or a deletion whose call had no timestamp.
void AddChange(Batch& batch, const rocksdb_column_family_handle_t* family,
               Kind kind, std::string_view key, std::string_view value = {}) {
  const size_t timestamp_bytes =
      family == nullptr ? batch.default_timestamp_bytes()
                        : family->family->options.order.timestamp_bytes;
  const Record record = {kind, IdOf(family), key, value};
  if (timestamp_bytes == 0) [[likely]] {
    return batch.Add(record);
  }
  batch.AddWithoutTimestamp(record, timestamp_bytes);
}

std::string Join(int count, const char* const* parts, const size_t* sizes) {
  std::string joined;
  for (int i = 0; i < count; ++i)
    joined += std::string_view(parts[i], sizes[i]);
  return joined;
}

// Calls `visit` until it returns false. As in RocksDB, a malformed record ends
// the walk, too.
void Walk(const Batch& batch, absl::FunctionRef<bool(const Record&)> visit) {
  size_t offset = Batch::kHeaderBytes;
  while (offset < batch.bytes().size() && visit(batch.Read(offset))) {
  }
}

}  // namespace

Batch::Batch(std::string_view bytes) {
  try {
    if (bytes.size() < kHeaderBytes) ThrowMalformed();
    bytes_ = bytes;
  } catch (...) {
    mark_.SetToException();
  }
}

Batch Batch::Adopt(std::string bytes) {
  if (bytes.size() < kHeaderBytes) ThrowMalformed();
  Batch batch;
  batch.bytes_ = std::move(bytes);
  return batch;
}

uint32_t Batch::count() const {
  uint32_t count = 0;
  std::memcpy(&count, &bytes_[kCountOffset], sizeof(count));
  return count;
}

void Batch::set_count(uint32_t count) {
  std::memcpy(&bytes_[kCountOffset], &count, sizeof(count));
}

void Batch::set_sequence(uint64_t sequence) {
  std::memcpy(bytes_.data(), &sequence, sizeof(sequence));
}

void Batch::Add(const Record& record) {
  const size_t size = bytes_.size();
  try {
    const Tags& tags = kTags[static_cast<size_t>(record.kind)];
    bytes_ +=
        record.family == 0 ? tags.of_default_family : tags.of_other_family;
    if (record.family != 0) AppendVarint(record.family, bytes_);
    AppendSized(record.key, bytes_);
    if (HasValue(record.kind)) AppendSized(record.value, bytes_);
    if (max_bytes_ != 0 && bytes_.size() > max_bytes_) {
      throw Error("Operation aborted: the batch has reached its max_bytes");
    }
  } catch (...) {
    bytes_.resize(size);
    mark_.SetToException();
    throw;
  }
  if (record.kind != Kind::kLogData) set_count(count() + 1);
  ++version_;
}

[[gnu::noinline]] void Batch::AddWithoutTimestamp(Record record,
                                                  size_t timestamp_bytes) {
  const std::string key = std::string(record.key).append(timestamp_bytes, '\0');
  record.key = key;
  Add(record);
  lacks_timestamps_ = true;
}

void Batch::SetTimestamps(std::string_view timestamp,
                          absl::FunctionRef<bool(uint32_t)> has_timestamps) {
  if (timestamp.empty()) Reject("the timestamp is empty");
  min_size_ = kHeaderBytes;  // An index must read all keys again.
  ++version_;
  ForEach([&](const Record& record) {
    if (record.kind == Kind::kLogData || !has_timestamps(record.family)) return;
    if (record.key.size() < timestamp.size()) {
      Reject("a key in the batch is too short to end with a timestamp");
    }
    const size_t end = static_cast<size_t>(record.key.data() - bytes_.data()) +
                       record.key.size();
    timestamp.copy(&bytes_[end - timestamp.size()], timestamp.size());
  });
  lacks_timestamps_ = false;
}

void Batch::Truncate(SavePoint to) {
  bytes_.resize(to.size);
  set_count(to.count);
  min_size_ = std::min(min_size_, to.size);
  ++version_;
}

void Batch::Clear() {
  Truncate({kHeaderBytes, 0});
  set_sequence(0);
  save_points_.clear();
  lacks_timestamps_ = false;
  mark_ = Mark();
}

void Batch::SetSavePoint() {
  save_points_.push_back({bytes_.size(), count()});
  ++version_;
}

void Batch::RollbackToSavePoint() {
  if (!save_points_.empty()) Truncate(save_points_.back());
  PopSavePoint();
}

std::vector<size_t> Batch::SavePointOffsets() const {
  std::vector<size_t> offsets;
  offsets.reserve(save_points_.size());
  for (const SavePoint& point : save_points_) offsets.push_back(point.size);
  return offsets;
}

void Batch::PopSavePoint() {
  if (save_points_.empty()) throw Error("NotFound: there is no save point");
  save_points_.pop_back();
  ++version_;
}

Record Batch::Read(size_t& offset) const {
  std::string_view rest = std::string_view(bytes_).substr(offset);
  const char tag = Take(rest, 1)[0];
  Record record = {.kind = Kind::kLogData};
  if (tag != kPaddingTag) {
    const auto* const tags =
        std::find_if(kTags.begin(), kTags.end(), [tag](const Tags& its) {
          return tag == its.of_default_family || tag == its.of_other_family;
        });
    if (tags == kTags.end()) {
      Refuse("a record with the tag " + std::to_string(tag) + " in a batch");
    }
    record.kind = static_cast<Kind>(tags - kTags.begin());
    if (tag != tags->of_default_family) record.family = TakeVarint(rest);
    record.key = Take(rest, TakeVarint(rest));
    if (HasValue(record.kind)) record.value = Take(rest, TakeVarint(rest));
  }
  offset = bytes_.size() - rest.size();
  return record;
}

void Batch::ForEach(absl::FunctionRef<void(const Record&)> visit) const {
  mark_.Check();
  uint32_t changes = 0;
  for (size_t offset = kHeaderBytes; offset < bytes_.size();) {
    Record record;
    if (!ReadSmallPut(bytes_, offset, record)) record = Read(offset);
    visit(record);
    changes += record.kind == Kind::kLogData ? 0 : 1;
  }
  if (changes != count()) ThrowMalformed();
}

size_t Batch::TakeMinSize() { return std::exchange(min_size_, SIZE_MAX); }

rocksdb_writebatch_t* NewBatchHandle(Batch batch) {
  auto owned = std::make_unique<Batch>(std::move(batch));
  // The allocation comes before the release.
  return new rocksdb_writebatch_t(*owned.release());
}

rocksdb_writebatch_t* WritebatchCreate() { return NewBatchHandle(Batch()); }

rocksdb_writebatch_t* WritebatchCreateFrom(std::string_view bytes) {
  return NewBatchHandle(Batch(bytes));
}

rocksdb_writebatch_t* WritebatchCreateWithParams(size_t /*reserved_bytes*/,
                                                 size_t max_bytes,
                                                 size_t /*checksum_bytes*/,
                                                 size_t timestamp_bytes) {
  Batch batch;
  batch.set_max_bytes(max_bytes);
  batch.set_default_timestamp_bytes(timestamp_bytes);
  return NewBatchHandle(std::move(batch));
}

void WritebatchDestroy(rocksdb_writebatch_t* handle) {
  if (handle != nullptr) delete handle->batch;
  delete handle;
}

void WritebatchClear(rocksdb_writebatch_t* handle) { handle->batch->Clear(); }

int WritebatchCount(rocksdb_writebatch_t* handle) {
  return static_cast<int>(handle->batch->count());
}

const char* WritebatchData(rocksdb_writebatch_t* handle, size_t* size) {
  *size = handle->batch->bytes().size();
  return handle->batch->bytes().data();
}

void WritebatchSetSavePoint(rocksdb_writebatch_t* handle) {
  handle->batch->SetSavePoint();
}
void WritebatchRollbackToSavePoint(rocksdb_writebatch_t* handle) {
  handle->batch->RollbackToSavePoint();
}
void WritebatchPopSavePoint(rocksdb_writebatch_t* handle) {
  handle->batch->PopSavePoint();
}

void WritebatchPutCf(rocksdb_writebatch_t* handle,
                     rocksdb_column_family_handle_t* family,
                     std::string_view key, std::string_view value) {
  AddChange(*handle->batch, family, Kind::kPut, key, value);
}

void WritebatchMergeCf(rocksdb_writebatch_t* handle,
                       rocksdb_column_family_handle_t* family,
                       std::string_view key, std::string_view operand) {
  handle->batch->Add({Kind::kMerge, IdOf(family), key, operand});
}

void WritebatchDeleteCf(rocksdb_writebatch_t* handle,
                        rocksdb_column_family_handle_t* family,
                        std::string_view key) {
  AddChange(*handle->batch, family, Kind::kDelete, key);
}

void WritebatchSingledeleteCf(rocksdb_writebatch_t* handle,
                              rocksdb_column_family_handle_t* family,
                              std::string_view key) {
  AddChange(*handle->batch, family, Kind::kSingleDelete, key);
}

void WritebatchDeleteRangeCf(rocksdb_writebatch_t* handle,
                             rocksdb_column_family_handle_t* family,
                             std::string_view begin, std::string_view end) {
  handle->batch->Add({Kind::kDeleteRange, IdOf(family), begin, end});
}

void WritebatchPutLogData(rocksdb_writebatch_t* handle, std::string_view data) {
  handle->batch->Add({Kind::kLogData, 0, data});
}

void WritebatchPutvCf(rocksdb_writebatch_t* handle,
                      rocksdb_column_family_handle_t* family, int key_parts,
                      const char* const* keys, const size_t* key_sizes,
                      int value_parts, const char* const* values,
                      const size_t* value_sizes) {
  WritebatchPutCf(handle, family, Join(key_parts, keys, key_sizes),
                  Join(value_parts, values, value_sizes));
}

void WritebatchMergevCf(rocksdb_writebatch_t* handle,
                        rocksdb_column_family_handle_t* family, int key_parts,
                        const char* const* keys, const size_t* key_sizes,
                        int value_parts, const char* const* values,
                        const size_t* value_sizes) {
  WritebatchMergeCf(handle, family, Join(key_parts, keys, key_sizes),
                    Join(value_parts, values, value_sizes));
}

void WritebatchDeletevCf(rocksdb_writebatch_t* handle,
                         rocksdb_column_family_handle_t* family, int parts,
                         const char* const* keys, const size_t* sizes) {
  WritebatchDeleteCf(handle, family, Join(parts, keys, sizes));
}

void WritebatchDeleteRangevCf(rocksdb_writebatch_t* handle,
                              rocksdb_column_family_handle_t* family, int parts,
                              const char* const* begins,
                              const size_t* begin_sizes,
                              const char* const* ends,
                              const size_t* end_sizes) {
  WritebatchDeleteRangeCf(handle, family, Join(parts, begins, begin_sizes),
                          Join(parts, ends, end_sizes));
}

// Both walks do what RocksDB's do with a record for which they have no
// callback: they end at a range or at another family, and skip the rest.

void WritebatchIterate(rocksdb_writebatch_t* handle, void* state,
                       void (*put)(void*, const char*, size_t, const char*,
                                   size_t),
                       void (*deleted)(void*, const char*, size_t)) {
  Walk(*handle->batch, [&](const Record& record) {
    const auto& [kind, family, key, value] = record;
    if (family != 0 || kind == Kind::kDeleteRange) return false;
    if (kind == Kind::kPut) {
      put(state, key.data(), key.size(), value.data(), value.size());
    } else if (kind == Kind::kDelete) {
      deleted(state, key.data(), key.size());
    }
    return true;
  });
}

void WritebatchIterateCf(rocksdb_writebatch_t* handle, void* state,
                         void (*put)(void*, uint32_t, const char*, size_t,
                                     const char*, size_t),
                         void (*deleted)(void*, uint32_t, const char*, size_t),
                         void (*merge)(void*, uint32_t, const char*, size_t,
                                       const char*, size_t)) {
  Walk(*handle->batch, [&](const Record& record) {
    const auto& [kind, family, key, value] = record;
    if (kind == Kind::kPut || kind == Kind::kMerge) {
      (kind == Kind::kPut ? put : merge)(state, family, key.data(), key.size(),
                                         value.data(), value.size());
    } else if (kind == Kind::kDelete) {
      deleted(state, family, key.data(), key.size());
    }
    return kind != Kind::kDeleteRange &&
           (kind != Kind::kSingleDelete || family == 0);
  });
}

}  // namespace lissom::rocksdb_c
