// How the pages of `lissom report` and of the comparison with other engines
// write text and SVG.
//
//   svg += SvgElement("rect").Set("class", "bar").Set("x", "1.5").Empty();
#ifndef LISSOM_SRC_TOOLS_MARKUP_H_
#define LISSOM_SRC_TOOLS_MARKUP_H_

#include <string>
#include <string_view>

#include "src/text/escape_markup.h"

namespace lissom::tools {

using lissom::EscapeMarkup;

// A coordinate, rounded to `max_decimals` and without zeros at its end: "1.5",
// "12". Requires: `max_decimals` is at least 1.
std::string SvgNumber(double value, int max_decimals);

// One element, with its attributes in the order in which they are set. Each of
// its forms ends with a newline. Thread-compatible.
class SvgElement {
 public:
  explicit SvgElement(std::string_view name);

  // Escapes `value`.
  SvgElement& Set(std::string_view attribute, std::string_view value);

  std::string Empty() const;  // <rect x="1"/>
  // <text x="1">markup</text>. `markup` is not escaped.
  std::string Around(std::string_view markup) const;
  std::string StartTag() const;  // <svg height="1">

 private:
  std::string name_;
  std::string attributes_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_MARKUP_H_
