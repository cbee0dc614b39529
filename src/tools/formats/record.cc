#include "src/tools/formats/record.h"

#include <charconv>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/tools/formats/binary_files.h"
#include "src/tools/formats/line_format.h"
#include "src/tools/formats/record_formats.h"
#include "src/tools/formats/row.h"
#include "src/tools/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {

const char kFormatNames[] = "csv, deb822, jsonl, ldb, lines, tsv";

absl::Status BadRecord(const LineReader& lines, uint64_t line,
                       std::string_view message) {
  return absl::InvalidArgumentError(
      absl::StrCat(lines.name(), ":", line, ": ", ToAbsl(message)));
}

bool MayBegin(std::string_view text) {
  return EncodingOfMark(text) == nullptr && DescribeBinaryFile(text) == nullptr;
}

bool IsDumpHeader(std::string_view first, std::string_view second) {
  return absl::EqualsIgnoreCase(ToAbsl(first), "key") &&
         absl::EqualsIgnoreCase(ToAbsl(second), "value");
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

// Could a program that quotes its fields have written `text`?
bool MayBeQuoted(std::string_view text) {
  return text.starts_with('"') && Row('\t', /*plain=*/false).AddLine(text).ok();
}

// Reads two columns, with escapes or as plain text.
class TsvReader final : public LineFormatReader {
 public:
  TsvReader(const RecordFormat& format, LineReader& lines)
      : LineFormatReader(format, lines, TsvLimits(format)),
        plain_(format.tsv_text == TsvText::kPlain),
        inferred_(format.inferred) {}

 private:
  absl::StatusOr<bool> Parse(std::string_view line, Record* record) override {
    if (line.find_first_not_of(' ') == std::string_view::npos) return false;
    // In a dump, one TAB is the empty key with an empty value.
    if (line.find_first_not_of('\t') == std::string_view::npos &&
        (inferred_ || line.size() > 1)) {
      CountEmptyRow();
      return false;
    }
    const size_t tab = line.find('\t');
    if (tab == std::string_view::npos) {
      return absl::InvalidArgumentError(absl::StrCat(
          "no TAB between key and value in ", Quoted(line), AdviceFor(line)));
    }
    has_seen_tab_ = true;
    const std::string_view key = line.substr(0, tab);
    std::string_view value = line.substr(tab + 1);
    // A spreadsheet writes its empty columns, too.
    while (inferred_ && value.ends_with('\t')) value.remove_suffix(1);
    if (value.find('\t') != std::string_view::npos) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(line),
          " has more than two columns: --key-column and --value-column choose "
          "among them, together with --plain or --quotes"));
    }
    if (inferred_) LISSOM_RETURN_IF_ERROR(CheckIsRecord(key, value));
    LISSOM_RETURN_IF_ERROR(ParseField(key, &record->key));
    LISSOM_RETURN_IF_ERROR(ParseField(value, &record->value));
    return true;
  }

  // Returns the likely cause of a line without a TAB, if there is one.
  const char* AdviceFor(std::string_view line) const {
    if (!has_seen_tab_) {
      return "; --format csv reads commas and semicolons, and --skip N skips a "
             "title";
    }
    return line.ends_with('"')
               ? "; --quotes reads quoted fields of several lines"
               : "";
  }

  static absl::Status CheckIsRecord(std::string_view key,
                                    std::string_view value) {
    if (key.empty()) {
      return absl::InvalidArgumentError(
          "the key is empty: if that is intended, give --format tsv");
    }
    if (!IsDumpHeader(key, value)) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "this row may be a header: '--skip 1' skips a header, and --format tsv "
        "stores the row");
  }

  absl::Status ParseField(std::string_view text, std::string* bytes) const {
    if (!plain_ && inferred_ && MayBeQuoted(text)) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(text),
          " may be a quoted field: --quotes removes the quotes, and --plain or "
          "--format tsv keeps them"));
    }
    if (plain_ || text.find('\\') == std::string_view::npos) {
      *bytes = text;
      return absl::OkStatus();
    }
    absl::StatusOr<std::string> unescaped = FromEscaped(text);
    if (inferred_ && unescaped.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(text),
          " may contain escapes: --format tsv decodes them, as a dump needs, "
          "and --plain takes backslashes as they are"));
    }
    if (!inferred_ && !unescaped.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(unescaped.status().message(),
                       "; --plain takes backslashes as they are"));
    }
    // Backslashes that cannot be escapes, as in C:\Users, can only be text.
    *bytes = inferred_ ? std::string(text) : *std::move(unescaped);
    return absl::OkStatus();
  }

  const bool plain_;
  const bool inferred_;
  bool has_seen_tab_ = false;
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

std::unique_ptr<RecordReader> NewTsvReader(const RecordFormat& format,
                                           LineReader& lines) {
  if (!format.key_column.empty() || !format.value_column.empty() ||
      format.header_line.has_value()) {
    return NewRowReader(AsColumns(format), lines);
  }
  if (format.tsv_text == TsvText::kQuoted) return NewRowReader(format, lines);
  return std::make_unique<TsvReader>(format, lines);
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

// The same for a field whose quotes are written unchanged, so that a
// spreadsheet removes them.
bool IsBareFormula(std::string_view field) {
  return IsFormula(field.substr(field.starts_with('"') ? 1 : 0));
}

// Keeps formulas away from a writer whose format cannot mark a field as text.
class FormulaGuard final : public RecordWriter {
 public:
  FormulaGuard(const RecordFormat& format, std::unique_ptr<RecordWriter> writer)
      : as_text_(format.formulas == Formulas::kAsText),
        is_formula_(format.tsv_text == TsvText::kPlain ? IsBareFormula
                                                       : IsFormula),
        writer_(std::move(writer)) {}

  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    const bool in_key = is_formula_(key);
    const bool in_value = is_formula_(value);
    if (!in_key && !in_value) return writer_->Add(key, value, text);
    if (as_text_) {
      return writer_->Add(absl::StrCat(in_key ? "'" : "", ToAbsl(key)),
                          absl::StrCat(in_value ? "'" : "", ToAbsl(value)),
                          text);
    }
    return absl::InvalidArgumentError(absl::StrCat(
        "a spreadsheet would compute ", Quoted(in_key ? key : value),
        " as a formula: --formulas-as-text puts an apostrophe before such "
        "fields, and --keep-formulas writes them unchanged"));
  }
  void Finish(std::string* text) override { writer_->Finish(text); }

 private:
  const bool as_text_;
  bool (*const is_formula_)(std::string_view field);
  const std::unique_ptr<RecordWriter> writer_;
};

// Without --format, `load` would skip this entry as an empty row.
absl::Status CheckIsNoEmptyRow(std::string_view key, std::string_view value) {
  if (!key.empty() || !value.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the empty key has an empty value, which looks like an empty row: give "
      "--format tsv to both dump and load");
}

class TsvWriter final : public RecordWriter {
 public:
  explicit TsvWriter(const RecordFormat& format)
      : keeps_formulas_(format.formulas == Formulas::kKeep),
        inferred_(format.inferred) {}

  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    if (inferred_) LISSOM_RETURN_IF_ERROR(CheckIsNoEmptyRow(key, value));
    AppendField(key, text);
    *text += '\t';
    AppendField(value, text);
    *text += '\n';
    return absl::OkStatus();
  }

 private:
  // A formula begins with an escape, so a spreadsheet shows it as text.
  void AppendField(std::string_view field, std::string* text) const {
    if (!keeps_formulas_ && IsBareFormula(field)) {
      absl::StrAppend(text, "\\x", ToBareHex(field.substr(0, 1)));
      field.remove_prefix(1);
    }
    AppendEscaped(field, text);
  }

  const bool keeps_formulas_;
  const bool inferred_;
};

// Writes keys and values unchanged, provided that they can be read back.
class PlainTsvWriter final : public RecordWriter {
 public:
  explicit PlainTsvWriter(const RecordFormat& format)
      : inferred_(format.inferred) {}

  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    if (inferred_) LISSOM_RETURN_IF_ERROR(CheckIsNoEmptyRow(key, value));
    constexpr std::string_view kSigns = "\t\n\r";
    if (key.find_first_of(kSigns) != std::string_view::npos ||
        value.find_first_of(kSigns) != std::string_view::npos ||
        !MayBegin(key)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", Escape(key),
          "' or its value contains a TAB or a line break, or begins like a "
          "byte-order mark or a binary file: omit --plain, or use --quotes"));
    }
    absl::StrAppend(text, ToAbsl(key), "\t", ToAbsl(value), "\n");
    return absl::OkStatus();
  }

 private:
  const bool inferred_;
};

class LinesReader final : public LineFormatReader {
 public:
  LinesReader(const RecordFormat& format, LineReader& lines)
      : LineFormatReader(format, lines, {.bytes = format.max_key_bytes + 256}) {
  }

 private:
  absl::StatusOr<bool> Parse(std::string_view line, Record* record) override {
    record->key = line;
    record->value.clear();
    return true;
  }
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
      return absl::InvalidArgumentError(
          absl::StrCat("'", Escape(key),
                       "' ends with a carriage return, or begins like a "
                       "byte-order mark or a "
                       "binary file: use another format"));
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
  // A dump in one of the other formats may contain any bytes.
  const bool is_escaped =
      format.name == "ldb" ||
      (format.name == "tsv" && format.tsv_text == TsvText::kEscaped);
  return {
      .encoding = std::move(encoding),
      .returns_are_text = format.name == "lines" || format.name == "deb822",
      .only_text = format.name != "jsonl" && (format.inferred || is_escaped)};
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
  if (format.name == "tsv" && format.tsv_text == TsvText::kEscaped) {
    return std::make_unique<TsvWriter>(format);
  }
  if (format.name == "csv" || format.name == "tsv") {
    std::unique_ptr<RecordWriter> writer =
        format.tsv_text == TsvText::kPlain
            ? std::make_unique<PlainTsvWriter>(format)
            : NewRowWriter(format);
    if (format.formulas == Formulas::kKeep) return writer;
    return std::make_unique<FormulaGuard>(format, std::move(writer));
  }
  if (format.name == "jsonl") return NewJsonWriter(format);
  if (format.name == "lines") return std::make_unique<LinesWriter>();
  if (format.name == "ldb") return std::make_unique<LdbWriter>();
  if (format.name == "deb822") return NewStanzaWriter(format);
  return nullptr;
}

}  // namespace lissom::tools
