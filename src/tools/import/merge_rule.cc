#include "src/tools/import/merge_rule.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/tools/import/ttl_values.h"
#include "src/tools/text.h"
#include "util/merge_operator.h"

namespace lissom::tools {
namespace {

constexpr std::string_view kAppendPrefix = "stringappend:";

// An operator of RocksDB that lissom does not have. The first operand becomes
// the value of a key that has none.
class StepOperator final : public MergeOperator {
 public:
  using Step = void (*)(std::string_view name, std::string_view operand,
                        std::string* value);
  StepOperator(std::string_view name, Step step) : name_(name), step_(step) {}

  bool FullMerge(const Input& input, std::string* result) const override {
    *result = input.existing.value_or(input.operands[0]);
    for (const std::string_view operand :
         input.operands.subspan(input.existing.has_value() ? 0 : 1)) {
      step_(name_, operand, result);
    }
    return true;
  }
  std::string_view Name() const override { return name_; }

 private:
  const std::string name_;
  const Step step_;
};

void PutStep(std::string_view, std::string_view operand, std::string* value) {
  *value = operand;
}

void XorStep(std::string_view, std::string_view operand, std::string* value) {
  value->resize(std::max(value->size(), operand.size()));
  for (size_t i = 0; i < operand.size(); ++i) {
    (*value)[i] = static_cast<char>((*value)[i] ^ operand[i]);
  }
}

void AppendStep(std::string_view name, std::string_view operand,
                std::string* value) {
  value->append(name.substr(kAppendPrefix.size())).append(operand);
}

// Removes the timestamp from *bytes. False: there is none.
bool CutTimestamp(std::string_view* bytes) {
  if (!TtlTimestampOf(*bytes).has_value()) return false;
  bytes->remove_suffix(kTtlTimestampBytes);
  return true;
}

// The result gets the timestamp of the newest operand.
bool MergeWithTimestamps(const MergeOperator& merge_operator,
                         MergeOperator::Input input, std::string* result) {
  const std::string_view newest = input.operands.back();
  std::vector<std::string_view> operands(input.operands.begin(),
                                         input.operands.end());
  for (std::string_view& operand : operands) {
    if (!CutTimestamp(&operand)) return false;
  }
  if (input.existing.has_value() && !CutTimestamp(&*input.existing)) {
    return false;
  }
  input.operands = operands;
  if (!merge_operator.FullMerge(input, result)) return false;
  result->append(newest.substr(newest.size() - kTtlTimestampBytes));
  return true;
}

std::string QuotedName(std::string_view name) {
  constexpr size_t kMaxBytes = 200;
  return absl::StrCat("'", ToReadable(name, kMaxBytes), "'");
}

}  // namespace

std::shared_ptr<const MergeOperator> FindSourceOperator(std::string_view name) {
  if (name == "uint64add" || name == "UInt64AddOperator") {
    return MergeOperator::UInt64Add();
  }
  if (name == "max" || name == "MaxOperator") return MergeOperator::Max();
  if (name == "put" || name == "PutOperator") {
    return std::make_shared<StepOperator>("put", PutStep);
  }
  if (name == "bytesxor" || name == "BytesXOR") {
    return std::make_shared<StepOperator>("bytesxor", XorStep);
  }
  if (!name.starts_with(kAppendPrefix)) return FindStockMergeOperator(name);
  if (name.size() == kAppendPrefix.size() + 1) {
    return MergeOperator::StringAppend(name.back());
  }
  return std::make_shared<StepOperator>(name, AppendStep);
}

MergeRule::MergeRule(std::shared_ptr<const MergeOperator> given,
                     std::vector<std::string> recorded, bool ttl)
    : given_(given != nullptr),
      recorded_(std::move(recorded)),
      ttl_(ttl),
      operator_(std::move(given)) {
  if (!given_ && recorded_.size() == 1 && !MayBeFromLdb()) {
    operator_ = FindSourceOperator(recorded_[0]);
  }
}

absl::StatusOr<std::string> MergeRule::Merge(
    const MergeOperator::Input& input) {
  if (operator_ == nullptr) {
    return absl::FailedPreconditionError(absl::StrCat(
        "key ", QuotedName(input.key), " has merge operands, and ",
        WhyUnknown(),
        "; give --operator, or let the database's own program call "
        "CompactRange with bottommost_level_compaction = kForce"));
  }
  std::string value;
  if (!(ttl_ ? MergeWithTimestamps(*operator_, input, &value)
             : operator_->FullMerge(input, &value))) {
    return absl::FailedPreconditionError(
        absl::StrCat("the value or an operand of key ", QuotedName(input.key),
                     " is malformed for the merge operator ",
                     QuotedName(operator_->Name()), ttl_ ? " with TTL" : ""));
  }
  ++merged_keys_;
  return value;
}

std::string MergeRule::WhyUnknown() const {
  if (recorded_.empty()) return "no OPTIONS file names a merge operator";
  if (recorded_.size() > 1) {
    return absl::StrCat("the OPTIONS files name both ",
                        QuotedName(recorded_[0]), " and ",
                        QuotedName(recorded_[1]));
  }
  if (MayBeFromLdb()) {
    return "the OPTIONS file names 'stringappend::', which ldb writes in place "
           "of any operator that it does not know";
  }
  if (recorded_[0] == "StringAppendOperator") {
    return "the OPTIONS file names StringAppendOperator without its delimiter";
  }
  return absl::StrCat("lissom does not know the merge operator ",
                      QuotedName(recorded_[0]));
}

// When ldb writes, it records this operator for each family that has none, or
// one that ldb does not know.
bool MergeRule::MayBeFromLdb() const {
  return !given_ && recorded_.size() == 1 && recorded_[0] == "stringappend::";
}

std::shared_ptr<const MergeOperator> MergeRule::StockOperator() const {
  if (operator_ == nullptr) return nullptr;
  return FindStockMergeOperator(operator_->Name());
}

std::string MergeRule::Note() const {
  if (operator_ == nullptr && !recorded_.empty() && !MayBeFromLdb()) {
    return absl::StrCat(
        "no key has merge operands; the new column family has no merge "
        "operator, because ",
        WhyUnknown());
  }
  if (given_ || merged_keys_ == 0) return "";
  return absl::StrCat(
      merged_keys_, merged_keys_ == 1 ? " key was" : " keys were",
      " merged with ", QuotedName(recorded_[0]), ", as the OPTIONS file says");
}

}  // namespace lissom::tools
