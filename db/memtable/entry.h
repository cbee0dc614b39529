// StoredEntry is one entry in a memtable's arena. It never changes after it was
// written:
//
//   trailer 8 | key size 4 | value size 4 | user key | value
//
// Threads: immutable.
#ifndef LISSOM_DB_MEMTABLE_ENTRY_H_
#define LISSOM_DB_MEMTABLE_ENTRY_H_

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>
#include <string_view>

#include "table/format/internal_key.h"
#include "util/memory/arena.h"

namespace lissom {

struct StoredEntry {
  uint64_t trailer;
  uint32_t key_size;
  uint32_t value_size;

  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }
  std::string_view user_key() const { return {bytes(), key_size}; }
  std::string_view value() const { return {bytes() + key_size, value_size}; }
  InternalKeyView key() const { return {user_key(), trailer}; }

  // The bytes of an entry with this key and value.
  static size_t SizeOf(std::string_view user_key, std::string_view value) {
    return sizeof(StoredEntry) + user_key.size() + value.size();
  }

  // Copies the key and the value into the arena. Requires: each is below 4 GiB.
  // Throws std::bad_alloc.
  static Arena::Ref Write(Arena& arena, const InternalKeyView& key,
                          std::string_view value) {
    const Arena::Ref ref = arena.Allocate(SizeOf(key.user_key, value));
    WriteTo(arena.Resolve(ref), key, value);
    return ref;
  }

  // The same, but at `to`, where SizeOf bytes are free.
  static void WriteTo(char* to, const InternalKeyView& key,
                      std::string_view value) {
    auto* entry = new (to) StoredEntry;
    entry->trailer = key.trailer;
    entry->key_size = static_cast<uint32_t>(key.user_key.size());
    entry->value_size = static_cast<uint32_t>(value.size());
    char* out = reinterpret_cast<char*>(entry + 1);
    size_t first_bytes = key.user_key.size();
    if (key.user_key.data() + first_bytes == value.data()) {
      first_bytes += value.size();  // In a batch the value follows the key.
    } else if (!value.empty()) {
      std::memcpy(out + first_bytes, value.data(), value.size());
    }
    if (first_bytes != 0) std::memcpy(out, key.user_key.data(), first_bytes);
  }
};
static_assert(sizeof(StoredEntry) == 16);

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_ENTRY_H_
