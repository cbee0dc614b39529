// Row splits a row of delimited text into fields, as spreadsheets write them
// (RFC 4180). A field that begins with a quote ends with one, and may contain
// any bytes; a quote inside it is doubled. Elsewhere a quote is ordinary text,
// and so is every quote in a `plain` row.
//
//   Row row(',', /*plain=*/false);
//   LISSOM_RETURN_IF_ERROR(row.AddLine("1,\"two"));    // row.open()
//   row.AddLineEnd("\n");
//   LISSOM_RETURN_IF_ERROR(row.AddLine("lines\",3"));  // 1 | two\nlines | 3
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_ROW_H_
#define LISSOM_SRC_TOOLS_FORMATS_ROW_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace lissom::tools {

class Row {
 public:
  struct Field {
    std::string text;
    bool quoted = false;
    // Whether there are blanks before and after its quotes.
    bool blank_before = false;
    bool blank_after = false;
  };
  // Which blanks around the fields are not data, as in "a, b" or "a ; b".
  struct Padding {
    bool before = false;
    bool after = false;
    bool any() const { return before || after; }
  };

  // A field needs about 40 bytes of memory even if it is empty.
  static constexpr size_t kMaxFields = 100'000;

  Row(char delimiter, bool plain) : delimiter_(delimiter), plain_(plain) {}

  void Clear();
  // Takes the next line of the row, without its end. kInvalidArgument: the line
  // breaks the rules above, or the row has more than kMaxFields. The caller
  // must then call Clear().
  absl::Status AddLine(std::string_view line);
  // The end of a line within quotes. Requires: open().
  void AddLineEnd(std::string_view line_end);

  // Makes AddLine skip blanks before an opening and after a closing quote.
  void AllowBlanksAroundQuotes(bool allow) { allows_blanks_ = allow; }
  // Returns the blanks next to any delimiter or, with `of_all`, next to all.
  Padding PaddingOf(bool of_all) const;
  // Says whether each delimiter has exactly one blank where `padding` has any.
  // Quoted and empty fields are not checked.
  bool HasSingleBlanks(Padding padding) const;
  // Removes such blanks from the fields that are not quoted.
  void Trim(Padding padding);

  // Is there a quote whose end must come in the next line?
  bool open() const { return open_; }
  size_t size() const { return size_; }
  size_t bytes() const { return bytes_; }  // Of the text that was added.
  // Returns field `i`, or an empty field if `i` is past the last one.
  const Field& operator[](size_t i) const;
  // Requires: i < size().
  Field& field(size_t i) { return fields_[i]; }
  std::vector<std::string_view> Texts() const;
  // Exchanges the text of field `i` with *text, if there is such a field.
  void SwapText(size_t i, std::string* text);
  // True if there is nothing but delimiters.
  bool empty() const;

 private:
  Field& NewField();
  // Returns where the blanks at `at` end, if blanks are allowed.
  size_t SkipBlanks(std::string_view line, size_t at) const;

  const char delimiter_;
  const bool plain_;
  bool allows_blanks_ = false;
  // The first size_ are those of the row; the others keep their memory.
  std::vector<Field> fields_;
  size_t size_ = 0;
  size_t bytes_ = 0;
  bool open_ = false;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_ROW_H_
