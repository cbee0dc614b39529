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
  return std::any_of(ranges_.begin(), ranges_.end(), overlaps) ||
         std::binary_search(hashes_.begin(), hashes_.end(), HashOfOneKey(keys));
}

}  // namespace lissom
