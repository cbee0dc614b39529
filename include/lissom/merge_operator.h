// MergeOperator computes the value of a key from changes to it. A program
// writes only the change, called an operand, without reading the old value.
// This suits counters, lists and maxima. The engine stores the operands, and
// merges them into the value when the key is read, and in the background.
//
// Set Options::merge_operator, and call DB::Merge. The database stores the name
// of the operator at the first merge, and from then on opens for writing only
// with an operator of this name, or with one that is compatible.
//
// An implementation must meet these requirements:
// - Its results depend on nothing but the arguments.
// - Operands can be merged in steps: merging a, b and c into a value gives the
//   same as merging a and b into it, and then c into the result.
// - It is thread-safe.
// If a function throws an exception, the merge has failed. A failed merge loses
// nothing: the engine keeps the value and the operands as they are. But reads
// of that key return an error, and an iterator that comes to it ends with this
// error. ErrorDetail::key has the key, so the program can go on behind it:
//
//   it->Seek(lissom::DetailOf(it->status())->key + '\0');
//
// The database shares ownership of it.
//
// Example, the smallest value is kept:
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
  // What FullMerge is to merge. The views are valid only during the call.
  struct Input {
    std::string_view key;  // The key whose value is computed.
    // The value before the operands. Unset: the key had no value, because it
    // was never written or was deleted. An empty value is set.
    std::optional<std::string_view> existing = std::nullopt;
    // The operands, oldest first. There is at least one.
    std::span<const std::string_view> operands;
  };

  virtual ~MergeOperator() = default;

  // Writes the new value to *result, which is empty before the call. Returns
  // false if the existing value or an operand is malformed. Then reads of this
  // key return kInternal until it is written or deleted again.
  virtual bool FullMerge(const Input& input, std::string* result) const = 0;

  // Combines operands while the value before them is not known. This is
  // optional, and saves space and time. It writes one operand to *result, which
  // is empty before the call. For every value, and also for none, this operand
  // must have the same effect as `operands` have together. They are the oldest
  // first, at least two. Returns false if there is no such operand: the engine
  // then keeps `operands`. The default returns false.
  virtual bool PartialMerge(std::string_view key,
                            std::span<const std::string_view> operands,
                            std::string* result) const;

  // Returns the name of what the operator does, not of the class. An operator
  // that gives stored operands another meaning needs a new name.
  virtual std::string_view Name() const = 0;

  // Returns the names of other operators whose values and operands this one can
  // merge, for example its own former names. The default returns none.
  virtual std::vector<std::string> CompatibleNames() const;

  // Returns an operator that adds numbers. Each value and operand is an
  // unsigned integer of eight bytes, the lowest byte first. If there is no
  // value, it begins at 0. The sum wraps around at 2^64, so to subtract n, add
  // 2^64 - n. The merge fails if a value or an operand has another length. Its
  // name is "lissom.UInt64Add".
  static std::shared_ptr<const MergeOperator> UInt64Add();

  // Returns an operator that appends each operand to the value, with
  // `separator` between the two. If there is no value, the first operand
  // becomes the value. Empty strings are not skipped: an empty value and the
  // operand "a" give ",a". Separators within operands are not escaped. Its name
  // ends with the separator as two hexadecimal digits: "lissom.StringAppend:2c"
  // for a comma.
  static std::shared_ptr<const MergeOperator> StringAppend(char separator);

  // Returns an operator that keeps the largest of the value and the operands,
  // in the order of BytewiseComparator. So numbers need a fixed length and the
  // highest byte first, unlike those of UInt64Add. Its name is "lissom.Max".
  static std::shared_ptr<const MergeOperator> Max();
};

}  // namespace lissom

#endif  // LISSOM_MERGE_OPERATOR_H_
