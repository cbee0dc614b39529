// MergeOperator computes the value of a key from a series of changes. A program
// writes only the change, called an operand, without reading the old value.
// This suits counters, lists and maxima. The engine stores the operands, and
// merges them into the value when the key is read, as well as in the
// background.
//
// Set Options::merge_operator, and call DB::Merge. The database stores the
// operator's name at the first merge. From then on, it can be opened for
// writing only with an operator that has this name or is compatible with it.
//
// An implementation must meet these requirements:
// - Its results depend only on the arguments.
// - Operands can be merged in steps: merging a, b and c into a value gives the
//   same result as merging a and b into it, and then merging c into that.
// - It is thread-safe.
//
// If a function throws an exception, the merge fails. A failed merge loses no
// data, because the engine keeps the value and the operands unchanged. However,
// reads of that key return an error, and an iterator that reaches the key stops
// with that error. ErrorDetail::key contains the key, so the program can
// continue after it:
//
//   it->Seek(lissom::DetailOf(it->status())->key + '\0');
//
// The database shares ownership of the operator.
//
// This example keeps the smallest value:
//
//   class Min final : public lissom::MergeOperator {
//    public:
//     bool FullMerge(const Input& input, std::string* result) const override {
//       std::string_view min = input.existing.value_or(input.operands[0]);
//       for (std::string_view operand : input.operands) {
//         min = std::min(min, operand);
//       }
//       *result = min;
//       return true;
//     }
//     bool PartialMerge(std::string_view key,
//                       std::span<const std::string_view> operands,
//                       std::string* result) const override {
//       return FullMerge({.key = key, .operands = operands}, result);
//     }
//     std::string_view Name() const override { return "example.Min"; }
//   };
#ifndef LISSOM_MERGE_OPERATOR_H_
#define LISSOM_MERGE_OPERATOR_H_

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lissom/export.h"
#include "lissom/require_cxx20.h"

namespace lissom {

class LISSOM_EXPORT MergeOperator {
 public:
  // The input of FullMerge. The views are valid only during the call.
  struct Input {
    std::string_view key;  // The key whose value is computed.
    // The value to which the operands are applied. It is nullopt if the key had
    // no value, because it was never written or was deleted. An empty value is
    // an empty view, not nullopt.
    std::optional<std::string_view> existing = std::nullopt;
    // The operands, oldest first. There is at least one.
    std::span<const std::string_view> operands;
  };

  virtual ~MergeOperator() = default;

  // Writes the new value to *result, which is empty before the call. Returns
  // false if the existing value or an operand is malformed. Reads of the key
  // then return kInternal until it is overwritten or deleted.
  virtual bool FullMerge(const Input& input, std::string* result) const = 0;

  // Combines operands when the value before them is not known. Implementing it
  // is optional, and saves space and time. `operands` has at least two
  // elements, oldest first. The function writes one operand to *result, which
  // is empty before the call. That operand must have the same effect as all of
  // `operands` together, on every value and also on a missing value. Returns
  // false if there is no such operand, in which case the engine keeps
  // `operands`. The default returns false.
  virtual bool PartialMerge(std::string_view key,
                            std::span<const std::string_view> operands,
                            std::string* result) const;

  // Returns a name that identifies the operator's behaviour, not its class. An
  // operator that interprets stored operands differently needs a new name.
  virtual std::string_view Name() const = 0;

  // Returns the names of other operators whose values and operands this one can
  // merge, for example its own former names. The default returns none.
  virtual std::vector<std::string> CompatibleNames() const;

  // Returns an operator that adds numbers. Each value and operand is an
  // unsigned 8-byte little-endian integer. A missing value counts as 0. The sum
  // wraps around at 2^64, so to subtract n, add 2^64 - n. The merge fails if a
  // value or an operand has any other length. The operator's name is
  // "lissom.UInt64Add".
  static std::shared_ptr<const MergeOperator> UInt64Add();

  // Returns an operator that appends each operand to the value, with
  // `separator` between the two. If there is no value, the first operand
  // becomes the value. Empty strings are not skipped: an empty value and the
  // operand "a" give ",a". Separators within operands are not escaped. Its name
  // ends with the separator as two hexadecimal digits: "lissom.StringAppend:2c"
  // for a comma.
  static std::shared_ptr<const MergeOperator> StringAppend(char separator);

  // Returns an operator that keeps the largest of the value and the operands,
  // in the order of BytewiseComparator. Numbers must therefore be fixed-length
  // and big-endian, unlike the numbers for UInt64Add. The operator's name is
  // "lissom.Max".
  static std::shared_ptr<const MergeOperator> Max();
};

}  // namespace lissom

#endif  // LISSOM_MERGE_OPERATOR_H_
