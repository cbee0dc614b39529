#include "lissom/write_batch.h"

#include <algorithm>
#include <new>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "util/coding.h"
#include "util/guarded.h"
#include "util/search.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

constexpr uint8_t kPut = static_cast<uint8_t>(EntryKind::kPut);
constexpr uint8_t kMerge = static_cast<uint8_t>(EntryKind::kMerge);
constexpr uint8_t kRangeDelete = static_cast<uint8_t>(EntryKind::kRangeDelete);

// The maximum size of an entry without its key and value: the tag, two lengths
// and the family.
constexpr size_t kFramingBytes = 1 + 3 * kMaxVarint64Bytes;

// Makes the capacity at least `need`, and at least doubles it, as a string does
// by itself. False: there is not enough memory.
[[gnu::noinline]] bool Grow(std::string* rep, size_t need) {
  try {
    rep->reserve(std::max(need, 2 * rep->capacity()));
    return true;
  } catch (const std::bad_alloc&) {
    return false;
  }
}

// Reserves memory for an entry of `bytes`. False: there is not enough. After a
// success, appending the entry does not throw.
bool GrowFor(std::string* rep, size_t bytes) {
  const size_t need = rep->size() + bytes + kFramingBytes;
  return need <= rep->capacity() || Grow(rep, need);
}

void SetCount(std::string* rep, uint32_t count) {
  EncodeFixed32(rep->data() + 1, count);
}

// Calls the function of `handler` for this entry.
absl::Status HandleEntry(const BatchEntry& entry,
                         WriteBatch::Handler& handler) {
  const auto& [kind, key, value, family] = entry;
  switch (kind) {
    case EntryKind::kPut:
      return family == 0 ? handler.Put(key, value)
                         : handler.PutCF(family, key, value);
    case EntryKind::kDelete:
      return family == 0 ? handler.Delete(key) : handler.DeleteCF(family, key);
    case EntryKind::kRangeDelete:
      return family == 0 ? handler.DeleteRange(key, value)
                         : handler.DeleteRangeCF(family, key, value);
    case EntryKind::kMerge:
      return family == 0 ? handler.Merge(key, value)
                         : handler.MergeCF(family, key, value);
    case EntryKind::kPutWithExpiry: {
      const std::string_view plain = WithoutExpiry(value);
      const absl::Time time = FromExpiryTime(ExpiryOf(value));
      return family == 0 ? handler.PutWithExpiry(key, plain, time)
                         : handler.PutWithExpiryCF(family, key, plain, time);
    }
    default:
      return handler.LogData(value);
  }
}

// The result of a function of WriteBatch::Handler that was not overridden.
absl::Status NotHandled(const char* change, const char* function,
                        bool has_family = true) {
  return absl::UnimplementedError(
      absl::StrCat("the batch has a ", change,
                   has_family ? " in a non-default column family" : "",
                   ", and the handler does not implement ", function));
}

}  // namespace

[[gnu::always_inline]] inline bool BatchAccess::MakeRoom(WriteBatch& batch,
                                                         size_t key_bytes,
                                                         size_t value_bytes,
                                                         size_t other_bytes) {
  const size_t bytes = key_bytes + value_bytes + other_bytes;
  if (key_bytes > WriteBatch::kMaxKeyBytes ||
      value_bytes > WriteBatch::kMaxValueBytes ||
      batch.rep_.size() + bytes + kFramingBytes > WriteBatch::kMaxBatchBytes) {
    batch.flaw_ = WriteBatch::Flaw::kOversized;
    return false;
  }
  if (GrowFor(&batch.rep_, bytes)) return true;
  batch.flaw_ = WriteBatch::Flaw::kNoMemory;
  return false;
}

WriteBatch::WriteBatch() { Clear(); }

// An empty batch fits into the string object itself, so this allocates nothing.
WriteBatch::WriteBatch(WriteBatch&& other) noexcept : WriteBatch() {
  *this = std::move(other);
}

WriteBatch& WriteBatch::operator=(WriteBatch&& other) noexcept {
  if (this == &other) return *this;
  rep_.swap(other.rep_);
  save_points_.swap(other.save_points_);
  features_ = other.features_;
  flaw_ = other.flaw_;
  database_ = other.database_;
  indexed_.bytes = 0;
  other.Clear();
  return *this;
}

absl::Status WriteBatch::Handler::PutCF(uint32_t, std::string_view,
                                        std::string_view) {
  return NotHandled("put", "PutCF");
}

absl::Status WriteBatch::Handler::MergeCF(uint32_t, std::string_view,
                                          std::string_view) {
  return NotHandled("merge", "MergeCF");
}

absl::Status WriteBatch::Handler::DeleteRangeCF(uint32_t, std::string_view,
                                                std::string_view) {
  return NotHandled("range delete", "DeleteRangeCF");
}

absl::Status WriteBatch::Handler::DeleteCF(uint32_t, std::string_view) {
  return NotHandled("delete", "DeleteCF");
}

absl::Status WriteBatch::Handler::PutWithExpiry(std::string_view,
                                                std::string_view, absl::Time) {
  return NotHandled("put with expiry", "PutWithExpiry", /*has_family=*/false);
}

absl::Status WriteBatch::Handler::PutWithExpiryCF(uint32_t, std::string_view,
                                                  std::string_view,
                                                  absl::Time) {
  return NotHandled("put with expiry", "PutWithExpiryCF");
}

void WriteBatch::Put(std::string_view key, std::string_view value) {
  AddPair({kPut}, key, value);
}

void WriteBatch::Merge(std::string_view key, std::string_view operand) {
  features_ |= kMergeOperators;
  AddPair({kMerge}, key, operand);
}

void WriteBatch::Delete(std::string_view key) { AddDelete(0, key); }

void WriteBatch::DeleteRange(std::string_view begin, std::string_view end) {
  AddRange(0, begin, end);
}

void WriteBatch::Put(const ColumnFamily& family, std::string_view key,
                     std::string_view value) {
  if (!NoteDatabaseOf(family)) return;
  AddPair({kPut, family.id()}, key, value);
}

void WriteBatch::Merge(const ColumnFamily& family, std::string_view key,
                       std::string_view operand) {
  if (!NoteDatabaseOf(family)) return;
  features_ |= kMergeOperators;
  AddPair({kMerge, family.id()}, key, operand);
}

void WriteBatch::Delete(const ColumnFamily& family, std::string_view key) {
  if (NoteDatabaseOf(family)) AddDelete(family.id(), key);
}

void WriteBatch::DeleteRange(const ColumnFamily& family, std::string_view begin,
                             std::string_view end) {
  if (NoteDatabaseOf(family)) AddRange(family.id(), begin, end);
}

void WriteBatch::PutWithExpiry(std::string_view key, std::string_view value,
                               absl::Time expires_at) {
  AddExpiring(0, key, value, ToExpiryTime(expires_at));
}

void WriteBatch::PutWithExpiry(const ColumnFamily& family, std::string_view key,
                               std::string_view value, absl::Time expires_at) {
  if (!NoteDatabaseOf(family)) return;
  AddExpiring(family.id(), key, value, ToExpiryTime(expires_at));
}

bool WriteBatch::NoteDatabaseOf(const ColumnFamily& family) {
  if (family.core_ != nullptr && NoteDatabase(family.core_->database)) {
    return true;
  }
  flaw_ = Flaw::kMixedDatabases;
  return false;
}

// Returns false if the batch has changes for another database.
bool WriteBatch::NoteDatabase(uint64_t database) {
  if (database == 0) return true;
  if (database_ == 0) database_ = database;
  return database_ == database;
}

void WriteBatch::AddPair(Change change, std::string_view key,
                         std::string_view value) {
  if (!BatchAccess::MakeRoom(*this, key.size(), value.size())) return;
  const size_t body = VarintLength(key.size()) + key.size() + value.size();
  if (change.family == 0 && body < 0x80) {
    // For a small entry one call of the string is faster than five.
    const size_t at = rep_.size();
    char* const to = rep_.append(2 + body, '\0').data() + at;
    to[0] = static_cast<char>(change.kind);
    to[1] = static_cast<char>(body);
    to[2] = static_cast<char>(key.size());
    CopyShort(value, CopyShort(key, to + 3));
  } else {
    AppendEntryTag(&rep_, static_cast<EntryKind>(change.kind), change.family,
                   body);
    if (change.family != 0) features_ |= kColumnFamilies;
    AppendLengthPrefixed(&rep_, key);
    rep_.append(value);
  }
  SetCount(&rep_, CountInBatch(rep_) + 1);
}

void WriteBatch::AddExpiring(uint32_t family, std::string_view key,
                             std::string_view value, uint64_t expiry) {
  const size_t bytes = key.size() + value.size() + kExpiryBytes;
  if (!BatchAccess::MakeRoom(*this, key.size(), value.size(), kExpiryBytes))
    return;
  AppendEntryTag(&rep_, EntryKind::kPutWithExpiry, family,
                 VarintLength(key.size()) + bytes);
  features_ |= family == 0 ? kExpiry : kExpiry | kColumnFamilies;
  AppendLengthPrefixed(&rep_, key);
  rep_.append(value);
  AppendFixed64(&rep_, expiry);
  SetCount(&rep_, CountInBatch(rep_) + 1);
}

void WriteBatch::AddRange(uint32_t family, std::string_view begin,
                          std::string_view end) {
  if (end.size() > kMaxKeyBytes) {
    flaw_ = Flaw::kOversized;
    return;
  }
  // This range is empty in every order. The memtables ignore other empty ones.
  if (begin == end) return;
  features_ |= kRangeDeletes;
  AddPair({kRangeDelete, family}, begin, end);
}

void WriteBatch::AddDelete(uint32_t family, std::string_view key) {
  if (!BatchAccess::MakeRoom(*this, key.size(), 0)) return;
  AppendEntryTag(&rep_, EntryKind::kDelete, family, key.size());
  if (family != 0) features_ |= kColumnFamilies;
  rep_.append(key);
  SetCount(&rep_, CountInBatch(rep_) + 1);
}

void WriteBatch::PutLogData(std::string_view blob) {
  if (!BatchAccess::MakeRoom(*this, 0, 0, blob.size())) return;
  AppendEntryTag(&rep_, EntryKind::kLogData, 0, blob.size());
  features_ |= kHasLogData;
  rep_.append(blob);
}

void WriteBatch::Clear() {
  rep_.resize(kBatchHeaderBytes);
  rep_[0] = static_cast<char>(kBatchVersion);
  SetCount(&rep_, 0);
  save_points_.clear();
  features_ = 0;
  flaw_ = Flaw::kNone;
  database_ = 0;
  indexed_.bytes = 0;
}

void WriteBatch::Append(const WriteBatch& other) {
  if (other.flaw_ != Flaw::kNone) {
    flaw_ = other.flaw_;
    return;
  }
  if (!NoteDatabase(other.database_)) {
    flaw_ = Flaw::kMixedDatabases;
    return;
  }
  if (rep_.size() + other.rep_.size() > kMaxBatchBytes) {
    flaw_ = Flaw::kOversized;
    return;
  }
  if (!GrowFor(&rep_, other.rep_.size())) {
    flaw_ = Flaw::kNoMemory;
    return;
  }
  const uint32_t count = CountInBatch(rep_) + CountInBatch(other.rep_);
  // Read the size before the append, because `other` may be this batch.
  const size_t end = other.rep_.size();
  rep_.append(other.rep_, kBatchHeaderBytes, end - kBatchHeaderBytes);
  SetCount(&rep_, count);
  features_ |= other.features_;
}

size_t WriteBatch::Count() const { return CountInBatch(rep_); }
size_t WriteBatch::ByteSize() const { return rep_.size(); }

void WriteBatch::SetSavePoint() {
  save_points_.push_back(
      {rep_.size(), CountInBatch(rep_), features_, flaw_, database_});
}

absl::Status WriteBatch::RollbackToSavePoint() {
  if (save_points_.empty()) {
    return absl::InvalidArgumentError(
        "write batch: no save point to roll back to");
  }
  const SavePoint point = save_points_.back();
  save_points_.pop_back();
  rep_.resize(point.size);
  SetCount(&rep_, point.count);
  features_ = point.features;
  flaw_ = point.flaw;
  database_ = point.database;
  indexed_.bytes = std::min(indexed_.bytes, point.size);
  return absl::OkStatus();
}

absl::Status WriteBatch::Iterate(Handler* handler) const {
  return Guarded([&]() -> absl::Status {
    if (handler == nullptr) {
      return absl::InvalidArgumentError("the handler must not be null");
    }
    LISSOM_RETURN_IF_ERROR(Validate());
    LISSOM_ASSIGN_OR_RETURN(BatchReader reader, BatchReader::Open(rep_));
    BatchEntry entry;
    while (true) {
      LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&entry));
      if (!more) return absl::OkStatus();
      LISSOM_RETURN_IF_ERROR(HandleEntry(entry, *handler));
    }
  });
}

absl::StatusOr<WriteBatch> WriteBatch::FromData(std::string_view data) {
  if (data.size() > kMaxBatchBytes) {
    return absl::InvalidArgumentError("write batch: exceeds the size limit");
  }
  LISSOM_ASSIGN_OR_RETURN(const Features features, FeaturesOfBatch(data));
  if ((features & kIngestedTables) != 0) {
    return absl::UnimplementedError(
        "write batch: contains an ingestion marker, which is valid only in the "
        "WAL");
  }
  return Guarded([&]() -> absl::StatusOr<WriteBatch> {
    WriteBatch batch;
    batch.rep_.assign(data);
    batch.features_ = features;
    return batch;
  });
}

absl::Status WriteBatch::Validate() const {
  switch (flaw_) {
    case Flaw::kNone:
      return absl::OkStatus();
    case Flaw::kNoMemory:
      return absl::ResourceExhaustedError(
          "write batch: ran out of memory while a change was added");
    case Flaw::kMixedDatabases:
      return absl::InvalidArgumentError(
          "write batch: its column families do not all belong to the same open "
          "database");
    default:
      return absl::InvalidArgumentError(
          "write batch: a key exceeds 8 MiB, a value exceeds 1 GiB, or the "
          "whole batch exceeds 4 GiB");
  }
}

void BatchAccess::AddExpiry(
    const WriteBatch& in,
    absl::FunctionRef<ExpiryTime(uint32_t family)> expiry_of, WriteBatch* out) {
  out->Clear();
  out->flaw_ = in.flaw_;
  out->database_ = in.database_;
  absl::StatusOr<BatchReader> reader = BatchReader::Open(in.rep_);
  if (!reader.ok() ||
      !GrowFor(&out->rep_, in.rep_.size() + in.Count() * (kExpiryBytes + 1))) {
    out->flaw_ = WriteBatch::Flaw::kNoMemory;
    return;
  }
  out->features_ = in.features_;
  BatchEntry entry;
  // The bytes of a WriteBatch are always well formed.
  while (reader->Next(&entry).value_or(false)) {
    const ExpiryTime expiry =
        entry.kind == EntryKind::kPut ? expiry_of(entry.family) : 0;
    if (expiry != 0) {
      out->AddExpiring(entry.family, entry.key, entry.value, expiry);
    } else if (entry.kind == EntryKind::kPutWithExpiry) {
      out->AddExpiring(entry.family, entry.key, WithoutExpiry(entry.value),
                       ExpiryOf(entry.value));
    } else if (entry.kind == EntryKind::kDelete) {
      out->AddDelete(entry.family, entry.key);
    } else if (entry.kind == EntryKind::kLogData) {
      out->PutLogData(entry.value);
    } else {
      out->AddPair({static_cast<uint8_t>(entry.kind), entry.family}, entry.key,
                   entry.value);
    }
  }
}

}  // namespace lissom
