// IgnoresCase is an order in which keys with different bytes can be equal. It
// fails the test if the engine makes up an empty key to compare.
#ifndef LISSOM_TESTS_SUPPORT_IGNORES_CASE_H_
#define LISSOM_TESTS_SUPPORT_IGNORES_CASE_H_

#include <string_view>

#include "absl/strings/ascii.h"
#include "gtest/gtest.h"
#include "lissom/comparator.h"
#include "util/strings.h"

namespace lissom {

class IgnoresCase final : public Comparator {
 public:
  explicit IgnoresCase(bool claims_equal_bytes = false)
      : claims_equal_bytes_(claims_equal_bytes) {}
  int Compare(std::string_view a, std::string_view b) const override {
    EXPECT_FALSE(a.empty() || b.empty()) << "the program has no such key";
    return absl::AsciiStrToLower(ToAbsl(a)).compare(
        absl::AsciiStrToLower(ToAbsl(b)));
  }
  std::string_view Name() const override { return "test.IgnoresCase"; }
  bool EqualKeysHaveEqualBytes() const override { return claims_equal_bytes_; }

 private:
  const bool claims_equal_bytes_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_IGNORES_CASE_H_
