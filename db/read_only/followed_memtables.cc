#include "db/read_only/followed_memtables.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "db/open/replay_memtables.h"

namespace lissom {

Ref<Memtable> SliceOf(const Memtable& memtable, const TableSource& source,
                      SequenceNumber after, SequenceNumber last) {
  struct Change {
    SequenceNumber sequence;
    BatchEntry entry;  // Its views point into the memtable.
  };
  std::vector<Change> changes;
  const auto note = [&](SequenceNumber sequence, const BatchEntry& entry) {
    if (sequence > after && sequence <= last) {
      changes.push_back({sequence, entry});
    }
  };
  const std::unique_ptr<InternalIterator> it = memtable.NewIterator();
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    const InternalKeyView key = it->key();
    note(TrailerSequence(key.trailer), {.kind = TrailerKind(key.trailer),
                                        .key = key.user_key,
                                        .value = it->value()});
  }
  std::vector<RangeDelete> ranges;
  memtable.range_deletes().AppendTo(&ranges);
  for (const RangeDelete& range : ranges) {
    note(range.sequence, {.kind = EntryKind::kRangeDelete,
                          .key = range.keys.begin,
                          .value = range.keys.end});
  }
  std::ranges::sort(changes, {}, &Change::sequence);
  Ref<Memtable> slice = NewReplayMemtable(source);
  for (const Change& change : changes) {
    InsertReplayed(change.entry, change.sequence, *slice);
  }
  return slice;
}

std::vector<Ref<const Memtable>> FollowedMemtables::NewestFirst() const {
  std::vector<Ref<const Memtable>> memtables;
  memtables.reserve(parts_.size());
  for (auto it = parts_.rbegin(); it != parts_.rend(); ++it) {
    memtables.push_back(it->memtable);
  }
  return memtables;
}

bool FollowedMemtables::MakeRoom(const TableSource& source, uint64_t log,
                                 size_t memtable_bytes) {
  constexpr size_t kMinBytes = size_t{256} << 10;
  const size_t max_bytes =
      std::max(kMinBytes, log == log_ ? memtable_bytes : memtable_bytes / 8);
  const bool begins = !active_ || active_->memory_bytes() >= max_bytes;
  if (begins) {
    Ref<Memtable> fresh = NewReplayMemtable(source);
    parts_.push_back({.memtable = fresh});
    active_ = std::move(fresh);
  }
  log_ = log;
  return begins;
}

void FollowedMemtables::Add(const BatchEntry& change, SequenceNumber sequence) {
  if (sequence <= last_) return;
  InsertReplayed(change, sequence, *active_);
  if (parts_.back().first == 0) parts_.back().first = sequence;
  last_ = sequence;
}

void FollowedMemtables::DropUpTo(const TableSource& source,
                                 SequenceNumber flushed) {
  std::erase_if(parts_, [flushed](const Part& part) {
    return part.memtable->largest_sequence() <= flushed;
  });
  if (parts_.empty() || parts_.back().memtable.get() != active_.get()) {
    active_ = nullptr;
  }
  if (!HasChangesUpTo(flushed)) return;
  Ref<Memtable> rest =
      SliceOf(*parts_.front().memtable, source, flushed, kMaxSequence);
  parts_.front() = {.memtable = rest, .first = flushed + 1};
  if (parts_.size() == 1) active_ = std::move(rest);
}

}  // namespace lissom
