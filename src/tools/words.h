// The words of a line of the shell.
#ifndef LISSOM_SRC_TOOLS_WORDS_H_
#define LISSOM_SRC_TOOLS_WORDS_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace lissom::tools {

// Splits the line at blanks. Within "double quotes" blanks are part of the
// word, and "" is an empty word. The escapes of text.h, \" and "\ " work inside
// and outside of quotes. kInvalidArgument: an unclosed quote, or a bad escape.
absl::StatusOr<std::vector<std::string>> SplitWords(std::string_view line);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_WORDS_H_
