// PrefixExtractor selects the key prefixes that each SSTable's Bloom filter
// contains in addition to the whole keys. An iterator with ReadOptions::prefix
// can then skip most tables that have no key with that prefix, without reading
// their data. This affects only speed, never a result (docs/prefix-reads.md).
// It is a small value type.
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
  // Selects no prefixes, so that filters contain only whole keys.
  static constexpr PrefixExtractor None() { return PrefixExtractor(0); }

  // Selects the first `length` bytes of each key that is at least that long.
  // `length` may be at most 1 MiB, and 0 is the same as None(). This speeds up
  // reads whose prefix has at least `length` bytes.
  static constexpr PrefixExtractor FixedLength(size_t length) {
    return PrefixExtractor(length);
  }

  // Returns the length of the prefixes, or 0 for None().
  constexpr size_t length() const { return length_; }
  // Returns whether both select the same prefixes.
  friend constexpr bool operator==(PrefixExtractor, PrefixExtractor) = default;

 private:
  explicit constexpr PrefixExtractor(size_t length) : length_(length) {}
  size_t length_;  // 0: none.
};

}  // namespace lissom

#endif  // LISSOM_PREFIX_EXTRACTOR_H_
