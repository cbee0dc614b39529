#include "db/output/entry_filter.h"

#include <utility>

#include "util/search.h"

namespace lissom {
namespace {

// Neighbours mostly differ at their ends.
bool HaveSameBytes(std::string_view a, std::string_view b) {
  const size_t size = a.size();
  return size == b.size() &&
         (size < 8 ||
          DecodeFixed64(&a[size - 8]) == DecodeFixed64(&b[size - 8])) &&
         SameBytes(a, b);
}

// Does the tombstone only repeat the range delete over it? A table without
// other entries gets such a one, and a merge of these tables must not collect
// them.
bool Repeats(SequenceNumber range_delete, const InternalKeyView& key) {
  return key.trailer == PackTrailer(range_delete, EntryKind::kDelete);
}

}  // namespace

EntryFilter::EntryFilter(const KeyOrder& order,
                         std::vector<SequenceNumber> snapshots,
                         MayLieDeeper may_lie_deeper,
                         RangeDeleteStream* range_deletes)
    : order_(order.Borrowed()),
      retention_(std::move(snapshots)),
      may_lie_deeper_(std::move(may_lie_deeper)),
      range_deletes_(range_deletes) {}

EntryFilter::Verdict EntryFilter::Judge(const InternalKeyView& key) {
  at_new_key_ = !any_ || !(order_.has_equal_bytes()
                               ? HaveSameBytes(user_key_, key.user_key)
                               : order_.IsSameKey(user_key_, key.user_key));
  if (at_new_key_) {
    any_ = true;
    CopyBytes(key.user_key, user_key_);
    retention_.StartKey();
  }
  if (range_deletes_ != nullptr) {
    const SequenceNumber newest =
        range_deletes_->Newest(key.user_key, retention_.OldestReaderOf(key));
    if (newest != 0 && (Removes(newest, key) || Repeats(newest, key))) {
      return Verdict::kShadowed;
    }
  }
  return retention_.Judge(key, [this] { return KeyMayLieDeeper(); });
}

}  // namespace lissom
