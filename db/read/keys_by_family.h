// Splits a MultiGet of several column families into one for each family.
#ifndef LISSOM_DB_READ_KEYS_BY_FAMILY_H_
#define LISSOM_DB_READ_KEYS_BY_FAMILY_H_

#include <cstddef>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "lissom/column_family.h"
#include "lissom/pinned_value.h"

namespace lissom {

// The keys of a MultiGet and their results. The spans have the same length.
struct KeysAndResults {
  std::span<const std::string_view> keys;
  std::span<PinnedValue> values;
  std::span<absl::Status> statuses;
};

// A PinnedValue is large even if its value is tiny. So a MultiGet keeps
// intermediate results for at most this many keys at a time.
inline constexpr size_t kMaxKeysPerStep = 4096;

// Calls `read` for groups of keys that belong to one family, until each key of
// `all` has its result. A family may have several groups. Requires: `families`
// has an element for each key.
void ReadByFamily(
    std::span<const ColumnFamily> families, const KeysAndResults& all,
    absl::FunctionRef<void(const ColumnFamily&, const KeysAndResults&)> read);

}  // namespace lissom

#endif  // LISSOM_DB_READ_KEYS_BY_FAMILY_H_
