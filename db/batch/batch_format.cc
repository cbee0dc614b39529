#include "db/batch/batch_format.h"

#include <limits>
#include <type_traits>

#include "db/batch/entry_groups.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/memory/mapping.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

absl::Status Malformed(const char* what) {
  return absl::InvalidArgumentError(what);
}

// Is the tag that of a put, a delete or a merge in the default family?
constexpr bool IsCommonTag(uint8_t tag) {
  const auto kind = static_cast<EntryKind>(tag);
  return kind == EntryKind::kPut || kind == EntryKind::kDelete ||
         kind == EntryKind::kMerge;
}

bool IsKnownEntry(uint8_t tag, std::string_view body) {
  switch (static_cast<EntryKind>(tag & kBatchKindMask)) {
    case EntryKind::kPut:
    case EntryKind::kDelete:
    case EntryKind::kMerge:
    case EntryKind::kRangeDelete:
      return true;
    case EntryKind::kLogData:
      return (tag & kBatchHasFamily) == 0;
    // With kBatchMaySkip, earlier releases skip these two. The same bytes must
    // not mean something else here.
    case EntryKind::kPutWithExpiry:
      return (tag & kBatchMaySkip) == 0;
    case EntryKind::kIngestMarker:
      return (tag & (kBatchMaySkip | kBatchHasFamily)) == 0 && body.empty();
    default:
      return false;
  }
}

// Removes the family's id from the begin of an entry. False: it is malformed.
bool ReadFamily(std::string_view* body, uint32_t* family) {
  Decoder in(*body);
  uint64_t id;
  if (!in.ReadVarint64(&id) || id == 0 ||
      id > std::numeric_limits<uint32_t>::max()) {
    return false;
  }
  *body = in.rest();
  *family = static_cast<uint32_t>(id);
  return true;
}

// Reads a tag that is not just the kind of an entry: checks entry->kind, and
// moves the family from the body to the entry. Returns false if the entry must
// be skipped.
[[gnu::noinline]] absl::StatusOr<bool> ReadTag(uint8_t tag,
                                               std::string_view* body,
                                               BatchEntry* entry) {
  const bool has_family = (tag & kBatchHasFamily) != 0;
  if (!IsKnownEntry(tag, *body)) {
    if ((tag & kBatchMaySkip) != 0) return false;
    return absl::UnimplementedError(
        "write batch: an entry of a kind that this lissom does not know");
  }
  if (has_family && !ReadFamily(body, &entry->family)) {
    return Malformed("write batch: malformed column family");
  }
  if (entry->kind == EntryKind::kPutWithExpiry) {
    Decoder put(*body);
    std::string_view key;
    if (!put.ReadLengthPrefixed(&key) || ExpiryOf(put.rest()) == 0) {
      return Malformed("write batch: a put with expiry has no expiry time");
    }
  }
  return true;
}

// Returns the features that a change of this kind needs.
Features FeaturesOf(EntryKind kind) {
  switch (kind) {
    case EntryKind::kMerge:
      return kMergeOperators;
    case EntryKind::kRangeDelete:
      return kRangeDeletes;
    case EntryKind::kPutWithExpiry:
      return kExpiry;
    case EntryKind::kIngestMarker:
      return kIngestedTables;
    case EntryKind::kLogData:
      return kHasLogData;
    default:
      return 0;
  }
}

}  // namespace

absl::StatusOr<BatchReader> BatchReader::Open(std::string_view bytes) {
  Decoder in(bytes);
  uint8_t version;
  uint32_t count;
  if (!in.ReadByte(&version)) return Malformed("write batch: empty");
  if (version > kBatchVersion) {
    return absl::UnimplementedError("write batch: written by a newer lissom");
  }
  if (!in.ReadFixed32(&count))
    return Malformed("write batch: header is truncated");
  return BatchReader(in.rest(), count);
}

absl::StatusOr<bool> BatchReader::Next(BatchEntry* entry) {
  while (!rest_.empty()) {
    Decoder in(rest_);
    uint8_t tag;
    std::string_view body;
    if (!in.ReadByte(&tag) || !in.ReadLengthPrefixed(&body)) {
      return Malformed("write batch: entry is truncated");
    }
    rest_ = in.rest();
    entry->kind = static_cast<EntryKind>(tag & kBatchKindMask);
    entry->family = 0;
    size_t max_value = WriteBatch::kMaxValueBytes;
    // Most tags are the kind of an entry, and nothing else.
    if (!IsCommonTag(tag)) [[unlikely]] {
      LISSOM_ASSIGN_OR_RETURN(const bool known, ReadTag(tag, &body, entry));
      if (!known) continue;
      if (entry->kind == EntryKind::kLogData) {
        entry->key = {};
        entry->value = body;
        return true;
      }
      if (entry->kind == EntryKind::kRangeDelete) {
        max_value = WriteBatch::kMaxKeyBytes;
      } else if (entry->kind == EntryKind::kPutWithExpiry) {
        max_value += kExpiryBytes;
      } else if (entry->kind == EntryKind::kIngestMarker) {
        body = std::string_view("\0", 1);  // An empty key and an empty value.
      }
    }
    if (entry->kind != EntryKind::kDelete) {
      Decoder put(body);
      if (!put.ReadLengthPrefixed(&entry->key)) {
        return Malformed("write batch: key is truncated");
      }
      entry->value = put.rest();
    } else {
      entry->key = body;
      entry->value = {};
    }
    if (entry->key.size() > WriteBatch::kMaxKeyBytes ||
        entry->value.size() > max_value) {
      return Malformed("write batch: key or value exceeds the size limit");
    }
    if (left_ == 0)
      return Malformed("write batch: more changes than its header says");
    --left_;
    return true;
  }
  if (left_ != 0)
    return Malformed("write batch: fewer changes than its header says");
  return false;
}

std::string BatchBeforeValue(uint32_t family, std::string_view key,
                             size_t value_size) {
  std::string bytes(1, static_cast<char>(kBatchVersion));
  AppendFixed32(&bytes, 1);
  AppendEntryTag(&bytes, EntryKind::kPut, family,
                 VarintLength(key.size()) + key.size() + value_size);
  AppendLengthPrefixed(&bytes, key);
  return bytes;
}

std::string IngestMarkerBatch(uint32_t sequences) {
  std::string bytes(1, static_cast<char>(kBatchVersion));
  AppendFixed32(&bytes, sequences);
  for (uint32_t i = 0; i < sequences; ++i) {
    AppendEntryTag(&bytes, EntryKind::kIngestMarker, 0, 0);
  }
  return bytes;
}

BatchEntry KeyBeforeValue(std::string_view before_value) {
  const uint8_t tag = static_cast<uint8_t>(before_value[kBatchHeaderBytes]);
  Decoder in(before_value.substr(kBatchHeaderBytes + 1));
  uint64_t body_size;
  uint64_t family = 0;
  BatchEntry put;
  put.kind = EntryKind::kPut;
  const bool read =
      in.ReadVarint64(&body_size) &&
      ((tag & kBatchHasFamily) == 0 || in.ReadVarint64(&family)) &&
      in.ReadLengthPrefixed(&put.key);
  LISSOM_DCHECK(read);
  static_cast<void>(read);
  put.family = static_cast<uint32_t>(family);
  return put;
}

void InsertLargePut(std::string_view before_value, std::string_view value,
                    SequenceNumber sequence, MemtableOf memtable_of) {
  const BatchEntry put = KeyBeforeValue(before_value);
  Memtable* const memtable = memtable_of(put.family);
  if (memtable != nullptr) {
    memtable->Add(sequence, put.kind, put.key, value);
  }
}

absl::Status ValidateBatch(std::string_view bytes) {
  return FeaturesOfBatch(bytes).status();
}

absl::StatusOr<Features> FeaturesOfBatch(std::string_view bytes) {
  LISSOM_ASSIGN_OR_RETURN(BatchReader reader, BatchReader::Open(bytes));
  BatchEntry entry;
  Features features = 0;
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&entry));
    if (!more) return features;
    features |= FeaturesOf(entry.kind);
    if (entry.family != 0) features |= kColumnFamilies;
  }
}

namespace {

// A template, so that most batches, which change only the default family, call
// no function for each change.
template <typename MemtableOfFamily>
[[gnu::noinline]] absl::Status InsertInto(std::string_view bytes,
                                          SequenceNumber first,
                                          MemtableOfFamily memtable_of) {
  constexpr bool kTakesRanges =
      !std::is_same_v<decltype(memtable_of(uint32_t{0})), Memtable::Inserter*>;
  LISSOM_ASSIGN_OR_RETURN(BatchReader reader, BatchReader::Open(bytes));
  BatchEntry entry;
  SequenceNumber sequence = first;
  // AtEnd saves every second call of Next for batches with one change.
  while (!reader.AtEnd()) {
    if (reader.NextSmallPut(&entry.key, &entry.value)) {
      entry.kind = EntryKind::kPut;
      entry.family = 0;
    } else {
      LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&entry));
      if (!more) break;
    }
    const bool is_stored = IsStoredKind(entry.kind);
    if (!is_stored && entry.kind != EntryKind::kRangeDelete) {
      if (entry.kind == EntryKind::kIngestMarker) ++sequence;
      continue;
    }
    if (auto* const memtable = memtable_of(entry.family)) {
      if (is_stored) {
        memtable->Add(sequence, entry.kind, entry.key, entry.value);
      } else if constexpr (kTakesRanges) {
        memtable->AddRangeDelete({{entry.key, entry.value}, sequence});
      }
    }
    ++sequence;
  }
  return absl::OkStatus();
}

template <typename MemtableOfFamily>
absl::Status InsertAlone(std::string_view bytes, SequenceNumber first,
                         MemtableOfFamily memtable_of) {
  constexpr uint32_t kMinForGroups = 6;
  if (bytes.size() < kBatchHeaderBytes || CountInBatch(bytes) < kMinForGroups) {
    return InsertInto(bytes, first, memtable_of);
  }
  EntryGroups groups;
  absl::Status status = InsertInto(bytes, first, [&](uint32_t family) {
    return groups.For(memtable_of(family));
  });
  groups.AddAll();
  return status;
}

// Stands for the memtables of a batch whose pages are released.
struct ReleasingGroups {
  void Add(SequenceNumber sequence, EntryKind kind, std::string_view key,
           std::string_view value) {
    if (const auto passed = static_cast<size_t>(key.data() - kept);
        passed >= kReleasedBatchBytes) {
      all.AddAll();
      LISSOM_SYNC_POINT("InsertBatch:ReleasesPages");
      DiscardPages(const_cast<char*>(std::exchange(kept, key.data())), passed);
    }
    current->Add(sequence, kind, key, value);
  }
  void AddRangeDelete(const RangeDelete& range) const {
    current->AddRangeDelete(range);
  }

  const char* kept;  // The first byte that is not released.
  EntryGroups all = {};
  EntryGroups::Group* current = nullptr;
};

}  // namespace

absl::Status InsertBatch(std::string_view bytes, SequenceNumber first,
                         Memtable& memtable) {
  return InsertAlone(bytes, first, [&memtable](uint32_t) { return &memtable; });
}

absl::Status InsertBatch(std::string_view bytes, SequenceNumber first,
                         MemtableOf memtable_of) {
  return InsertAlone(bytes, first, memtable_of);
}

absl::Status InsertBatchAndRelease(std::string_view bytes, SequenceNumber first,
                                   MemtableOf memtable_of) {
  ReleasingGroups groups = {.kept = bytes.data() + kBatchHeaderBytes};
  absl::Status status = InsertInto(bytes, first, [&](uint32_t family) {
    groups.current = groups.all.For(memtable_of(family));
    return groups.current == nullptr ? nullptr : &groups;
  });
  groups.all.AddAll();
  return status;
}

absl::Status InsertBatchShared(std::string_view bytes, SequenceNumber first,
                               Memtable& memtable) {
  size_t memory = 0;  // Only several entries can share a block of it.
  if (CountInBatch(bytes) > 1) {
    LISSOM_ASSIGN_OR_RETURN(BatchReader reader, BatchReader::Open(bytes));
    BatchEntry entry;
    while (true) {
      LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&entry));
      if (!more) break;
      if (!IsStoredKind(entry.kind)) continue;
      memory += Memtable::BytesFor(entry.key, entry.value);
    }
  }
  Memtable::Inserter inserter(memtable, memory);
  return InsertInto(bytes, first, [&inserter](uint32_t) { return &inserter; });
}

}  // namespace lissom
