// A comparator for keys that consist of a stem and a version of a fixed size.
// It must keep the keys with the same stem together. Shorter keys have no stem.
//
// The Bloom filters of its tables also contain the stems. An iterator whose two
// bounds have the same stem skips the tables that do not have that stem. Tables
// do not record this, so no other kind of comparator may have the same name.
#ifndef LISSOM_UTIL_VERSIONED_COMPARATOR_H_
#define LISSOM_UTIL_VERSIONED_COMPARATOR_H_

#include <cstddef>

#include "lissom/comparator.h"

namespace lissom {

class VersionedComparator : public Comparator {
 public:
  virtual size_t VersionBytes() const = 0;
};

// Returns 0 for any other comparator.
inline size_t VersionBytesOf(const Comparator& comparator) {
  const auto* const its = dynamic_cast<const VersionedComparator*>(&comparator);
  return its == nullptr ? 0 : its->VersionBytes();
}

}  // namespace lissom

#endif  // LISSOM_UTIL_VERSIONED_COMPARATOR_H_
