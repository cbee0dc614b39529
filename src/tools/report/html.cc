#include "src/tools/report/html.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/tools/terminal.h"
#include "src/tools/text.h"

namespace lissom::tools {

std::string KeyText(std::string_view key, size_t max_bytes) {
  return EscapeMarkup(ToReadable(key, max_bytes));
}

std::string HexText(std::string_view key, size_t max_bytes) {
  return ToHex(key.substr(0, max_bytes)) + (key.size() > max_bytes ? "…" : "");
}

size_t WholeCharacters(std::string_view text, size_t length) {
  constexpr size_t kMaxBytes = 4;  // Of a character.
  for (size_t n = 0; n < kMaxBytes && n <= length; ++n) {
    const size_t at = length - n;
    if (at >= text.size() || (static_cast<uint8_t>(text[at]) & 0xC0) != 0x80) {
      return at;
    }
  }
  return length;  // It is not UTF-8.
}

size_t CommonPrefix(std::string_view a, std::string_view b) {
  const size_t end = std::min(a.size(), b.size());
  size_t length = 0;
  while (length < end && a[length] == b[length]) ++length;
  return std::min(WholeCharacters(a, length), WholeCharacters(b, length));
}

std::string Percent(double share) {
  const double percent = share * 100;
  if (percent <= 0) return "0 %";
  if (percent < 0.1) return "&lt; 0.1 %";
  if (percent < 10) return absl::StrFormat("%.1f %%", percent);
  return absl::StrFormat("%.0f %%", percent);
}

std::string Decimal(double value) {
  return absl::StrFormat("%.*f", value < 10 ? 2 : value < 100 ? 1 : 0, value);
}

std::string AgeText(absl::Duration age) {
  const double seconds = std::max(0.0, absl::ToDoubleSeconds(age));
  const auto text = [](double value, const char* unit) {
    return absl::StrFormat("%.*f %s", value < 9.95 ? 1 : 0, value, unit);
  };
  if (seconds < 100) return absl::StrFormat("%.0f s", seconds);
  if (seconds < 100 * 60) return text(seconds / 60, "min");
  if (seconds < 48 * 3600) return text(seconds / 3600, "h");
  return text(seconds / 86400, "days");
}

std::string Number(double value) {
  return std::isfinite(value) ? SvgNumber(value, 2) : "0";
}

SvgElement StretchedSvg(std::string_view css, double height) {
  return SvgElement("svg")
      .Set("class", css)
      .Set("viewBox", absl::StrCat("0 0 ", Number(kWidth), " ", Number(height)))
      .Set("height", Number(height))
      .Set("preserveAspectRatio", "none");
}

std::string TitledRect(std::string_view css, const Box& box,
                       const std::string& title) {
  return SvgElement("rect")
      .Set("class", css)
      .Set("x", Number(box.x))
      .Set("y", Number(box.y))
      .Set("width", Number(box.width))
      .Set("height", Number(box.height))
      .Around("<title>" + title + "</title>");
}

std::string Commas(uint64_t number) { return WithCommas(number); }

}  // namespace lissom::tools
