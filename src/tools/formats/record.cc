#include "src/tools/formats/record.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/tools/formats/line_format.h"
#include "src/tools/formats/record_formats.h"
#include "src/tools/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {

using std::string_view_literals::operator""sv;

const char kFormatNames[] = "csv, deb822, jsonl, ldb, lines, tsv";

absl::Status BadRecord(const LineReader& lines, uint64_t line,
                       std::string_view message) {
  return absl::InvalidArgumentError(
      absl::StrCat(lines.name(), ":", line, ": ", ToAbsl(message)));
}

bool MayBegin(std::string_view text) {
  for (const std::string_view mark :
       {"\xEF\xBB\xBF"sv, "\xFF\xFE"sv, "\xFE\xFF"sv, "\0\0\xFE\xFF"sv}) {
    if (text.starts_with(mark)) return false;
  }
  return true;
}

absl::Status CheckSizes(const RecordFormat& format, size_t key_bytes,
                        size_t value_bytes) {
  if (key_bytes > format.max_key_bytes) {
    return absl::InvalidArgumentError(absl::StrCat("the key has ", key_bytes,
                                                   " bytes, but the limit is ",
                                                   format.max_key_bytes));
  }
  if (value_bytes > format.max_value_bytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("the value has ", value_bytes, " bytes, but the limit is ",
                     format.max_value_bytes));
  }
  return absl::OkStatus();
}

namespace {

constexpr std::string_view kLdbArrow = " ==> ";
constexpr std::string_view kLdbColon = " : ";
constexpr std::string_view kLdbTrailer = "Keys in range: ";

// A line is plausible only if it has a TAB within the maximum length of a key.
LineLimits TsvLimits(const RecordFormat& format) {
  LineLimits limits = LimitsOf(format, 4);
  limits.probe_bytes = format.max_key_bytes * 4;
  limits.plausible = [](std::string_view start) {
    return start.find('\t') != std::string_view::npos;
  };
  return limits;
}

class TsvReader final : public LineFormatReader {
 public:
  TsvReader(const RecordFormat& format, LineReader& lines)
      : LineFormatReader(format, lines, TsvLimits(format)),
        plain_(format.tsv_text == TsvText::kPlain) {}

  void Report(std::vector<std::string>* messages) const override {
    escapes_.Report(
        lines().name(),
        "has \\t, \\n, \\r or a letter as \\xNN, which were read as "
        "escapes; --plain takes backslashes as they are",
        messages);
    quotes_.Report(lines().name(),
                   "is in quotes, which were taken as part of the text; "
                   "--quotes reads fields in quotes",
                   messages);
    empty_.Report(lines().name(),
                  "was read as the empty key with an empty value; --quotes "
                  "skips empty rows",
                  messages);
  }

 private:
  absl::StatusOr<bool> Parse(std::string_view line, Record* record) override {
    const size_t tab = line.find('\t');
    if (line == "\t") empty_.Add(lines().number(), line);
    if (tab == std::string_view::npos) {
      if (line.find_first_not_of(' ') == std::string_view::npos) return false;
      return absl::InvalidArgumentError(absl::StrCat(
          "no TAB between key and value",
          open_quote_ ? "; --quotes reads quoted fields of several lines"
                      : ""));
    }
    const std::string_view key = line.substr(0, tab);
    const std::string_view value = line.substr(tab + 1);
    if (value.find('\t') != std::string_view::npos) {
      return absl::InvalidArgumentError(
          plain_
              ? "a second TAB, although other rows have two columns; "
                "'--key-column 1' takes the columns from the first row"
              : "a second TAB: within a key or value it is written \\x09, and "
                "--plain or --format csv reads more than two columns");
    }
    if (line.find('\r') != std::string_view::npos && !plain_) {
      return absl::InvalidArgumentError(
          "a carriage return: within a key or value it is written \\x0D");
    }
    LISSOM_RETURN_IF_ERROR(ParseField(key, &record->key));
    LISSOM_RETURN_IF_ERROR(ParseField(value, &record->value));
    return true;
  }

  absl::Status ParseField(std::string_view text, std::string* bytes) {
    if (plain_) {
      *bytes = text;
      return absl::OkStatus();
    }
    if (text.starts_with('"')) {
      const bool whole = text.size() > 1 && text.ends_with('"');
      if (whole) quotes_.Add(lines().number(), text);
      open_quote_ = !whole;
    }
    absl::StatusOr<std::string> unescaped = FromEscaped(text);
    if (!unescaped.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(unescaped.status().message(),
                       "; --plain takes backslashes as they are"));
    }
    *bytes = *std::move(unescaped);
    if (HasForeignEscape(text)) escapes_.Add(lines().number(), text);
    return absl::OkStatus();
  }

  // Returns true if `text` has an escape that AppendEscaped does not write.
  // Requires: each backslash begins a valid escape.
  static bool HasForeignEscape(std::string_view text) {
    size_t at = text.find('\\');
    for (; at != std::string_view::npos; at = text.find('\\', at + 2)) {
      if (text[at + 1] == '\\') continue;
      // \x20 to \x7E.
      if (text[at + 1] != 'x' ||
          (text[at + 2] >= '2' && text[at + 2] <= '7' &&
           !absl::EqualsIgnoreCase(ToAbsl(text.substr(at + 2, 2)), "7F"))) {
        return true;
      }
    }
    return false;
  }

  const bool plain_;
  bool open_quote_ = false;  // A field began with a quote and had no end.
  Doubt escapes_;
  Doubt quotes_;
  Doubt empty_;
};

// Returns the format of csv that reads tsv with any number of columns.
RecordFormat AsColumns(RecordFormat format) {
  format.name = "csv";
  format.delimiter = '\t';
  const bool has_names =
      (format.key_column + format.value_column)
          .find_first_not_of("0123456789,") != std::string::npos;
  if (!has_names) format.header_line = format.header_line.value_or(0);
  return format;
}

size_t ColumnsIn(std::string_view line) {
  return 1 + static_cast<size_t>(std::count(line.begin(), line.end(), '\t'));
}

// Reads tsv in which all signs are text, if no option chooses columns. The
// first line with a TAB tells whether there are more than two, unless a line
// soon after it has two. Then the first one is a header or a broken record,
// which the user may skip: it must not turn all values into JSON objects.
class PlainTsvReader final : public RecordReader {
 public:
  PlainTsvReader(const RecordFormat& format, LineReader& lines)
      : format_(format),
        lines_(lines),
        reader_(std::make_unique<TsvReader>(format, lines)) {}

  absl::StatusOr<bool> Next(Record* record) override {
    if (columns_ < 2) LISSOM_RETURN_IF_ERROR(CountColumns());
    return reader_->Next(record);
  }

  size_t counted_columns() const override {
    return columns_ < 2 ? 0 : columns_;
  }

  void Report(std::vector<std::string>* messages) const override {
    if (columns_ > 2) {
      messages->push_back(absl::StrCat(
          lines_.name(), ":", first_line_, ": there are ", columns_,
          " columns: the key is the first, the value is a JSON object of the "
          "others; --key-column and --value-column choose, '--header-line ",
          first_line_, "' takes their names from this line"));
    }
    reader_->Report(messages);
  }

 private:
  // Looks at the next line that is not blank, and leaves it to reader_.
  absl::Status CountColumns() {
    LineReader::Found found = LineReader::Found::kEnd;
    do {
      LISSOM_ASSIGN_OR_RETURN(found, lines_.Next(TsvLimits(format_)));
    } while (found == LineReader::Found::kLine &&
             lines_.line().find_first_not_of(' ') == std::string_view::npos);
    lines_.Unread(found);
    first_line_ = lines_.number();
    if (found != LineReader::Found::kLine) return absl::OkStatus();
    columns_ = ColumnsIn(lines_.line());
    constexpr size_t kLookAheadBytes = 1 << 20;
    const auto has_two = [](std::string_view line) {
      return ColumnsIn(line) == 2;
    };
    if (columns_ > 2 && lines_.IsAhead(kLookAheadBytes, has_two)) columns_ = 2;
    if (columns_ > 2) reader_ = NewRowReader(AsColumns(format_), lines_);
    return absl::OkStatus();
  }

  const RecordFormat format_;
  LineReader& lines_;
  std::unique_ptr<RecordReader> reader_;
  size_t columns_ = 0;
  uint64_t first_line_ = 0;
};

std::unique_ptr<RecordReader> NewTsvReader(const RecordFormat& format,
                                           LineReader& lines) {
  if (format.tsv_text == TsvText::kEscaped || format.earlier_columns == 2) {
    return std::make_unique<TsvReader>(format, lines);
  }
  if (!format.key_column.empty() || !format.value_column.empty() ||
      format.header_line.has_value()) {
    return NewRowReader(AsColumns(format), lines);
  }
  if (format.tsv_text == TsvText::kQuoted) return NewRowReader(format, lines);
  return std::make_unique<PlainTsvReader>(format, lines);
}

class TsvWriter final : public RecordWriter {
 public:
  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    AppendEscaped(key, text);
    *text += '\t';
    AppendEscaped(value, text);
    *text += '\n';
    return absl::OkStatus();
  }
};

// Writes keys and values unchanged, provided that they can be read back.
class PlainTsvWriter final : public RecordWriter {
 public:
  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    constexpr std::string_view kSigns = "\t\n\r";
    if (key.find_first_of(kSigns) != std::string_view::npos ||
        value.find_first_of(kSigns) != std::string_view::npos ||
        !MayBegin(key)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", Escape(key),
          "' or its value contains a TAB or a line break, or begins with a "
          "byte-order mark: omit --plain, or use --quotes"));
    }
    absl::StrAppend(text, ToAbsl(key), "\t", ToAbsl(value), "\n");
    return absl::OkStatus();
  }
};

class LinesReader final : public LineFormatReader {
 public:
  LinesReader(const RecordFormat& format, LineReader& lines)
      : LineFormatReader(format, lines, {.bytes = format.max_key_bytes + 256}) {
  }

  void Report(std::vector<std::string>* messages) const override {
    // Earlier versions wrote the empty key as an empty first line.
    if (begins_empty()) {
      messages->push_back(absl::StrCat(
          lines().name(),
          ":1: the line is empty and was skipped; if it stands for the empty "
          "key, add that with: lissom put DIR '' ''"));
    }
    returns_.Report(lines().name(),
                    "has carriage returns in it, which were taken as part of "
                    "the key; if they end lines: tr '\\r' '\\n' <FILE | lissom "
                    "load ...",
                    messages);
    blanks_.Report(lines().name(), "was taken as a key made of blanks",
                   messages);
  }

 private:
  absl::StatusOr<bool> Parse(std::string_view line, Record* record) override {
    if (line.find('\r') != std::string_view::npos) {
      returns_.Add(lines().number(), line);
    }
    if (line.find_first_not_of(' ') == std::string_view::npos) {
      blanks_.Add(lines().number(), line);
    }
    record->key = line;
    record->value.clear();
    return true;
  }

  Doubt returns_;
  Doubt blanks_;
};

class LinesWriter final : public RecordWriter {
 public:
  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    if (!value.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", Escape(key),
                       "' has a value, which the lines format cannot store: "
                       "use another format, or scan --keys"));
    }
    // Refuse entries that would not be read back unchanged.
    if (key.empty()) {
      return absl::InvalidArgumentError(
          "there is an empty key, and load skips empty lines: use another "
          "format");
    }
    if (key.ends_with('\r') || !MayBegin(key)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", Escape(key),
          "' ends with a carriage return or begins with a byte-order mark: use "
          "another format"));
    }
    if (key.find('\n') != std::string_view::npos) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", Escape(key), "' has a newline in it: use another format"));
    }
    *text += key;
    *text += '\n';
    return absl::OkStatus();
  }
};

LineLimits LdbLimits(const RecordFormat& format) {
  LineLimits limits = LimitsOf(format, 2);
  limits.probe_bytes = format.max_key_bytes * 2 + 16;
  limits.plausible = [](std::string_view start) {
    return start.find(' ') != std::string_view::npos;
  };
  return limits;
}

class LdbReader final : public LineFormatReader {
 public:
  LdbReader(const RecordFormat& format, LineReader& lines)
      : LineFormatReader(format, lines, LdbLimits(format)),
        counted_(format.counted) {}

 private:
  absl::StatusOr<bool> Parse(std::string_view line, Record* record) override {
    if (line.find_first_not_of(' ') == std::string_view::npos) return false;
    if (line.starts_with(kLdbTrailer)) return Trailer(line);
    ++count_;
    std::string_view separator = kLdbArrow;
    size_t at = line.find(separator);
    if (at == std::string_view::npos) {
      separator = kLdbColon;
      at = line.find(separator);
    }
    if (at == std::string_view::npos || !line.starts_with("0x") ||
        !line.substr(at + separator.size()).starts_with("0x")) {
      return absl::InvalidArgumentError(
          "no line '0xKEY ==> 0xVALUE', as ldb dump --hex writes it");
    }
    LISSOM_ASSIGN_OR_RETURN(record->key, FromHex(line.substr(0, at)));
    LISSOM_ASSIGN_OR_RETURN(record->value,
                            FromHex(line.substr(at + separator.size())));
    // Only older scans use the colon, and a scan has no count at its end.
    may_be_dump_ = separator == kLdbArrow;
    return true;
  }

  absl::Status End() override {
    const uint64_t read = std::exchange(count_, 0);
    if (read == 0 || !may_be_dump_ || !counted_) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat(
        "the input ends after ", read,
        " records without 'Keys in range: N', so the dump is truncated; if "
        "this is from 'ldb scan', which has no such line, give --no-count"));
  }

  // Checks the count at the end, which reveals a dump that has lost lines.
  absl::StatusOr<bool> Trailer(std::string_view line) {
    const std::string_view text = line.substr(kLdbTrailer.size());
    uint64_t said = 0;
    const char* const end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, said);
    const uint64_t read = std::exchange(count_, 0);
    if (parsed.ec == std::errc() && parsed.ptr == end && said == read) {
      return false;
    }
    return absl::InvalidArgumentError(absl::StrCat(
        "'", Escape(line), "' does not match the number of records before it, ",
        read));
  }

  const bool counted_;
  uint64_t count_ = 0;  // Records since the start or the last trailer.
  bool may_be_dump_ = false;
};

class LdbWriter final : public RecordWriter {
 public:
  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    ++count_;
    AppendHex(key, text);
    *text += kLdbArrow;
    AppendHex(value, text);
    *text += '\n';
    return absl::OkStatus();
  }
  void Finish(std::string* text) override {
    absl::StrAppend(text, ToAbsl(kLdbTrailer), count_, "\n");
  }

 private:
  uint64_t count_ = 0;
};

}  // namespace

TextOptions TextOptionsFor(const RecordFormat& format, std::string encoding) {
  const bool lines = format.name == "lines";
  const bool tsv = format.name == "tsv";
  return {.encoding = std::move(encoding),
          // Dumps in these formats have unescaped keys and values.
          .any_bytes = lines || (tsv && format.tsv_text != TsvText::kEscaped),
          .quotes =
              tsv ? format.tsv_text == TsvText::kQuoted
                  : format.name == "csv" && format.tsv_text != TsvText::kPlain,
          .tabs = tsv,
          .returns_are_text = lines || format.name == "deb822"};
}

std::unique_ptr<RecordReader> NewRecordReader(const RecordFormat& format,
                                              LineReader& lines) {
  if (format.name == "csv") return NewRowReader(format, lines);
  if (format.name == "tsv") return NewTsvReader(format, lines);
  if (format.name == "jsonl") return NewJsonReader(format, lines);
  if (format.name == "lines") {
    return std::make_unique<LinesReader>(format, lines);
  }
  if (format.name == "ldb") return std::make_unique<LdbReader>(format, lines);
  if (format.name == "deb822") return NewStanzaReader(format, lines);
  return nullptr;
}

std::unique_ptr<RecordWriter> NewRecordWriter(const RecordFormat& format) {
  if (format.name == "csv" ||
      (format.name == "tsv" && format.tsv_text == TsvText::kQuoted)) {
    return NewRowWriter(format);
  }
  if (format.name == "tsv" && format.tsv_text == TsvText::kPlain) {
    return std::make_unique<PlainTsvWriter>();
  }
  if (format.name == "tsv") return std::make_unique<TsvWriter>();
  if (format.name == "jsonl") return NewJsonWriter(format);
  if (format.name == "lines") return std::make_unique<LinesWriter>();
  if (format.name == "ldb") return std::make_unique<LdbWriter>();
  if (format.name == "deb822") return NewStanzaWriter(format);
  return nullptr;
}

}  // namespace lissom::tools
