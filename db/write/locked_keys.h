// The keys of one lock, and sets of them.
#ifndef LISSOM_DB_WRITE_LOCKED_KEYS_H_
#define LISSOM_DB_WRITE_LOCKED_KEYS_H_

#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/version/version.h"
#include "table/format/internal_key.h"

namespace lissom {

// One key or a range of keys, which is not empty.
struct LockedKeys {
  uint32_t family = 0;
  const KeyOrder* order = nullptr;  // Outlives the owner of the lock.
  KeySpan span = {};

  bool is_one_key() const {
    return !span.end_exclusive && span.begin == span.end;
  }
};

// Do all keys of `a` come before those of `b`? One of them has an order.
inline bool AllBefore(const LockedKeys& a, const LockedKeys& b) {
  if (a.family != b.family) return a.family < b.family;
  const KeyOrder& order = a.order != nullptr ? *a.order : *b.order;
  const int c = order.CompareUser(a.span.end, b.span.begin);
  return c < 0 || (c == 0 && a.span.end_exclusive);
}

// Calls visit(keys) for each change of a batch, until it returns false. The
// keys have no order.
absl::Status ForEachChange(std::string_view batch,
                           absl::FunctionRef<bool(const LockedKeys&)> visit);

// A set of keys and ranges. It needs 8 bytes for each single key.
// Threads: not thread-safe, not even its const functions.
class LockedKeySet {
 public:
  // The set has `keys`, and the keys that `batch` changes. The batch is valid
  // or empty. Both must outlive the set.
  LockedKeySet(std::span<const LockedKeys> keys, std::string_view batch);

  // One key is compared with the ranges, and looked up by a hash of 64 bits,
  // or with the comparator if equal keys can have different bytes. A range is
  // compared with all members. Requires: `keys` has an order.
  bool Overlaps(const LockedKeys& keys) const;

 private:
  bool AnyMember(absl::FunctionRef<bool(const LockedKeys&)> matches) const;
  bool HasEqualKey(const LockedKeys& key) const;

  const std::span<const LockedKeys> keys_;
  const std::string_view batch_;
  std::vector<LockedKeys> ranges_;
  std::vector<uint64_t> hashes_;  // Of the single keys, sorted.
  // The single keys of each family that HasEqualKey was asked about. The set
  // learns a family's order only from that question.
  mutable std::map<uint32_t, std::vector<std::string_view>> sorted_;
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_LOCKED_KEYS_H_
