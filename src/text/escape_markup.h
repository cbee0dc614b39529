// Escapes text for HTML and SVG.
#ifndef LISSOM_SRC_TEXT_ESCAPE_MARKUP_H_
#define LISSOM_SRC_TEXT_ESCAPE_MARKUP_H_

#include <string>
#include <string_view>

#include "absl/strings/str_replace.h"
#include "util/strings.h"

namespace lissom {

// Text as HTML and SVG show it, in elements and in quoted attributes.
inline std::string EscapeMarkup(std::string_view text) {
  return absl::StrReplaceAll(ToAbsl(text), {{"&", "&amp;"},
                                            {"<", "&lt;"},
                                            {">", "&gt;"},
                                            {"\"", "&quot;"},
                                            {"'", "&#39;"}});
}

}  // namespace lissom

#endif  // LISSOM_SRC_TEXT_ESCAPE_MARKUP_H_
