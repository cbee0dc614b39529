#include "db/open/replay_memtables.h"

#include <utility>

#include "db/batch/batch_format.h"
#include "db/memtable/memtable_memory.h"
#include "util/coding.h"
#include "util/memory/arena.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// A change in Family::first_changes is a header, its key and its value. The
// header has the trailer (8 bytes) and the sizes of key and value (2 each).
constexpr size_t kChangeHeaderBytes = 12;
constexpr size_t kMaxFirstChangesBytes = size_t{32} << 10;

// Creates the memtable of the family, and moves its first changes there.
void MoveToMemtable(ReplayMemtables::Family& family) {
  family.memtable = NewReplayMemtable(*family.source);
  family.empty_bytes = family.memtable->memory_bytes();
  std::string changes;
  changes.swap(family.first_changes);
  for (std::string_view rest = changes; !rest.empty();) {
    const uint64_t trailer = DecodeFixed64(rest.data());
    const size_t key_size = DecodeFixed16(rest.data() + 8);
    const size_t value_size = DecodeFixed16(rest.data() + 10);
    rest.remove_prefix(kChangeHeaderBytes);
    InsertReplayed({.kind = TrailerKind(trailer),
                    .key = rest.substr(0, key_size),
                    .value = rest.substr(key_size, value_size)},
                   TrailerSequence(trailer), *family.memtable);
    rest.remove_prefix(key_size + value_size);
  }
}

}  // namespace

Ref<Memtable> NewReplayMemtable(const TableSource& source) {
  return Memtable::Create(
      source.order, 0,
      std::make_shared<MemtableMemory>(MemtableMemory::Sizes{.kept = 0},
                                       nullptr),
      MemtableRep::kTree, 0,
      source.family == 0 ? Arena::Start::kMapped : Arena::Start::kSmall);
}

void InsertReplayed(const BatchEntry& change, SequenceNumber sequence,
                    Memtable& memtable) {
  if (change.kind == EntryKind::kRangeDelete) {
    memtable.AddRangeDelete({{change.key, change.value}, sequence});
  } else {
    memtable.Add(sequence, change.kind, change.key, change.value);
  }
}

absl::StatusOr<FamilySources> SourcesOfFamilies(
    const ManifestState& manifest,
    const std::shared_ptr<const TableSource>& source,
    const OrderOfFamily& order_of) {
  FamilySources sources = {{0, source}};
  for (const VersionEdit::Family& family : manifest.families) {
    if (family.id == 0) continue;
    absl::StatusOr<KeyOrder> order = source->order;
    if (order_of != nullptr) order = order_of(family);
    LISSOM_RETURN_IF_ERROR(order.status());
    sources[family.id] =
        SourceForFamily(*source, family.id, family.name, *std::move(order));
  }
  return sources;
}

ReplayMemtables::ReplayMemtables(const ManifestState& manifest,
                                 const FamilySources& sources, Write write)
    : write_(std::move(write)), last_family_(LastFamilyInLogs(manifest)) {
  for (const auto& [id, source] : sources) {
    families_[id] = {.source = source,
                     .flushed = FlushedSequence(manifest, id)};
  }
}

void ReplayMemtables::AddChange(Family& family, const BatchEntry& change,
                                SequenceNumber sequence) {
  std::string& copies = family.first_changes;
  size_t bytes;
  // There is only one default family, so it gets its memtable at once.
  if (!family.memtable && change.family != 0 &&
      copies.size() + kChangeHeaderBytes + change.key.size() +
              change.value.size() <=
          kMaxFirstChangesBytes) {
    AppendFixed64(&copies, PackTrailer(sequence, change.kind));
    AppendFixed16(&copies, static_cast<uint16_t>(change.key.size()));
    AppendFixed16(&copies, static_cast<uint16_t>(change.value.size()));
    copies.append(change.key).append(change.value);
    bytes = copies.capacity();
  } else {
    if (!family.memtable) MoveToMemtable(family);
    InsertReplayed(change, sequence, *family.memtable);
    bytes = family.memtable->memory_bytes() - family.empty_bytes;
  }
  content_bytes_ -= std::exchange(family.content_bytes, bytes);
  content_bytes_ += bytes;
}

absl::Status ReplayMemtables::Add(std::string_view batch,
                                  SequenceNumber first) {
  const auto add = [&](const BatchEntry& change, SequenceNumber sequence) {
    // Memtables are sealed between two batches. So the tables have the whole
    // batch or nothing of it.
    const auto found = families_.find(change.family);
    if (found != families_.end() && first > found->second.flushed) {
      AddChange(found->second, change, sequence);
    }
  };
  return ForEachReplayedChange(batch, first, last_family_, add);
}

absl::Status ReplayMemtables::Limit(size_t max_bytes, size_t kept_bytes) {
  if (content_bytes_ <= max_bytes) return absl::OkStatus();
  std::multimap<size_t, uint32_t, std::greater<>> by_size;
  for (const auto& [id, family] : families_) {
    if (family.content_bytes > 0) by_size.emplace(family.content_bytes, id);
  }
  for (const auto& [size, id] : by_size) {
    if (content_bytes_ <= kept_bytes) break;
    LISSOM_RETURN_IF_ERROR(Flush(id));
  }
  return absl::OkStatus();
}

absl::Status ReplayMemtables::Flush(uint32_t id) {
  Family& family = families_[id];
  if (!family.first_changes.empty()) MoveToMemtable(family);
  content_bytes_ -= std::exchange(family.content_bytes, 0);
  const Ref<const Memtable> memtable = std::exchange(family.memtable, nullptr);
  return memtable ? write_(*family.source, memtable) : absl::OkStatus();
}

absl::Status ReplayMemtables::FlushAll() {
  for (const auto& [id, family] : families_) LISSOM_RETURN_IF_ERROR(Flush(id));
  return absl::OkStatus();
}

}  // namespace lissom
