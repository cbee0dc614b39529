// Each large entry gets a data block of its own. AppendSingleEntry makes the
// beginning of such a block, up to the key. So a builder can write the key and
// the value from where they are in memory, without copying them into a block
// first. And an iterator can keep a block without its large value, and read the
// value again when it is needed.
#ifndef LISSOM_TABLE_BLOCK_SINGLE_ENTRY_H_
#define LISSOM_TABLE_BLOCK_SINGLE_ENTRY_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "table/format/internal_key.h"

namespace lissom {

// An entry is large if its key and value together have at least this many
// bytes, and at least the block size of the table. A value is large if it alone
// has at least this many bytes.
inline constexpr size_t kLargeEntryBytes = size_t{256} << 10;

// From this size on, compactions read an uncompressed block without a copy.
inline constexpr size_t kUncopiedBlockBytes = size_t{16} << 10;

// Appends the beginning of the block of this entry, up to the key. If the user
// key and a value of `value_size` bytes follow, the block is the same as the
// one that DataBlockBuilder makes of this entry. `hash` is the key's KeyHash.
void AppendSingleEntry(const InternalKeyView& key, uint64_t hash,
                       size_t value_size, std::string* to);

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_SINGLE_ENTRY_H_
