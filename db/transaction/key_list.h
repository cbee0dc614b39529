// KeyList remembers keys of several column families in two arrays, so a few
// keys need two allocations. It removes repeated keys whenever it has doubled.
// Thread-compatible.
#ifndef LISSOM_DB_TRANSACTION_KEY_LIST_H_
#define LISSOM_DB_TRANSACTION_KEY_LIST_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "table/format/internal_key.h"

namespace lissom {

class KeyList {
 public:
  // If it throws std::bad_alloc, the list has the same keys as before.
  // Requires: the key has at most WriteBatch::kMaxKeyBytes.
  // `since`: only later writes conflict with the key. It never decreases from
  // one call to the next, and the first one of a key is kept.
  void Add(uint32_t family, std::string_view key, SequenceNumber since = 0);
  // Is it one of the last few keys, with at most this `since`? False does not
  // say that it is missing.
  bool HasRecent(uint32_t family, std::string_view key,
                 SequenceNumber since = kMaxSequence) const;

  size_t size() const { return items_.size(); }
  uint32_t family(size_t i) const { return items_[i].family; }
  std::string_view key(size_t i) const { return KeyOf(items_[i]); }
  SequenceNumber since(size_t i) const { return items_[i].since; }
  size_t memory_bytes() const {
    return items_.capacity() * sizeof(Item) + bytes_.capacity();
  }
  // Also frees the memory.
  void Clear();

 private:
  static constexpr size_t kRecent = 8;
  static constexpr size_t kFirstCleanUp = 256;

  struct Item {
    size_t at = 0;  // In bytes_.
    uint32_t size = 0;
    uint32_t family = 0;
    SequenceNumber since = 0;
  };

  std::string_view KeyOf(const Item& item) const {
    return {bytes_.data() + item.at, item.size};
  }
  void RemoveRepeats();

  std::vector<Item> items_;
  std::string bytes_;
  size_t next_clean_up_ = kFirstCleanUp;
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_KEY_LIST_H_
