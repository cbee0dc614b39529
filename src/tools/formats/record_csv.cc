// Records in rows and columns: csv, and tsv with quotes or many columns. A
// spreadsheet's file says neither whether it has a header nor how its fields
// are delimited. The reader takes the delimiter from the first row if only one
// fits, and rejects the file if an option has to decide.
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/text/encodings.h"
#include "src/tools/formats/record_formats.h"
#include "src/tools/formats/row.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

constexpr std::string_view kDelimiters = ",;\t";

std::string NameOf(char delimiter) {
  return delimiter == '\t' ? "TAB"
                           : absl::StrCat("'", std::string(1, delimiter), "'");
}

// Glance looks at a row whose delimiter is not known yet.
class Glance {
 public:
  // `delimiter`: the user's, if there is one. `plain`: quotes are text.
  Glance(std::optional<char> delimiter, bool plain)
      : delimiter_(delimiter), plain_(plain) {}

  void Add(std::string_view text);

  // Returns the delimiters that were seen outside of quotes.
  const std::string& delimiters() const { return delimiters_; }
  bool open() const { return open_; }  // It ends within quotes.

 private:
  const std::optional<char> delimiter_;
  const bool plain_;
  std::string delimiters_;
  bool open_ = false;
  bool begins_ = true;  // A field begins here. Only then does a quote open it.
};

void Glance::Add(std::string_view text) {
  for (const char c : text) {
    if (c == '"' && !plain_ && (begins_ || open_)) {
      open_ = !open_;
      begins_ = !open_;  // A second quote would open it again.
      continue;
    }
    const bool known = kDelimiters.find(c) != std::string_view::npos;
    begins_ = !open_ && (known || c == delimiter_);
    if (begins_ && delimiters_.find(c) == std::string::npos) delimiters_ += c;
  }
}

// Which columns make a record.
struct Columns {
  std::vector<std::string> names;  // Empty if the columns have no names.
  size_t named = 0;  // The number of columns up to the last one with a name.
  std::vector<size_t> key = {0};
  // None: the value is an object of all columns but those of the key.
  std::optional<size_t> value;

  bool InKey(size_t column) const {
    return std::ranges::find(key, column) != key.end();
  }
  size_t Others() const {
    size_t count = 0;
    for (size_t i = 0; i < names.size(); ++i) count += InKey(i) ? 0 : 1;
    return count;
  }
};

bool IsPadded(const Row::Field& field) {
  return !field.quoted && field.text.starts_with(' ');
}

class RowReader final : public RecordReader {
 public:
  RowReader(RecordFormat format, LineReader& lines)
      : format_(std::move(format)),
        lines_(lines),
        // Each byte may be a quote, and those are doubled.
        max_row_bytes_((format_.max_key_bytes + format_.max_value_bytes) * 2 +
                       256) {
    if (!is_tsv()) return;
    delimiter_ = '\t';
    row_.emplace('\t', is_plain());
    columns_ = {.names = {"1", "2"}, .named = 2, .key = {0}, .value = 1};
  }

  absl::StatusOr<bool> Next(Record* record) override {
    if (!row_.has_value()) {
      absl::StatusOr<bool> any = Begin();
      // Without its columns nothing of the file can be read.
      if (absl::IsInvalidArgument(any.status())) {
        return absl::FailedPreconditionError(any.status().message());
      }
      if (!any.ok() || !*any) return any;
    }
    while (true) {
      if (!std::exchange(has_row_, false)) {
        LISSOM_ASSIGN_OR_RETURN(const bool more, ReadRow());
        if (!more) return false;
      }
      if (IsEmptyRow()) {
        if (row().size() > 1) CountEmptyRow();
        continue;
      }
      absl::Status made = CheckHasOneMeaning();
      const char* const advice = made.ok() ? PlainAdvice() : "";
      if (made.ok()) made = MakeRecord(record);
      if (!made.ok() && lines_.number() > first_line_) {
        return Bad(absl::StrCat("a quoted field spans ", lines_of_error(),
                                " lines; ", made.message(), advice));
      }
      if (!made.ok()) return Bad(made.message());
      return true;
    }
  }

  uint64_t lines_of_error() const override {
    return lines_.number() - first_line_ + 1;
  }
  std::string Note() const override { return note_; }

 private:
  bool is_tsv() const { return format_.name == "tsv"; }
  bool is_plain() const { return format_.tsv_text == TsvText::kPlain; }
  bool has_header() const { return format_.header_line != 0; }
  const Row& row() const { return *row_; }

  // A line that has only blanks counts as empty.
  bool IsEmptyRow() const {
    return row().empty() ||
           (row().size() == 1 && !row()[0].quoted &&
            row()[0].text.find_first_not_of(' ') == std::string::npos);
  }

  absl::Status Bad(absl::string_view message) const {
    return BadRecord(lines_, first_line_, ToStd(message));
  }

  // For the end of a message about a quote. Files with commas or semicolons
  // nearly always quote their fields where that is needed; others often do not.
  const char* PlainAdvice() const {
    const char delimiter = delimiter_.value_or(',');
    return delimiter == ',' || delimiter == ';'
               ? ""
               : "; --plain takes quotes as text";
  }

  absl::StatusOr<bool> Begin();
  absl::StatusOr<bool> ReadFirstRow(std::string* text, Glance* glance);
  absl::StatusOr<char> DelimiterOf(std::string_view first_row,
                                   const std::string& found) const;
  absl::Status ChooseColumns();
  absl::Status ChooseKey();
  absl::Status ConfirmHeader(std::string_view text);
  absl::StatusOr<size_t> ColumnOf(const char* option, const std::string& name);
  absl::Status CheckNames() const;

  absl::StatusOr<bool> ReadRow();
  bool MayHaveJoinedRows() const;
  absl::Status CheckHasOneMeaning() const;
  absl::Status CheckFieldCount() const;
  absl::Status MakeRecord(Record* record);
  absl::Status MakeKey(std::string* key) const;
  absl::Status AppendObject(std::string* json) const;

  const RecordFormat format_;
  LineReader& lines_;
  const size_t max_row_bytes_;
  // These are known from the start in tsv, from the first row in csv.
  std::optional<char> delimiter_;
  std::optional<Row> row_;   // Made when its delimiter is known.
  bool has_row_ = false;     // The next row was read already.
  uint64_t first_line_ = 0;  // Of the row.
  Columns columns_;
  bool found_name_ = false;  // The first row has a name that was expected.
  bool is_padded_ = false;   // The header has a blank after a delimiter.
  std::string note_;
};

// Finds the first row, what delimits it, and the columns. False: there is none.
absl::StatusOr<bool> RowReader::Begin() {
  std::string text;
  Glance glance(format_.delimiter, is_plain());
  LISSOM_ASSIGN_OR_RETURN(const bool any, ReadFirstRow(&text, &glance));
  if (!any) return false;
  // Not even the header of a dump has a zero byte.
  if (has_header() && text.find('\0') != std::string::npos) {
    return Bad(absl::StrCat(Quoted(text), kNotText));
  }
  if (const absl::Status is_text = lines_.CheckText(text); !is_text.ok()) {
    return Bad(is_text.message());
  }
  LISSOM_ASSIGN_OR_RETURN(delimiter_, DelimiterOf(text, glance.delimiters()));
  Row row(*delimiter_, is_plain());
  const absl::Status added = row.AddLine(text);
  if (!added.ok()) return Bad(absl::StrCat(added.message(), PlainAdvice()));
  if (row.open()) {
    return Bad(
        absl::StrCat("the row has an unterminated quote", PlainAdvice()));
  }
  row_.emplace(std::move(row));
  has_row_ = !has_header();
  absl::Status status = ChooseColumns();
  if (status.ok() && has_header()) status = ConfirmHeader(text);
  if (!status.ok()) return Bad(status.message());
  return true;
}

// Unless an option or its names confirm that the first row is a header, it may
// be a record.
absl::Status RowReader::ConfirmHeader(std::string_view text) {
  if (MayHaveJoinedRows()) return CheckHasOneMeaning();
  if (format_.header_line.has_value() || found_name_) return absl::OkStatus();
  if (!format_.inferred) {  // A dump has a header.
    note_ = absl::StrCat(lines_.name(), ":", first_line_, ": ", Quoted(text),
                         " was read as the header; '--header-line 0' reads a "
                         "file without one");
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      Quoted(text), " may be a header or a record: give '--header-line ",
      first_line_,
      "' or --key-column NAME for a header, or '--header-line 0' for a "
      "record"));
}

// Reads all lines of the first row that is not empty. The delimiter is not
// known yet, but with any delimiter an open quote continues in the next line.
absl::StatusOr<bool> RowReader::ReadFirstRow(std::string* text,
                                             Glance* glance) {
  const uint64_t wanted = format_.header_line.value_or(0);
  while (true) {
    const bool open = glance->open();
    const std::string_view end = lines_.line_end();
    LISSOM_ASSIGN_OR_RETURN(const LineReader::Found found,
                            lines_.Next({.bytes = max_row_bytes_}));
    if (found == LineReader::Found::kEnd) {
      if (open || lines_.number() >= wanted) return open;
      first_line_ = lines_.number();
      return Bad(absl::StrCat("the file ends here, before the header in line ",
                              wanted));
    }
    if (!open) first_line_ = lines_.number();
    if (found == LineReader::Found::kTooLong ||
        text->size() + lines_.line().size() > max_row_bytes_) {
      return Bad("the first row is too long, or has an unterminated quote");
    }
    if (!open) lines_.BeginRecord();
    const std::string_view line = lines_.line();
    if (!open) {
      if (lines_.number() < wanted) continue;
      // Excel reads and writes this line, but does not show it.
      if (line.size() == 5 && line.starts_with("sep=")) {
        delimiter_ = line.back();
        continue;
      }
      if (line.find_first_not_of(kDelimiters) == std::string_view::npos) {
        if (!has_header() && !line.empty()) CountEmptyRow();
        if (wanted == 0) continue;
        return Bad("the line of the header is empty");
      }
    } else {
      *text += end;
    }
    *text += line;
    glance->Add(line);
    if (!glance->open()) return true;
  }
}

absl::StatusOr<char> RowReader::DelimiterOf(std::string_view first_row,
                                            const std::string& found) const {
  if (format_.delimiter.has_value()) return *format_.delimiter;
  if (delimiter_.has_value()) return *delimiter_;
  if (found.size() == 1) return found.front();
  if (found.empty()) {
    // The row may be a title. It is the only column if the user has named it.
    const std::string& key = format_.key_column;
    const absl::string_view name =
        absl::StripAsciiWhitespace(ToAbsl(first_row));
    if (!key.empty() && (key == "1" || absl::EqualsIgnoreCase(name, key) ||
                         name == absl::StrCat("\"", key, "\""))) {
      return ',';
    }
    return Bad(absl::StrCat(
        "there is no comma, semicolon or TAB in ", Quoted(first_row),
        ": if it is a title, '--header-line N' says where the header is; "
        "--delimiter names another delimiter; --key-column NAME reads a file "
        "with one column, or --format lines if it has no header"));
  }
  return Bad(absl::StrCat("there is both ", NameOf(found[0]), " and ",
                          NameOf(found[1]), " in ", Quoted(first_row),
                          ": --delimiter says which one is the delimiter"));
}

absl::Status RowReader::ChooseColumns() {
  for (size_t i = 0; i < row().size(); ++i) {
    const std::string_view name =
        ToStd(absl::StripAsciiWhitespace(ToAbsl(row()[i].text)));
    if (has_header() && i > 0 && IsPadded(row()[i])) is_padded_ = true;
    columns_.names.push_back(has_header() ? std::string(name)
                                          : absl::StrCat(i + 1));
  }
  // Sheets often end with columns that have no name. They may contain anything
  // if --value-column names the column that is wanted.
  size_t named = columns_.names.size();
  while (has_header() && named > 1 && columns_.names[named - 1].empty()) {
    --named;
  }
  columns_.named = named;
  if (format_.value_column.empty()) columns_.names.resize(named);
  if (named == 1 && row().size() > 1 && !format_.header_line.has_value() &&
      format_.key_column != columns_.names[0]) {
    return absl::InvalidArgumentError(absl::StrCat(
        "only the first of ", row().size(), " columns has a name, ",
        Quoted(columns_.names[0]),
        ": if it is a title, '--header-line N' says where the header is"));
  }
  if (named == 2) {
    const std::vector<std::string>& names = columns_.names;
    if (IsDumpHeader(names[1], names[0])) columns_.key = {1};
    found_name_ =
        IsDumpHeader(names[columns_.key[0]], names[1 - columns_.key[0]]);
  }
  if (!format_.key_column.empty()) LISSOM_RETURN_IF_ERROR(ChooseKey());
  if (!format_.value_column.empty()) {
    LISSOM_ASSIGN_OR_RETURN(columns_.value,
                            ColumnOf("--value-column", format_.value_column));
  } else if (columns_.Others() == 1) {
    size_t other = 0;
    while (columns_.InKey(other)) ++other;
    columns_.value = other;
  } else {
    return CheckNames();
  }
  return absl::OkStatus();
}

absl::Status RowReader::ChooseKey() {
  const std::vector<std::string>& names = columns_.names;
  std::vector<std::string> parts = {format_.key_column};
  if (std::ranges::find(names, format_.key_column) == names.end()) {
    parts = absl::StrSplit(format_.key_column, ',');
  }
  columns_.key.clear();
  for (const std::string& part : parts) {
    LISSOM_ASSIGN_OR_RETURN(columns_.key.emplace_back(),
                            ColumnOf("--key-column", part));
  }
  return absl::OkStatus();
}

// A column by its name or, if none has it, by its number.
absl::StatusOr<size_t> RowReader::ColumnOf(const char* option,
                                           const std::string& name) {
  const std::vector<std::string>& names = columns_.names;
  const auto found = std::ranges::find(names, name);
  uint64_t number = 0;
  const char* const end = name.data() + name.size();
  const auto parsed = std::from_chars(name.data(), end, number);
  const bool is_number = parsed.ec == std::errc() && parsed.ptr == end &&
                         number > 0 && number <= names.size();
  if (found != names.end()) {
    const auto index = static_cast<size_t>(found - names.begin());
    if (std::find(found + 1, names.end(), name) != names.end()) {
      return absl::InvalidArgumentError(
          absl::StrCat(option, ": two columns are called ", Quoted(name),
                       ": give the column's number instead, counting from 1"));
    }
    found_name_ = found_name_ || !is_number;
    return index;
  }
  if (is_number) return static_cast<size_t>(number - 1);
  std::string all;
  for (const std::string& one : names) {
    absl::StrAppend(&all, all.empty() ? "" : ", ", Quoted(one));
  }
  return absl::InvalidArgumentError(
      absl::StrCat(option, ": there is no column ", Quoted(name), "; there ",
                   names.size() == 1 ? "is " : "are ", all));
}

// Can an object have a member for each column?
absl::Status RowReader::CheckNames() const {
  for (size_t i = 0; i < columns_.names.size(); ++i) {
    const std::string& name = columns_.names[i];
    if (columns_.InKey(i) || name.empty()) continue;
    if (!IsUtf8(name)) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(name),
          ", the name of a column, is not UTF-8: --encoding names the encoding "
          "of the file, for example WINDOWS-1252"));
    }
    for (size_t j = i + 1; j < columns_.names.size(); ++j) {
      if (columns_.InKey(j) || columns_.names[j] != name) continue;
      return absl::InvalidArgumentError(absl::StrCat(
          "columns ", i + 1, " and ", j + 1, " are both called ", Quoted(name),
          ", so the value cannot be an object of all: --value-column takes one "
          "column"));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> RowReader::ReadRow() {
  row_->Clear();
  do {
    const std::string_view end = lines_.line_end();
    LISSOM_ASSIGN_OR_RETURN(const LineReader::Found found,
                            lines_.Next({.bytes = max_row_bytes_}));
    if (found == LineReader::Found::kEnd) {
      if (!row().open()) return false;
      row_->Clear();
      return Bad(absl::StrCat(
          "a quote that opens in this row is never closed",
          lines_.number() == first_line_
              ? ""
              : absl::StrCat(
                    ", so the row continues to the end of the file, line ",
                    lines_.number()),
          PlainAdvice()));
    }
    if (row().size() == 0) first_line_ = lines_.number();
    if (found == LineReader::Found::kTooLong ||
        row().bytes() + lines_.line().size() > max_row_bytes_) {
      row_.emplace(*delimiter_, is_plain());  // This frees its memory, too.
      return Bad(absl::StrCat("the row is longer than ", max_row_bytes_,
                              " bytes, or has an unterminated quote"));
    }
    if (row().open()) {
      row_->AddLineEnd(end);
    } else {
      lines_.BeginRecord();
    }
    const absl::Status added = row_->AddLine(lines_.line());
    if (!added.ok()) {
      row_->Clear();
      const absl::Status is_text = lines_.CheckText(lines_.line());
      if (!is_text.ok()) return Bad(is_text.message());
      return BadRecord(
          lines_, lines_.number(),
          absl::StrCat(
              added.message(),
              first_line_ == lines_.number()
                  ? ""
                  : absl::StrCat("; the field began in line ", first_line_),
              PlainAdvice()));
    }
  } while (row().open());
  return true;
}

// In a file that was written without quoting, a text may begin with a quote. It
// then takes in the following rows, up to a text that ends with a quote. The
// sign of this is that the lines of the row have as many delimiters as a row.
bool RowReader::MayHaveJoinedRows() const {
  const bool found_tab = delimiter_ == '\t' && !format_.delimiter.has_value();
  if (lines_.number() == first_line_ || format_.tsv_text != TsvText::kEscaped ||
      !(format_.inferred || found_tab)) {
    return false;
  }
  std::string text = row()[0].text;
  for (size_t i = 1; i < row().size(); ++i) text += *delimiter_ + row()[i].text;
  // Prose has commas, but a TAB in a quoted field is so rare that one is
  // enough.
  if (delimiter_ == '\t') {
    return static_cast<size_t>(std::ranges::count(text, '\t')) >= row().size();
  }
  const size_t fields = std::max(row().size(), columns_.named);
  for (const absl::string_view line :
       absl::StrSplit(text, absl::ByAnyChar("\r\n"), absl::SkipEmpty())) {
    const auto count =
        static_cast<size_t>(std::ranges::count(line, *delimiter_));
    if (count + 1 != fields) return false;
  }
  return true;
}

absl::Status RowReader::CheckHasOneMeaning() const {
  if (MayHaveJoinedRows()) {
    return absl::InvalidArgumentError(
        "each of its lines could be a row: --quotes reads them as one row, and "
        "--plain as several");
  }
  if (!format_.inferred) return absl::OkStatus();
  bool repeats_header = has_header() && !is_tsv();
  for (size_t i = 0; i < row().size(); ++i) {
    const std::string& text = row()[i].text;
    LISSOM_RETURN_IF_ERROR(lines_.CheckText(text));
    if (is_padded_ && IsPadded(row()[i])) {
      return absl::InvalidArgumentError(
          absl::StrCat(Quoted(text),
                       " begins with a blank, like a name in the header: "
                       "remove such blanks, "
                       "or give --format to store them"));
    }
    if (i < columns_.named && text != columns_.names[i]) repeats_header = false;
  }
  if (!repeats_header) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "this row repeats the header: --skip-bad skips it, and --format stores "
      "it");
}

absl::Status RowReader::CheckFieldCount() const {
  const size_t columns = columns_.names.size();
  if (row().size() == 1 && columns > 1 && !format_.pad_rows) {
    return absl::InvalidArgumentError(absl::StrCat(
        "there is no ", NameOf(*delimiter_), " in ", Quoted(row()[0].text)));
  }
  if (row().size() < columns_.named && !format_.pad_rows) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the row has ", row().size(), " fields for ", columns_.named,
        " columns: --pad-rows reads the last ones as empty"));
  }
  for (size_t i = columns; i < row().size(); ++i) {
    if (row()[i].text.empty()) continue;
    const char* const advice =
        is_tsv()       ? "; --key-column reads more than two columns"
        : has_header() ? "; if the header is in a later line, give "
                         "'--header-line N'"
                       : "";
    return absl::InvalidArgumentError(
        absl::StrCat("the row has ", row().size(), " fields, but ",
                     is_tsv()       ? "a record has "
                     : has_header() ? "the header names only "
                                    : "the first row has only ",
                     columns, ": a text with ", NameOf(*delimiter_),
                     is_plain() ? " in it cannot be read with --plain"
                                : " in it must be in quotes",
                     advice));
  }
  return absl::OkStatus();
}

absl::Status RowReader::MakeRecord(Record* record) {
  LISSOM_RETURN_IF_ERROR(CheckFieldCount());
  LISSOM_RETURN_IF_ERROR(MakeKey(&record->key));
  record->value.clear();
  if (columns_.value.has_value()) {
    record->value = row()[*columns_.value].text;
  } else if (columns_.Others() > 0) {
    LISSOM_RETURN_IF_ERROR(AppendObject(&record->value));
  }
  return CheckSizes(format_, record->key.size(), record->value.size());
}

absl::Status RowReader::MakeKey(std::string* key) const {
  key->clear();
  bool given = false;
  for (size_t i = 0; i < columns_.key.size(); ++i) {
    const Row::Field& field = row()[columns_.key[i]];
    given = given || !field.text.empty() || field.quoted;
    if (i > 0) *key += '/';
    *key += field.text;
  }
  if (given) return absl::OkStatus();
  return absl::InvalidArgumentError(
      is_plain() ? "the key is empty"
                 : "the key is empty; if that is intended, write it as \"\"");
}

absl::Status RowReader::AppendObject(std::string* json) const {
  *json += '{';
  for (size_t i = 0; i < columns_.names.size(); ++i) {
    if (columns_.InKey(i)) continue;
    const std::string& name = columns_.names[i];
    const std::string& text = row()[i].text;
    if (name.empty()) {
      if (text.empty()) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("there is ", Quoted(text), " in column ", i + 1,
                       ", which has no name for an object: --value-column "
                       "takes one column"));
    }
    if (!IsUtf8(text)) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(text),
          " is not UTF-8, as an object must be: --encoding names the encoding "
          "of the file, for example WINDOWS-1252"));
    }
    if (json->size() > 1) *json += ',';
    AppendJsonString(name, json);
    *json += ':';
    AppendJsonString(text, json);
  }
  *json += '}';
  return absl::OkStatus();
}

// Fields in quotes where they need them.
class RowWriter final : public RecordWriter {
 public:
  explicit RowWriter(const RecordFormat& format)
      : delimiter_(format.name == "tsv" ? '\t'
                                        : format.delimiter.value_or(',')),
        needs_header_(format.name == "csv" && format.header_line != 0),
        key_name_(format.key_column.empty() ? "key" : format.key_column),
        value_name_(format.value_column.empty() ? "value"
                                                : format.value_column) {}

  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    AddHeader(text);
    AppendRow(key, value, text);
    return absl::OkStatus();
  }
  void Finish(std::string* text) override { AddHeader(text); }

 private:
  void AddHeader(std::string* text) {
    if (!std::exchange(needs_header_, false)) return;
    AppendRow(key_name_, value_name_, text);
  }

  void AppendRow(std::string_view key, std::string_view value,
                 std::string* text) {
    AppendField(key, key.empty(), text);
    *text += delimiter_;
    AppendField(value, false, text);
    *text += '\n';
  }

  // With `quote`, the field is quoted even if it need not be.
  void AppendField(std::string_view field, bool quote,
                   std::string* text) const {
    const char signs[] = {delimiter_, '"', '\n', '\r'};
    if (!quote && MayBegin(field) &&
        field.find_first_of(std::string_view(signs, sizeof(signs))) ==
            std::string_view::npos) {
      *text += field;
      return;
    }
    *text += '"';
    for (const char c : field) text->append(c == '"' ? 2 : 1, c);
    *text += '"';
  }

  const char delimiter_;
  bool needs_header_;
  const std::string key_name_;
  const std::string value_name_;
};

}  // namespace

std::unique_ptr<RecordReader> NewRowReader(const RecordFormat& format,
                                           LineReader& lines) {
  return std::make_unique<RowReader>(format, lines);
}

std::unique_ptr<RecordWriter> NewRowWriter(const RecordFormat& format) {
  return std::make_unique<RowWriter>(format);
}

}  // namespace lissom::tools
