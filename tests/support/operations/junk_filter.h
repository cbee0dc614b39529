// JunkFilter is a compaction filter whose work no check can see. It removes the
// keys that begin with kJunk, which tests write but do not compare, and it
// replaces some other values by the same bytes.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_JUNK_FILTER_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_JUNK_FILTER_H_

#include <memory>
#include <string>
#include <string_view>

#include "lissom/compaction_filter.h"
#include "tests/support/operations/operation_counts.h"

namespace lissom {

inline constexpr char kJunk[] = "junk~";

class JunkFilter final : public CompactionFilter,
                         public CompactionFilterFactory {
 public:
  // `counts` is borrowed.
  explicit JunkFilter(OperationCounts& counts) : counts_(counts) {}

  std::unique_ptr<CompactionFilter> Create(const Context&) override {
    return std::make_unique<JunkFilter>(counts_);
  }

  Decision Filter(std::string_view key, std::string_view value,
                  std::string* new_value) override {
    const bool is_junk = key.starts_with(kJunk);
    if (!is_junk && value.size() % 8 != 0) return Decision::kKeep;
    counts_.Add(OperationKind::kFiltered);
    if (is_junk) return Decision::kRemove;
    *new_value = value;
    return Decision::kChangeValue;
  }

 private:
  OperationCounts& counts_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_JUNK_FILTER_H_
