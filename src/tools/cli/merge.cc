#include "src/tools/cli/merge.h"

#include <charconv>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "lissom/db.h"
#include "src/tools/import/merge_rule.h"
#include "src/tools/text.h"
#include "util/coding.h"
#include "util/merge_operator.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

struct MergeFlags {
  std::string key;
  std::string operand;
  std::optional<std::string> merge_operator;
  bool number = false;
};

// Returns the operator that --operator names, or else the one that the
// database's data needs. Returns null if that one is not built in; Open will
// then refuse the database.
absl::StatusOr<std::shared_ptr<const MergeOperator>> OperatorOf(
    const Cli& cli, const MergeFlags& flags) {
  if (flags.merge_operator.has_value()) {
    // The names that `import` takes work, too, if lissom has the operator.
    auto named = FindSourceOperator(*flags.merge_operator);
    if (named != nullptr) named = FindStockMergeOperator(named->Name());
    if (named != nullptr) return named;
    return UsageError(absl::StrCat("--operator: '",
                                   ToReadable(*flags.merge_operator, 64),
                                   "' is not one of lissom.UInt64Add, "
                                   "lissom.Max, lissom.StringAppend:HH"));
  }
  auto known = KnownOperator(cli, cli.family());
  if (known != nullptr || !cli.StoredMergeOperator(cli.family()).empty()) {
    return known;
  }
  // If there is no database at all, that is the error.
  LISSOM_RETURN_IF_ERROR(cli.OpenToRead().status());
  return UsageError("the first merge into a database needs --operator");
}

// Can the operator merge this operand at all?
absl::Status CheckOperand(const MergeOperator& merge_operator,
                          std::string_view key, std::string_view operand) {
  const absl::StatusOr<std::string> value =
      FoldOntoValue(merge_operator, {.key = key, .operands = {&operand, 1}});
  if (!absl::IsInternal(value.status())) return value.status();
  return UsageError(absl::StrCat("OPERAND: ", ToAbsl(merge_operator.Name()),
                                 " cannot merge it; give a number with "
                                 "--number"));
}

absl::Status Merge(Cli& cli, const MergeFlags& flags) {
  LISSOM_ASSIGN_OR_RETURN(const std::string key,
                          cli.ParseBytes("KEY", flags.key));
  LISSOM_ASSIGN_OR_RETURN(const std::string operand,
                          flags.number
                              ? NumberOperand(flags.operand)
                              : cli.ParseBytes("OPERAND", flags.operand));
  LISSOM_ASSIGN_OR_RETURN(
      const std::shared_ptr<const MergeOperator> merge_operator,
      OperatorOf(cli, flags));
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<DB> db,
      cli.OpenToWrite({.log = false, .merge_operator = merge_operator}));
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family, cli.FamilyIn(*db));
  if (merge_operator != nullptr) {
    LISSOM_RETURN_IF_ERROR(
        CheckMerge(*db, family, *merge_operator, key, operand));
  }
  LISSOM_RETURN_IF_ERROR(db->Merge(WriteOptions(), family, key, operand));
  return db->Close();  // Close makes the merge durable.
}

}  // namespace

absl::StatusOr<std::string> NumberOperand(const std::string& text) {
  uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const bool negative = text.starts_with('-');
  const auto parsed =
      std::from_chars(text.data() + (negative ? 1 : 0), end, number);
  if (parsed.ec != std::errc() || parsed.ptr != end) {
    return UsageError(
        absl::StrCat("OPERAND: '", ToReadable(text, 64), "' is not a number"));
  }
  // It would wrap around to a positive number.
  if (negative && number > uint64_t{1} << 63) {
    return UsageError(absl::StrCat("OPERAND: ", ToReadable(text, 64),
                                   " is below the smallest counter, -2^63"));
  }
  std::string bytes;
  AppendFixed64(&bytes, negative ? 0 - number : number);
  return bytes;
}

absl::StatusOr<std::string> NumberText(std::string_view value) {
  if (value.size() == sizeof(uint64_t))
    return absl::StrCat(static_cast<int64_t>(DecodeFixed64(value.data())));
  return absl::FailedPreconditionError(
      absl::StrCat("the value '", ToReadable(value, 64),
                   "' is not a counter: a counter has 8 bytes"));
}

absl::Status CheckMerge(DB& db, const ColumnFamily& family,
                        const MergeOperator& merge_operator,
                        std::string_view key, std::string_view operand) {
  LISSOM_RETURN_IF_ERROR(CheckOperand(merge_operator, key, operand));
  const absl::StatusOr<std::string> existing = db.Get(family, key);
  if (IsNotFound(existing.status())) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(existing.status());
  return FoldOntoValue(
             merge_operator,
             {.key = key, .existing = *existing, .operands = {&operand, 1}})
      .status();
}

std::shared_ptr<const MergeOperator> KnownOperator(const Cli& cli,
                                                   const std::string& family) {
  const auto its = cli.FamilyOptions(family).merge_operator;
  return its == nullptr ? nullptr : FindStockMergeOperator(its->Name());
}

void AddMerge(Cli& cli) {
  auto flags = std::make_shared<MergeFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "merge",
       .what = "Merge an operand into the value of a key, durably.",
       .footer = "The merge operator decides what that does: lissom.UInt64Add "
                 "adds numbers,\nlissom.Max keeps the largest value, and "
                 "lissom.StringAppend:HH appends, with\nthe byte HH "
                 "(hexadecimal) in between.",
       .family = true,
       .hex = true,
       .escapes = true,
       .changes_keys = true},
      [&cli, flags] { return Merge(cli, *flags); });
  verb.AddOption("KEY", flags->key, "The key.").Required();
  verb.AddOption("OPERAND", flags->operand, "The operand.").Required();
  verb.AddOption("--operator", flags->merge_operator,
                 "The merge operator. Only the first merge into a database "
                 "needs it: the database stores the name.")
      .ValueName("NAME");
  verb.AddFlag("--number", flags->number,
               "OPERAND is a decimal number, for lissom.UInt64Add; a negative "
               "one subtracts.");
}

}  // namespace lissom::tools
