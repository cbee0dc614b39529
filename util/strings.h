// Functions for text that people read, and conversions between std::string_view
// and Abseil's string_view.
#ifndef LISSOM_UTIL_STRINGS_H_
#define LISSOM_UTIL_STRINGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace lissom {

// The packaged absl::string_view is a type of its own; StrCat and Status
// messages take only that one.
inline absl::string_view ToAbsl(std::string_view s) {
  return {s.data(), s.size()};
}
inline std::string_view ToStd(absl::string_view s) {
  return {s.data(), s.size()};
}

// Returns `bytes` with backslashes and everything that is not printable ASCII
// written as \xNN. If there are more than `max_bytes`, the rest is replaced by
// "...". For messages, because keys may contain any bytes.
std::string Escape(std::string_view bytes, size_t max_bytes = 64);

// Removes one UTF-8 character from the front of `bytes` and returns its code.
// If the bytes there are not valid UTF-8, removes one byte and returns nullopt.
// Requires: `bytes` is not empty.
std::optional<uint32_t> TakeUtf8(std::string_view* bytes);

// Returns the byte that the first two characters of `text` encode, or nullopt
// if they are not two hexadecimal digits. Letters may have either case.
std::optional<char> HexByte(std::string_view text);

// Returns `bytes` with control characters and everything that is not UTF-8
// written as \xNN. For paths in messages.
std::string PrintableText(std::string_view bytes);

// "0 B", "1023 B", "1.0 KiB", "64.0 MiB", up to EiB. At most 10 characters.
// With powers of ten: "999 B", "1.5 KB", "51.1 MB", "2.34 GB".
enum class ByteUnits : uint8_t { kPowersOfTwo, kPowersOfTen };
std::string BytesText(uint64_t bytes,
                      ByteUnits units = ByteUnits::kPowersOfTwo);

// Returns the bytes of a unit up to "PiB", in either case, or 0 if `text` is no
// unit. "" and "B" are 1, "K" and "KiB" are 1024, and "KB" is 1000.
uint64_t BytesOfUnit(std::string_view text);

// "0 ns", "950 ns", "1.2 us", "34.0 ms", "7.1 s", "7200 s". The text is also
// short for an infinite or negative time.
std::string DurationText(absl::Duration time);

// Returns how many bytes must be added, removed or changed to turn `a` into
// `b`.
size_t EditDistance(std::string_view a, std::string_view b);

}  // namespace lissom

#endif  // LISSOM_UTIL_STRINGS_H_
