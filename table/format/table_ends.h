// The ends of a table are its smallest and its largest key, as they are stored
// in the manifest and in the properties of the table. They stay in memory as
// long as the table exists, and each manifest contains them again. Therefore a
// shorter key replaces a long one. The smallest end may then be before the
// first key of the table, and the largest end after its last key. The tables of
// one level still do not overlap (below level 0). If all keys begin with the
// same 1024 bytes, all tables of level 0 have the same ends, and a compaction
// takes all of them at once.
//
// Only keys in the two built-in orders are shortened. Another comparator may
// expect keys of a certain format.
//
// The ends include the range deletes of the table. An end that a range delete
// has made has the trailer kRangeEnd, so it comes before all entries of its
// key. As the largest end it is exclusive: the table has nothing for this key,
// and the next table of the level may begin with it.
#ifndef LISSOM_TABLE_FORMAT_TABLE_ENDS_H_
#define LISSOM_TABLE_FORMAT_TABLE_ENDS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "lissom/options.h"
#include "table/format/internal_key.h"

namespace lissom {

// A key of up to this size is not shortened.
inline constexpr size_t kLongEndBytes = 1024;

// The limit for an end. An end never goes beyond this user key. It may be equal
// to it only if `inclusive` is set.
struct EndLimit {
  std::string_view user_key;
  bool inclusive = false;
};

// Returns the smallest end of a table whose first entry has the key `first`.
// Requires: `first` is within the limit.
InternalKey SmallestEnd(const KeyOrder& order, const InternalKeyView& first,
                        const std::optional<EndLimit>& limit);
// The same for the largest end and the last entry.
InternalKey LargestEnd(const KeyOrder& order, const InternalKeyView& last,
                       const std::optional<EndLimit>& limit);

inline constexpr uint64_t kRangeEnd =
    PackTrailer(kMaxSequence, EntryKind::kRangeDelete);

// Adds `shift` to the sequence of an end, modulo 2^56, if an entry has made it.
inline void ShiftEnd(uint64_t shift, InternalKey* end) {
  if (end->trailer != kRangeEnd) end->trailer += shift << 8;
}

// Extends the smallest end to a range delete that begins at `begin`.
void ExtendSmallestEnd(const KeyOrder& order, std::string_view begin,
                       const std::optional<EndLimit>& limit,
                       InternalKey* smallest);
// Extends the largest end to a range delete that ends at `end`.
void ExtendLargestEnd(const KeyOrder& order, std::string_view end,
                      std::optional<EndLimit> limit, InternalKey* largest);

// True if `smallest` and `largest` can be the ends of a table with these first
// and last keys, and with range deletes in `extent`. nullopt: it has none.
bool AreEndsOf(const KeyOrder& order, const InternalKey& smallest,
               const InternalKey& largest, const InternalKey& first,
               const InternalKey& last,
               const std::optional<KeyRange>& extent = std::nullopt);

}  // namespace lissom

#endif  // LISSOM_TABLE_FORMAT_TABLE_ENDS_H_
