// A Bloom filter over the hashes of keys. All bits of a key are in one line of
// 64 bytes, so a query costs one cache miss.
//
//   [line 0: 64 bytes] ... [line m-1] [probes: 1 byte]
//
// The top bits of a key's 64-bit hash choose the line. Each probe uses nine
// bits of the hash to choose a bit of the line. The low 54 bits are enough for
// six probes. Then the hash is remixed for the next six.
//
// How often does an absent key pass? Let the filter have n keys in m lines, b
// bits per key, and k probes. The number of keys in a line has a Poisson
// distribution with mean n / m = 512 / b. In a line with i keys, the share of
// bits that are set is
//   s = 1 - (1 - 1/512)^(k i)
// and an absent key passes with probability s^k. The sum over all i is
//   0.95 %   for b = 10, k = 6 (0.84 % if the filter had no lines)
//   0.19 %   for b = 14, k = 9
//   0.031 %  for b = 20, k = 12
// BloomFalsePositiveRate computes this, and the tests compare filters with it.
// Threads: a filter is immutable after it was built. A view borrows its bytes.
#ifndef LISSOM_TABLE_BLOCK_BLOOM_FILTER_H_
#define LISSOM_TABLE_BLOCK_BLOOM_FILTER_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "util/memory/prefetch.h"

namespace lissom {

inline constexpr size_t kBloomLineSize = 64;
inline constexpr int kMaxBloomProbes = 24;

// The filter id of table properties.
enum class FilterId : uint8_t { kNone = 0, kBlockedBloom = 1 };

// The number of probes with which the fewest absent keys pass, for 1 to 64 bits
// per key. It is 6 where 7 would be only slightly better. This function
// computes long series, so call it only once for a table.
int BloomProbes(double bits_per_key);

// The expected share of absent keys that pass the filter.
double BloomFalsePositiveRate(double bits_per_key, int probes);

// The size of a filter for `keys` keys, in bytes.
size_t BloomFilterSize(size_t keys, double bits_per_key);

// Appends the filter for the keys with these hashes.
void AppendBloomFilter(std::span<const uint64_t> hashes, double bits_per_key,
                       int probes, std::string* to);

// BloomFilterView reads a filter. It borrows the bytes of the filter, which
// should begin at a cache line.
class BloomFilterView {
 public:
  BloomFilterView() = default;  // Every key passes.

  // Returns null if `bytes` are a filter, otherwise a text that says why not.
  const char* Parse(std::string_view bytes);

  bool empty() const { return lines_ == 0; }
  // The first line, and the number of lines.
  const char* data() const { return data_; }
  uint64_t lines() const { return lines_; }

  // Prefetches the line that MayContain(hash) will read.
  void Prefetch(uint64_t hash) const {
    if (lines_ != 0) PrefetchLine(LineOf(hash));
  }

  bool MayContain(uint64_t hash) const {
    if (lines_ == 0) return true;
    const char* line = LineOf(hash);
    int left = probes_;
    for (; left >= kFieldsPerHash; left -= kFieldsPerHash) {
      // Most filters have six probes. Here their number is a constant, so the
      // compiler needs no loop for them.
      if (!AllSet(line, hash, kFieldsPerHash)) return false;
      hash = Remix(hash);
    }
    return left == 0 || AllSet(line, hash, left);
  }

  // AppendBloomFilter uses these, too.
  static constexpr int kFieldBits = 9;
  static constexpr int kFieldsPerHash = 6;
  static uint64_t Remix(uint64_t hash) {
    hash *= 0x9e3779b97f4a7c15u;
    return hash ^ (hash >> 32);
  }
  static uint64_t LineIndex(uint64_t hash, uint64_t lines) {
    __extension__ using Wide = unsigned __int128;
    return static_cast<uint64_t>((static_cast<Wide>(hash) * lines) >> 64);
  }

 private:
  const char* LineOf(uint64_t hash) const {
    return data_ + LineIndex(hash, lines_) * kBloomLineSize;
  }
  // Are the bits set that the first `count` fields of `fields` choose? There is
  // no early exit: the loads are from one line and overlap.
  static bool AllSet(const char* line, uint64_t fields, int count) {
    uint64_t all = 1;
    for (int i = 0; i < count; ++i) {
      uint64_t word;
      __builtin_memcpy(&word, line + ((fields >> 6) & 7) * sizeof word,
                       sizeof word);
      all &= word >> (fields & 63);
      fields >>= kFieldBits;
    }
    return all != 0;
  }

  const char* data_ = nullptr;
  uint64_t lines_ = 0;
  int probes_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_BLOOM_FILTER_H_
