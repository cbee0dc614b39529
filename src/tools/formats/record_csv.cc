// The reader of csv and tsv. Such a file says neither whether it has a header
// nor how its fields are delimited. The reader takes both from the first row if
// only one answer fits, and rejects the file if an option has to decide.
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
#include "src/tools/formats/dump_evidence.h"
#include "src/tools/formats/first_row.h"
#include "src/tools/formats/line_format.h"
#include "src/tools/formats/record_formats.h"
#include "src/tools/formats/row.h"
#include "src/tools/formats/tsv_fields.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

constexpr char kEmptyHeader[] = "the line of the header is empty";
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

class RowReader final : public RecordReader {
 public:
  RowReader(RecordFormat format, LineReader& lines)
      : format_(std::move(format)),
        lines_(lines),
        limits_(RowLimits(format_)),
        dump_(!format_.inferred, lines),
        tsv_fields_(format_.escapes, dump_),
        has_header_(format_.header_line.value_or(is_tsv() ? 0 : 1) != 0) {
    if (!is_tsv()) return;
    delimiter_ = '\t';
    row_.emplace('\t', is_plain());
    if (format_.escapes && format_.tsv_text == TsvText::kEscaped) {
      dump_.Confirm();
    }
  }

  absl::StatusOr<bool> Next(Record* record) override;

  uint64_t lines_of_error() const override {
    return lines_.number() - first_line_ + 1;
  }
  std::string Note() const override {
    return note_.empty() ? dump_.note() : note_;
  }

 private:
  bool is_tsv() const { return format_.name == "tsv"; }
  bool is_plain() const { return format_.tsv_text == TsvText::kPlain; }
  bool has_quotes() const {
    return is_tsv() ? format_.tsv_text == TsvText::kQuoted : !is_plain();
  }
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
  absl::Status Begin(Record* record);
  bool BeginsLikeDump(Cells cells) const;
  absl::Status JudgeTsvRow(Cells cells, Record* record);
  absl::Status ChooseColumns(Cells cells);
  absl::Status HeaderOrRecord() const;

  absl::StatusOr<bool> ReadRow();
  bool IsQuotedTsvHeader() const;
  absl::StatusOr<bool> SplitTsvLine();
  absl::StatusOr<bool> IsEmptyEntry();
  bool MayHaveJoinedRows() const;
  bool RepeatsHeader() const;
  absl::Status CheckHasOneMeaning() const;
  absl::Status CheckFieldCount() const;
  absl::Status MakeRecord(Record* record);

  RecordFormat format_;  // A header in quotes sets its tsv_text.
  LineReader& lines_;
  const LineLimits limits_;
  DumpEvidence dump_;
  TsvFields tsv_fields_;
  // These are known from the start in tsv, from the first row in csv.
  std::optional<char> delimiter_;
  std::optional<Row> row_;
  uint64_t first_line_ = 0;  // Of the row.
  // The remaining members are set by the first row.
  bool begun_ = false;
  bool has_header_;
  bool header_is_quoted_ = false;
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
    if (!lines_.line_end().empty() && lines_.line_end() != "\n") dump_.Refute();
    row_->Trim(padding_);
    if (IsEmptyRow()) {
      LISSOM_ASSIGN_OR_RETURN(const bool is_entry, IsEmptyEntry());
      if (!is_entry) {
        if (row().size() > 1) CountEmptyRow();
        continue;
      }
    } else if (!begun_) {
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
  row_.emplace(delimiter, is_plain());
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

// Decides what the first row is, and chooses the columns.
absl::Status RowReader::Begin(Record* record) {
  const std::vector<std::string_view> cells = row().Texts();
  if (is_tsv() && !format_.header_line.has_value()) {
    LISSOM_RETURN_IF_ERROR(JudgeTsvRow(cells, record));
    if (!begun_) return absl::OkStatus();
  }
  begun_ = true;
  LISSOM_RETURN_IF_ERROR(ChooseColumns(cells));
  // Without a header, a blank in tsv may belong to the data of a dump.
  if ((has_header_ || !is_tsv()) && delimiter_ != ' ') {
    padding_ = row().PaddingOf(/*of_all=*/!has_header_);
  }
  header_is_quoted_ = row()[0].quoted;
  if (!BeginsLikeDump(cells)) {
    dump_.Refute();
    tsv_fields_.RuleOutEscapes();
  }
  row_->AllowBlanksAroundQuotes(padding_.any());
  row_->Trim(padding_);
  return absl::OkStatus();
}

bool RowReader::BeginsLikeDump(Cells cells) const {
  if (!has_header_) {
    return is_tsv() && !ChoosesColumns(format_) && columns_.named() == 2;
  }
  // Of the dumps in tsv, only those without escapes can have a header.
  if (is_tsv() ? format_.tsv_text == TsvText::kEscaped
               : delimiter_ != format_.delimiter.value_or(',')) {
    return false;
  }
  const std::string& key = format_.key_column;
  const std::string& value = format_.value_column;
  return !padding_.any() && cells.size() == 2 &&
         cells[0] == (key.empty() ? "key" : key) &&
         cells[1] == (value.empty() ? "value" : value);
}

// Decides whether tsv has a header, if no option says so. If the row may be a
// title, it leaves begun_ false, because the header may follow.
absl::Status RowReader::JudgeTsvRow(Cells cells, Record* record) {
  if (NamesColumns(format_)) {
    begun_ = has_header_ = true;
    return absl::OkStatus();
  }
  // MakeRecord rejects a line without a TAB.
  if (cells.size() == 1 && !ChoosesColumns(format_) && !format_.pad_rows) {
    return absl::OkStatus();
  }
  begun_ = true;
  const bool is_escaped = !has_quotes() && (row()[0].quoted || row()[1].quoted);
  const bool has_key_and_value = FindKeyAndValue(cells).has_value();
  if (is_escaped || !(has_key_and_value || MayBeHeader(cells))) {
    return absl::OkStatus();
  }
  LISSOM_ASSIGN_OR_RETURN(const LineReader::Lookahead following,
                          lines_.Peek(kLookaheadBytes));
  if (has_key_and_value && !(following.ends && following.text.empty())) {
    has_header_ = record->is_header = true;
    // A dump before 0.9.0 may begin with the entry "key", "value".
    if (!format_.inferred && format_.tsv_text == TsvText::kEscaped &&
        cells.size() == 2 && MayFollowKey(cells[0], following.text)) {
      note_ = AtFirstLine(
          absl::StrCat(Quoted(lines_.line()),
                       " was read as the header; '--header-line 0' stores it"));
    }
    return absl::OkStatus();
  }
  const FirstRow judged = JudgeFirstRow(cells, following.text, following.ends);
  if (judged == FirstRow::kRecord) return absl::OkStatus();
  if (judged == FirstRow::kProbablyRecord && !ChoosesColumns(format_)) {
    note_ = AtFirstLine(absl::StrCat(Quoted(lines_.line()),
                                     " was stored as a record; '--header-line ",
                                     first_line_, "' reads it as a header"));
    return absl::OkStatus();
  }
  // The reader continues only if --skip passes over the row.
  begun_ = !std::ranges::all_of(cells.subspan(1), &std::string_view::empty) ||
           cells.size() == 1;
  if (begun_) LISSOM_RETURN_IF_ERROR(ChooseColumns(cells));
  return absl::AbortedError(AtFirstLine(HeaderOrRecord().message()));
}

absl::Status RowReader::ChooseColumns(Cells cells) {
  if (!has_header_ && !ChoosesColumns(format_)) {
    // A table without a header has more than two columns only by an option.
    const bool has_two =
        cells.size() >= 2 &&
        std::ranges::all_of(cells.subspan(2), &std::string_view::empty);
    if (has_two || !format_.header_line.has_value() ||
        (is_tsv() && cells.size() == 1)) {
      return absl::OkStatus();
    }
  }
  absl::StatusOr<Columns> columns =
      Columns::Choose(format_, cells, has_header_);
  absl::Status status = columns.status();
  if (status.ok()) columns_ = *std::move(columns);
  if (status.ok() && has_header_) {
    if (MayHaveJoinedRows()) {
      status = CheckHasOneMeaning();
    } else if (!format_.header_line.has_value() &&
               !columns_.confirms_header()) {
      status = HeaderOrRecord();
    }
  }
  if (!status.ok()) return StopsTheFile(Bad(status.message()));
  if (!columns_.left_out().empty()) {
    note_ = AtFirstLine(absl::StrCat(
        "only the key and the value were stored, without ", columns_.left_out(),
        "; '--key-column key' stores all other columns as a JSON object"));
  }
  return absl::OkStatus();
}

absl::Status RowReader::HeaderOrRecord() const {
  std::string text = row()[0].text;
  for (size_t i = 1; i < row().size(); ++i) text += *delimiter_ + row()[i].text;
  return absl::InvalidArgumentError(absl::StrCat(
      Quoted(text),
      " may be a header, a title or a record: give '--header-line ",
      first_line_,
      "' or --key-column NAME for a header, '--header-line N' for a later "
      "header, or '--header-line 0' for a record"));
}

absl::StatusOr<bool> RowReader::ReadRow() {
  row_->Clear();
  dump_.DropRow().IgnoreError();  // The row before was broken or skipped.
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
      row_.emplace(*delimiter_, is_plain());  // This frees its memory, too.
      row_->AllowBlanksAroundQuotes(padding_.any());
      return Bad(
          absl::StrCat("the row is longer than ", limits_.bytes, " bytes",
                       has_quotes() ? ", or has an unterminated quote" : ""));
    }
    if (row().open()) {
      row_->AddLineEnd(end);
    } else {
      lines_.BeginRecord();
    }
    if (!begun_ && IsQuotedTsvHeader()) format_.tsv_text = TsvText::kQuoted;
    if (!has_quotes() && !is_plain()) return SplitTsvLine();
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
  if (format_.tsv_text != TsvText::kEscaped || format_.escapes ||
      format_.header_line == 0 || !lines_.line().starts_with('"')) {
    return false;
  }
  Row header('\t', /*plain=*/false);
  return header.AddLine(lines_.line()).ok() && !header.open() &&
         (has_header_ || NamesColumns(format_) ||
          FindKeyAndValue(header.Texts()));
}

absl::StatusOr<bool> RowReader::SplitTsvLine() {
  absl::Status status = lines_.CheckText(lines_.line());
  if (status.ok()) status = tsv_fields_.Split(lines_.line(), &*row_);
  if (!status.ok()) return Bad(status.message());
  return true;
}

// Dumps before 0.9.0 write the empty key with an empty value as one TAB, which
// is otherwise an empty row. That key is the first or the last of a dump.
absl::StatusOr<bool> RowReader::IsEmptyEntry() {
  if (!is_tsv() || has_quotes() || has_header_ || lines_.line() != "\t") {
    return false;
  }
  if (format_.escapes) return true;
  const bool is_first = lines_.number() == 1;
  if (!dump_.MayHaveEmptyKey(is_first)) return false;
  LISSOM_ASSIGN_OR_RETURN(const LineReader::Lookahead following,
                          lines_.Peek(is_first ? kLookaheadBytes : 1));
  if (!is_first) return following.ends;
  return MayFollowKey("", following.text) &&
         (format_.header_line == 0 || BeginsWithRecord(following.text));
}

// In a file that was written without quoting, a text may begin with a quote. It
// then takes in the following rows, up to a text that ends with a quote. The
// sign of this is that the lines of the row have as many delimiters as a row.
bool RowReader::MayHaveJoinedRows() const {
  if (lines_.number() == first_line_ || format_.tsv_text != TsvText::kEscaped) {
    return false;
  }
  std::string text = row()[0].text;
  for (size_t i = 1; i < row().size(); ++i) text += *delimiter_ + row()[i].text;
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
    return !format_.header_line.has_value() && !row()[0].quoted &&
           FindKeyAndValue(cells).has_value();
  }
  for (size_t i = 0; i < columns_.named(); ++i) {
    if (row()[i].text != columns_.names()[i]) return false;
  }
  return row()[0].quoted == header_is_quoted_;
}

// Returns an error that applies unless the file is a dump.
absl::Status RowReader::CheckHasOneMeaning() const {
  if (MayHaveJoinedRows()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a quoted field spans ", lines_of_error(),
        " lines; each of its lines could be a row: --quotes reads them as one "
        "row, and --plain as several"));
  }
  // SplitTsvLine has checked the text before it decoded the escapes.
  for (size_t i = 0; i < row().size() && (has_quotes() || is_plain()); ++i) {
    LISSOM_RETURN_IF_ERROR(lines_.CheckText(row()[i].text));
  }
  if (RepeatsHeader()) {
    return absl::InvalidArgumentError(
        has_header_ ? "this row repeats the header: --skip-bad skips it"
                    : "this row may be a header: --skip-bad skips it, "
                      "'--header-line N' reads it as one, and '--header-line "
                      "0' stores it");
  }
  if (columns_.HasKey(row())) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the key is empty", is_plain() ? ""
                          : has_quotes()
                              ? "; if that is intended, write it as \"\""
                              : "; if that is intended, write it as \\x"));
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
  absl::Status doubt = CheckHasOneMeaning();
  // A dump in csv quotes both fields of such a row, but not of its header.
  if (has_quotes() && row()[0].quoted && row()[1].quoted &&
      (!format_.inferred || (has_header_ && !header_is_quoted_))) {
    dump_.NeedsAnyDump(std::move(doubt));
  } else {
    dump_.NeedsNamedDump(std::move(doubt));
  }
  absl::Status made = CheckFieldCount();
  if (made.ok()) made = columns_.MakeRecord(*row_, record);
  if (made.ok()) {
    made = CheckSizes(format_, record->key.size(), record->value.size());
  }
  if (made.ok()) return dump_.EndRow(record->key, first_line_);
  // An ambiguity may be the cause of the error.
  if (const absl::Status cause = dump_.DropRow(); !cause.ok()) {
    return Bad(cause.message());
  }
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
