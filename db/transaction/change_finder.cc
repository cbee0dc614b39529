#include "db/transaction/change_finder.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "db/read/view_range_deletes.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// Does this result end a search? An error does, too.
bool IsFinal(const absl::StatusOr<bool>& found) {
  return !found.ok() || *found;
}

}  // namespace

bool ChangeFinder::HasNewer(const TableFile& table) const {
  return std::max(table.meta().largest_sequence, table.meta().global_sequence) >
         after_;
}

absl::StatusOr<bool> ChangeFinder::HasChanged(std::string_view key,
                                              SequenceNumber up_to) const {
  const LookupKey lookup(key, up_to);
  for (const Ref<const Memtable>& memtable : view_.memtables()) {
    Memtable::Entry entry;
    if (memtable->largest_sequence() > after_ &&
        memtable->Get(lookup, &entry) && entry.sequence > after_) {
      return true;
    }
  }
  const Version& version = view_.version();
  const Version::Target target = version.TargetOf(key);
  for (size_t i = 0; i < version.level(0).size(); ++i) {
    const TableFile& table = *version.level(0)[i];
    if (!HasNewer(table) || !version.Covers(0, i, target)) continue;
    if (auto found = InTable(table, lookup); IsFinal(found)) return found;
  }
  for (int level = 1; level < Version::kLevels; ++level) {
    if (version.level(level).empty()) continue;
    const TableFile* const table = version.TableFor(level, target);
    if (table == nullptr || !HasNewer(*table)) continue;
    if (auto found = InTable(*table, lookup); IsFinal(found)) return found;
  }
  return false;
}

absl::StatusOr<bool> ChangeFinder::InTable(const TableFile& table,
                                           const LookupKey& key) const {
  LISSOM_SYNC_POINT("ChangeFinder:Table");
  const TableReadOptions options;
  LISSOM_ASSIGN_OR_RETURN(const TablePin reader, table.Pin(options));
  SequenceNumber removed_by = 0;
  LISSOM_RETURN_IF_ERROR(
      reader->range_deletes().Newest(key, options, &removed_by));
  if (removed_by > after_) return true;
  PointResult entry;
  LISSOM_ASSIGN_OR_RETURN(const bool found, reader->Get(key, options, &entry));
  return found && entry.sequence > after_;
}

absl::StatusOr<bool> ChangeFinder::HasChanged(const KeyInterval& keys) const {
  for (const Ref<const Memtable>& memtable : view_.memtables()) {
    if (memtable->largest_sequence() <= after_) continue;
    if (auto found = InMemtable(*memtable, keys); IsFinal(found)) return found;
  }
  const Version& version = view_.version();
  for (int level = 0; level < Version::kLevels; ++level) {
    const Version::Tables tables = version.level(level);
    size_t i = 0;
    if (level > 0 && !tables.empty() && keys.begin.has_value()) {
      i = version.FindTable(level, *keys.begin);
    }
    for (; i < tables.size(); ++i) {
      const TableMetadata& meta = tables[i]->meta();
      if (EndsBefore(keys, meta.smallest.user_key)) {
        if (level > 0) break;
        continue;
      }
      if (!HasNewer(*tables[i]) ||
          (keys.begin.has_value() && meta.EndsBefore(order_, *keys.begin))) {
        continue;
      }
      auto found = InTable(tables.subspan(i, 1), keys);
      if (IsFinal(found)) return found;
    }
  }
  return false;
}

absl::StatusOr<bool> ChangeFinder::InMemtable(const Memtable& memtable,
                                              const KeyInterval& keys) const {
  auto found = InEntries(*memtable.NewIterator(), keys);
  if (IsFinal(found) || memtable.range_deletes().empty()) return found;
  if (keys.begin.has_value()) {
    return InRangeDeletes({.memtable = &memtable}, *keys.begin, keys);
  }
  // An order need not have a first key at which a walk could begin.
  std::vector<RangeDelete> ranges;
  memtable.range_deletes().AppendTo(&ranges);
  return std::any_of(ranges.begin(), ranges.end(), [&](const RangeDelete& r) {
    return r.sequence > after_ && !EndsBefore(keys, r.keys.begin);
  });
}

absl::StatusOr<bool> ChangeFinder::InTable(Version::Tables one,
                                           const KeyInterval& keys) const {
  LISSOM_SYNC_POINT("ChangeFinder:Table");
  const TableFile& table = *one.front();
  const TableReadOptions options = {.fill_cache = false,
                                    .auto_readahead = true};
  LISSOM_ASSIGN_OR_RETURN(const TablePin reader, table.Pin(options));
  auto found = InEntries(*reader->NewIterator(options), keys);
  if (IsFinal(found) || table.meta().range_deletes == 0) return found;
  return InRangeDeletes({.tables = one},
                        keys.begin.value_or(table.meta().smallest.user_key),
                        keys);
}

absl::StatusOr<bool> ChangeFinder::InEntries(InternalIterator& entries,
                                             const KeyInterval& keys) const {
  if (keys.begin.has_value()) {
    entries.Seek({*keys.begin, kBeforeAllVersions});
  } else {
    entries.SeekToFirst();
  }
  // The first version of a key is its newest. A seek skips the others if
  // there are so many that two samples in a row have the same key.
  constexpr size_t kStepsPerSample = 8;
  std::string sample;
  for (size_t step = 1; entries.Valid(); ++step) {
    const InternalKeyView key = entries.key();
    if (EndsBefore(keys, key.user_key)) return false;
    if (key.sequence() > after_) return true;
    if (step % kStepsPerSample == 0) {
      if (key.user_key == sample) {
        entries.Seek({sample, /*trailer=*/0});
        continue;
      }
      sample = key.user_key;
    }
    entries.Next();
  }
  LISSOM_RETURN_IF_ERROR(entries.status());
  return false;
}

absl::StatusOr<bool> ChangeFinder::InRangeDeletes(
    const ViewSource& source, std::string_view from,
    const KeyInterval& keys) const {
  const ViewRangeDeletes ranges(order_, {source}, kMaxSequence, {});
  for (std::string key(from); !EndsBefore(keys, key);) {
    LISSOM_ASSIGN_OR_RETURN(ViewRangeDeletes::Stretch stretch,
                            ranges.Find(key));
    if (stretch.newest > after_) return true;
    if (!stretch.end.has_value()) break;
    if (order_.CompareUser(*stretch.end, key) <= 0) {
      return absl::DataLossError("the range deletes of a table are not sorted");
    }
    key = *std::move(stretch.end);
  }
  return false;
}

}  // namespace lissom
