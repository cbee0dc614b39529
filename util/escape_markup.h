// Escapes text for HTML and SVG.
#ifndef LISSOM_UTIL_ESCAPE_MARKUP_H_
#define LISSOM_UTIL_ESCAPE_MARKUP_H_

#include <string>
#include <string_view>

namespace lissom {

// Text as HTML and SVG show it, in elements and in quoted attributes.
inline std::string EscapeMarkup(std::string_view text) {
  std::string result;
  for (const char c : text) {
    switch (c) {
      case '&':
        result += "&amp;";
        break;
      case '<':
        result += "&lt;";
        break;
      case '>':
        result += "&gt;";
        break;
      case '"':
        result += "&quot;";
        break;
      case '\'':
        result += "&#39;";
        break;
      default:
        result += c;
    }
  }
  return result;
}

}  // namespace lissom

#endif  // LISSOM_UTIL_ESCAPE_MARKUP_H_
