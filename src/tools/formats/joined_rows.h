// JoinedRows notices a file that is read with quotes, but was written without.
// In such a file a text may begin with a quote. It then takes in the following
// rows, up to a text that ends with one, and the result may be a valid row.
// The sign of this is that its lines have as many delimiters as a row has.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_JOINED_ROWS_H_
#define LISSOM_SRC_TOOLS_FORMATS_JOINED_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "src/tools/formats/line_reader.h"
#include "src/tools/formats/row.h"

namespace lissom::tools {

// Files with commas or semicolons nearly always have their texts in quotes
// where that is needed. Those with tabs or other delimiters often do not.
constexpr bool IsUsuallyQuoted(char delimiter) {
  return delimiter == ',' || delimiter == ';';
}

class JoinedRows {
 public:
  // The rows of the file have so many `fields`.
  JoinedRows(char delimiter, size_t fields)
      : delimiter_(delimiter), fields_(fields) {}

  // For a row of several lines, call BeginRow, AddLine for each line, and
  // EndRow unless the row is broken. `number` is that of its first line.
  void BeginRow() { lines_ = {}; }
  void AddLine(std::string_view line);
  void EndRow(uint64_t number, const Row& row);

  void Report(std::string_view file, std::vector<std::string>* messages) const;

 private:
  struct Lines {  // Of one row, without the empty ones.
    uint64_t count = 0;
    uint64_t like_rows = 0;
    uint64_t delimiters = 0;
  };

  const char delimiter_;
  const size_t fields_;
  Lines lines_;
  Doubt doubt_;
  uint64_t taken_in_ = 0;  // The lines of all such rows, but for their first.
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_JOINED_ROWS_H_
