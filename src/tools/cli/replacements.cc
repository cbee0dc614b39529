#include "src/tools/cli/replacements.h"

#include <algorithm>
#include <utility>

namespace lissom::tools {

void Replacements::Add(const Replacements& other) {
  if (count == 0) example = other.example;
  count += other.count;
  unknown += other.unknown;
  error.Update(other.error);
}

ReplacementCounter::ReplacementCounter(DB& db, ColumnFamily family,
                                       std::shared_ptr<const Comparator> order)
    : db_(db), family_(std::move(family)), order_(std::move(order)) {
  const std::unique_ptr<Iterator> it =
      db_.NewIterator({.allow_unprepared_value = true}, family_);
  it->SeekToLast();
  if (it->Valid()) last_key_.emplace(it->key());
  knows_last_key_ = it->status().ok();
}

bool ReplacementCounter::MayExist(const std::string& key) const {
  return !knows_last_key_ ||
         (last_key_.has_value() && order_->Compare(key, *last_key_) <= 0);
}

Replacements ReplacementCounter::Count(std::vector<std::string> keys) {
  const auto less = [this](const std::string& a, const std::string& b) {
    return order_->Compare(a, b) < 0;
  };
  if (!std::is_sorted(keys.begin(), keys.end(), less)) {
    std::sort(keys.begin(), keys.end(), less);
  }
  Replacements found;
  // Not MultiGet: it would keep all old values in memory at once.
  PinnedValue value;
  for (size_t i = 0; i < keys.size(); ++i) {
    const bool repeated = i > 0 && keys[i] == keys[i - 1];
    if (!repeated && !MayExist(keys[i])) continue;
    const absl::Status exists =
        repeated ? absl::OkStatus()
                 : db_.Get(ReadOptions(), family_, keys[i], &value);
    if (exists.ok()) {
      if (++found.count == 1) found.example = keys[i];
    } else if (!IsNotFound(exists)) {
      ++found.unknown;
      found.error.Update(exists);
    }
  }
  if (!keys.empty() && !MayExist(keys.back()))
    last_key_ = std::move(keys.back());
  return found;
}

}  // namespace lissom::tools
