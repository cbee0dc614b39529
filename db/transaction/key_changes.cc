#include "db/transaction/key_changes.h"

#include <algorithm>

#include "db/batch/batch_format.h"
#include "db/history/visibility.h"
#include "util/merge_operator.h"
#include "util/status_macros.h"

namespace lissom {

void KeyChanges::Clear() {
  replaces_ = false;
  operands_.clear();
}

void KeyChanges::Replace(EntryKind kind, std::string_view value) {
  replaces_ = true;
  base_ = std::nullopt;
  expiry_ = kNeverExpires;
  if (ShowsValue(kind)) {
    base_ = value;
  } else if (kind == EntryKind::kPutWithExpiry && ExpiryOf(value) != 0) {
    base_ = WithoutExpiry(value);
    expiry_ = ExpiryOf(value);
  }
}

absl::Status KeyChanges::Scan(std::string_view batch, uint32_t family,
                              const KeyOrder& order, std::string_view key) {
  Clear();
  return ForEachEntry(batch, [&](const BatchEntry& entry) {
    if (entry.family != family) return absl::OkStatus();
    const bool changes_key = entry.kind == EntryKind::kRangeDelete
                                 ? order.CompareUser(entry.key, key) <= 0 &&
                                       order.CompareUser(key, entry.value) < 0
                                 : order.IsSameKey(entry.key, key);
    if (!changes_key) return absl::OkStatus();
    if (NeedsOlder(entry.kind)) {
      operands_.push_back(entry.value);
    } else {
      operands_.clear();
      Replace(entry.kind, entry.value);
    }
    return absl::OkStatus();
  });
}

void KeyChanges::Collect(const IndexedChange* newest, bool deleted) {
  Clear();
  const IndexedChange* change = newest;
  for (; change != nullptr && NeedsOlder(change->kind());
       change = change->older().get()) {
    operands_.push_back(change->value());
  }
  if (change != nullptr) {
    Replace(change->kind(), change->value());
  } else if (deleted) {
    Replace(EntryKind::kDelete, {});
  }
  std::reverse(operands_.begin(), operands_.end());
}

absl::StatusOr<KeyChanges::Value> KeyChanges::Apply(
    std::string_view key, Value stored, const MergeOperator* merge_operator,
    ExpiryTime time, std::string* folded) const {
  // The ExpiryClock is not told of an expiry here: the batch is not written.
  Value value = stored;
  if (replaces_) value = expiry_ > time ? base_ : std::nullopt;
  if (operands_.empty()) return value;
  if (merge_operator == nullptr) {
    return absl::InvalidArgumentError(
        "the batch has a merge, and its column family has no merge_operator");
  }
  LISSOM_ASSIGN_OR_RETURN(
      *folded,
      FoldOntoValue(*merge_operator,
                    {.key = key, .existing = value, .operands = operands_}));
  return Value(*folded);
}

}  // namespace lissom
