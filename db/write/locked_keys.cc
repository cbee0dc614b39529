#include "db/write/locked_keys.h"

#include <algorithm>

#include "db/batch/batch_format.h"
#include "util/check.h"
#include "util/hash.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

uint64_t HashOfOneKey(const LockedKeys& key) {
  return KeyHash(key.span.begin) + key.family;
}

}  // namespace

absl::Status ForEachChange(std::string_view batch,
                           absl::FunctionRef<bool(const LockedKeys&)> visit) {
  LISSOM_ASSIGN_OR_RETURN(BatchReader reader, BatchReader::Open(batch));
  BatchEntry entry;
  while (!reader.AtEnd()) {
    LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&entry));
    if (!more) break;
    if (entry.kind == EntryKind::kLogData) continue;
    const bool is_range = entry.kind == EntryKind::kRangeDelete;
    if (is_range && entry.key == entry.value) continue;
    const KeySpan span = {entry.key, is_range ? entry.value : entry.key,
                          is_range};
    if (!visit({.family = entry.family, .span = span})) break;
  }
  return absl::OkStatus();
}

LockedKeySet::LockedKeySet(std::span<const LockedKeys> keys,
                           std::string_view batch)
    : keys_(keys), batch_(batch) {
  AnyMember([this](const LockedKeys& member) {
    if (member.is_one_key()) {
      hashes_.push_back(HashOfOneKey(member));
    } else {
      ranges_.push_back(member);
    }
    return false;
  });
  std::sort(hashes_.begin(), hashes_.end());
}

bool LockedKeySet::AnyMember(
    absl::FunctionRef<bool(const LockedKeys&)> matches) const {
  bool found = std::any_of(keys_.begin(), keys_.end(), matches);
  if (found || batch_.empty()) return found;
  ForEachChange(batch_, [&](const LockedKeys& changed) {
    found = matches(changed);
    return !found;
  }).IgnoreError();  // The batch is valid.
  return found;
}

bool LockedKeySet::Overlaps(const LockedKeys& keys) const {
  LISSOM_DCHECK(keys.order != nullptr);
  const auto overlaps = [&](const LockedKeys& member) {
    return !AllBefore(member, keys) && !AllBefore(keys, member);
  };
  if (!keys.is_one_key()) return AnyMember(overlaps);
  if (std::any_of(ranges_.begin(), ranges_.end(), overlaps)) return true;
  if (!keys.order->has_equal_bytes()) return HasEqualKey(keys);
  return std::binary_search(hashes_.begin(), hashes_.end(), HashOfOneKey(keys));
}

bool LockedKeySet::HasEqualKey(const LockedKeys& key) const {
  const auto less = [&](std::string_view a, std::string_view b) {
    return key.order->CompareUser(a, b) < 0;
  };
  if (!sorted_.contains(key.family)) {
    std::vector<std::string_view> keys;
    AnyMember([&](const LockedKeys& member) {
      if (member.family == key.family && member.is_one_key()) {
        keys.push_back(member.span.begin);
      }
      return false;
    });
    // Unlike std::sort, this stays within the array whatever `less` answers.
    std::make_heap(keys.begin(), keys.end(), less);
    std::sort_heap(keys.begin(), keys.end(), less);
    sorted_[key.family] = std::move(keys);
  }
  const std::vector<std::string_view>& keys = sorted_[key.family];
  return std::binary_search(keys.begin(), keys.end(), key.span.begin, less);
}

}  // namespace lissom
