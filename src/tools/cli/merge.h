// "merge": the verb that calls DB::Merge, and what the shell's command has in
// common with it.
#ifndef LISSOM_SRC_TOOLS_CLI_MERGE_H_
#define LISSOM_SRC_TOOLS_CLI_MERGE_H_

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/merge_operator.h"
#include "src/tools/cli/verb.h"

namespace lissom::tools {

void AddMerge(Cli& cli);

// Returns the operator that the family's data needs or, if it never had an
// operand, the one in its saved options. Null: there is none that is built in.
std::shared_ptr<const MergeOperator> KnownOperator(const Cli& cli,
                                                   const std::string& family);

// Encodes a decimal number as an operand of MergeOperator::UInt64Add. The sum
// wraps around, so a negative number subtracts. UsageError: `text` is not a
// number.
absl::StatusOr<std::string> NumberOperand(const std::string& text);
// A value of that operator as a decimal number. From 2^63 on it is negative.
// kFailedPrecondition: it does not have eight bytes.
absl::StatusOr<std::string> NumberText(std::string_view value);

// Returns an error if the operator cannot merge the operand into the key's
// current value. The database itself accepts any operand, and a bad one would
// make the key unreadable.
absl::Status CheckMerge(DB& db, const ColumnFamily& family,
                        const MergeOperator& merge_operator,
                        std::string_view key, std::string_view operand);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_MERGE_H_
