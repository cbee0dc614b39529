#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/tools/cli/transfer.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

absl::Status CheckDelimiter(const RecordFormat& format) {
  const char delimiter = format.delimiter.value_or(',');
  if (delimiter != '"' && delimiter != '\n' && delimiter != '\r' &&
      delimiter != '\0' && static_cast<unsigned char>(delimiter) < 0x80) {
    return absl::OkStatus();
  }
  return UsageError("--delimiter: give one character of ASCII, or TAB");
}

// An option that would be without effect is a mistake of the user.
absl::Status CheckFits(const RecordFormat& format) {
  const bool for_csv =
      format.delimiter.has_value() || !format.key_column.empty() ||
      !format.value_column.empty() || format.header_line.has_value();
  if (for_csv && format.name != "csv") {
    return UsageError(
        "--delimiter, --key-column, --value-column and --header-line are for "
        "--format csv");
  }
  if (format.tsv_text != TsvText::kEscaped && format.name != "tsv") {
    return UsageError("--quotes and --plain are for --format tsv");
  }
  if (!format.counted && format.name != "ldb") {
    return UsageError("--no-count is for --format ldb");
  }
  return absl::OkStatus();
}

Argument AddTsvText(Arguments verb, const std::string& flag, TsvText text,
                    RecordFormat& format, const std::string& help) {
  return verb.AddFlagCallback(
      flag, [&format, text] { format.tsv_text = text; }, help);
}

}  // namespace

void AddFormat(Arguments verb, RecordFormat& format) {
  verb.AddOption("-f,--format", format.name,
                 std::string("One of ") + kFormatNames + ".")
      .ValueName("NAME")
      .Required();
  verb.AddOptionCallback(
          "--key-field",
          [&format](const std::string& names) {
            format.key_fields = absl::StrSplit(names, ',');
            return absl::OkStatus();
          },
          "deb822: the field that is the key (default: Package); of several, "
          "A,B, the texts are joined by '/'.")
      .ValueName("FIELD");
  const Argument quotes = AddTsvText(
      verb, "--quotes", TsvText::kQuoted, format,
      "tsv: fields may be in double quotes, as spreadsheets write them; "
      "a backslash is text.");
  AddTsvText(verb, "--plain", TsvText::kPlain, format,
             "tsv: backslashes and quotes are text.")
      .Excludes(quotes);
  verb.AddOptionCallback(
          "--delimiter",
          [&format](const std::string& text) {
            const bool tab = text == "TAB" || text == "tab" || text == "\\t";
            format.delimiter = tab                ? '\t'
                               : text.size() == 1 ? text.front()
                                                  : '\0';
            return absl::OkStatus();
          },
          "csv: what stands between fields, one character or TAB (load: by "
          "default the comma, semicolon or TAB of the header).")
      .ValueName("CHAR");
  verb.AddOption("--key-column", format.key_column,
                 "csv: the column that is the key, by name or number "
                 "(default: the first).")
      .ValueName("COLUMN");
  verb.AddOption("--value-column", format.value_column,
                 "csv: the column that is the value (default: the other one "
                 "of two; of more, a JSON object of all but the key).")
      .ValueName("COLUMN");
}

void AddReading(Arguments verb, RecordFormat& format, std::string& encoding) {
  AddNumber(verb, "--header-line", format.header_line,
            "csv: the line with the names of the columns (default: the first "
            "one that is not empty); 0: there is none.");
  verb.AddFlagCallback(
      "--no-count", [&format] { format.counted = false; },
      "ldb: the input is from 'ldb scan', which does not end with a count.");
  verb.AddOption("--encoding", encoding,
                 "Encoding of the files, as 'iconv -l' lists them (default: "
                 "UTF-8, or as their byte-order marks say); bytes: take them "
                 "as they are.")
      .ValueName("NAME");
}

absl::Status CheckFormat(const RecordFormat& format) {
  if (NewRecordWriter(format) == nullptr) {
    return UsageError(absl::StrCat("--format: '", Escape(format.name),
                                   "' is not one of ", kFormatNames));
  }
  for (const std::string& field : format.key_fields) {
    if (field.empty() || field.find_first_of(": \t\n#") != std::string::npos) {
      return UsageError(absl::StrCat("--key-field: '", Escape(field),
                                     "' is not the name of a field"));
    }
  }
  LISSOM_RETURN_IF_ERROR(CheckFits(format));
  return CheckDelimiter(format);
}

}  // namespace lissom::tools
