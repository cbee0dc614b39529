// The stock merge operators, and what becomes of an operator's failures.
#include "util/merge_operator.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <new>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/status.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/coding.h"
#include "util/random.h"

namespace lissom::merge_operator_test {
namespace {

using ::testing::HasSubstr;
using Value = std::optional<std::string>;

std::vector<std::string_view> Views(const std::vector<std::string>& strings) {
  return {strings.begin(), strings.end()};
}

// Folds the operands onto the existing value. Nullopt: the operator refuses.
Value Fold(const MergeOperator& merge_operator, const Value& existing,
           const std::vector<std::string>& operands) {
  const std::vector<std::string_view> views = Views(operands);
  MergeOperator::Input input{.key = "key", .operands = views};
  if (existing.has_value()) input.existing = *existing;
  absl::StatusOr<std::string> value = FoldOntoValue(merge_operator, input);
  if (value.ok()) return *std::move(value);
  EXPECT_TRUE(absl::IsInternal(value.status())) << value.status();
  return std::nullopt;
}

// Folds the operands into one. Nullopt: they stay as they are.
Value FoldIntoOne(const MergeOperator& merge_operator,
                  const std::vector<std::string>& operands) {
  const auto operand = FoldOperands(merge_operator, "key", Views(operands));
  EXPECT_OK(operand);
  return operand.value_or(std::nullopt);
}

std::string Number(uint64_t number) {
  std::string bytes;
  AppendFixed64(&bytes, number);
  return bytes;
}

// --- The stock operators, one by one

TEST(UInt64Add, AddsNumbers) {
  const auto add = MergeOperator::UInt64Add();
  EXPECT_EQ(Fold(*add, Number(40), {Number(1), Number(1)}), Number(42));
  EXPECT_EQ(Fold(*add, std::nullopt, {Number(7)}), Number(7));
  EXPECT_EQ(FoldIntoOne(*add, {Number(7), Number(300)}), Number(307));
  // The lowest byte comes first.
  EXPECT_EQ(Number(1), std::string("\1\0\0\0\0\0\0\0", 8));
}

TEST(UInt64Add, WrapsAround) {
  const auto add = MergeOperator::UInt64Add();
  EXPECT_EQ(Fold(*add, Number(UINT64_MAX), {Number(3)}), Number(2));
  EXPECT_EQ(Fold(*add, Number(10), {Number(-uint64_t{4})}), Number(6));
}

TEST(UInt64Add, RefusesOtherLengths) {
  const auto add = MergeOperator::UInt64Add();
  for (const std::string& wrong :
       {std::string(), std::string("42"), std::string(7, '\0'),
        std::string(9, '\0')}) {
    EXPECT_EQ(Fold(*add, wrong, {Number(1)}), std::nullopt);
    EXPECT_EQ(Fold(*add, std::nullopt, {Number(1), wrong}), std::nullopt);
    EXPECT_EQ(FoldIntoOne(*add, {wrong, Number(1)}), std::nullopt);
  }
}

TEST(StringAppend, SeparatesItems) {
  const auto append = MergeOperator::StringAppend(',');
  EXPECT_EQ(Fold(*append, "a", {"b", "c"}), "a,b,c");
  EXPECT_EQ(Fold(*append, std::nullopt, {"b", "c"}), "b,c");
  EXPECT_EQ(Fold(*append, std::nullopt, {"b"}), "b");
  EXPECT_EQ(Fold(*append, "a,b", {"c,d"}), "a,b,c,d");
  EXPECT_EQ(FoldIntoOne(*append, {"a", "b"}), "a,b");
  EXPECT_EQ(Fold(*MergeOperator::StringAppend('\0'), "a", {"b"}),
            std::string("a\0b", 3));
}

TEST(StringAppend, CountsEmptyItems) {
  const auto append = MergeOperator::StringAppend(',');
  EXPECT_EQ(Fold(*append, "", {"a"}), ",a");
  EXPECT_EQ(Fold(*append, std::nullopt, {"", "a", ""}), ",a,");
  EXPECT_EQ(Fold(*append, std::nullopt, {""}), "");
}

TEST(Max, KeepsTheLargestInTheOrderOfBytes) {
  const auto max = MergeOperator::Max();
  EXPECT_EQ(Fold(*max, "b", {"a", "c", "b"}), "c");
  EXPECT_EQ(Fold(*max, "b", {"a"}), "b");
  EXPECT_EQ(Fold(*max, std::nullopt, {"a"}), "a");
  EXPECT_EQ(Fold(*max, std::nullopt, {""}), "");
  EXPECT_EQ(Fold(*max, "ab", {"a", "\xff"}), "\xff");
  EXPECT_EQ(Fold(*max, "10", {"9"}), "9");
  EXPECT_EQ(FoldIntoOne(*max, {"a", "ab"}), "ab");
}

// --- Their names

// Databases store these names, so they never change.
TEST(StockMergeOperators, KeepTheirNames) {
  EXPECT_EQ(MergeOperator::UInt64Add()->Name(), "lissom.UInt64Add");
  EXPECT_EQ(MergeOperator::Max()->Name(), "lissom.Max");
  EXPECT_EQ(MergeOperator::StringAppend(',')->Name(), "lissom.StringAppend:2c");
  EXPECT_EQ(MergeOperator::StringAppend('\n')->Name(),
            "lissom.StringAppend:0a");
  EXPECT_EQ(MergeOperator::StringAppend('\xff')->Name(),
            "lissom.StringAppend:ff");
}

TEST(StockMergeOperators, AreFoundByName) {
  std::set<std::string> names = {"lissom.UInt64Add", "lissom.Max"};
  for (int code = 0; code < 256; ++code) {
    const auto append = MergeOperator::StringAppend(static_cast<char>(code));
    names.emplace(append->Name());
  }
  EXPECT_EQ(names.size(), 258u);
  for (const std::string& name : names) {
    const auto found = FindStockMergeOperator(name);
    ASSERT_NE(found, nullptr) << name;
    EXPECT_EQ(found->Name(), name);
  }
  EXPECT_EQ(Fold(*FindStockMergeOperator("lissom.StringAppend:3b"), "a", {"b"}),
            "a;b");
  for (const char* name :
       {"", "Max", "lissom.Max ", "lissom.StringAppend",
        "lissom.StringAppend:", "lissom.StringAppend:c",
        "lissom.StringAppend:2C", "lissom.StringAppend:02c"}) {
    EXPECT_EQ(FindStockMergeOperator(name), nullptr) << name;
  }
}

// --- The order in which chains are folded

struct Chain {
  Value existing;
  std::vector<std::string> operands;  // Never empty.
};

// In half of the chains all strings have eight bytes, so that they are numbers.
Chain RandomChain(Random& random) {
  const bool numbers = random.OneIn(2);
  const auto bytes = [&] {
    static constexpr char kBytes[] = {'\0', '\1', ',', 'a', '\x7f', '\xff'};
    std::string item(numbers ? 8 : random.Uniform(10), '\0');
    for (char& c : item) c = kBytes[random.Uniform(sizeof kBytes)];
    return item;
  };
  Chain chain;
  if (random.OneIn(2)) chain.existing = bytes();
  chain.operands.resize(1 + random.Uniform(12));
  for (std::string& operand : chain.operands) operand = bytes();
  return chain;
}

// Does what flushes and compactions do before a read: folds neighbours into one
// operand, and the oldest operands onto the value. What cannot be folded stays.
Value FoldInSteps(const MergeOperator& merge_operator, Chain chain,
                  Random& random) {
  std::vector<std::string>& operands = chain.operands;
  while (operands.size() > 1 && !random.OneIn(10)) {
    const size_t count = 1 + random.Uniform(operands.size());
    const bool onto_value = random.OneIn(4);
    const size_t first =
        onto_value ? 0 : random.Uniform(operands.size() - count + 1);
    const auto begin = operands.begin() + static_cast<ptrdiff_t>(first);
    const auto end = begin + static_cast<ptrdiff_t>(count);
    const std::vector<std::string> some(begin, end);
    if (onto_value) {
      Value value = Fold(merge_operator, chain.existing, some);
      if (!value.has_value()) continue;
      chain.existing = std::move(value);
      operands.erase(begin, end);
    } else {
      Value operand = FoldIntoOne(merge_operator, some);
      if (!operand.has_value()) continue;
      *begin = *std::move(operand);
      operands.erase(begin + 1, end);
    }
  }
  if (operands.empty()) return chain.existing;
  return Fold(merge_operator, chain.existing, operands);
}

TEST(StockMergeOperators, GiveOneResultHoweverAChainIsFolded) {
  Random random(TestSeed());
  for (const auto& stock :
       {MergeOperator::UInt64Add(), MergeOperator::StringAppend(','),
        MergeOperator::Max()}) {
    SCOPED_TRACE(std::string(stock->Name()));
    const uint64_t chains = Scaled(5'000, 100);
    uint64_t with_result = 0;
    for (uint64_t i = 0; i < chains; ++i) {
      const Chain chain = RandomChain(random);
      const Value at_once = Fold(*stock, chain.existing, chain.operands);
      ASSERT_EQ(FoldInSteps(*stock, chain, random), at_once);
      if (at_once.has_value()) ++with_result;
    }
    EXPECT_GT(with_result, chains / 4);
  }
}

// --- Operators of users

// The example of lissom/merge_operator.h.
class Min final : public MergeOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    std::string_view min = input.existing.value_or(input.operands[0]);
    for (std::string_view operand : input.operands) {
      min = std::min(min, operand);
    }
    *result = min;
    return true;
  }
  bool PartialMerge(std::string_view key,
                    std::span<const std::string_view> operands,
                    std::string* result) const override {
    return FullMerge({.key = key, .operands = operands}, result);
  }
  std::string_view Name() const override { return "example.Min"; }
};

TEST(MergeOperator, TheExampleWorks) {
  const Min min;
  EXPECT_EQ(Fold(min, "b", {"c", "a"}), "a");
  EXPECT_EQ(Fold(min, std::nullopt, {"c", "b"}), "b");
  EXPECT_EQ(FoldIntoOne(min, {"c", "b"}), "b");
}

// Implements only what it must. Its FullMerge is a function of the test.
class CustomOperator : public MergeOperator {
 public:
  using Merge = std::function<bool(std::string* result)>;
  explicit CustomOperator(Merge merge) : merge_(std::move(merge)) {}
  bool FullMerge(const Input&, std::string* result) const override {
    return merge_(result);
  }
  std::string_view Name() const override { return "test.Custom"; }

 protected:
  const Merge merge_;
};

// The same function is also its PartialMerge.
class CustomPartialOperator final : public CustomOperator {
 public:
  using CustomOperator::CustomOperator;
  bool PartialMerge(std::string_view, std::span<const std::string_view>,
                    std::string* result) const override {
    return merge_(result);
  }
};

const std::vector<std::string_view> kOperands = {"a", "b"};
const MergeOperator::Input kInput = {.key = "k\n", .operands = kOperands};
constexpr size_t kMaxBytes = 5;

TEST(MergeOperator, NeedsNoPartialMerge) {
  const CustomOperator custom([](std::string*) { return true; });
  EXPECT_EQ(FoldIntoOne(custom, {"a", "b"}), std::nullopt);
  EXPECT_TRUE(custom.CompatibleNames().empty());
}

// Both kinds of folds with an operator that does `merge`.
struct Folds {
  explicit Folds(const CustomOperator::Merge& merge) {
    const CustomPartialOperator custom(merge);
    value = FoldOntoValue(custom, kInput, kMaxBytes);
    operand = FoldOperands(custom, kInput.key, kInput.operands, kMaxBytes);
  }
  absl::StatusOr<std::string> value;
  absl::StatusOr<std::optional<std::string>> operand;
};

void ExpectNamesTheKey(const absl::Status& status, const char* reason) {
  EXPECT_TRUE(absl::IsInternal(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("'k\\x0a'"));
  EXPECT_THAT(std::string(status.message()), HasSubstr(reason));
  ASSERT_TRUE(DetailOf(status).has_value());
  EXPECT_EQ(DetailOf(status)->kind, ErrorKind::kCallback);
  EXPECT_FALSE(IsTransient(status));
}

TEST(Folds, FalseIsAnErrorOnlyForAValue) {
  const Folds folds([](std::string* result) {
    *result = "half";
    return false;
  });
  ExpectNamesTheKey(folds.value.status(), "test.Custom");
  ASSERT_OK(folds.operand);
  EXPECT_EQ(*folds.operand, std::nullopt);
}

TEST(Folds, AnExceptionIsAnError) {
  const Folds folds(
      [](std::string*) -> bool { throw std::runtime_error("boom"); });
  ExpectNamesTheKey(folds.value.status(), "boom");
  ExpectNamesTheKey(folds.operand.status(), "boom");
}

TEST(Folds, WithoutMemoryTheyMayBeTriedAgain) {
  const Folds folds([](std::string*) -> bool { throw std::bad_alloc(); });
  for (const absl::Status& status :
       {folds.value.status(), folds.operand.status()}) {
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
    EXPECT_TRUE(IsTransient(status));
  }
}

TEST(Folds, GiveNothingThatIsTooLongForAValue) {
  const auto write = [](size_t size) {
    return [size](std::string* result) {
      result->assign(size, 'x');
      return true;
    };
  };
  const Folds fit(write(kMaxBytes));
  ASSERT_OK(fit.value);
  EXPECT_EQ(*fit.value, "xxxxx");
  ASSERT_OK(fit.operand);
  EXPECT_EQ(*fit.operand, "xxxxx");
  const Folds too_long(write(kMaxBytes + 1));
  ExpectNamesTheKey(too_long.value.status(), "6 bytes");
  ASSERT_OK(too_long.operand);
  EXPECT_EQ(*too_long.operand, std::nullopt);
}

TEST(Folds, OneOperandNeedsNoFold) {
  const CustomPartialOperator custom(
      [](std::string*) -> bool { throw std::runtime_error("called"); });
  EXPECT_EQ(FoldIntoOne(custom, {"a"}), std::nullopt);
  EXPECT_EQ(FoldIntoOne(custom, {}), std::nullopt);
}

}  // namespace
}  // namespace lissom::merge_operator_test
