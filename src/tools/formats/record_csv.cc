// The reader of csv and tsv. Such a file says neither whether it has a header
// nor how its fields are written, unless it is a dump. The reader takes the
// answers from the first row (first_row.h) and from the options, and rejects
// what still has two meanings.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/tools/formats/columns.h"
#include "src/tools/formats/first_row.h"
#include "src/tools/formats/line_format.h"
#include "src/tools/formats/record_formats.h"
#include "src/tools/formats/row.h"
#include "src/tools/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

constexpr char kEmptyHeader[] = "the line of the header is empty";
constexpr char kOldDump[] =
    "; a dump of lissom 0.8.0 or earlier needs --as-dump";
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
    if (c == ' ' && c != delimiter_ && !open_) continue;  // As in: a, "b"
    const bool known = kDelimiters.find(c) != std::string_view::npos;
    begins_ = !open_ && (known || c == delimiter_);
    if (begins_ && delimiters_.find(c) == std::string::npos) delimiters_ += c;
  }
}

bool ChoosesColumns(const RecordFormat& format) {
  return !format.key_column.empty() || !format.value_column.empty();
}

// Returns true if a column is chosen by its name, which requires a header.
bool NamesColumns(const RecordFormat& format) {
  return (format.key_column + format.value_column)
             .find_first_not_of("0123456789,") != std::string::npos;
}

LineLimits RowLimits(const RecordFormat& format) {
  // Each byte may be a quote, and those are doubled.
  if (format.name == "csv" || format.tsv_text == TsvText::kQuoted) {
    return LimitsOf(format, 2);
  }
  LineLimits limits = LimitsOf(format, 4);
  if (ChoosesColumns(format)) return limits;
  // A line is plausible only if it has a TAB within the maximum length of a
  // key.
  limits.probe_bytes = format.max_key_bytes * 4;
  limits.plausible = [](std::string_view start) {
    return start.find('\t') != std::string_view::npos;
  };
  return limits;
}

// Returns an error if a spreadsheet may have put the quotes around a field.
absl::Status CheckIsNotQuoted(std::string_view text) {
  if (!text.starts_with('"') ||
      !Row('\t', /*plain=*/false).AddLine(text).ok()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      Quoted(text),
      " may be a quoted field: --quotes removes the quotes, and --plain or "
      "--escapes keeps them"));
}

// Returns an error unless the backslashes can only be text, as in C:\Users.
absl::Status CheckIsNotEscaped(std::string_view text) {
  if (!text.contains('\\') || !FromEscaped(text).ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(Quoted(text),
                   " may contain escapes: --escapes decodes them, and --plain "
                   "takes backslashes as they are",
                   kOldDump));
}

absl::Status DecodeField(Row::Field& field, bool is_first) {
  if (is_first && field.text == kEmptyTsvKey) {
    field = {.text = "", .quoted = true};
  } else if (field.text.contains('\\')) {
    absl::StatusOr<std::string> bytes = FromEscaped(field.text);
    if (!bytes.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(
          bytes.status().message(), "; --plain takes backslashes as they are"));
    }
    field.text = *std::move(bytes);
  }
  return absl::OkStatus();
}

class RowReader final : public RecordReader {
 public:
  RowReader(RecordFormat format, LineReader& lines)
      : format_(std::move(format)),
        lines_(lines),
        limits_(RowLimits(format_)),
        is_dump_(format_.as_dump) {
    // A piece of a CSV dump may lack the header, so that one is still checked.
    if (is_dump_ && is_tsv())
      format_.header_line = format_.header_line.value_or(0);
    has_header_ = format_.header_line.value_or(is_tsv() ? 0 : 1) != 0;
    if (!is_tsv()) return;
    delimiter_ = '\t';
    format_.escapes = format_.escapes || is_dump_;
    decodes_ = format_.escapes && format_.tsv_text == TsvText::kEscaped;
    NewRow();
  }

  absl::StatusOr<bool> Next(Record* record) override;

  uint64_t lines_of_error() const override {
    return lines_.number() - first_line_ + 1;
  }
  std::string Note() const override { return note_; }

 private:
  bool is_tsv() const { return format_.name == "tsv"; }
  bool is_plain() const { return format_.tsv_text == TsvText::kPlain; }
  bool has_quotes() const {
    return is_tsv() ? format_.tsv_text == TsvText::kQuoted : !is_plain();
  }
  const Row& row() const { return *row_; }
  void NewRow() {
    row_.emplace(*delimiter_, /*plain=*/!has_quotes());
    row_->AllowBlanksAroundQuotes(padding_.any());
  }
  // Returns the fields of the row, joined by the delimiter.
  std::string RowText() const {
    std::string text = row()[0].text;
    for (size_t i = 1; i < row().size(); ++i) {
      text += *delimiter_;
      text += row()[i].text;
    }
    return text;
  }

  // A line that has only blanks counts as empty.
  bool IsEmptyRow() const {
    return row().empty() ||
           (row().size() == 1 && !row()[0].quoted &&
            row()[0].text.find_first_not_of(' ') == std::string::npos);
  }

  // Dumps before 0.9.0 write the empty key with an empty value as one TAB,
  // which is otherwise an empty row.
  bool IsEmptyEntry() const {
    return format_.as_dump && !has_header_ && !has_quotes() &&
           lines_.line() == "\t";
  }

  absl::Status Bad(absl::string_view message) const {
    return BadRecord(lines_, first_line_, ToStd(message));
  }

  // For the end of a message about a quote. Files with commas or semicolons
  // nearly always quote their fields where that is needed; others often do not.
  const char* PlainAdvice() const {
    const char delimiter = delimiter_.value_or(',');
    return delimiter == ',' || delimiter == ';' || !has_quotes()
               ? ""
               : "; --plain takes quotes as text";
  }

  absl::Status EndsBeforeHeader() const {
    return BadRecord(
        lines_, lines_.number(),
        absl::StrCat("the file ends here, before the header in line ",
                     format_.header_line.value_or(0)));
  }
  std::string AtFirstLine(absl::string_view message) const {
    return std::string(Bad(message).message());
  }

  absl::StatusOr<bool> ReadFirstCsvRow();
  absl::StatusOr<bool> ReadFirstCsvText(std::string* text, Glance* glance);
  absl::StatusOr<char> DelimiterOf(std::string_view first_row,
                                   const std::string& found) const;
  absl::StatusOr<bool> ReadTsvHeader();
  std::optional<TsvText> DumpOfRow() const;
  absl::Status BeginDump(TsvText text);
  absl::Status Begin(Record* record);
  absl::Status JudgeFirstRow(Cells cells, Record* record);
  absl::StatusOr<bool> HasNumberedKeys(Cells cells);
  absl::Status ChooseColumns(Cells cells);

  absl::StatusOr<bool> ReadRow();
  bool IsQuotedTsvHeader() const;
  absl::Status CheckText() const;
  absl::Status DecodeTsv();
  bool MayHaveJoinedRows() const;
  bool RepeatsHeader() const;
  absl::Status CheckHasOneMeaning() const;
  absl::Status CheckFieldCount() const;
  absl::Status MakeRecord(Record* record);

  RecordFormat format_;  // The header may set its tsv_text.
  LineReader& lines_;
  const LineLimits limits_;
  // The header or the user says so. Any row of a dump is a record.
  bool is_dump_;
  bool decodes_ = false;  // Backslashes begin escapes.
  // These are known from the start in tsv, from the first row in csv.
  std::optional<char> delimiter_;
  std::optional<Row> row_;
  uint64_t first_line_ = 0;  // Of the row.
  // The remaining members are set by the first row.
  bool begun_ = false;
  bool has_header_ = false;
  std::optional<TsvText> dump_header_;
  Row::Padding padding_;
  Columns columns_;
  std::string note_;
};

// Without its columns, nothing of a file can be read.
absl::Status StopsTheFile(const absl::Status& status) {
  return absl::IsInvalidArgument(status)
             ? absl::FailedPreconditionError(status.message())
             : status;
}

absl::StatusOr<bool> RowReader::Next(Record* record) {
  record->is_header = false;
  while (true) {
    const bool must_fit = !begun_ && (!is_tsv() || has_header_);
    const absl::StatusOr<bool> more = !must_fit  ? ReadRow()
                                      : is_tsv() ? ReadTsvHeader()
                                                 : ReadFirstCsvRow();
    if (!more.ok()) return must_fit ? StopsTheFile(more.status()) : more;
    if (!*more) return false;
    if (const std::optional<TsvText> text = DumpOfRow()) {
      LISSOM_RETURN_IF_ERROR(StopsTheFile(BeginDump(*text)));
      continue;
    }
    if (!has_header_ && !row().HasSingleBlanks(padding_)) {
      return Bad(
          "the first row has one blank next to each delimiter, but this row "
          "does not: quote the fields whose blanks are data, or keep all "
          "blanks with --as-dump");
    }
    row_->Trim(padding_);
    if (IsEmptyRow() && !IsEmptyEntry()) {
      if (row().size() > 1) CountEmptyRow();
      continue;
    }
    if (!begun_) {
      LISSOM_RETURN_IF_ERROR(Begin(record));
      if (record->is_header) return true;
      if (has_header_) continue;
    }
    LISSOM_RETURN_IF_ERROR(MakeRecord(record));
    return true;
  }
}

// Finds the first row and its delimiter. Returns false if there is no row.
absl::StatusOr<bool> RowReader::ReadFirstCsvRow() {
  std::string text;
  Glance glance(format_.delimiter, is_plain());
  LISSOM_ASSIGN_OR_RETURN(const bool any, ReadFirstCsvText(&text, &glance));
  if (!any) return false;
  if (const absl::Status is_text = lines_.CheckText(text); !is_text.ok()) {
    return Bad(is_text.message());
  }
  LISSOM_ASSIGN_OR_RETURN(const char delimiter,
                          DelimiterOf(text, glance.delimiters()));
  delimiter_ = delimiter;
  NewRow();
  row_->AllowBlanksAroundQuotes(true);
  const absl::Status added = row_->AddLine(text);
  if (!added.ok()) return Bad(absl::StrCat(added.message(), PlainAdvice()));
  if (row().open()) {
    return Bad(
        absl::StrCat("the row has an unterminated quote", PlainAdvice()));
  }
  return true;
}

// Reads all lines of the first row that is not empty. The delimiter is not
// known yet, but with any delimiter an open quote continues in the next line.
absl::StatusOr<bool> RowReader::ReadFirstCsvText(std::string* text,
                                                 Glance* glance) {
  const uint64_t wanted = format_.header_line.value_or(0);
  while (true) {
    const bool open = glance->open();
    const std::string_view end = lines_.line_end();
    LISSOM_ASSIGN_OR_RETURN(const LineReader::Found found,
                            lines_.Next({.bytes = limits_.bytes}));
    if (found == LineReader::Found::kEnd) {
      if (open || lines_.number() >= wanted) return open;
      return EndsBeforeHeader();
    }
    if (!open) first_line_ = lines_.number();
    if (found == LineReader::Found::kTooLong ||
        text->size() + lines_.line().size() > limits_.bytes) {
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
        if (!has_header_ && !line.empty()) CountEmptyRow();
        if (wanted == 0) continue;
        return Bad(kEmptyHeader);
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

// Reads the row that --header-line names.
absl::StatusOr<bool> RowReader::ReadTsvHeader() {
  while (lines_.number() + 1 < format_.header_line.value_or(0)) {
    LISSOM_ASSIGN_OR_RETURN(const LineReader::Found found,
                            lines_.Next(limits_));
    if (found == LineReader::Found::kEnd) return EndsBeforeHeader();
  }
  LISSOM_ASSIGN_OR_RETURN(const bool any, ReadRow());
  if (!any) return EndsBeforeHeader();
  if (IsEmptyRow()) return Bad(kEmptyHeader);
  return true;
}

// If the row is the header of a dump, returns how that dump is written.
std::optional<TsvText> RowReader::DumpOfRow() const {
  if (row().size() != 2) return std::nullopt;
  if (is_tsv()) {
    const std::optional<TsvText> text = DumpWithHeader(lines_.line());
    // An older dump may have any entry.
    if (format_.as_dump && begun_ && text != dump_header_) return std::nullopt;
    return first_line_ == lines_.number() ? text : std::nullopt;
  }
  if (!row()[0].quoted || row()[1].quoted) return std::nullopt;
  const std::string& key = format_.key_column;
  const std::string& value = format_.value_column;
  if (row()[0].text != (key.empty() ? "key" : key) ||
      row()[1].text != (value.empty() ? "value" : value)) {
    return std::nullopt;
  }
  return TsvText::kQuoted;
}

absl::Status RowReader::BeginDump(TsvText text) {
  if (text == dump_header_) return absl::OkStatus();  // Dumps were joined.
  if (begun_) {
    return Bad("a dump begins here: load it as a file of its own");
  }
  begun_ = has_header_ = is_dump_ = true;
  dump_header_ = text;
  if (!is_tsv()) {
    row_->AllowBlanksAroundQuotes(false);
    return ChooseColumns(row().Texts());
  }
  // --quotes and --plain overrule the header, for a dump that another program
  // has saved again.
  if (format_.tsv_text == TsvText::kEscaped) format_.tsv_text = text;
  decodes_ = text == TsvText::kEscaped && !is_plain();
  NewRow();
  constexpr std::string_view kNames[] = {"key", "value"};
  return ChooseColumns(kNames);
}

// Decides what the first row is, and chooses the columns.
absl::Status RowReader::Begin(Record* record) {
  if (const absl::Status is_text = CheckText(); !is_text.ok()) {
    const absl::Status bad = Bad(is_text.message());
    return has_header_ ? StopsTheFile(bad) : bad;
  }
  const std::vector<std::string_view> cells = row().Texts();
  if (NamesColumns(format_) && !format_.header_line.has_value()) {
    has_header_ = true;
  } else if (!format_.header_line.has_value()) {
    // MakeRecord rejects a line without a TAB, and the header may follow it.
    if (is_tsv() && cells.size() == 1 && !ChoosesColumns(format_) &&
        !format_.pad_rows) {
      return absl::OkStatus();
    }
    LISSOM_RETURN_IF_ERROR(JudgeFirstRow(cells, record));
  }
  begun_ = true;
  LISSOM_RETURN_IF_ERROR(ChooseColumns(cells));
  // Without a header, a blank in tsv is more probably data.
  if ((has_header_ || !is_tsv()) && delimiter_ != ' ' && !is_dump_) {
    padding_ = row().PaddingOf(/*of_all=*/!has_header_);
    // More blanks than one may be the indentation of a value.
    if (!has_header_ && !row().HasSingleBlanks(padding_)) padding_ = {};
  }
  row_->AllowBlanksAroundQuotes(padding_.any());
  row_->Trim(padding_);
  return absl::OkStatus();
}

// Sets has_header_ if no option has, or fails.
absl::Status RowReader::JudgeFirstRow(Cells cells, Record* record) {
  has_header_ = FindKeyAndValue(cells).has_value();
  if (has_header_) {
    record->is_header = is_tsv();
    if (is_tsv() && lines_.line() == "key\tvalue" && !ChoosesColumns(format_)) {
      note_ = AtFirstLine(
          absl::StrCat("'key' and 'value' were read as the header", kOldDump));
    }
    return absl::OkStatus();
  }
  LISSOM_ASSIGN_OR_RETURN(const bool is_record, HasNumberedKeys(cells));
  if (is_record) return absl::OkStatus();
  const std::string message = AtFirstLine(absl::StrCat(
      Quoted(RowText()),
      " may be a header, a title or a record: give '--header-line ",
      first_line_,
      "' or --key-column NAME for a header, '--header-line N' for a later "
      "header, or '--header-line 0' for a record",
      is_tsv() ? kOldDump : ""));
  if (!is_tsv()) return absl::FailedPreconditionError(message);
  // The reader continues only if --skip passes over the row. If it looks like a
  // title, the header may still follow.
  begun_ = cells.size() == 1 ||
           !std::ranges::all_of(cells.subspan(1), &std::string_view::empty);
  if (begun_) LISSOM_RETURN_IF_ERROR(ChooseColumns(cells));
  return absl::AbortedError(message);
}

absl::StatusOr<bool> RowReader::HasNumberedKeys(Cells cells) {
  // An empty row above may be an entry of an older dump.
  if (empty_rows() > 0 || !IsNumbered(cells)) return false;
  LISSOM_ASSIGN_OR_RETURN(const std::string_view next, lines_.Peek());
  return DifferOnlyInNumbers(cells[0], next.substr(0, next.find(*delimiter_)));
}

absl::Status RowReader::ChooseColumns(Cells cells) {
  if (!has_header_ && !ChoosesColumns(format_)) {
    // A table without a header has more than two columns only by an option.
    const bool has_two =
        cells.size() >= 2 &&
        std::ranges::all_of(cells.subspan(2), &std::string_view::empty);
    if (has_two || is_dump_ || !format_.header_line.has_value() ||
        (is_tsv() && cells.size() == 1)) {
      return absl::OkStatus();
    }
  }
  absl::StatusOr<Columns> columns =
      Columns::Choose(format_, cells, has_header_);
  absl::Status status = columns.status();
  if (status.ok()) columns_ = *std::move(columns);
  if (status.ok() && has_header_ && !is_dump_ && MayHaveJoinedRows()) {
    status = CheckHasOneMeaning();
  }
  if (!status.ok()) {
    const char* const advice =
        is_tsv() && cells.size() == 1
            ? "; the row has no TAB: '--header-line N' passes over a title, "
              "and --format csv reads commas and semicolons"
            : "";
    return StopsTheFile(Bad(absl::StrCat(status.message(), advice)));
  }
  if (!columns_.left_out().empty()) {
    note_ = AtFirstLine(absl::StrCat(
        "only the key and the value were stored, without ", columns_.left_out(),
        "; '--key-column key' stores all other columns as a JSON object"));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> RowReader::ReadRow() {
  row_->Clear();
  do {
    const std::string_view end = lines_.line_end();
    LISSOM_ASSIGN_OR_RETURN(const LineReader::Found found,
                            lines_.Next(limits_));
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
        row().bytes() + lines_.line().size() > limits_.bytes) {
      NewRow();  // This frees its memory, too.
      return Bad(
          absl::StrCat("the row is longer than ", limits_.bytes, " bytes",
                       has_quotes() ? ", or has an unterminated quote" : ""));
    }
    if (row().open()) {
      row_->AddLineEnd(end);
    } else {
      lines_.BeginRecord();
    }
    if (!begun_ && IsQuotedTsvHeader()) {
      format_.tsv_text = TsvText::kQuoted;
      NewRow();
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

// A program that quotes the names of its columns also quotes its data.
bool RowReader::IsQuotedTsvHeader() const {
  if (has_quotes() || is_plain() || format_.escapes ||
      format_.header_line == 0 || !lines_.line().starts_with('"')) {
    return false;
  }
  Row header('\t', /*plain=*/false);
  return header.AddLine(lines_.line()).ok() && !header.open() &&
         (has_header_ || NamesColumns(format_) ||
          FindKeyAndValue(header.Texts()));
}

// A dump without escapes may have any bytes.
absl::Status RowReader::CheckText() const {
  if (is_dump_ && !decodes_) return absl::OkStatus();
  for (size_t i = 0; i < row().size(); ++i) {
    LISSOM_RETURN_IF_ERROR(lines_.CheckText(row()[i].text));
  }
  return absl::OkStatus();
}

// Decodes escapes if the header or an option says so. Without either, rejects
// what may be an escape or a quoted field.
absl::Status RowReader::DecodeTsv() {
  const bool is_unknown =
      format_.tsv_text == TsvText::kEscaped && !format_.escapes;
  for (size_t i = 0; i < row().size(); ++i) {
    Row::Field& field = row_->field(i);
    if (is_unknown) LISSOM_RETURN_IF_ERROR(CheckIsNotQuoted(field.text));
    if (decodes_) {
      LISSOM_RETURN_IF_ERROR(DecodeField(field, /*is_first=*/i == 0));
    } else if (is_unknown) {
      LISSOM_RETURN_IF_ERROR(CheckIsNotEscaped(field.text));
    }
  }
  return absl::OkStatus();
}

// In a file that was written without quoting, a text may begin with a quote. It
// then takes in the following rows, up to a text that ends with a quote. The
// sign of this is that the lines of the row have as many delimiters as a row.
bool RowReader::MayHaveJoinedRows() const {
  if (lines_.number() == first_line_ || format_.tsv_text != TsvText::kEscaped) {
    return false;
  }
  const std::string text = RowText();
  // Prose has commas, but a TAB in a quoted field is so rare that one is
  // enough.
  if (delimiter_ == '\t') {
    return static_cast<size_t>(std::ranges::count(text, '\t')) >= row().size();
  }
  const size_t fields = std::max(row().size(), columns_.named());
  for (const absl::string_view line :
       absl::StrSplit(text, absl::ByAnyChar("\r\n"), absl::SkipEmpty())) {
    const auto count =
        static_cast<size_t>(std::ranges::count(line, *delimiter_));
    if (count + 1 != fields) return false;
  }
  return true;
}

// Files that were joined have a header each.
bool RowReader::RepeatsHeader() const {
  if (!has_header_) {
    const std::string_view cells[] = {row()[0].text, row()[1].text};
    return !format_.header_line.has_value() &&
           FindKeyAndValue(cells).has_value();
  }
  for (size_t i = 0; i < columns_.named(); ++i) {
    if (row()[i].text != columns_.names()[i]) return false;
  }
  return true;
}

// Returns an error that applies unless the file is a dump.
absl::Status RowReader::CheckHasOneMeaning() const {
  if (MayHaveJoinedRows()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a quoted field spans ", lines_of_error(),
        " lines; each of its lines could be a row: --quotes reads them as one "
        "row, and --plain as several"));
  }
  if (RepeatsHeader()) {
    return absl::InvalidArgumentError(absl::StrCat(
        has_header_ ? "this row repeats the header: --skip-bad skips it"
                    : "this row may be a header: --skip-bad skips it, "
                      "'--header-line N' reads it as one, and '--header-line "
                      "0' stores it",
        kOldDump));
  }
  if (columns_.HasKey(row())) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the key is empty",
      has_quotes() ? "; if that is intended, write it as \"\""
      : decodes_   ? "; if that is intended, write it as \\x"
                   : absl::StrCat("; --skip-bad skips such rows", kOldDump)));
}

absl::Status RowReader::CheckFieldCount() const {
  const size_t columns = columns_.names().size();
  if (row().size() == 1 && columns > 1 && !format_.pad_rows) {
    const char* const advice =
        !begun_ ? "; --format csv reads commas and semicolons, and --skip N "
                  "skips a title"
        : !has_quotes() && row()[0].text.ends_with('"')
            ? "; --quotes reads quoted fields of several lines"
            : "";
    return absl::InvalidArgumentError(
        absl::StrCat("there is no ", NameOf(*delimiter_), " in ",
                     Quoted(row()[0].text), advice));
  }
  if (row().size() < columns_.named() && !format_.pad_rows) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the row has ", row().size(), " fields for ", columns_.named(),
        " columns: --pad-rows reads the last ones as empty"));
  }
  for (size_t i = columns; i < row().size(); ++i) {
    if (row()[i].text.empty()) continue;
    const bool is_pair =
        !has_header_ && !ChoosesColumns(format_) && columns == 2;
    return absl::InvalidArgumentError(absl::StrCat(
        "the row has ", row().size(), " fields, but ",
        is_pair       ? "a record has "
        : has_header_ ? "the header names only "
                      : "the first row has only ",
        columns,
        has_quotes() ? absl::StrCat(": a text with ", NameOf(*delimiter_),
                                    " in it must be in quotes")
                     : "",
        is_pair       ? "; --key-column reads more than two columns"
        : has_header_ ? "; if the header is in a later line, give "
                        "'--header-line N'"
                      : ""));
  }
  return absl::OkStatus();
}

absl::Status RowReader::MakeRecord(Record* record) {
  absl::Status has_one_meaning = CheckText();
  if (has_one_meaning.ok() && is_tsv()) has_one_meaning = DecodeTsv();
  if (has_one_meaning.ok() && !is_dump_) has_one_meaning = CheckHasOneMeaning();
  if (!has_one_meaning.ok()) return Bad(has_one_meaning.message());
  absl::Status made = CheckFieldCount();
  if (made.ok()) made = columns_.MakeRecord(*row_, record);
  if (made.ok()) {
    made = CheckSizes(format_, record->key.size(), record->value.size());
  }
  if (made.ok()) return made;
  if (lines_.number() == first_line_) return Bad(made.message());
  return Bad(absl::StrCat("a quoted field spans ", lines_of_error(), " lines; ",
                          made.message(), PlainAdvice()));
}

}  // namespace

std::unique_ptr<RecordReader> NewRowReader(const RecordFormat& format,
                                           LineReader& lines) {
  return std::make_unique<RowReader>(format, lines);
}

}  // namespace lissom::tools
