// FilterPolicy chooses the filter of each table. With a filter, a Get of a key
// that the table does not contain rarely reads a block. A small value type.
#ifndef LISSOM_FILTER_POLICY_H_
#define LISSOM_FILTER_POLICY_H_

namespace lissom {

class FilterPolicy {
 public:
  // Gives tables no filter. This suits databases that are only scanned.
  static constexpr FilterPolicy None() { return FilterPolicy(0); }

  // Gives tables a Bloom filter with 1 to 64 bits per key. All bits of a key
  // are in one cache line. With 10 bits about one Get of a missing key in 100
  // still reads a block; each further bit makes that about 1.6 times rarer.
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
