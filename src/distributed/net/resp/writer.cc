#include "src/distributed/net/resp/writer.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <system_error>

namespace lissom::resp {
namespace {

constexpr std::string_view kLineEnd = "\r\n";

}  // namespace

void Writer::String(std::string_view bytes) {
  Number('$', static_cast<int64_t>(bytes.size()));
  out_.append(bytes);
  out_.append(kLineEnd);
}

void Writer::Double(double number) {
  char digits[32];
  const std::to_chars_result result =
      std::to_chars(std::begin(digits), std::end(digits), number,
                    std::chars_format::general, 17);
  const std::string_view text(digits, static_cast<size_t>(result.ptr - digits));
  is_resp3() ? Line(',', text) : String(text);
}

void Writer::Text(std::string_view text) {
  if (!is_resp3()) return String(text);
  constexpr std::string_view kFormat = "txt:";
  Number('=', static_cast<int64_t>(kFormat.size() + text.size()));
  out_.append(kFormat).append(text).append(kLineEnd);
}

void Writer::Line(char type, std::string_view text) {
  out_.push_back(type);
  const size_t start = out_.size();
  out_.append(text);
  std::replace_if(
      out_.begin() + static_cast<std::ptrdiff_t>(start), out_.end(),
      [](char c) { return c == '\r' || c == '\n'; }, ' ');
  out_.append(kLineEnd);
}

void Writer::Number(char type, int64_t number) {
  char line[24];  // The type, the longest int64_t, and the line end.
  line[0] = type;
  char* end = std::to_chars(line + 1, line + 21, number).ptr;
  end = std::copy(kLineEnd.begin(), kLineEnd.end(), end);
  out_.append(line, static_cast<size_t>(end - line));
}

size_t FirstReplySize(std::string_view replies) {
  size_t at = 0;
  for (size_t open = 1; open > 0; --open) {
    const size_t line_end = replies.find('\n', at);
    if (line_end == std::string_view::npos) return 0;
    const char type = replies[at];
    size_t count = 0;  // Stays 0 for the -1 of a null.
    const bool has_count =
        std::from_chars(replies.data() + at + 1,
                        replies.data() + replies.size(), count)
            .ec == std::errc();
    at = line_end + 1;
    if (!has_count) continue;
    if (type == '$' || type == '=') {
      if (count > replies.size() ||
          at + count + kLineEnd.size() > replies.size())
        return 0;
      at += count + kLineEnd.size();
    } else if (type == '*' || type == '~' || type == '%') {
      if (count > replies.size()) return 0;
      open += type == '%' ? 2 * count : count;
    }
  }
  return at;
}

}  // namespace lissom::resp
