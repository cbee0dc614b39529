#include "table/frames/flat_code.h"

#include <bit>
#include <cstring>

#include "util/coding.h"

namespace lissom {
namespace {

static_assert(kLiteralStreams == 4);

using ByteVector [[gnu::vector_size(16)]] = uint8_t;
using WordVector [[gnu::vector_size(16)]] = uint64_t;

void StoreReversed(ByteVector bytes, char* to) {
  auto words = std::bit_cast<WordVector>(bytes);
  const auto swap = [&words](int bits, uint64_t low) {
    words = (words >> bits & low) | (words & low) << bits;
  };
  swap(1, 0x5555555555555555);
  swap(2, 0x3333333333333333);
  swap(4, 0x0f0f0f0f0f0f0f0f);
  std::memcpy(to, &words, sizeof words);
}

// Every second byte of `a` and then of `b`, from byte k on.
template <int k>
ByteVector Unzip(ByteVector a, ByteVector b) {
  return __builtin_shufflevector(a, b, k, k + 2, k + 4, k + 6, k + 8, k + 10,
                                 k + 12, k + 14, k + 16, k + 18, k + 20, k + 22,
                                 k + 24, k + 26, k + 28, k + 30);
}

// The bytes of `a` and `b` in turn, from byte k on.
template <int k>
ByteVector Zip(ByteVector a, ByteVector b) {
  return __builtin_shufflevector(a, b, k, k + 16, k + 1, k + 17, k + 2, k + 18,
                                 k + 3, k + 19, k + 4, k + 20, k + 5, k + 21,
                                 k + 6, k + 22, k + 7, k + 23);
}

}  // namespace

void EncodeFlat(std::span<const uint8_t> literals, char* to) {
  std::array<char*, kLiteralStreams> streams;
  for (size_t i = 0; i < kLiteralStreams; ++i) {
    streams[i] = to;
    to += FlatStreamBytes(literals.size(), i);
  }
  // Backwards, because the end of a stream overwrites the next one's beginning.
  std::array<ByteVector, kLiteralStreams> in;
  for (size_t n = (literals.size() + sizeof in - 1) / sizeof in; n-- > 0;) {
    std::memcpy(in.data(), literals.data() + n * sizeof in, sizeof in);
    const std::array even = {Unzip<0>(in[0], in[1]), Unzip<0>(in[2], in[3])};
    const std::array odd = {Unzip<1>(in[0], in[1]), Unzip<1>(in[2], in[3])};
    const size_t at = n * sizeof(ByteVector);
    StoreReversed(Unzip<0>(even[0], even[1]), streams[0] + at);
    StoreReversed(Unzip<0>(odd[0], odd[1]), streams[1] + at);
    StoreReversed(Unzip<1>(even[0], even[1]), streams[2] + at);
    StoreReversed(Unzip<1>(odd[0], odd[1]), streams[3] + at);
  }
}

void DecodeFlat(std::array<const char*, kLiteralStreams> streams, size_t count,
                char* to) {
  for (size_t done = 0; done < count; done += 2 * sizeof(ByteVector)) {
    const auto next = [&](size_t stream) {
      return std::bit_cast<ByteVector>(WordVector{
          DecodeFixed64(streams[stream] + done / kLiteralStreams), 0});
    };
    const ByteVector even = Zip<0>(next(0), next(2));
    const ByteVector odd = Zip<0>(next(1), next(3));
    StoreReversed(Zip<0>(even, odd), to + done);
    StoreReversed(Zip<8>(even, odd), to + done + sizeof(ByteVector));
  }
}

}  // namespace lissom
