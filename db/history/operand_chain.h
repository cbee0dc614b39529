// OperandChain folds any number of merge operands of one key in bounded memory.
//
// Idea: sources show the newest operand first, but a fold must begin with the
//   oldest. So when the operands that were added take more memory than one
//   step may have, the chain forgets them, and notes only where this *part*
//   begins. To fold, it reads the parts again, one after the other.
//
//   added     90 89 ... 61 | 60 59 ... 31 | 30 ... 2     then the put 1
//   parts           0              1            2
//   folded    part 2 onto the put, part 1 onto the result, then part 0
//
//   A chain that fits into one step is never read again.
// Threads: thread-compatible.
#ifndef LISSOM_DB_HISTORY_OPERAND_CHAIN_H_
#define LISSOM_DB_HISTORY_OPERAND_CHAIN_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/history/operand_run.h"
#include "lissom/merge_operator.h"
#include "table/format/internal_key.h"
#include "table/internal_iterator.h"

namespace lissom {

class OperandChain {
 public:
  // Where the operands came from.
  struct Source {
    InternalIterator& versions;
    const KeyOrder& order;
    std::string_view key;  // Must not point into `versions`.
    // Called before each part is read. An error ends the work.
    absl::FunctionRef<absl::Status()> may_go_on;
  };

  // `merge_operator`: as for OperandRun.
  OperandChain(const MergeOperator* merge_operator, size_t step_bytes)
      : step_bytes_(step_bytes), run_(merge_operator) {}

  // Adds the next older operand.
  void Add(SequenceNumber sequence, std::string_view operand);
  void Clear();

  uint64_t count() const { return count_; }
  // Requires: count() > 0.
  SequenceNumber newest() const { return newest_; }
  // If not, Load and FoldOnto move the iterator of their source.
  bool fits_one_step() const { return parts_.empty(); }

  // Returns the number of parts, and prepares Load. No Add may follow.
  size_t EndParts();
  // Appends the operands of a part to run(); part 0 has the newest ones. If the
  // chain fits one step, they are there already. Errors: those of the source,
  // and kDataLoss if it does not show the same operands again.
  absl::Status Load(size_t part, const Source& source);
  OperandRun& run() { return run_; }

  // Sets *value to the result of OperandRun::FoldOnto for all operands, which
  // may be the error of the operator. Returns the errors of Load. `base` may
  // point into the source. Afterwards the parts can be loaded again.
  absl::Status FoldOnto(const Source& source,
                        std::optional<std::string_view> base,
                        absl::StatusOr<std::string>* value);

 private:
  struct Part {
    SequenceNumber newest = 0;
    size_t count = 0;
    size_t bytes = 0;  // As OperandRun::bytes.
  };

  void ForgetRun();

  const size_t step_bytes_;
  OperandRun run_;
  std::vector<Part> parts_;  // Newest first.
  uint64_t count_ = 0;
  SequenceNumber newest_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_HISTORY_OPERAND_CHAIN_H_
