// Searches sorted numbers and compares short strings. Every read does this
// several times. Therefore these functions are inline, and have no branches
// that the processor would often predict wrongly.
#ifndef LISSOM_UTIL_SEARCH_H_
#define LISSOM_UTIL_SEARCH_H_

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "util/coding.h"

namespace lissom {

// Returns how many of the `count` sorted numbers are less than `wanted`. If
// they are not sorted, the result is still at most `count`.
inline size_t CountLess(const uint64_t* numbers, size_t count,
                        uint64_t wanted) {
  constexpr size_t kFew = 8;  // So few are compared one after the other.
  size_t begin = 0;
  while (count >= 2 * kFew) {
    // Of a multiple of kFew numbers, kFew are left in the end.
    const size_t half = count / 2 / kFew * kFew;
    // GCC would turn a conditional expression into a branch.
    begin += -size_t{numbers[begin + half - 1] < wanted} & half;
    count -= half;
  }
  numbers += begin;
  size_t less = begin;
  if (count == kFew) {
    // The usual case. With a constant number the compiler needs no loop.
    for (size_t i = 0; i < kFew; ++i) less += numbers[i] < wanted;
    return less;
  }
  for (size_t i = 0; i < count; ++i) less += numbers[i] < wanted;
  return less;
}

// Are the `size` bytes at `a` the same as those at `b`?
inline bool SameBytes(const char* a, const char* b, size_t size) {
  if (size > 16) return std::memcmp(a, b, size) == 0;
  // Compares the first and the last bytes, which may overlap.
  if (size >= 8) {
    return ((DecodeFixed64(a) ^ DecodeFixed64(b)) |
            (DecodeFixed64(a + size - 8) ^ DecodeFixed64(b + size - 8))) == 0;
  }
  if (size >= 4) {
    return ((DecodeFixed32(a) ^ DecodeFixed32(b)) |
            (DecodeFixed32(a + size - 4) ^ DecodeFixed32(b + size - 4))) == 0;
  }
  // Three bytes, of which some may be the same.
  return size == 0 || (a[0] == b[0] && a[size / 2] == b[size / 2] &&
                       a[size - 1] == b[size - 1]);
}

inline bool SameBytes(std::string_view a, std::string_view b) {
  return a.size() == b.size() && SameBytes(a.data(), b.data(), a.size());
}

inline bool HasPrefix(std::string_view text, std::string_view prefix) {
  return text.size() >= prefix.size() &&
         SameBytes(text.data(), prefix.data(), prefix.size());
}

// Returns how many bytes two keys share at their beginning.
inline uint32_t SharedPrefix(std::string_view a, std::string_view b) {
  const size_t size = std::min(a.size(), b.size());
  size_t i = 0;
  for (; i + 8 <= size; i += 8) {
    const uint64_t difference =
        DecodeFixed64(a.data() + i) ^ DecodeFixed64(b.data() + i);
    if (difference != 0)
      return static_cast<uint32_t>(i + std::countr_zero(difference) / 8);
  }
  if (size >= 8) {  // The last eight bytes overlap those before.
    const uint64_t difference =
        DecodeFixed64(a.data() + size - 8) ^ DecodeFixed64(b.data() + size - 8);
    return static_cast<uint32_t>(size - 8 + std::countr_zero(difference) / 8);
  }
  while (i < size && a[i] == b[i]) ++i;
  return static_cast<uint32_t>(i);
}

// Copies the first and the last kBytes, which may overlap.
template <size_t kBytes>
void CopyEnds(std::string_view from, char* to) {
  const size_t last = from.size() - kBytes;
  std::memcpy(to, from.data(), kBytes);
  std::memcpy(to + last, from.data() + last, kBytes);
}

// As memcpy, but without a call for 8 to 64 bytes. Returns the end of the copy.
[[gnu::always_inline]] inline char* CopyShort(std::string_view from, char* to) {
  const size_t size = from.size();
  if (size < 8 || size > 64) {
    if (size != 0) std::memcpy(to, from.data(), size);
  } else if (size <= 16) {
    CopyEnds<8>(from, to);
  } else if (size <= 32) {
    CopyEnds<16>(from, to);
  } else {
    CopyEnds<32>(from, to);
  }
  return to + size;
}

// As to.assign(from), but faster if the sizes are equal, as those of
// neighbouring keys often are. Requires: they do not overlap.
inline void CopyBytes(std::string_view from, std::string& to) {
  if (from.size() == to.size()) {
    CopyShort(from, to.data());
  } else {
    to.assign(from);
  }
}

}  // namespace lissom

#endif  // LISSOM_UTIL_SEARCH_H_
