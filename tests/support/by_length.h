// ByLength is an order that lissom does not know: shorter keys first. It has no
// heads.
#ifndef LISSOM_TESTS_SUPPORT_BY_LENGTH_H_
#define LISSOM_TESTS_SUPPORT_BY_LENGTH_H_

#include <string_view>

#include "lissom/comparator.h"

namespace lissom {

class ByLength final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    if (a.size() != b.size()) return a.size() < b.size() ? -1 : 1;
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.ByLength"; }
  bool EqualKeysHaveEqualBytes() const override { return true; }
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_BY_LENGTH_H_
