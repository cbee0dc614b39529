// MergeRule merges the operands of one column family of the source. RocksDB's
// own operators are not used: some accept malformed operands, and none tells
// whether a value depended on it.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_IMPORT_MERGE_RULE_H_
#define LISSOM_SRC_TOOLS_IMPORT_MERGE_RULE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "lissom/merge_operator.h"

namespace lissom::tools {

// The operator for "uint64add", "max", "put", "bytesxor", "stringappend:TEXT",
// for RocksDB's names of these classes, or for a name of lissom's own
// operators. Null: it is none of these.
std::shared_ptr<const MergeOperator> FindSourceOperator(std::string_view name);

class MergeRule {
 public:
  // `given` is the user's choice, or null. `recorded` are the names in the
  // OPTIONS files. With `ttl`, values and operands end with timestamps.
  MergeRule(std::shared_ptr<const MergeOperator> given,
            std::vector<std::string> recorded, bool ttl);

  // kFailedPrecondition, naming the key and the operator: that is not known, or
  // the operands do not fit it.
  absl::StatusOr<std::string> Merge(const MergeOperator::Input& input);

  // The operator, if it is one of lissom's own. Otherwise null.
  std::shared_ptr<const MergeOperator> StockOperator() const;

  // The following are for the time after the last Merge.

  // What the user must know about the merges. Empty: nothing.
  std::string Note() const;
  uint64_t merged_keys() const { return merged_keys_; }

 private:
  std::string WhyUnknown() const;
  bool MayBeFromLdb() const;

  bool given_;
  std::vector<std::string> recorded_;
  bool ttl_;
  std::shared_ptr<const MergeOperator> operator_;  // Null: it is not known.
  uint64_t merged_keys_ = 0;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_MERGE_RULE_H_
