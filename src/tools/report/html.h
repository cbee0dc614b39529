// Pieces of HTML and SVG. Keys, names and messages of a database may be any
// bytes: all of them go through EscapeMarkup, KeyText or HexText.
#ifndef LISSOM_SRC_TOOLS_REPORT_HTML_H_
#define LISSOM_SRC_TOOLS_REPORT_HTML_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "src/tools/markup.h"

namespace lissom::tools {

// The first `max_bytes` of a key, as `lissom scan` shows them, or as it does
// with --hex; then as HTML.
std::string KeyText(std::string_view key, size_t max_bytes = 24);
std::string HexText(std::string_view key, size_t max_bytes = 24);

// Returns `length`, reduced if needed so that it does not cut a UTF-8
// character.
size_t WholeCharacters(std::string_view text, size_t length);

// How many bytes two keys have in common at their beginnings, in whole
// characters.
size_t CommonPrefix(std::string_view a, std::string_view b);

inline double Ratio(uint64_t part, uint64_t whole) {
  return whole == 0 ? 0
                    : static_cast<double>(part) / static_cast<double>(whole);
}

// A share of 1 in percent: "0 %", "0.4 %", "12 %".
std::string Percent(double share);

// "1.23", "12.3", "123": three digits.
std::string Decimal(double value);

// "40 s", "3.1 min", "5.0 h", "12 days".
std::string AgeText(absl::Duration age);

// An SVG number: two decimals at most.
std::string Number(double value);

// A picture that is stretched to the width of the page. In its own units it is
// kWidth wide.
inline constexpr double kWidth = 1000;
SvgElement StretchedSvg(std::string_view css, double height);

// A rectangle that shows `title`, which is markup, when it is pointed at.
struct Box {
  double x = 0;
  double y = 0;
  double width = 0;
  double height = 0;
};
std::string TitledRect(std::string_view css, const Box& box,
                       const std::string& title);

// 1234567 as "1,234,567".
std::string Commas(uint64_t number);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_REPORT_HTML_H_
