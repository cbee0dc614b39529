// The two things that a comparator of a language binding can tell the engine in
// addition to what lissom/comparator.h offers.
#ifndef LISSOM_UTIL_BINDING_COMPARATOR_H_
#define LISSOM_UTIL_BINDING_COMPARATOR_H_

#include <cstddef>

#include "lissom/comparator.h"

namespace lissom {

class BindingComparator : public Comparator {
 public:
  // Returns true if tables have and use Bloom filters even without
  // EqualKeysHaveEqualBytes, because the program has asked for them.
  virtual bool InsistsOnFilters() const { return false; }

  // Returns the size of a version if keys consist of a stem and a version of a
  // fixed size, or else 0. The order must keep the keys with the same stem
  // together. Shorter keys have no stem.
  //
  // The Bloom filters of such tables also contain the stems. An iterator whose
  // two bounds have the same stem skips the tables that do not have that stem.
  // Tables do not record this, so no other kind of comparator may have the same
  // name.
  virtual size_t VersionBytes() const { return 0; }
};

// Returns whether Bloom filters apply to the tables of any comparator.
inline bool UsesFilters(const Comparator& comparator) {
  const auto* const its = dynamic_cast<const BindingComparator*>(&comparator);
  return comparator.EqualKeysHaveEqualBytes() ||
         (its != nullptr && its->InsistsOnFilters());
}

// Returns 0 for a comparator that is not a BindingComparator.
inline size_t VersionBytesOf(const Comparator& comparator) {
  const auto* const its = dynamic_cast<const BindingComparator*>(&comparator);
  return its == nullptr ? 0 : its->VersionBytes();
}

}  // namespace lissom

#endif  // LISSOM_UTIL_BINDING_COMPARATOR_H_
