#include "db/options/saved_text.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"
#include "util/strings.h"

namespace lissom {
namespace {

constexpr std::string_view kPackedMark = "; auto = with packed values";
constexpr std::string_view kCompressionStart = "compression = ";

}  // namespace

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

std::string ToSavedText(std::string_view text) {
  std::string saved;
  while (!text.empty()) {
    const std::string_view line = TakeLine(text);
    if (!line.starts_with(kCompressionStart)) {
      saved += line;
    } else if (line.find("auto") != line.npos) {
      saved.append(kPackedMark).append("\n").append(line);
    } else {
      saved += absl::StrReplaceAll(ToAbsl(line), {{"frames", "auto"}});
    }
  }
  return saved;
}

std::string FromSavedText(std::string_view saved) {
  std::string text;
  bool means_frames = true;
  while (!saved.empty()) {
    const std::string_view line = TakeLine(saved);
    if (line.starts_with('[')) means_frames = true;
    if (line.starts_with(kPackedMark)) means_frames = false;
    if (line.starts_with(kCompressionStart) &&
        std::exchange(means_frames, false)) {
      text += absl::StrReplaceAll(ToAbsl(line), {{"auto", "frames"}});
    } else {
      text += line;
    }
  }
  return text;
}

}  // namespace lissom
