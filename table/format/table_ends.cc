#include "table/format/table_ends.h"

#include <string>

namespace lissom {
namespace {

enum class Side { kSmallest, kLargest };

InternalKey EndOf(const KeyOrder& order, const InternalKeyView& key,
                  const std::optional<EndLimit>& limit, Side side) {
  if (!order.is_stock()) return InternalKey(key);
  const int outward = side == Side::kSmallest ? -1 : 1;
  // In byte order a prefix of a key comes before the key, and in the reverse
  // order it comes after it. So only one of the two ends has to be raised.
  const bool above = order.CompareUser("a", "b") * outward < 0;
  // If neighbouring tables have keys with a long common prefix, the end must be
  // longer to stay within the limit.
  for (size_t size = kLongEndBytes; size < key.user_key.size(); size *= 4) {
    std::string end(key.user_key.substr(0, size));
    if (above) end = PrefixSuccessor(end).value_or("");
    if (end.empty()) continue;
    if (limit.has_value()) {
      const int beyond = order.CompareUser(end, limit->user_key) * outward;
      if (beyond > 0 || (beyond == 0 && !limit->inclusive)) continue;
    }
    return {std::move(end), key.trailer};
  }
  return InternalKey(key);
}

// `outward`: the sign of a comparison of a shortened end with its key, -1 for
// the smallest end and 1 for the largest.
bool IsEndOf(const KeyOrder& order, const InternalKey& end,
             const InternalKeyView& key, int outward) {
  if (end.view() == key) return true;
  return key.user_key.size() > kLongEndBytes && end.trailer == key.trailer &&
         order.CompareUser(end.user_key, key.user_key) * outward > 0;
}

// The same for a table that also has a range delete that begins or ends at
// `range_end`. The end belongs to one of the two keys, and includes both.
bool IsEndOf(const KeyOrder& order, const InternalKey& end,
             const InternalKeyView& key,
             const std::optional<std::string_view>& range_end, int outward) {
  if (!range_end.has_value()) return IsEndOf(order, end, key, outward);
  const InternalKeyView other = {*range_end, kRangeEnd};
  return (IsEndOf(order, end, key, outward) ||
          IsEndOf(order, end, other, outward)) &&
         order.Compare(end.view(), key) * outward >= 0 &&
         order.Compare(end.view(), other) * outward >= 0;
}

}  // namespace

InternalKey SmallestEnd(const KeyOrder& order, const InternalKeyView& first,
                        const std::optional<EndLimit>& limit) {
  return EndOf(order, first, limit, Side::kSmallest);
}

InternalKey LargestEnd(const KeyOrder& order, const InternalKeyView& last,
                       const std::optional<EndLimit>& limit) {
  return EndOf(order, last, limit, Side::kLargest);
}

void ExtendSmallestEnd(const KeyOrder& order, std::string_view begin,
                       const std::optional<EndLimit>& limit,
                       InternalKey* smallest) {
  const InternalKeyView key = {begin, kRangeEnd};
  if (order.Compare(key, smallest->view()) < 0) {
    *smallest = SmallestEnd(order, key, limit);
  }
}

void ExtendLargestEnd(const KeyOrder& order, std::string_view end,
                      std::optional<EndLimit> limit, InternalKey* largest) {
  const InternalKeyView key = {end, kRangeEnd};
  if (order.Compare(key, largest->view()) <= 0) return;
  // The end is exclusive, so it may be equal to a key that the table must not
  // have.
  if (limit.has_value()) limit->inclusive = true;
  *largest = LargestEnd(order, key, limit);
}

bool AreEndsOf(const KeyOrder& order, const InternalKey& smallest,
               const InternalKey& largest, const InternalKey& first,
               const InternalKey& last, const std::optional<KeyRange>& extent) {
  std::optional<std::string_view> begin;
  std::optional<std::string_view> end;
  if (extent.has_value()) {
    begin = extent->begin;
    end = extent->end;
  }
  return IsEndOf(order, smallest, first.view(), begin, -1) &&
         IsEndOf(order, largest, last.view(), end, 1);
}

}  // namespace lissom
