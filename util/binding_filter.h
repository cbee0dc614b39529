// What a compaction filter of a language binding can learn in addition to what
// lissom/compaction_filter.h offers.
#ifndef LISSOM_UTIL_BINDING_FILTER_H_
#define LISSOM_UTIL_BINDING_FILTER_H_

#include <cstddef>
#include <cstdint>
#include <functional>

#include "lissom/compaction_filter.h"

namespace lissom {

// The expire_after of a column family in RocksDB's TtlDB: exactly 6000 years.
inline constexpr int64_t kWriteTimeShiftSeconds = int64_t{15} * 146097 * 86400;

struct BindingFilterContext : CompactionFilter::Context {
  // `context` must come from the engine, which passes only this type.
  static const BindingFilterContext& Of(
      const CompactionFilter::Context& context) {
    return static_cast<const BindingFilterContext&>(context);
  }

  // The compaction reads all tables of its column family.
  bool is_full = false;
  // During a call of the filter, this returns how many snapshots are too old to
  // see the value. Requires: the value is not the result of a merge.
  std::function<size_t()> older_snapshots = nullptr;
};

// A compaction filter that also learns the expiry time of each value.
class ExpiryAwareFilter : public CompactionFilter {
 public:
  // A compaction calls this before each call of Filter, with the expiry time in
  // microseconds, or with 0 if the value has none.
  virtual void NoteExpiry(uint64_t expiry) = 0;
};

// A compaction filter that may also remove or change merge operands. This works
// only if its factory ignores snapshots.
class OperandAwareFilter : public CompactionFilter {
 public:
  virtual bool FiltersOperands() const = 0;
  // As Filter, but kRemove removes only this operand. A compaction calls it for
  // each operand that no snapshot reads, newest first, before it folds them.
  virtual Decision FilterOperand(std::string_view key, std::string_view operand,
                                 std::string* new_operand) = 0;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_BINDING_FILTER_H_
