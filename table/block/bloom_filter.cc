#include "table/block/bloom_filter.h"

#include <algorithm>
#include <cmath>

#include "util/coding.h"

namespace lissom {
namespace {

constexpr double kLineBits = 8.0 * kBloomLineSize;

size_t LinesFor(size_t keys, double bits_per_key) {
  const double lines =
      std::ceil(static_cast<double>(keys) * bits_per_key / kLineBits);
  return std::max<size_t>(1, static_cast<size_t>(lines));
}

// Each new table needs two thousand of these, for which std::pow takes longer
// than writing a small table does.
double Power(double base, int exponent) {
  double result = 1;
  for (; exponent > 0; exponent /= 2, base *= base) {
    if (exponent % 2 == 1) result *= base;
  }
  return result;
}

// Sets the bits that BloomFilterView::AllSet tests.
void SetBits(char* line, uint64_t fields, int count) {
  for (int i = 0; i < count; ++i, fields >>= BloomFilterView::kFieldBits) {
    char* const word = line + (fields >> 6 & 7) * sizeof(uint64_t);
    EncodeFixed64(word, DecodeFixed64(word) | uint64_t{1} << (fields & 63));
  }
}

}  // namespace

double BloomFalsePositiveRate(double bits_per_key, int probes) {
  const double mean = kLineBits / bits_per_key;
  double share = std::exp(-mean);  // Of lines with `i` keys (Poisson).
  double rate = 0;
  // The share of a line's bits that one key leaves clear, and that `i` keys do.
  const double clear_by_one = Power(1 - 1 / kLineBits, probes);
  double clear = 1;
  for (int i = 1; i < static_cast<int>(mean * 4) + 64; ++i) {
    share *= mean / i;
    clear *= clear_by_one;
    rate += share * Power(1 - clear, probes);
  }
  return rate;
}

int BloomProbes(double bits_per_key) {
  // The rate has only one minimum, so the loop stops when the rate rises. (This
  // saves time: the builder of a table waits for the result.)
  int best = 1;
  double best_rate = BloomFalsePositiveRate(bits_per_key, best);
  while (best < kMaxBloomProbes) {
    const double rate = BloomFalsePositiveRate(bits_per_key, best + 1);
    if (rate >= best_rate) break;
    best_rate = rate;
    ++best;
  }
  // A seventh probe needs a remix of the hash, and gains nothing measurable.
  if (best == BloomFilterView::kFieldsPerHash + 1) --best;
  return best;
}

size_t BloomFilterSize(size_t keys, double bits_per_key) {
  return LinesFor(keys, bits_per_key) * kBloomLineSize + 1;
}

void AppendBloomFilter(std::span<const uint64_t> hashes, double bits_per_key,
                       int probes, std::string* to) {
  const size_t lines = LinesFor(hashes.size(), bits_per_key);
  const size_t start = to->size();
  to->resize(start + lines * kBloomLineSize);
  char* data = to->data() + start;
  for (uint64_t hash : hashes) {
    char* line =
        data + BloomFilterView::LineIndex(hash, lines) * kBloomLineSize;
    // As in MayContain, the usual six probes need no loop.
    constexpr int kAtOnce = BloomFilterView::kFieldsPerHash;
    int left = probes;
    for (; left >= kAtOnce; left -= kAtOnce) {
      SetBits(line, hash, kAtOnce);
      hash = BloomFilterView::Remix(hash);
    }
    SetBits(line, hash, left);
  }
  to->push_back(static_cast<char>(probes));
}

const char* BloomFilterView::Parse(std::string_view bytes) {
  if (bytes.size() < kBloomLineSize + 1 || bytes.size() % kBloomLineSize != 1) {
    return "filter size is not a whole number of cache lines";
  }
  const int probes = static_cast<uint8_t>(bytes.back());
  if (probes < 1 || probes > kMaxBloomProbes)
    return "bad number of filter probes";
  data_ = bytes.data();
  lines_ = bytes.size() / kBloomLineSize;
  probes_ = probes;
  return nullptr;
}

}  // namespace lissom
