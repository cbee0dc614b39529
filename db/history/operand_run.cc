#include "db/history/operand_run.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "util/check.h"
#include "util/merge_operator.h"
#include "util/strings.h"
#include "util/threads/epoch.h"

namespace lissom {

std::vector<std::string_view> OperandRun::OldestFirst() const {
  std::vector<std::string_view> operands;
  operands.reserve(operands_.size());
  for (auto it = operands_.rbegin(); it != operands_.rend(); ++it) {
    operands.push_back(it->bytes);
  }
  return operands;
}

absl::StatusOr<std::string> OperandRun::FoldOnto(
    std::string_view key, std::optional<std::string_view> base) const {
  LISSOM_DCHECK(!empty());
  if (merge_operator_ == nullptr) {
    return WithDetail(
        absl::InvalidArgumentError(
            absl::StrCat("cannot merge key '", Escape(key),
                         "': the database was opened without its merge "
                         "operator")),
        {.kind = ErrorKind::kMergeOperator, .key = std::string(key)});
  }
  const std::vector<std::string_view> operands = OldestFirst();
  LISSOM_DCHECK(!EpochGuard::IsActive());  // The operator may block.
  return FoldOntoValue(*merge_operator_,
                       {.key = key, .existing = base, .operands = operands});
}

absl::StatusOr<std::optional<std::string>> OperandRun::FoldIntoOne(
    std::string_view key) const {
  if (merge_operator_ == nullptr) return std::optional<std::string>();
  return FoldOperands(*merge_operator_, key, OldestFirst());
}

}  // namespace lissom
