#include "src/tools/formats/joined_rows.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace lissom::tools {

void JoinedRows::AddLine(std::string_view line) {
  if (line.empty()) return;
  const auto delimiters =
      static_cast<size_t>(std::count(line.begin(), line.end(), delimiter_));
  ++lines_.count;
  lines_.like_rows += delimiters + 1 == fields_ ? 1 : 0;
  lines_.delimiters += delimiters;
}

void JoinedRows::EndRow(uint64_t number, const Row& row) {
  // Prose has commas. But a tab in a text of several lines is so rare that one
  // line like a row is enough, and the others may lack some fields.
  const bool is_suspect =
      lines_.like_rows == lines_.count ||
      (!IsUsuallyQuoted(delimiter_) && lines_.like_rows > 0 &&
       lines_.delimiters >= row.size());
  if (!is_suspect) return;
  doubt_.Add(number, row[0].text);
  taken_in_ += lines_.count - 1;
}

void JoinedRows::Report(std::string_view file,
                        std::vector<std::string>* messages) const {
  doubt_.Report(file,
                absl::StrCat("begins a row in which a quoted field includes "
                             "the next lines, although they look like rows; ",
                             taken_in_, taken_in_ == 1 ? " line" : " lines",
                             " of the file became part of a field, and --plain "
                             "takes quotes as text"),
                messages);
}

}  // namespace lissom::tools
