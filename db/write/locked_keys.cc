#include "db/write/locked_keys.h"

#include <algorithm>
#include <utility>

#include "util/hash.h"

namespace lissom {
namespace {

uint64_t HashOfOneKey(const LockedKeys& key) {
  return KeyHash(key.span.begin) + key.family;
}

}  // namespace

LockedKeySet::LockedKeySet(std::vector<LockedKeys> members)
    : members_(std::move(members)) {
  const auto is_range = [](const LockedKeys& keys) {
    return !keys.is_one_key();
  };
  for (auto key = std::partition(members_.begin(), members_.end(), is_range);
       key != members_.end(); ++key) {
    hashes_.push_back(HashOfOneKey(*key));
  }
  std::sort(hashes_.begin(), hashes_.end());
}

bool LockedKeySet::Overlaps(const LockedKeys& keys) const {
  for (const LockedKeys& member : members_) {
    if (member.is_one_key() && keys.is_one_key()) {
      return std::binary_search(hashes_.begin(), hashes_.end(),
                                HashOfOneKey(keys));
    }
    if (!AllBefore(member, keys) && !AllBefore(keys, member)) return true;
  }
  return false;
}

}  // namespace lissom
