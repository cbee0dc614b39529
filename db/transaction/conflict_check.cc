#include "db/transaction/conflict_check.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "lissom/status.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

[[gnu::cold]] absl::Status ConflictError(const Family& family,
                                         const KeyInterval& keys) {
  const auto text = [](std::optional<std::string_view> key, const char* none) {
    return key.has_value() ? Escape(*key) : std::string(none);
  };
  const std::string what =
      keys.begin.has_value() && keys.begin == keys.end
          ? absl::StrCat("the key ", Escape(*keys.begin))
          : absl::StrCat("a key from ", text(keys.begin, "the first"), " to ",
                         text(keys.end, "the last"));
  return WithDetail(
      absl::AbortedError(absl::StrCat("conflict: ", what, " of column family ",
                                      Escape(family.name),
                                      " was written during the transaction")),
      {.kind = ErrorKind::kConflict});
}

// Extends `keys` over `next`, which does not begin earlier. False: there is a
// gap between them.
bool ExtendOver(const KeyOrder& order, const KeyInterval& next,
                KeyInterval& keys) {
  if (!keys.end.has_value()) return true;
  if (next.begin && order.CompareUser(*next.begin, *keys.end) > 0) return false;
  const int c = next.end ? order.CompareUser(*next.end, *keys.end) : 1;
  if (c > 0 || (c == 0 && !next.end_exclusive)) {
    keys.end = next.end;
    keys.end_exclusive = next.end_exclusive;
  }
  return true;
}

}  // namespace

absl::Status ConflictCheck::TakeView(uint32_t family) {
  if (view_ && family_ == family) return absl::OkStatus();
  const Reader& reader = families_.Of(family).reader();
  view_ = reader.views().Acquire();
  family_ = family;
  return reader.dropped() ? DroppedFamilyError() : absl::OkStatus();
}

absl::Status ConflictCheck::OfKey(uint32_t family, std::string_view key,
                                  SequenceNumber since) {
  if (since >= up_to_) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(TakeView(family));
  LISSOM_ASSIGN_OR_RETURN(
      const bool changed,
      ChangeFinder(*view_, std::max(after_, since)).HasChanged(key, up_to_));
  return changed || IsInGroup({key, key})
             ? ConflictError(families_.Of(family), {key, key})
             : absl::OkStatus();
}

absl::Status ConflictCheck::OfRange(uint32_t family, const KeyInterval& keys,
                                    SequenceNumber since) {
  LISSOM_RETURN_IF_ERROR(TakeView(family));
  LISSOM_ASSIGN_OR_RETURN(
      const bool changed,
      ChangeFinder(*view_, std::max(after_, since)).HasChanged(keys));
  return changed || IsInGroup(keys) ? ConflictError(families_.Of(family), keys)
                                    : absl::OkStatus();
}

[[gnu::cold]] absl::Status ConflictCheck::OfLockedRange(
    uint32_t family, std::string_view begin, std::string_view end,
    std::unique_ptr<CheckedRange>& checked) {
  const auto less = [&](std::string_view a, std::string_view b) {
    return families_.Of(family).keyspace().order().CompareUser(a, b) < 0;
  };
  if (checked == nullptr || checked->family != family ||
      less(end, checked->begin) || less(checked->end, begin)) {
    LISSOM_RETURN_IF_ERROR(OfRange(family, {begin, end, true}));
    checked = std::make_unique<CheckedRange>(
        CheckedRange{family, std::string(begin), std::string(end)});
    return absl::OkStatus();
  }
  if (less(begin, checked->begin)) {
    LISSOM_RETURN_IF_ERROR(OfRange(family, {begin, checked->begin, true}));
    checked->begin = begin;
  }
  if (less(checked->end, end)) {
    LISSOM_RETURN_IF_ERROR(OfRange(family, {checked->end, end, true}));
    checked->end = end;
  }
  return absl::OkStatus();
}

absl::Status ConflictCheck::OfKeys(const KeyList& keys) {
  for (size_t i = 0; i < keys.size(); ++i) {
    LISSOM_RETURN_IF_ERROR(OfKey(keys.family(i), keys.key(i), keys.since(i)));
  }
  return absl::OkStatus();
}

// Reorders `ranges`. A heap, unlike std::sort, stays within the array whatever
// a comparator answers.
[[gnu::cold]] absl::Status ConflictCheck::OfRanges(std::vector<Range>& ranges) {
  const auto order = [this](const Range& range) -> const KeyOrder& {
    return families_.Of(range.family).keyspace().order();
  };
  const auto begins_later = [&](const Range& a, const Range& b) {
    if (a.family != b.family) return a.family > b.family;
    return a.keys.begin &&
           (!b.keys.begin ||
            order(a).CompareUser(*a.keys.begin, *b.keys.begin) > 0);
  };
  std::make_heap(ranges.begin(), ranges.end(), begins_later);
  for (auto end = ranges.end(); end != ranges.begin();) {
    const auto parts_end = end;
    Range united = ranges.front();
    do {
      std::pop_heap(ranges.begin(), end--, begins_later);
      united.since = std::min(united.since, end->since);
    } while (end != ranges.begin() && ranges.front().family == united.family &&
             ExtendOver(order(united), ranges.front().keys, united.keys));
    absl::Status status = OfRange(united.family, united.keys, united.since);
    if (status.ok()) continue;
    const auto is_later = [&](const Range& part) {
      return part.since > united.since;
    };
    if (!absl::IsAborted(status) || std::none_of(end, parts_end, is_later)) {
      return status;
    }
    // The write may be older than the parts that have its key.
    for (auto part = end; part != parts_end; ++part) {
      LISSOM_RETURN_IF_ERROR(OfRange(part->family, part->keys, part->since));
    }
  }
  return absl::OkStatus();
}

absl::Status ConflictCheck::OfScans(const ScanLog& scans) {
  std::vector<Range> ranges;
  ranges.reserve(scans.ranges.size());
  for (const ScanLog::Range& range : scans.ranges) {
    ranges.push_back({range.family, range.keys()});
  }
  return OfRanges(ranges);
}

absl::Status ConflictCheck::OfChanges(const WriteBatch& batch,
                                      const KeyList& checked,
                                      std::span<const SequenceNumber> since) {
  std::vector<Range> ranges;
  size_t changes = 0;
  const auto check = [&](const BatchEntry& entry) {
    const SequenceNumber its = since.empty() ? 0 : since[changes++];
    if (entry.kind == EntryKind::kRangeDelete) {
      ranges.push_back(
          {entry.family,
           {.begin = entry.key, .end = entry.value, .end_exclusive = true},
           its});
    } else if (!checked.HasRecent(entry.family, entry.key, its)) {
      return OfKey(entry.family, entry.key, its);
    }
    return absl::OkStatus();
  };
  LISSOM_RETURN_IF_ERROR(ForEachEntry(batch.data(), check));
  return ranges.empty() ? absl::OkStatus() : OfRanges(ranges);
}

}  // namespace lissom
