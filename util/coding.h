// Encodes numbers and strings as bytes: little-endian integers of fixed width,
// base-128 varints, and strings with their length before them. The Append
// functions add to the end of a string. Decoder reads the values back: its
// input may be untrusted, and it never reads past the end.
#ifndef LISSOM_UTIL_CODING_H_
#define LISSOM_UTIL_CODING_H_

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace lissom {

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__,
              "fixed-width integers are stored as they lie in memory");

inline constexpr size_t kMaxVarint64Bytes = 10;

inline void EncodeFixed32(char* to, uint32_t v) {
  std::memcpy(to, &v, sizeof v);
}
inline void EncodeFixed64(char* to, uint64_t v) {
  std::memcpy(to, &v, sizeof v);
}
inline uint16_t DecodeFixed16(const char* from) {
  uint16_t v;
  std::memcpy(&v, from, sizeof v);
  return v;
}
inline uint32_t DecodeFixed32(const char* from) {
  uint32_t v;
  std::memcpy(&v, from, sizeof v);
  return v;
}
inline uint64_t DecodeFixed64(const char* from) {
  uint64_t v;
  std::memcpy(&v, from, sizeof v);
  return v;
}

// Returns the first eight bytes as a big-endian integer; missing bytes count as
// zeros. So the integers of two strings are in the order of the strings, or
// equal: "a" and "a\0" have the same.
inline uint64_t BigEndianHead(std::string_view bytes) {
  const char* const from = bytes.data();
  const size_t size = bytes.size();
  uint64_t head = 0;
  if (size >= sizeof head) {
    std::memcpy(&head, from, sizeof head);
  } else if (size >= 4) {
    // Two loads that may overlap. A memcpy of `size` bytes would be a call.
    head = DecodeFixed32(from) | uint64_t{DecodeFixed32(from + size - 4)}
                                     << 8 * (size - 4);
  } else if (size > 0) {
    // Three bytes, of which some may be the same.
    const auto byte_at = [from](size_t i) {
      return uint64_t{static_cast<unsigned char>(from[i])} << 8 * i;
    };
    head = byte_at(0) | byte_at(size / 2) | byte_at(size - 1);
  }
  return std::byteswap(head);
}

// Writes `v` at `to`, where kMaxVarint64Bytes of room are needed. Returns the
// end.
inline char* EncodeVarint64(char* to, uint64_t v) {
  while (v >= 0x80) {
    *to++ = static_cast<char>(v | 0x80);
    v >>= 7;
  }
  *to++ = static_cast<char>(v);
  return to;
}

// The number of bytes that EncodeVarint64 writes.
inline size_t VarintLength(uint64_t v) {
  size_t n = 1;
  while (v >= 0x80) {
    v >>= 7;
    ++n;
  }
  return n;
}

inline void AppendFixed16(std::string* to, uint16_t v) {
  to->append(reinterpret_cast<const char*>(&v), sizeof v);
}
inline void AppendFixed32(std::string* to, uint32_t v) {
  to->append(reinterpret_cast<const char*>(&v), sizeof v);
}
inline void AppendFixed64(std::string* to, uint64_t v) {
  to->append(reinterpret_cast<const char*>(&v), sizeof v);
}
inline void AppendVarint64(std::string* to, uint64_t v) {
  if (v < 0x80) {  // Most lengths are this short.
    to->push_back(static_cast<char>(v));
    return;
  }
  char buffer[kMaxVarint64Bytes];
  to->append(buffer, static_cast<size_t>(EncodeVarint64(buffer, v) - buffer));
}
// Appends the length as a varint, then the bytes.
inline void AppendLengthPrefixed(std::string* to, std::string_view v) {
  AppendVarint64(to, v.size());
  to->append(v);
}

// Reads values from the front of rest(). If the bytes there are not such a
// value, a Read function returns false and does not change its argument. Do not
// use the decoder after that. Views point into the input.
class Decoder {
 public:
  explicit Decoder(std::string_view input) : rest_(input) {}

  bool empty() const { return rest_.empty(); }
  std::string_view rest() const { return rest_; }

  bool ReadByte(uint8_t* v) {
    if (rest_.empty()) return false;
    *v = static_cast<uint8_t>(rest_[0]);
    rest_.remove_prefix(1);
    return true;
  }
  bool ReadFixed16(uint16_t* v) { return ReadRaw(v); }
  bool ReadFixed32(uint32_t* v) { return ReadRaw(v); }
  bool ReadFixed64(uint64_t* v) { return ReadRaw(v); }

  // False also if the varint has more than ten bytes or 64 bits.
  bool ReadVarint64(uint64_t* v);
  bool ReadVarint32(uint32_t* v);  // False also if it exceeds 32 bits.
  bool ReadBytes(size_t n, std::string_view* v) {
    if (rest_.size() < n) return false;
    *v = rest_.substr(0, n);
    rest_.remove_prefix(n);
    return true;
  }
  bool ReadLengthPrefixed(std::string_view* v);

 private:
  template <typename T>
  bool ReadRaw(T* v) {
    if (rest_.size() < sizeof(T)) return false;
    std::memcpy(v, rest_.data(), sizeof(T));
    rest_.remove_prefix(sizeof(T));
    return true;
  }

  std::string_view rest_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_CODING_H_
