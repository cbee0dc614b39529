#include "src/tools/text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/text/encodings.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

constexpr char kDigits[] = "0123456789ABCDEF";

absl::Status BadEscape(std::string_view text, size_t at) {
  // Show the escape as it was typed, with one backslash.
  const std::string shown = ToEscaped(text.substr(at + 1, 3));
  return absl::InvalidArgumentError(absl::StrCat(
      "'\\", shown,
      "' is not an escape: write \\\\ for a backslash, \\xNN for a byte"));
}

// True for characters that a reader does not see, or that change how the text
// around them is shown. Joiners (U+200C, U+200D) are part of words and emoji.
bool IsHidden(uint32_t code) {
  struct Range {
    uint32_t first;
    uint32_t last;
  };
  static constexpr Range kHidden[] = {
      {0x0, 0x1F},        // Control characters.
      {0x7F, 0x9F},       // More of them.
      {0xAD, 0xAD},       // Soft hyphen.
      {0x61C, 0x61C},     // Direction mark.
      {0x200B, 0x200B},   // Space without a width.
      {0x200E, 0x200F},   // Direction marks.
      {0x2028, 0x202E},   // Line ends; directions.
      {0x2060, 0x206F},   // Invisible operators; directions.
      {0xFEFF, 0xFEFF},   // Byte order mark.
      {0xFFF9, 0xFFFB},   // Annotations.
      {0xE0000, 0xE0FFF}  // Tags.
  };
  // The last two codes of each plane are no characters.
  if ((code & 0xFFFE) == 0xFFFE) return true;
  for (const Range& range : kHidden) {
    if (code <= range.last) return code >= range.first;
  }
  return false;
}

void AppendDigits(std::string_view bytes, std::string* to) {
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    *to += kDigits[byte >> 4];
    *to += kDigits[byte & 15];
  }
}

}  // namespace

void AppendReadable(std::string_view bytes, std::string* to) {
  while (true) {
    const std::string_view::iterator other = std::ranges::find_if(
        bytes, [](char c) { return static_cast<uint8_t>(c) >= 0x80; });
    const std::string_view ascii(bytes.begin(), other);
    AppendEscaped(ascii, to);
    bytes.remove_prefix(ascii.size());
    if (bytes.empty()) return;
    const std::string_view rest = bytes;
    const std::optional<uint32_t> code = TakeUtf8(&bytes);
    const std::string_view taken = rest.substr(0, rest.size() - bytes.size());
    if (code.has_value() && !IsHidden(*code)) {
      *to += taken;
    } else {
      AppendEscaped(taken, to);
    }
  }
}

std::string ToReadable(std::string_view bytes) {
  std::string text;
  AppendReadable(bytes, &text);
  return text;
}

std::string ToReadable(std::string_view bytes, size_t max_bytes) {
  if (bytes.size() <= max_bytes) return ToReadable(bytes);
  size_t end = 0;
  for (std::string_view rest = bytes;;) {
    TakeUtf8(&rest);
    if (bytes.size() - rest.size() > max_bytes) break;
    end = bytes.size() - rest.size();
  }
  return ToReadable(bytes.substr(0, end)) + "…";
}

void AppendEscaped(std::string_view bytes, std::string* to) {
  for (const char c : bytes) {
    if (c == '\\') {
      *to += "\\\\";
    } else if (c >= 0x20 && c < 0x7F) {
      *to += c;
    } else {
      const auto byte = static_cast<uint8_t>(c);
      *to += "\\x";
      *to += kDigits[byte >> 4];
      *to += kDigits[byte & 15];
    }
  }
}

std::string ToEscaped(std::string_view bytes) {
  std::string text;
  AppendEscaped(bytes, &text);
  return text;
}

absl::StatusOr<std::string> FromEscaped(std::string_view text) {
  std::string bytes;
  bytes.reserve(text.size());
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\') {
      bytes += text[at];
      continue;
    }
    const char kind = at + 1 < text.size() ? text[at + 1] : '\0';
    if (kind == 'x') {
      const std::optional<char> byte = HexByte(text.substr(at + 2));
      if (!byte.has_value()) return BadEscape(text, at);
      bytes += *byte;
      at += 3;
      continue;
    }
    if (kind == '\\') {
      bytes += '\\';
    } else if (kind == 'n') {
      bytes += '\n';
    } else if (kind == 't') {
      bytes += '\t';
    } else if (kind == 'r') {
      bytes += '\r';
    } else {
      return BadEscape(text, at);
    }
    ++at;
  }
  return bytes;
}

void AppendHex(std::string_view bytes, std::string* to) {
  *to += "0x";
  AppendDigits(bytes, to);
}

std::string ToHex(std::string_view bytes) {
  std::string text;
  AppendHex(bytes, &text);
  return text;
}

std::string ToBareHex(std::string_view bytes) {
  std::string text;
  AppendDigits(bytes, &text);
  return text;
}

absl::StatusOr<std::string> FromHex(std::string_view text) {
  const std::string_view digits =
      text.starts_with("0x") || text.starts_with("0X") ? text.substr(2) : text;
  std::optional<std::string> bytes = HexBytes(digits);
  if (bytes.has_value()) return *std::move(bytes);
  return absl::InvalidArgumentError(absl::StrCat(
      "'", Escape(text),
      "' is not hexadecimal: write two digits for each byte, with or "
      "without 0x before them"));
}

}  // namespace lissom::tools
