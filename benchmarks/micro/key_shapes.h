// Keys of the kinds that programs use, for benchmarks that show how speed
// depends on them.
#ifndef LISSOM_BENCHMARKS_MICRO_KEY_SHAPES_H_
#define LISSOM_BENCHMARKS_MICRO_KEY_SHAPES_H_

#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/str_format.h"
#include "lissom/comparator.h"
#include "util/random.h"

namespace lissom::bench {

// Bytewise, but says nothing about heads: every comparison is in full.
class Headless final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    return a.compare(b);
  }
  std::string_view Name() const override { return "bench.Headless"; }
  bool EqualKeysHaveEqualBytes() const override { return true; }
};

// What a key is made from.
struct KeyDraw {
  Random& random;
  size_t index;    // How many keys were made before it.
  uint64_t range;  // Numbers in keys are below this.

  uint64_t Number() const { return random.Uniform(range); }
};

struct KeyShape {
  const char* name;
  std::string (*key)(KeyDraw draw);
  bool has_heads = true;

  std::shared_ptr<const Comparator> comparator() const {
    return has_heads ? BytewiseComparator() : std::make_shared<Headless>();
  }
};

inline std::string RandomKey(KeyDraw draw) {
  const uint64_t words[] = {draw.random.Next(), draw.random.Next()};
  return std::string(reinterpret_cast<const char*>(words), sizeof words);
}

inline constexpr KeyShape kRandomKeys = {"random", RandomKey};
inline constexpr KeyShape kUserKeys = {
    "user", [](KeyDraw d) { return absl::StrFormat("user%012d", d.Number()); }};
inline constexpr KeyShape kDigitKeys = {
    "digits", [](KeyDraw d) { return absl::StrFormat("%016d", d.Number()); }};
inline constexpr KeyShape kUrlKeys = {
    "url", [](KeyDraw d) {
      const uint64_t n = d.random.Uniform(10 * d.range);
      return absl::StrFormat("https://www.example.com/%02d/item?id=%d", n % 100,
                             n / 100);
    }};
inline constexpr KeyShape kIntegerKeys = {
    "integers", [](KeyDraw d) {
      const uint64_t n = std::byteswap(d.Number());
      return std::string(reinterpret_cast<const char*>(&n), sizeof n);
    }};
inline constexpr KeyShape kLongPrefixKeys = {
    "long prefix", [](KeyDraw d) {
      return std::string(100, 'p') + absl::StrFormat("%08d", d.Number());
    }};
inline constexpr KeyShape kSortedKeys = {
    "sorted", [](KeyDraw d) { return absl::StrFormat("user%012d", d.index); }};
inline constexpr KeyShape kOneKey = {
    "one key", [](KeyDraw) { return std::string("the key"); }};
inline constexpr KeyShape kComparatorKeys = {"comparator", RandomKey,
                                             /*has_heads=*/false};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_MICRO_KEY_SHAPES_H_
