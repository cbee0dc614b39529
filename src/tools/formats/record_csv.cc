// Records in rows and columns: csv, and tsv with quotes or many columns. A
// spreadsheet's file says neither which column is the key nor how its fields
// are delimited. So the reader infers both from the header, and refuses an
// ambiguous header.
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
#include "src/tools/formats/joined_rows.h"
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
    joined_.emplace('\t', /*fields=*/2);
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
        if (row().size() > 1) ++empty_rows_;
        continue;
      }
      const absl::Status made = MakeRecord(record);
      const bool has_lines = lines_.number() > first_line_;
      if (!made.ok() && has_lines) {
        return Bad(absl::StrCat(made.message(),
                                "; a quote extends the row to line ",
                                lines_.number(), PlainAdvice()));
      }
      if (!made.ok()) return Bad(made.message());
      if (has_lines) joined_->EndRow(first_line_, row());
      return true;
    }
  }

  uint64_t lines_of_error() const override {
    return lines_.number() - first_line_ + 1;
  }
  uint64_t empty_rows() const override { return empty_rows_; }
  void Report(std::vector<std::string>* messages) const override;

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

  // For the end of a message about a quote.
  const char* PlainAdvice() const {
    return IsUsuallyQuoted(delimiter_.value_or(','))
               ? ""
               : "; --plain takes quotes as text";
  }

  // Adds a message about the first row, for Report.
  void Say(std::string_view message) {
    messages_.push_back(
        absl::StrCat(lines_.name(), ":", first_line_, ": ", ToAbsl(message)));
  }

  absl::StatusOr<bool> Begin();
  absl::StatusOr<bool> ReadFirstRow(std::string* text, Glance* glance);
  absl::StatusOr<char> DelimiterOf(std::string_view first_row,
                                   const std::string& found) const;
  absl::Status ChooseColumns();
  absl::Status ChooseKey();
  void SayWhatTheHeaderIs(std::string_view text);
  absl::StatusOr<size_t> ColumnOf(const char* option, const std::string& name);
  absl::Status CheckNames() const;

  absl::StatusOr<bool> ReadRow();
  absl::Status MakeRecord(Record* record);
  absl::Status MakeKey(std::string* key) const;
  absl::Status AppendObject(std::string* json) const;

  const RecordFormat format_;
  LineReader& lines_;
  const size_t max_row_bytes_;
  // These are known from the start in tsv, from the first row in csv.
  std::optional<char> delimiter_;
  std::optional<Row> row_;  // Made when its delimiter is known.
  std::optional<JoinedRows> joined_;
  bool has_row_ = false;     // The next row was read already.
  uint64_t first_line_ = 0;  // Of the row.
  Columns columns_;
  bool found_name_ = false;  // An option has named a column of the header.
  std::vector<std::string> messages_;  // About the header.
  Doubt short_rows_;
  uint64_t empty_rows_ = 0;
};

// Finds the first row, what delimits it, and the columns. False: there is none.
absl::StatusOr<bool> RowReader::Begin() {
  std::string text;
  Glance glance(format_.delimiter, is_plain());
  LISSOM_ASSIGN_OR_RETURN(const bool any, ReadFirstRow(&text, &glance));
  if (!any) return false;
  LISSOM_ASSIGN_OR_RETURN(delimiter_, DelimiterOf(text, glance.delimiters()));
  Row row(*delimiter_, is_plain());
  const absl::Status added = row.AddLine(text);
  if (!added.ok()) return Bad(absl::StrCat(added.message(), PlainAdvice()));
  if (row.open()) {
    return Bad(
        absl::StrCat("the row has an unterminated quote", PlainAdvice()));
  }
  joined_.emplace(*delimiter_, row.size());
  if (lines_.number() > first_line_) {
    for (const absl::string_view line : absl::StrSplit(text, '\n')) {
      joined_->AddLine(ToStd(line));
    }
    if (has_header()) joined_->EndRow(first_line_, row);
  }
  row_.emplace(std::move(row));
  has_row_ = !has_header();
  const absl::Status chosen = ChooseColumns();
  if (!chosen.ok()) return Bad(chosen.message());
  // Unless an option confirms that the row is a header, it may be a record.
  if (!format_.header_line.has_value() && !found_name_ &&
      columns_.names != std::vector<std::string>{"key", "value"}) {
    SayWhatTheHeaderIs(text);
  }
  return true;
}

void RowReader::SayWhatTheHeaderIs(std::string_view text) {
  std::string key;
  for (const size_t column : columns_.key) {
    const std::string& name = columns_.names[column];
    absl::StrAppend(&key, key.empty() ? "" : " and ",
                    name.empty() ? absl::StrCat(column + 1) : Quoted(name));
  }
  std::string value =
      columns_.Others() == 0 ? "empty" : "a JSON object of the others";
  if (columns_.value.has_value()) {
    value = absl::StrCat("column ", Quoted(columns_.names[*columns_.value]));
  }
  Say(absl::StrCat(
      Quoted(text), " was read as the header: the key is column ", key,
      ", the value is ", value,
      "; --key-column and --value-column choose, '--header-line 0' reads a "
      "file without a header"));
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
        if (!has_header() && !line.empty()) ++empty_rows_;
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
  bool blanks = false;
  for (size_t i = 0; i < row().size(); ++i) {
    const std::string_view name =
        ToStd(absl::StripAsciiWhitespace(ToAbsl(row()[i].text)));
    blanks = blanks || name.size() < row()[i].text.size();
    columns_.names.push_back(has_header() ? std::string(name)
                                          : absl::StrCat(i + 1));
  }
  if (has_header() && blanks) {
    Say("the blanks around the column names were removed; blanks around the "
        "fields below are part of the text");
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
    if (is_number && number != index + 1) {
      Say(absl::StrCat(option, " ", name, " was read as the name of column ",
                       index + 1, ", not as the number of a column"));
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
      joined_->BeginRow();
    }
    const absl::Status added = row_->AddLine(lines_.line());
    if (!added.ok()) {
      row_->Clear();
      return BadRecord(
          lines_, lines_.number(),
          absl::StrCat(
              added.message(),
              first_line_ == lines_.number()
                  ? ""
                  : absl::StrCat("; the field began in line ", first_line_),
              PlainAdvice()));
    }
    if (row().open() || lines_.number() > first_line_) {
      joined_->AddLine(lines_.line());
    }
  } while (row().open());
  return true;
}

absl::Status RowReader::MakeRecord(Record* record) {
  const size_t columns = columns_.names.size();
  if (row().size() == 1 && columns > 1) {
    return absl::InvalidArgumentError(absl::StrCat(
        "there is no ", NameOf(*delimiter_), " in ", Quoted(row()[0].text)));
  }
  for (size_t i = columns; i < row().size(); ++i) {
    if (row()[i].text.empty()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        row().size(), " fields for ", columns, " columns: a text with ",
        NameOf(*delimiter_),
        is_plain() ? " in it cannot be read with --plain"
                   : " in it must be in quotes",
        is_tsv() ? "; --format csv reads more than two columns" : ""));
  }
  LISSOM_RETURN_IF_ERROR(MakeKey(&record->key));
  if (row().size() < columns_.named) {
    short_rows_.Add(first_line_, row()[0].text);
  }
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

void RowReader::Report(std::vector<std::string>* messages) const {
  messages->insert(messages->end(), messages_.begin(), messages_.end());
  short_rows_.Report(lines_.name(),
                     "begins a row with fewer fields than there are columns; "
                     "the missing ones were read as empty",
                     messages);
  if (joined_.has_value()) joined_->Report(lines_.name(), messages);
}

// Would a spreadsheet compute the field? Quotes around it do not prevent that.
bool IsFormula(std::string_view field) {
  const size_t start = field.find_first_not_of("\t\r");
  if (start == std::string_view::npos || start + 1 == field.size())
    return false;
  if (field[start] == '=' || field[start] == '@') return true;
  if (field[start] != '+' && field[start] != '-') return false;
  const std::string_view rest = field.substr(start + 1);
  double number = 0;  // A number with a sign is no formula.
  const char* const end = rest.data() + rest.size();
  return !(absl::ascii_isdigit(rest.front()) || rest.front() == '.') ||
         std::from_chars(rest.data(), end, number).ptr != end;
}

// Fields in quotes where they need them.
class RowWriter final : public RecordWriter {
 public:
  explicit RowWriter(const RecordFormat& format)
      : delimiter_(format.name == "tsv" ? '\t'
                                        : format.delimiter.value_or(',')),
        needs_header_(format.name == "csv" && format.header_line != 0),
        formulas_as_text_(format.formulas_as_text),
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

  void Report(std::vector<std::string>* messages) const override {
    if (formulas_ == 0 || formulas_as_text_) return;
    messages->push_back(absl::StrCat(
        "a spreadsheet would compute ", first_formula_, " as a formula (",
        formulas_, formulas_ == 1 ? " such cell)" : " such cells)",
        "; --formulas-as-text puts an apostrophe before each"));
  }

 private:
  void AddHeader(std::string* text) {
    if (!std::exchange(needs_header_, false)) return;
    AppendRow(key_name_, value_name_, text);
  }

  void AppendRow(std::string_view key, std::string_view value,
                 std::string* text) {
    AppendCell(key, key.empty(), text);
    *text += delimiter_;
    AppendCell(value, false, text);
    *text += '\n';
  }

  void AppendCell(std::string_view cell, bool quote, std::string* text) {
    const bool is_formula = IsFormula(cell);
    if (is_formula && ++formulas_ == 1) first_formula_ = Quoted(cell);
    if (is_formula && formulas_as_text_) {
      AppendField(absl::StrCat("'", ToAbsl(cell)), quote, text);
    } else {
      AppendField(cell, quote, text);
    }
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
  const bool formulas_as_text_;
  const std::string key_name_;
  const std::string value_name_;
  uint64_t formulas_ = 0;
  std::string first_formula_;  // As a message shows it.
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
