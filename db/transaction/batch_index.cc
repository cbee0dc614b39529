#include "db/transaction/batch_index.h"

#include <utility>

#include "db/batch/batch_format.h"
#include "db/transaction/batch_iterator.h"
#include "db/transaction/key_changes.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Up to these limits a scan of the batch is faster than building an index.
constexpr size_t kMaxScannedChanges = 16;
constexpr size_t kMaxScannedBytes = size_t{64} << 10;

absl::Status CheckReadable(const WriteBatch& batch, const Family& family) {
  if (family.reader().closed()) return ClosedError();
  const uint64_t database = BatchAccess::DatabaseOf(batch);
  if (database != 0 && database != family.database) return ForeignFamilyError();
  return batch.Validate();
}

absl::Status GetStored(const Reader& reader, const ReadOptions& options,
                       std::string_view key, ValueOut out) {
  absl::Status status;
  if (out.string != nullptr) {
    status = reader.Get(options, key, out.string);
  } else if (out.pinned != nullptr) {
    status = reader.Get(options, key, out.pinned);
  } else {
    status = reader.GetExpiry(options, key).status();  // It reads no blob.
  }
  // A dropped family shows nothing, which is no answer.
  return reader.dropped() ? DroppedFamilyError() : status;
}

// Copies the value, because the batch may change while the caller has it.
void CopyValue(std::string_view value, ValueOut out) {
  if (out.string != nullptr) {
    out.string->assign(value);
  } else if (value.size() <= PinnedValue::kInlineBytes) {
    out.pinned->CopyInline(value);
  } else {
    auto* const copy = new std::string(value);
    out.pinned->Pin(*copy, copy, [](void* owner) {
      delete static_cast<std::string*>(owner);
    });
  }
}

// Applies the changes to what the database has for the key. `status` is that of
// reading `stored`, or kNotFound if the changes do not need it.
absl::Status ApplyChanges(const Reader& reader, const ReadOptions& options,
                          std::string_view key, const KeyChanges& changes,
                          const absl::Status& status, const PinnedValue& stored,
                          ValueOut out) {
  if (reader.dropped()) return DroppedFamilyError();
  if (!status.ok() && !absl::IsNotFound(status)) return status;
  LISSOM_ASSIGN_OR_RETURN(const ExpiryTime time, reader.TimeOfRead(options));
  std::string folded;
  LISSOM_ASSIGN_OR_RETURN(
      const KeyChanges::Value value,
      changes.Apply(
          key, status.ok() ? KeyChanges::Value(stored.view()) : std::nullopt,
          reader.iterator_core().merge_operator.get(), time, &folded));
  if (!value.has_value()) return absl::NotFoundError("");
  if (out.string != nullptr || out.pinned != nullptr) CopyValue(*value, out);
  return absl::OkStatus();
}

}  // namespace

absl::Status BatchIndex::FindChanges(WriteBatch& batch, const Family& family,
                                     std::string_view key,
                                     KeyChanges* changes) {
  // The read of the database rejects such a key.
  if (key.size() > WriteBatch::kMaxKeyBytes) return absl::OkStatus();
  if (batch.Count() <= kMaxScannedChanges &&
      batch.ByteSize() <= kMaxScannedBytes) {
    if (BatchAccess::IndexedBytesOf(batch) != bytes_) Clear();
    return changes->Scan(batch.data(), family.id,
                         family.reader().iterator_core().order, key);
  }
  LISSOM_ASSIGN_OR_RETURN(const ChangeSet* const index, Update(batch, family));
  if (index != nullptr) {
    changes->Collect(index->Find(key), index->DeletedAround(key) != nullptr);
  }
  return absl::OkStatus();
}

absl::Status BatchIndex::Get(WriteBatch& batch, const Family& family,
                             const ReadOptions& options, std::string_view key,
                             ValueOut out) {
  LISSOM_RETURN_IF_ERROR(CheckReadable(batch, family));
  const Reader& reader = family.reader();
  KeyChanges changes;
  LISSOM_RETURN_IF_ERROR(FindChanges(batch, family, key, &changes));
  if (changes.empty()) return GetStored(reader, options, key, out);
  PinnedValue stored;
  const absl::Status status =
      changes.needs_stored()
          ? GetStored(reader, options, key, {.pinned = &stored})
          : absl::NotFoundError("");
  return ApplyChanges(reader, options, key, changes, status, stored, out);
}

absl::Status BatchIndex::MultiGet(WriteBatch& batch, const Family& family,
                                  const ReadOptions& options,
                                  std::span<const std::string_view> keys,
                                  std::span<PinnedValue> values,
                                  std::span<absl::Status> statuses) {
  LISSOM_RETURN_IF_ERROR(CheckReadable(batch, family));
  const Reader& reader = family.reader();
  std::vector<KeyChanges> changes(keys.size());
  std::vector<std::string_view> needed;
  for (size_t i = 0; i < keys.size(); ++i) {
    LISSOM_RETURN_IF_ERROR(FindChanges(batch, family, keys[i], &changes[i]));
    if (changes[i].needs_stored()) needed.push_back(keys[i]);
  }
  std::vector<PinnedValue> stored(needed.size());
  std::vector<absl::Status> found(needed.size());
  LISSOM_RETURN_IF_ERROR(reader.MultiGet(options, needed, stored, found));
  if (reader.dropped()) return DroppedFamilyError();
  for (size_t i = 0, n = 0; i < keys.size(); ++i) {
    PinnedValue value;
    statuses[i] = absl::NotFoundError("");
    if (changes[i].needs_stored()) {
      value = std::move(stored[n]);
      statuses[i] = std::move(found[n++]);
    }
    if (changes[i].empty()) {
      values[i] = std::move(value);
    } else {
      statuses[i] = ApplyChanges(reader, options, keys[i], changes[i],
                                 statuses[i], value, {.pinned = &values[i]});
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Iterator>> BatchIndex::NewIterator(
    WriteBatch& batch, DbCore& core, const ReadOptions& options,
    const ColumnFamily& handle) {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family,
                          core.UseFamily(handle));
  LISSOM_RETURN_IF_ERROR(CheckReadable(batch, *family));
  LISSOM_ASSIGN_OR_RETURN(const ChangeSet* const index, Update(batch, *family));
  if (index == nullptr) return core.NewIterator(options, handle);
  LISSOM_ASSIGN_OR_RETURN(const ExpiryTime time,
                          family->reader().TimeOfRead(options));
  // The family is destroyed first.
  const auto owners = std::make_shared<
      std::pair<std::shared_ptr<DbCore>, std::shared_ptr<Family>>>(
      core.shared_from_this(), family);
  // Values that the batch replaces or deletes are not read from blob files.
  ReadOptions unprepared = options;
  unprepared.allow_unprepared_value = true;
  const bool has_snapshot = options.snapshot != nullptr;
  const auto sequence = [&] {
    return has_snapshot ? options.snapshot->sequence()
                        : family->reader().LatestSequence();
  };
  const ReadState read = {sequence(), time, has_snapshot};
  std::unique_ptr<Iterator> stored = core.NewIterator(unprepared, handle);
  stored->status().IgnoreError();  // The batch's iterator reports it.
  // A read-only database may get unlogged writes without a new sequence. Under
  // range deletes there are keys that other iterators do not see.
  const bool is_known = core.submitter() != nullptr &&
                        !options.ignore_range_deletes &&
                        sequence() == read.sequence;
  return NewBatchIterator(
      std::move(stored), options,
      {.reader = std::shared_ptr<const Reader>(owners, &family->reader()),
       .index = *index,
       .time = time,
       .runs = is_known ? RunsFor(*family, read) : nullptr,
       .iterator = ++iterators_});
}

// At one sequence keys only vanish: by expiry, and by compaction filters.
std::shared_ptr<DeletedRuns> BatchIndex::RunsFor(const Family& family,
                                                 const ReadState& read) {
  Part& part = parts_[family.id];
  if (places_.size() < DeletedRuns::kMinKeys || !part.changes->has_deletes()) {
    return nullptr;
  }
  const ReadState& last = part.last_read;
  if (part.runs == nullptr || read.sequence != last.sequence ||
      read.time < last.time || read.has_snapshot != last.has_snapshot) {
    part.runs =
        std::make_shared<DeletedRuns>(family.reader().iterator_core().order);
  }
  part.last_read = read;
  return part.runs;
}

void BatchIndex::Clear() {
  parts_.clear();
  bytes_ = memory_bytes_ = 0;
  std::vector<Place>().swap(places_);
}

absl::StatusOr<const ChangeSet*> BatchIndex::Update(WriteBatch& batch,
                                                    const Family& family) {
  // If this call fails half way, the 0 makes the next one begin again.
  const size_t indexed = std::exchange(BatchAccess::IndexedBytesOf(batch), 0);
  if (indexed == 0 || indexed > bytes_ || database_ != family.database) {
    Clear();
    database_ = family.database;
    bytes_ = kBatchHeaderBytes;
  } else if (indexed < bytes_) {
    RollBackTo(indexed);
  }
  LISSOM_RETURN_IF_ERROR(AddNewChanges(batch.data(), family));
  BatchAccess::IndexedBytesOf(batch) = bytes_;
  const auto part = parts_.find(family.id);
  if (part == parts_.end() || part->second.history.steps.empty())
    return nullptr;
  return &*part->second.changes;
}

void BatchIndex::RollBackTo(size_t bytes) {
  for (; !places_.empty() && places_.back().key_at > bytes;
       places_.pop_back()) {
    Part& part = parts_[places_.back().family];
    if (part.pending.empty()) {
      if (part.changes->Undo(part.history)) part.runs.reset();
    } else {
      part.pending.pop_back();
    }
    Recount(part);
  }
  bytes_ = bytes;
}

absl::Status BatchIndex::AddNewChanges(std::string_view batch,
                                       const Family& family) {
  if (const auto part = parts_.find(family.id); part != parts_.end()) {
    AddPending(batch, family, part->second);
  }
  BatchReader reader(
      batch.substr(bytes_),
      CountInBatch(batch) - static_cast<uint32_t>(places_.size()));
  BatchEntry entry;
  const auto offset_of = [&](std::string_view bytes) {
    return static_cast<uint32_t>(bytes.empty() ? 0
                                               : bytes.data() - batch.data());
  };
  while (!reader.AtEnd()) {
    LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&entry));
    if (!more) break;
    if (entry.kind == EntryKind::kLogData) continue;
    Part& part = parts_[entry.family];
    // An empty key, too, points into its entry, or to the end of it.
    const auto at = static_cast<uint32_t>(entry.key.data() - batch.data());
    places_.push_back({.key_at = at, .family = entry.family});
    if (entry.family == family.id) {
      AddChange(family, entry.kind, entry.key, entry.value, part);
    } else {
      part.pending.push_back(
          {.key_at = offset_of(entry.key),
           .key_size = static_cast<uint32_t>(entry.key.size()),
           .value_at = offset_of(entry.value),
           .value_size = static_cast<uint32_t>(entry.value.size()),
           .kind = entry.kind});
    }
    Recount(part);
  }
  bytes_ = batch.size();
  return absl::OkStatus();
}

void BatchIndex::AddPending(std::string_view batch, const Family& family,
                            Part& part) {
  if (part.pending.empty()) return;
  for (const Pending& change : std::exchange(part.pending, {})) {
    AddChange(family, change.kind, batch.substr(change.key_at, change.key_size),
              batch.substr(change.value_at, change.value_size), part);
  }
  Recount(part);
}

void BatchIndex::AddChange(const Family& family, EntryKind kind,
                           std::string_view key, std::string_view value,
                           Part& part) {
  const IteratorCore& core = family.reader().iterator_core();
  if (!part.changes.has_value()) part.changes.emplace(core.order);
  part.changes->Add(kind, key, value, core.merge_operator.get(), part.history);
}

void BatchIndex::Recount(Part& part) {
  memory_bytes_ -= part.bytes;
  part.bytes = sizeof(Part) + part.pending.capacity() * sizeof(Pending) +
               part.history.memory_bytes();
  memory_bytes_ += part.bytes;
}

}  // namespace lissom
