// Checks UTF-8 and decodes hexadecimal digits, for the input of programs.
#ifndef LISSOM_SRC_TEXT_ENCODINGS_H_
#define LISSOM_SRC_TEXT_ENCODINGS_H_

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "util/strings.h"

namespace lissom {

// True if `bytes` are UTF-8 as RFC 3629 has it: no overlong forms, no
// surrogates, nothing above U+10FFFF.
inline bool IsUtf8(std::string_view bytes) {
  while (!bytes.empty()) {
    if (!TakeUtf8(&bytes).has_value()) return false;
  }
  return true;
}

// Returns the bytes that `digits` encode, or nullopt if they are not two
// hexadecimal digits for each byte. Letters may have either case.
inline std::optional<std::string> HexBytes(std::string_view digits) {
  if (digits.size() % 2 != 0 ||
      !std::ranges::all_of(digits, absl::ascii_isxdigit)) {
    return std::nullopt;
  }
  return absl::HexStringToBytes(ToAbsl(digits));
}

}  // namespace lissom

#endif  // LISSOM_SRC_TEXT_ENCODINGS_H_
