#include "db/transaction/key_list.h"

#include <algorithm>

namespace lissom {

void KeyList::Add(uint32_t family, std::string_view key, SequenceNumber since) {
  if (HasRecent(family, key)) return;
  if (items_.empty()) {
    items_.reserve(kRecent);
    bytes_.reserve(kRecent * 32);
  }
  if (items_.size() >= next_clean_up_) RemoveRepeats();
  const size_t at = bytes_.size();
  bytes_.append(key);
  items_.push_back({.at = at,
                    .size = static_cast<uint32_t>(key.size()),
                    .family = family,
                    .since = since});
}

bool KeyList::HasRecent(uint32_t family, std::string_view key,
                        SequenceNumber since) const {
  for (size_t i = size() - std::min(size(), kRecent); i < size(); ++i) {
    if (items_[i].family == family && items_[i].since <= since &&
        KeyOf(items_[i]) == key) {
      return true;
    }
  }
  return false;
}

void KeyList::Clear() {
  std::vector<Item>().swap(items_);
  std::string().swap(bytes_);
  next_clean_up_ = kFirstCleanUp;
}

[[gnu::cold]] void KeyList::RemoveRepeats() {
  std::string kept_bytes;
  kept_bytes.reserve(bytes_.size());  // Nothing throws after this.
  std::sort(items_.begin(), items_.end(), [this](const Item& a, const Item& b) {
    if (a.family != b.family) return a.family < b.family;
    const int c = KeyOf(a).compare(KeyOf(b));
    return c != 0 ? c < 0 : a.since < b.since;
  });
  const auto same = [this](const Item& a, const Item& b) {
    return a.family == b.family && KeyOf(a) == KeyOf(b);
  };
  items_.erase(std::unique(items_.begin(), items_.end(), same), items_.end());
  for (Item& item : items_) {
    const std::string_view key = KeyOf(item);
    item.at = kept_bytes.size();
    kept_bytes.append(key);
  }
  bytes_.swap(kept_bytes);
  next_clean_up_ = std::max(kFirstCleanUp, 2 * items_.size());
}

}  // namespace lissom
