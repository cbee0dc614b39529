// The writers of csv and tsv.
#include <charconv>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/tools/formats/first_row.h"
#include "src/tools/formats/record_formats.h"
#include "src/tools/text.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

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

// Appends the first character of `field` as escapes, and returns the rest.
std::string_view EscapeFirst(std::string_view field, std::string* text) {
  std::string_view rest = field;
  TakeUtf8(&rest);
  for (size_t i = 0; i < field.size() - rest.size(); ++i) {
    absl::StrAppend(text, "\\x", ToBareHex(field.substr(i, 1)));
  }
  return rest;
}

// An entry with such a key must not be written like the header of a dump.
bool ResemblesDumpHeader(std::string_view key) {
  return key == "key (escaped)" || key == "key (plain)";
}

class TsvWriter final : public RecordWriter {
 public:
  explicit TsvWriter(const RecordFormat& format)
      : keeps_formulas_(format.formulas == Formulas::kKeep) {}

  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    if (key.empty()) {
      *text += kEmptyTsvKey;
    } else {
      AppendField(key, ResemblesDumpHeader(key), text);
    }
    *text += '\t';
    AppendField(value, false, text);
    *text += '\n';
    return absl::OkStatus();
  }

 private:
  // A formula or a quoted field begins with an escape, so that a spreadsheet
  // shows it as it is. With `escape`, any field begins with one.
  void AppendField(std::string_view field, bool escape,
                   std::string* text) const {
    if (escape || field.starts_with('"') ||
        (!keeps_formulas_ && IsFormula(field))) {
      field = EscapeFirst(field, text);
    }
    AppendReadable(field, text);
  }

  const bool keeps_formulas_;
};

// Writes keys and values unchanged, provided that they can be read back.
class PlainTsvWriter final : public RecordWriter {
 public:
  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    if (key.empty() && value.empty()) {
      return absl::InvalidArgumentError(
          "the empty key has an empty value, which looks like an empty row: "
          "omit --plain, or use --quotes");
    }
    constexpr std::string_view kSigns = "\t\n\r";
    if (key.find_first_of(kSigns) != std::string_view::npos ||
        value.find_first_of(kSigns) != std::string_view::npos ||
        !MayBegin(key)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", Escape(key),
          "' or its value contains a TAB or a line break, or begins like a "
          "byte-order mark or a binary file: omit --plain, or use --quotes"));
    }
    const std::string line = absl::StrCat(ToAbsl(key), "\t", ToAbsl(value));
    if (DumpWithHeader(line).has_value()) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(line),
          " looks like the header of a dump: omit --plain, or use --quotes"));
    }
    absl::StrAppend(text, line, "\n");
    return absl::OkStatus();
  }
};

// Fields in quotes where they need them.
class RowWriter final : public RecordWriter {
 public:
  explicit RowWriter(const RecordFormat& format)
      : delimiter_(format.name == "tsv" ? '\t'
                                        : format.delimiter.value_or(',')),
        key_name_(format.key_column.empty() ? "key" : format.key_column),
        value_name_(format.value_column.empty() ? "value"
                                                : format.value_column) {}

  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    // Only the header has its names with one pair of quotes.
    const bool quote =
        (key == key_name_ && value == value_name_) || ResemblesDumpHeader(key);
    AppendField(key, quote || key.empty(), text);
    *text += delimiter_;
    AppendField(value, quote, text);
    *text += '\n';
    return absl::OkStatus();
  }

  std::string Header() const {
    std::string header;
    AppendField(key_name_, /*quote=*/true, &header);
    header += delimiter_;
    AppendField(value_name_, /*quote=*/false, &header);
    return header;
  }

 private:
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
  const std::string key_name_;
  const std::string value_name_;
};

// Puts a header before the rows of another writer.
class HeaderWriter final : public RecordWriter {
 public:
  HeaderWriter(std::string header, std::unique_ptr<RecordWriter> writer)
      : header_(std::move(header) + '\n'), writer_(std::move(writer)) {}

  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    const size_t begin = text->size();
    absl::Status added = writer_->Add(key, value, text);
    if (added.ok()) text->insert(begin, std::exchange(header_, ""));
    return added;
  }
  void Finish(std::string* text) override {
    *text += std::exchange(header_, "");
  }

 private:
  std::string header_;  // Empty once it is written.
  const std::unique_ptr<RecordWriter> writer_;
};

}  // namespace

std::unique_ptr<RecordWriter> NewRowWriter(const RecordFormat& format) {
  const bool is_tsv = format.name == "tsv";
  const bool has_escapes = is_tsv && format.tsv_text == TsvText::kEscaped;
  std::string header(DumpHeader(format.tsv_text));
  std::unique_ptr<RecordWriter> writer;
  if (has_escapes) {
    writer = std::make_unique<TsvWriter>(format);
  } else if (format.tsv_text == TsvText::kPlain) {
    writer = std::make_unique<PlainTsvWriter>();
  } else {
    auto rows = std::make_unique<RowWriter>(format);
    header = rows->Header();
    writer = std::move(rows);
  }
  writer = std::make_unique<HeaderWriter>(std::move(header), std::move(writer));
  if (has_escapes || format.formulas == Formulas::kKeep) return writer;
  return std::make_unique<FormulaGuard>(format, std::move(writer));
}

}  // namespace lissom::tools
