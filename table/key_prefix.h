// The keys that begin with a prefix. In the two built-in orders they lie next
// to each other:
//
//   byte order      prefix ... prefix ff ff ... | successor
//   reverse order   successor | prefix ff ff ... ... prefix
//
// A prefix that has only bytes ff has no successor, and its keys reach the end
// of all keys on that side. All functions except MayHavePrefix require one of
// these two orders.
#ifndef LISSOM_TABLE_KEY_PREFIX_H_
#define LISSOM_TABLE_KEY_PREFIX_H_

#include <cstdint>
#include <memory>
#include <string_view>

#include "table/format/internal_key.h"
#include "table/internal_iterator.h"
#include "util/hash.h"

namespace lissom {

class TableReader;
struct TableReadOptions;

// The hash of a prefix in a filter. It is not that of an equal key, or else the
// filter would let each read of such a key pass.
inline uint64_t PrefixHash(std::string_view prefix) { return ~KeyHash(prefix); }

inline bool IsReverseOrder(const KeyOrder& order) {
  return order.CompareUser("a", "b") > 0;
}

// False: the filters of the table say that no entry begins with `prefix`. That
// says nothing of its range deletes. True also if the filters have no prefixes
// or longer ones, or cannot be read. Reads at most two partitions.
// With VersionBytes (util/binding_comparator.h), `prefix` is a whole key
// instead. False then means that no entry from that key on has its stem.
bool MayHavePrefix(const TableReader& table, std::string_view prefix,
                   const TableReadOptions& options);

// Returns an iterator over the entries of `source` that begin with `prefix`.
// Requires: `source` has the reverse order, and `prefix` outlives the result.
std::unique_ptr<InternalIterator> KeepToReversePrefix(
    std::unique_ptr<InternalIterator> source, std::string_view prefix);

}  // namespace lissom

#endif  // LISSOM_TABLE_KEY_PREFIX_H_
