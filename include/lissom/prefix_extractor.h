// PrefixExtractor chooses the prefixes of keys that the filter of each table
// contains in addition to the keys. An iterator with ReadOptions::prefix then
// reads no data of most tables that have no such key. It changes only the
// speed, never a result (docs/prefix-reads.md). A small value type.
//
// An iterator consults the filters once, when it is created or refreshed. This
// opens up to two tables in each level of the LSM tree below level 0, and reads
// up to two index partitions of each table that it consults.
#ifndef LISSOM_PREFIX_EXTRACTOR_H_
#define LISSOM_PREFIX_EXTRACTOR_H_

#include <cstddef>

namespace lissom {

class PrefixExtractor {
 public:
  // Chooses no prefixes, so that filters contain only whole keys.
  static constexpr PrefixExtractor None() { return PrefixExtractor(0); }

  // Chooses the first `length` bytes of each key that has so many, at most 1
  // MiB. It helps reads whose prefix is at least as long. 0 is the same as
  // None().
  static constexpr PrefixExtractor FixedLength(size_t length) {
    return PrefixExtractor(length);
  }

  // Returns the length of the prefixes, or 0 for None().
  constexpr size_t length() const { return length_; }
  // Returns whether both choose the same prefixes.
  friend constexpr bool operator==(PrefixExtractor, PrefixExtractor) = default;

 private:
  explicit constexpr PrefixExtractor(size_t length) : length_(length) {}
  size_t length_;  // 0: none.
};

}  // namespace lissom

#endif  // LISSOM_PREFIX_EXTRACTOR_H_
