// Comparator orders the keys of a database. Its name is stored with the data,
// and a database cannot be opened with a comparator that has a different name.
//
// An implementation must meet these requirements:
// - It defines a total order that never changes.
// - It is thread-safe, and Compare does not throw.
//
// Keys that compare equal are the same key, even if their bytes differ, as with
// a comparator that ignores case. If that cannot happen in your order, override
// EqualKeysHaveEqualBytes, which makes reads faster.
//
// The database shares ownership of the comparator, as do iterators and other
// objects that outlive the database.
//
// This example sorts shorter keys first:
//
//   class ByLength final : public lissom::Comparator {
//    public:
//     int Compare(std::string_view a, std::string_view b) const override {
//       if (a.size() != b.size()) return a.size() < b.size() ? -1 : 1;
//       return a.compare(b);
//     }
//     std::string_view Name() const override { return "example.ByLength"; }
//     bool EqualKeysHaveEqualBytes() const override { return true; }
//   };
#ifndef LISSOM_COMPARATOR_H_
#define LISSOM_COMPARATOR_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lissom/export.h"

namespace lissom {

class LISSOM_EXPORT Comparator {
 public:
  virtual ~Comparator() = default;

  // Returns a negative number if `a` comes before `b`, 0 if they are equal, and
  // a positive number if `a` comes after `b`.
  virtual int Compare(std::string_view a, std::string_view b) const = 0;

  // Returns a name that identifies the key order, not the class. If you change
  // the order, you must change the name.
  virtual std::string_view Name() const = 0;

  // Returns whether Compare(a, b) is 0 only if `a` and `b` have the same bytes.
  // Only then can the engine use Bloom filters and hash indexes. Reads give
  // wrong results if you return true for an order in which that does not hold.
  virtual bool EqualKeysHaveEqualBytes() const { return false; }

  // May replace *start by a shorter key k with *start <= k < limit. This makes
  // indexes smaller. Requires: *start < limit. The default changes nothing.
  virtual void FindShortestSeparator(std::string* start,
                                     std::string_view limit) const;

  // May replace *key by a shorter key that does not come before it. The default
  // changes nothing.
  virtual void FindShortSuccessor(std::string* key) const;

  // Returns whether Head is implemented. Head is an optional speed
  // optimisation. Return true only if, for any prefix p and all keys p+x and
  // p+y,
  //   Head(x) < Head(y)  implies  Compare(p+x, p+y) < 0.
  virtual bool HasHeads() const { return false; }
  // Returns an integer that summarises `suffix`, which is what remains of a key
  // after a shared prefix. The engine compares these integers first, so that it
  // rarely has to call Compare.
  virtual uint64_t Head(std::string_view /*suffix*/) const { return 0; }
};

// Returns the default comparator, which compares keys as unsigned bytes. If one
// key is a prefix of another, the shorter one comes first.
LISSOM_EXPORT std::shared_ptr<const Comparator> BytewiseComparator();

// Returns the comparator with the reverse order of BytewiseComparator.
LISSOM_EXPORT std::shared_ptr<const Comparator> ReverseBytewiseComparator();

}  // namespace lissom

#endif  // LISSOM_COMPARATOR_H_
