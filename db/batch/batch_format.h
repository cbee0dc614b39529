// The bytes of a write batch (db/FORMAT.md, "Write batches"). They are the same
// in a WriteBatch and in a WAL record.
//
//   byte 0      version, 0
//   bytes 1..4  fixed32: number of changes (log data does not count)
//   entries     tag | varint length | body
//     tag: bits 0-5 EntryKind; bit 6: the body begins with a varint family id;
//          bit 7: a reader that does not know the kind may skip it
//     kPut body      varint key length | key | value
//     kMerge body    the same, with the operand as the value
//     kPutWithExpiry the same as kPut; the value ends with its ExpiryTime
//     kDelete body   key
//     kRangeDelete   varint length of the first key | first key | end
//     kLogData body  the data
//     kIngestMarker  nothing; it counts as a change, and only logs have it
#ifndef LISSOM_DB_BATCH_BATCH_FORMAT_H_
#define LISSOM_DB_BATCH_BATCH_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/memtable/memtable.h"
#include "db/version/feature.h"
#include "lissom/column_family.h"
#include "lissom/write_batch.h"
#include "table/format/internal_key.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom {

inline constexpr uint8_t kBatchVersion = 0;
inline constexpr size_t kBatchHeaderBytes = 5;
inline constexpr uint8_t kBatchKindMask = 0x3f;
inline constexpr uint8_t kBatchHasFamily = 0x40;
inline constexpr uint8_t kBatchMaySkip = 0x80;

struct BatchEntry {
  EntryKind kind = EntryKind::kPut;
  std::string_view key;  // Empty for kLogData and kIngestMarker.
  // For kLogData: the data. For kRangeDelete: the end of the range that begins
  // with `key`. For kPutWithExpiry: the value and its time (ExpiryOf).
  std::string_view value;
  uint32_t family = 0;  // 0: the default one, or kLogData.
};

// Reads the entries of a batch one by one, and checks all bytes. The views in
// the entries point into the batch. Thread-compatible.
class BatchReader {
 public:
  // kInvalidArgument: the bytes are not a batch. kUnimplemented: a newer
  // version wrote the batch.
  static absl::StatusOr<BatchReader> Open(std::string_view bytes);
  // Reads the last entries of a batch, which have `count` changes.
  BatchReader(std::string_view entries, uint32_t count)
      : rest_(entries), count_(count), left_(count) {}

  // Returns true and the next entry, or false at the end. kInvalidArgument: the
  // entry is malformed or exceeds a limit, or the count in the header is wrong.
  // kUnimplemented: the entry is unknown and must not be skipped.
  absl::StatusOr<bool> Next(BatchEntry* entry);
  // A shortcut for the most common entry: a put into the default family whose
  // key has less than 128 bytes, and whose body less than 16 KiB. Returns false
  // and reads nothing if the next entry is another one, or Next would fail.
  bool NextSmallPut(std::string_view* key, std::string_view* value);
  // True: nothing is left, so Next would return false.
  bool AtEnd() const { return rest_.empty() && left_ == 0; }

  uint32_t count() const { return count_; }

 private:
  std::string_view rest_;
  uint32_t count_;
  uint32_t left_;
};

inline bool BatchReader::NextSmallPut(std::string_view* key,
                                      std::string_view* value) {
  const auto byte = [this](size_t at) -> size_t {
    return static_cast<uint8_t>(rest_[at]);
  };
  if (rest_.size() < 3 || left_ == 0 ||
      byte(0) != static_cast<size_t>(EntryKind::kPut)) {
    return false;
  }
  size_t begin = 2;  // Of the body.
  size_t body = byte(1);
  if (body >= 0x80) {
    if (byte(2) >= 0x80) return false;
    body += (byte(2) << 7) - 0x80;
    ++begin;
  }
  if (body == 0 || begin + body > rest_.size()) return false;
  const size_t key_size = byte(begin);
  if (key_size >= 0x80 || key_size >= body) return false;
  *key = {rest_.data() + begin + 1, key_size};
  *value = {key->data() + key_size, body - 1 - key_size};
  rest_.remove_prefix(begin + body);
  --left_;
  return true;
}

// Calls visit(entry) for each entry of a batch but its log data, until that
// returns an error. Returns that error, or those of BatchReader.
template <typename Visit>
absl::Status ForEachEntry(std::string_view bytes, Visit visit) {
  LISSOM_ASSIGN_OR_RETURN(BatchReader reader, BatchReader::Open(bytes));
  for (BatchEntry entry; !reader.AtEnd();) {
    LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&entry));
    if (!more) break;
    if (entry.kind != EntryKind::kLogData) LISSOM_RETURN_IF_ERROR(visit(entry));
  }
  return absl::OkStatus();
}

// Calls matches(entry) for the entries of a valid batch until it returns true,
// and returns whether it did.
template <typename Matches>
bool AnyEntry(std::string_view bytes, Matches matches) {
  absl::StatusOr<BatchReader> reader = BatchReader::Open(bytes);
  for (BatchEntry entry; reader.ok() && reader->Next(&entry).value_or(false);) {
    if (matches(entry)) return true;
  }
  return false;
}

// Returns the number of changes. Requires: `bytes` are a batch.
inline uint32_t CountInBatch(std::string_view bytes) {
  return DecodeFixed32(bytes.data() + 1);
}

// Is the batch one put that NextSmallPut reads, and nothing else? Most are.
[[gnu::always_inline]] inline bool IsOneSmallPut(std::string_view bytes,
                                                 std::string_view* key,
                                                 std::string_view* value) {
  if (bytes.size() < kBatchHeaderBytes || bytes[0] != kBatchVersion ||
      CountInBatch(bytes) != 1) {
    return false;
  }
  bytes.remove_prefix(kBatchHeaderBytes);
  BatchReader reader(bytes, 1);
  return reader.NextSmallPut(key, value) && reader.AtEnd();
}

// Appends what an entry has before its body of `body_bytes`: the tag, the
// length, and the family unless it is 0.
inline void AppendEntryTag(std::string* to, EntryKind kind, uint32_t family,
                           size_t body_bytes) {
  const auto tag = static_cast<uint8_t>(kind);
  if (family == 0) {
    to->push_back(static_cast<char>(tag));
    AppendVarint64(to, body_bytes);
    return;
  }
  to->push_back(static_cast<char>(tag | kBatchHasFamily));
  AppendVarint64(to, VarintLength(family) + body_bytes);
  AppendVarint64(to, family);
}

// Returns the bytes of a batch with one put, except for the value, which is at
// the end. So a large value need not be copied into a batch. Requires: the key
// and the value are within their limits.
std::string BatchBeforeValue(uint32_t family, std::string_view key,
                             size_t value_size);

// Returns the bytes of a batch that uses `sequences` sequences and changes no
// memtable. The tables that get them come with the manifest.
std::string IngestMarkerBatch(uint32_t sequences);

// Reads the whole batch; OK if every entry is well formed.
absl::Status ValidateBatch(std::string_view bytes);
// Does the same, and returns the features that its changes need.
absl::StatusOr<Features> FeaturesOfBatch(std::string_view bytes);

// What the engine needs to know of a WriteBatch, and its users do not.
struct BatchAccess {
  // Is the batch valid, and has it only changes that need no feature, added
  // without a handle of a column family?
  static bool IsPlain(const WriteBatch& batch) {
    return batch.features_ == 0 && batch.database_ == 0 &&
           batch.flaw_ == WriteBatch::Flaw::kNone;
  }
  static Features FeaturesOf(const WriteBatch& batch) {
    return batch.features_;
  }
  // The number of the database whose handles were used; 0: none were.
  static uint64_t DatabaseOf(const WriteBatch& batch) {
    return batch.database_;
  }
  static size_t& IndexedBytesOf(WriteBatch& batch) {
    return batch.indexed_.bytes;
  }
  // Reserves memory for one more entry. If the entry exceeds a limit, or there
  // is no memory, marks the batch as invalid and returns false. Only
  // write_batch.cc defines and calls it.
  static inline bool MakeRoom(WriteBatch& batch, size_t key_bytes,
                              size_t value_bytes, size_t other_bytes = 0);
  // The same as Clear and Put, but faster for a small put. It may also throw
  // std::bad_alloc; the batch is unchanged then.
  static void AssignPut(WriteBatch& batch, std::string_view key,
                        std::string_view value);
  // Makes *out a copy of `in`, without its save points, in which the plain puts
  // of each family expire at expiry_of(family). 0: they stay plain. If *out
  // would be too large, or memory runs out, out->Validate() says so.
  static void AddExpiry(
      const WriteBatch& in,
      absl::FunctionRef<ExpiryTime(uint32_t family)> expiry_of,
      WriteBatch* out);
};

inline void BatchAccess::AssignPut(WriteBatch& batch, std::string_view key,
                                   std::string_view value) {
  // A string fills new bytes with zeros, which would cost more for large ones.
  constexpr size_t kMaxValue = 1024;
  if (key.size() >= 0x80 || value.size() > kMaxValue) {
    batch.Clear();
    return batch.Put(key, value);
  }
  const size_t body = 1 + key.size() + value.size();
  const size_t size = kBatchHeaderBytes + (body < 0x80 ? 2 : 3) + body;
  if (batch.rep_.size() != size) batch.rep_.resize(size);
  batch.save_points_.clear();
  batch.features_ = 0;
  batch.flaw_ = WriteBatch::Flaw::kNone;
  batch.database_ = 0;
  batch.indexed_.bytes = 0;
  char* to = batch.rep_.data();
  EncodeFixed32(to + 1, 1);
  to[kBatchHeaderBytes] = static_cast<char>(EntryKind::kPut);
  to = EncodeVarint64(to + kBatchHeaderBytes + 1, body);
  *to++ = static_cast<char>(key.size());
  if (key.size() >= 8 && key.size() <= 16) {
    // The first and the last eight bytes, which may overlap, need no call.
    const size_t last = key.size() - 8;
    EncodeFixed64(to, DecodeFixed64(key.data()));
    EncodeFixed64(to + last, DecodeFixed64(key.data() + last));
  } else {
    key.copy(to, key.size());
  }
  value.copy(to + key.size(), value.size());
}

// The same for a ColumnFamily.
struct FamilyAccess {
  using Core = ColumnFamily::Core;
  static ColumnFamily HandleOf(std::shared_ptr<Core> core) {
    return ColumnFamily(std::move(core));
  }
  static const std::shared_ptr<Core>& CoreOf(const ColumnFamily& family) {
    return family.core_;
  }
};

// Returns the memtable for the changes of a family. Null: they are left out.
using MemtableOf = absl::FunctionRef<Memtable*(uint32_t family)>;

// Returns the family and the key in a result of BatchBeforeValue.
BatchEntry KeyBeforeValue(std::string_view before_value);

// Adds the put of such a batch to the memtable of its family. `before_value`
// comes from BatchBeforeValue. Throws std::bad_alloc.
void InsertLargePut(std::string_view before_value, std::string_view value,
                    SequenceNumber sequence, MemtableOf memtable_of);

// Adds the changes of a valid batch to the memtable. They get the sequences
// `first`, `first` + 1 and so on. If it throws std::bad_alloc, some changes may
// have been added, and their sequences must not be used again. Returns the
// errors of BatchReader. Requires: all changes are of one family.
absl::Status InsertBatch(std::string_view bytes, SequenceNumber first,
                         Memtable& memtable);
// The same for changes of several families.
absl::Status InsertBatch(std::string_view bytes, SequenceNumber first,
                         MemtableOf memtable_of);
// The same, but gives the pages of `bytes` back to the system whenever it has
// passed kReleasedBatchBytes of them. Requires: nothing reads them afterwards.
inline constexpr size_t kReleasedBatchBytes = size_t{4} << 20;
inline constexpr size_t kMinBytesToRelease = 4 * kReleasedBatchBytes;
absl::Status InsertBatchAndRelease(std::string_view bytes, SequenceNumber first,
                                   MemtableOf memtable_of);
// The same as the first one, while other threads call this for other batches
// and the same memtable. Requires: the batch has at most 1 MiB and no range
// deletes. Call Memtable::NoteInserted afterwards.
absl::Status InsertBatchShared(std::string_view bytes, SequenceNumber first,
                               Memtable& memtable);

}  // namespace lissom

#endif  // LISSOM_DB_BATCH_BATCH_FORMAT_H_
