#include "util/merge_operator.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/strings.h"

namespace lissom {
namespace {

// For the stock operators a missing value changes nothing. So operands without
// a known value are merged like operands of a key that has no value.
class StockOperator : public MergeOperator {
 public:
  bool PartialMerge(std::string_view key,
                    std::span<const std::string_view> operands,
                    std::string* result) const final {
    return FullMerge(
        {.key = key, .existing = std::nullopt, .operands = operands}, result);
  }
};

class UInt64AddOperator final : public StockOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    if (result == nullptr) return false;
    uint64_t sum = 0;
    if (input.existing.has_value() && !Add(*input.existing, &sum)) return false;
    for (const std::string_view operand : input.operands) {
      if (!Add(operand, &sum)) return false;
    }
    AppendFixed64(result, sum);
    return true;
  }
  std::string_view Name() const override { return "lissom.UInt64Add"; }

 private:
  static bool Add(std::string_view number, uint64_t* sum) {
    if (number.size() != sizeof *sum) return false;
    *sum += DecodeFixed64(number.data());
    return true;
  }
};

std::string StringAppendName(char separator) {
  return absl::StrCat(
      "lissom.StringAppend:",
      absl::Hex(static_cast<uint8_t>(separator), absl::kZeroPad2));
}

class StringAppendOperator final : public StockOperator {
 public:
  explicit StringAppendOperator(char separator)
      : separator_(separator), name_(StringAppendName(separator)) {}

  bool FullMerge(const Input& input, std::string* result) const override {
    if (result == nullptr) return false;
    size_t size = input.existing.value_or(std::string_view()).size();
    for (const std::string_view operand : input.operands) {
      size += 1 + operand.size();
    }
    result->reserve(size);
    bool first = true;
    const auto append = [&](std::string_view item) {
      if (!first) result->push_back(separator_);
      first = false;
      result->append(item);
    };
    if (input.existing.has_value()) append(*input.existing);
    for (const std::string_view operand : input.operands) append(operand);
    return true;
  }
  std::string_view Name() const override { return name_; }

 private:
  const char separator_;
  const std::string name_;
};

class MaxOperator final : public StockOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    if (result == nullptr) return false;
    // A missing value can count as an empty one, because no operand is less.
    std::string_view max = input.existing.value_or(std::string_view());
    for (const std::string_view operand : input.operands) {
      max = std::max(max, operand);
    }
    *result = max;
    return true;
  }
  std::string_view Name() const override { return "lissom.Max"; }
};

// Returns the result of fold(), which calls the operator. If that is kInternal,
// or if fold() throws, the status names the key.
template <typename Fold>
auto NamingTheKey(std::string_view key, Fold fold) noexcept
    -> decltype(fold()) {
  auto folded = Guarded(fold);
  if (!absl::IsInternal(folded.status())) return folded;
  return Guarded([&]() -> decltype(fold()) {
    return WithDetail(
        absl::InternalError(absl::StrCat("cannot merge key '", Escape(key),
                                         "': ", folded.status().message())),
        {.kind = ErrorKind::kCallback, .key = std::string(key)});
  });
}

}  // namespace

bool MergeOperator::PartialMerge(std::string_view,
                                 std::span<const std::string_view>,
                                 std::string*) const {
  return false;
}

std::vector<std::string> MergeOperator::CompatibleNames() const { return {}; }

std::shared_ptr<const MergeOperator> MergeOperator::UInt64Add() {
  return std::make_shared<UInt64AddOperator>();
}

std::shared_ptr<const MergeOperator> MergeOperator::StringAppend(
    char separator) {
  return std::make_shared<StringAppendOperator>(separator);
}

std::shared_ptr<const MergeOperator> MergeOperator::Max() {
  return std::make_shared<MaxOperator>();
}

absl::StatusOr<std::string> FoldOntoValue(const MergeOperator& merge_operator,
                                          const MergeOperator::Input& input,
                                          size_t max_bytes) noexcept {
  LISSOM_DCHECK(!input.operands.empty());
  return NamingTheKey(input.key, [&]() -> absl::StatusOr<std::string> {
    std::string value;
    if (!merge_operator.FullMerge(input, &value)) {
      return absl::InternalError(
          absl::StrCat("its value or an operand is malformed for ",
                       ToAbsl(merge_operator.Name())));
    }
    if (value.size() > max_bytes) {
      return absl::InternalError(
          absl::StrCat("the result has ", value.size(),
                       " bytes, but a value may have at most ", max_bytes));
    }
    return value;
  });
}

absl::StatusOr<std::optional<std::string>> FoldOperands(
    const MergeOperator& merge_operator, std::string_view key,
    std::span<const std::string_view> operands, size_t max_bytes) noexcept {
  using Folded = std::optional<std::string>;
  if (operands.size() < 2) return Folded();
  return NamingTheKey(key, [&]() -> absl::StatusOr<Folded> {
    std::string operand;
    if (!merge_operator.PartialMerge(key, operands, &operand) ||
        operand.size() > max_bytes) {
      return Folded();
    }
    return Folded(std::move(operand));
  });
}

bool CanMerge(const MergeOperator& merge_operator, std::string_view stored) {
  if (merge_operator.Name() == stored) return true;
  const std::vector<std::string> names = merge_operator.CompatibleNames();
  return std::find(names.begin(), names.end(), stored) != names.end();
}

std::shared_ptr<const MergeOperator> FindStockMergeOperator(
    std::string_view name) {
  for (const auto& stock : {MergeOperator::UInt64Add(), MergeOperator::Max()}) {
    if (stock->Name() == name) return stock;
  }
  for (int code = 0; code < 256; ++code) {
    const char separator = static_cast<char>(code);
    if (StringAppendName(separator) == name) {
      return MergeOperator::StringAppend(separator);
    }
  }
  return nullptr;
}

}  // namespace lissom
