#include "db/options/saved_text.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"
#include "util/strings.h"

namespace lissom {

std::string_view TakeLine(std::string_view& text) {
  const std::string_view line =
      text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
  text.remove_prefix(line.size());
  return line;
}

std::string_view WithoutComment(std::string_view line) {
  bool in_quotes = false;
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '"') in_quotes = !in_quotes;
    if (line[i] == '#' && !in_quotes) return line.substr(0, i);
  }
  return line;
}

std::string FromOldText(std::string_view old) {
  std::string text;
  bool means_frames = true;
  while (!old.empty()) {
    const std::string_view line = TakeLine(old);
    if (line.starts_with('[')) means_frames = true;
    if (line.starts_with(kAutoMark)) means_frames = false;
    if (line.starts_with("compression = ") &&
        std::exchange(means_frames, false)) {
      text += absl::StrReplaceAll(ToAbsl(line), {{"auto", "frames"}});
    } else {
      text += line;
    }
  }
  return text;
}

}  // namespace lissom
