#include "src/rocksdb/options/stock_operators.h"

#include <algorithm>
#include <functional>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/strip.h"

namespace lissom::rocksdb_c {
namespace {

// The delimiter follows in hexadecimal, as for MergeOperator::StringAppend.
constexpr const char* kAppendName = "lissom.StringAppend:";

// Begins with the value or the first operand, and applies an associative step
// to each further operand.
class FoldingOperator final : public MergeOperator {
 public:
  using Step = std::function<void(std::string& value, std::string_view next)>;

  FoldingOperator(std::string name, Step step)
      : name_(std::move(name)), step_(std::move(step)) {}

  bool FullMerge(const Input& input, std::string* result) const override {
    *result = input.existing.value_or(input.operands.front());
    for (const std::string_view operand :
         input.operands.subspan(input.existing.has_value() ? 0 : 1)) {
      step_(*result, operand);
    }
    return true;
  }
  bool PartialMerge(std::string_view key,
                    std::span<const std::string_view> operands,
                    std::string* result) const override {
    return FullMerge({.key = key, .operands = operands}, result);
  }
  std::string_view Name() const override { return name_; }

 private:
  const std::string name_;
  const Step step_;
};

std::shared_ptr<const MergeOperator> NewAppender(const std::string& delimiter) {
  if (delimiter.size() == 1) return MergeOperator::StringAppend(delimiter[0]);
  return std::make_shared<FoldingOperator>(
      kAppendName + absl::BytesToHexString(delimiter),
      [delimiter](std::string& value, std::string_view next) {
        value.append(delimiter).append(next);
      });
}

void ReplaceBytes(std::string& value, std::string_view next) { value = next; }

void XorBytes(std::string& value, std::string_view next) {
  value.resize(std::max(value.size(), next.size()));
  std::ranges::transform(next, value, value.begin(), std::bit_xor<char>());
}

}  // namespace

std::shared_ptr<const MergeOperator> FindStockOperator(
    const std::string& id, const std::string& delimiter) {
  const auto is = [&id](const auto*... names) {
    return ((id == names) || ...);
  };
  if (is("uint64add", "UInt64AddOperator", "lissom.UInt64Add")) {
    return MergeOperator::UInt64Add();
  }
  if (is("max", "MaxOperator", "lissom.Max")) return MergeOperator::Max();
  if (is("put", "put_v1", "PutOperator", "lissom.Put")) {
    return std::make_shared<FoldingOperator>("lissom.Put", ReplaceBytes);
  }
  if (is("bytesxor", "BytesXOR", "lissom.BytesXor")) {
    return std::make_shared<FoldingOperator>("lissom.BytesXor", XorBytes);
  }
  if (is("stringappend", "StringAppendOperator", "stringappendtest",
         "StringAppendTESTOperator")) {
    return NewAppender(delimiter);
  }
  absl::string_view digits = id;
  if (absl::ConsumePrefix(&digits, kAppendName) && digits.size() % 2 == 0 &&
      std::ranges::all_of(digits, absl::ascii_isxdigit)) {
    return NewAppender(absl::HexStringToBytes(digits));
  }
  return nullptr;
}

std::string IdOfStockOperator(const MergeOperator& given) {
  const std::string name(given.Name());
  // A program may have given one of RocksDB's ids to an operator of its own.
  const auto found = FindStockOperator(name, "");
  return found != nullptr && found->Name() == name ? name : "";
}

}  // namespace lissom::rocksdb_c
