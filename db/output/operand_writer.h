// OperandWriter writes the merge operands of a key to a TableOutput. It first
// folds those that no reader sees apart (Retention::Verdict::kFold):
// - into the value of the key, if the put or the tombstone before them is among
//   them, or if the key has no older version;
// - otherwise into one operand, if the merge operator can do that.
// The result has the sequence of the newest operand. The ValueRules of the
// input apply to it if it is a value.
//
// Operands that do not fit into one step are read from the input a second time
// (db/history/operand_chain.h). So Fold and End may move the input. They bring
// it back to its entry, but views of that entry are no longer valid then.
//
// If the operator fails, nothing is lost: the operands are written as they are,
// and the failure is reported (OutputDeps::on_merge_failure).
// Threads: thread-compatible.
#ifndef LISSOM_DB_OUTPUT_OPERAND_WRITER_H_
#define LISSOM_DB_OUTPUT_OPERAND_WRITER_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/history/operand_chain.h"
#include "db/output/table_output.h"
#include "table/format/internal_key.h"

namespace lissom {

class OperandWriter {
 public:
  // The memory for the operands of one step.
  static constexpr size_t kStepBytes = size_t{4} << 20;

  // The arguments outlive the writer. Adds to counts.folded.
  OperandWriter(const PartInput& input, TableOutput& output,
                OutputCounts& counts)
      : input_(input),
        output_(output),
        counts_(counts),
        chain_(output.merge_operator(), kStepBytes) {}

  // Begins with an operand that was not folded with a newer one. Requires: not
  // pending(). `may_lie_deeper` is as in EntryFilter::KeyMayLieDeeper.
  void Begin(const InternalKeyView& newest, std::string_view operand,
             const EntryPlace& place, bool may_lie_deeper);
  // Are there operands that are not written yet?
  bool pending() const { return chain_.count() > 0; }
  // The next older version, which is the current entry of the input and has the
  // verdict kFold. Requires: pending().
  absl::Status Fold(const InternalKeyView& version, std::string_view value);
  // Replaces Begin and Fold for operands if the rules have an operand filter.
  // Returns false if the filter has removed the operand.
  absl::StatusOr<bool> AddFiltered(const InternalKeyView& version,
                                   std::string_view operand,
                                   const EntryPlace& place,
                                   bool may_lie_deeper);
  // Writes what is pending. `has_older`: an older version of the key follows.
  // If the input was at its end, its next move must be a seek.
  absl::Status End(bool has_older);

 private:
  using Source = OperandChain::Source;

  absl::Status WriteChain(absl::FunctionRef<absl::Status(const Source&)> write);
  absl::Status WriteOnto(const Source& source,
                         std::optional<std::string_view> base,
                         bool* is_written);
  absl::Status WriteOntoBlob(const Source& source, std::string_view encoded,
                             bool* is_written);
  absl::Status WriteOperands(const Source& source, bool fold);
  absl::Status Write(SequenceNumber sequence, EntryKind kind,
                     std::string_view value);

  const PartInput& input_;
  TableOutput& output_;
  OutputCounts& counts_;
  OperandChain chain_;
  std::string user_key_;
  EntryPlace place_;
  bool may_lie_deeper_ = true;
  bool is_altered_ = false;  // The input has other operands than the chain.
};

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_OPERAND_WRITER_H_
