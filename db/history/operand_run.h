// OperandRun collects merge operands of one key that follow each other in its
// history, and folds them into a value or into one operand.
//
//   history   put 5, merge +1, merge +2, merge +1
//   run       +1, +2, +1       added from the newest to the oldest
//   folded    onto the put: 9      into one operand: +4
//
// Reads and compactions meet the newest version first, so this is the order of
// Add. The operator gets the oldest operand first.
// Threads: thread-compatible.
#ifndef LISSOM_DB_HISTORY_OPERAND_RUN_H_
#define LISSOM_DB_HISTORY_OPERAND_RUN_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "lissom/merge_operator.h"
#include "table/format/internal_key.h"

namespace lissom {

class OperandRun {
 public:
  struct Operand {
    SequenceNumber sequence = 0;
    std::string bytes;
  };

  // `merge_operator` outlives the run. Null: the database was opened without
  // one.
  explicit OperandRun(const MergeOperator* merge_operator)
      : merge_operator_(merge_operator) {}

  void Add(SequenceNumber sequence, std::string_view operand) {
    operands_.push_back({sequence, std::string(operand)});
    bytes_ += sizeof(Operand) + operand.size();
  }
  void Clear() {
    operands_.clear();
    bytes_ = 0;
  }
  bool empty() const { return operands_.empty(); }
  size_t bytes() const { return bytes_; }  // In memory, approximately.
  // Newest first.
  const std::vector<Operand>& operands() const { return operands_; }

  // Returns the value of `key`. `base` is its value before the operands;
  // nullopt: it had none. kInvalidArgument: there is no operator. Otherwise the
  // errors are those of FoldOntoValue (util/merge_operator.h). Requires: the
  // run is not empty.
  absl::StatusOr<std::string> FoldOnto(
      std::string_view key, std::optional<std::string_view> base) const;
  // Returns one operand that has the effect of all. nullopt: there is none, and
  // they must stay as they are. Errors: those of FoldOperands.
  absl::StatusOr<std::optional<std::string>> FoldIntoOne(
      std::string_view key) const;

 private:
  std::vector<std::string_view> OldestFirst() const;

  const MergeOperator* const merge_operator_;
  std::vector<Operand> operands_;
  size_t bytes_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_HISTORY_OPERAND_RUN_H_
