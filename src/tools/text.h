// Keys and values as text: with escapes, or as hexadecimal digits. Both are
// exact: FromEscaped and FromHex give back the bytes.
#ifndef LISSOM_SRC_TOOLS_TEXT_H_
#define LISSOM_SRC_TOOLS_TEXT_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace lissom::tools {

// What people see of keys and values. UTF-8 text stays as it is, a backslash
// becomes \\, and these bytes become \xNN: what is not UTF-8, control
// characters, and characters that are invisible or turn the direction of
// writing. So the result is one line without tabs, and safe for a terminal.
std::string ToReadable(std::string_view bytes);
void AppendReadable(std::string_view bytes, std::string* to);
// Like ToReadable, but for at most `max_bytes`. It never cuts a character, and
// appends "…" if bytes were left out.
std::string ToReadable(std::string_view bytes, size_t max_bytes);

// Like ToReadable, but all bytes outside ASCII become \xNN.
std::string ToEscaped(std::string_view bytes);
void AppendEscaped(std::string_view bytes, std::string* to);

// Reads \\, \xNN, and \n, \t, \r; other bytes stand for themselves.
// kInvalidArgument: another character, or none, after a backslash.
absl::StatusOr<std::string> FromEscaped(std::string_view text);

// Returns "0x" and two capital digits for each byte, as ldb does. No bytes give
// just "0x". ToBareHex leaves out the "0x".
std::string ToHex(std::string_view bytes);
void AppendHex(std::string_view bytes, std::string* to);
std::string ToBareHex(std::string_view bytes);

// Reads digits of either case, with or without "0x".
// kInvalidArgument: an odd number of them, or something else among them.
absl::StatusOr<std::string> FromHex(std::string_view text);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_TEXT_H_
