// FilterPolicy selects the Bloom filter of each SSTable. With a filter, a Get
// rarely has to read a block from a table that does not contain the key. It is
// a small value type.
#ifndef LISSOM_FILTER_POLICY_H_
#define LISSOM_FILTER_POLICY_H_

namespace lissom {

class FilterPolicy {
 public:
  // Builds no filter. This suits databases that are only scanned.
  static constexpr FilterPolicy None() { return FilterPolicy(0); }

  // Builds a Bloom filter with 1 to 64 bits per key. All bits of a key are in
  // one cache line. With 10 bits, about 1% of the Gets for a missing key still
  // read a block. Each additional bit divides that rate by about 1.6.
  static constexpr FilterPolicy Bloom(double bits_per_key) {
    return FilterPolicy(bits_per_key);
  }

  // Returns the number that was given to Bloom(), or 0 for None().
  constexpr double bits_per_key() const { return bits_per_key_; }
  // Returns whether both have the same number of bits.
  friend constexpr bool operator==(FilterPolicy, FilterPolicy) = default;

 private:
  explicit constexpr FilterPolicy(double bits) : bits_per_key_(bits) {}
  double bits_per_key_;  // 0: none.
};

}  // namespace lissom

#endif  // LISSOM_FILTER_POLICY_H_
