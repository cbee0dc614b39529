#include "util/strings.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace lissom {

namespace {

void AppendHex(std::string* to, char byte) {
  static constexpr char kHex[] = "0123456789abcdef";
  const auto c = static_cast<unsigned char>(byte);
  *to += {'\\', 'x', kHex[c >> 4], kHex[c & 15]};
}

}  // namespace

std::string Escape(std::string_view bytes, size_t max_bytes) {
  std::string out;
  for (size_t i = 0; i < bytes.size(); ++i) {
    if (i == max_bytes) return out + "...";
    const unsigned char c = static_cast<unsigned char>(bytes[i]);
    if (c >= 0x20 && c < 0x7f && c != '\\') {
      out += static_cast<char>(c);
    } else {
      AppendHex(&out, bytes[i]);
    }
  }
  return out;
}

std::optional<uint32_t> TakeUtf8(std::string_view* bytes) {
  const auto at = [text = *bytes](size_t i) -> uint32_t {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0;
  };
  const uint32_t lead = at(0);
  bytes->remove_prefix(1);
  if (lead < 0x80) return lead;
  if (lead < 0xc2 || lead > 0xf4) return std::nullopt;
  const size_t length = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
  uint32_t code = lead & (0x7f >> length);
  for (size_t i = 1; i < length; ++i) {
    if ((at(i) & 0xc0) != 0x80) return std::nullopt;
    code = code << 6 | (at(i) & 0x3f);
  }
  // Overlong forms, surrogates, and codes above U+10FFFF are not valid.
  static constexpr std::array<uint32_t, 3> kMin = {0x80, 0x800, 0x10000};
  if (code < kMin[length - 2] || (code >= 0xd800 && code < 0xe000) ||
      code > 0x10ffff) {
    return std::nullopt;
  }
  bytes->remove_prefix(length - 1);
  return code;
}

std::optional<char> HexByte(std::string_view text) {
  if (text.size() < 2) return std::nullopt;
  uint8_t byte = 0;
  const char* const end = text.data() + 2;
  if (std::from_chars(text.data(), end, byte, 16).ptr != end)
    return std::nullopt;
  return static_cast<char>(byte);
}

std::string PrintableText(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    std::string_view rest = bytes;
    const std::optional<uint32_t> code = TakeUtf8(&rest);
    const std::string_view taken = bytes.substr(0, bytes.size() - rest.size());
    // Control characters are those below U+0020, and U+007F to U+009F.
    if (code.has_value() && *code >= 0x20 && (*code < 0x7f || *code > 0x9f)) {
      out += taken;
    } else {
      for (const char c : taken) AppendHex(&out, c);
    }
    bytes = rest;
  }
  return out;
}

std::string BytesText(uint64_t bytes, ByteUnits units) {
  constexpr std::string_view kPrefixes = "KMGTPE";
  const bool is_binary = units == ByteUnits::kPowersOfTwo;
  const double base = is_binary ? 1024 : 1000;
  double amount = static_cast<double>(bytes);
  if (amount < base) return absl::StrCat(bytes, " B");
  amount /= base;
  size_t prefix = 0;
  // 1023.95 and more would be printed as 1024.0.
  while (amount >= base - 0.05 && prefix + 1 < kPrefixes.size()) {
    amount /= base;
    ++prefix;
  }
  const int decimals = !is_binary && prefix >= 2 ? 2 : 1;
  return absl::StrFormat("%.*f %c%s", decimals, amount, kPrefixes[prefix],
                         is_binary ? "iB" : "B");
}

uint64_t BytesOfUnit(std::string_view text) {
  const std::string unit = absl::AsciiStrToUpper(ToAbsl(text));
  if (unit.empty() || unit == "B") return 1;
  const size_t letter = std::string_view("KMGTP").find(unit[0]);
  const std::string_view rest = std::string_view(unit).substr(1);
  if (letter == std::string_view::npos ||
      !(rest.empty() || rest == "B" || rest == "IB")) {
    return 0;
  }
  uint64_t bytes = 1;
  for (size_t i = 0; i <= letter; ++i) bytes *= rest == "B" ? 1000u : 1024u;
  return bytes;
}

std::string DurationText(absl::Duration time) {
  const double nanos = absl::ToDoubleNanoseconds(time);
  if (nanos < 1000) return absl::StrFormat("%.0f ns", nanos);
  if (nanos < 999.95e3) return absl::StrFormat("%.1f us", nanos / 1e3);
  if (nanos < 999.95e6) return absl::StrFormat("%.1f ms", nanos / 1e6);
  if (nanos < 999.95e9) return absl::StrFormat("%.1f s", nanos / 1e9);
  return absl::StrFormat("%.0f s", nanos / 1e9);
}

size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  for (size_t j = 0; j < row.size(); ++j) row[j] = j;
  for (size_t i = 0; i < a.size(); ++i) {
    size_t diagonal = std::exchange(row[0], i + 1);
    for (size_t j = 0; j < b.size(); ++j) {
      const size_t change = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({change, row[j] + 1, diagonal + 1});
    }
  }
  return row.back();
}

}  // namespace lissom
