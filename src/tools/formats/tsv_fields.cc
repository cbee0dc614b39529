#include "src/tools/formats/tsv_fields.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/tools/formats/line_reader.h"
#include "src/tools/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// Which kinds of backslashes a field has.
struct Backslashes {
  bool bytes = false;    // \xNN where a dump would write it.
  bool escapes = false;  // Escapes that no dump has, as in C:\temp or C:\x64.
  bool text = false;     // No escapes at all, as in C:\Users.
};

Backslashes FindBackslashes(std::string_view field) {
  Backslashes found;
  for (size_t at = field.find('\\'); at != std::string_view::npos;
       at = field.find('\\', at + 2)) {
    const char kind = at + 1 < field.size() ? field[at + 1] : '\0';
    const std::optional<char> byte =
        kind == 'x' ? HexByte(field.substr(at + 2)) : std::nullopt;
    if (byte.has_value()) {
      // A dump escapes a printable character only at the start of a field.
      const bool printable = *byte >= 0x20 && *byte < 0x7F;
      (printable && at > 0 ? found.escapes : found.bytes) = true;
    } else if (kind == 'n' || kind == 'r' || kind == 't') {
      found.escapes = true;
    } else if (kind != '\\') {
      found.text = true;
    }
  }
  return found;
}

absl::Status MayHaveEscapes(std::string_view field) {
  return absl::InvalidArgumentError(
      absl::StrCat(Quoted(field),
                   " may contain escapes: --escapes decodes them, and --plain "
                   "takes backslashes as they are"));
}

}  // namespace

absl::Status TsvFields::Split(std::string_view line, Row* row) {
  for (size_t at = 0; at <= line.size();) {
    const size_t end = std::min(line.find('\t', at), line.size());
    const std::string_view text = line.substr(at, end - at);
    Row::Field& field = row->NewField();
    if (at == 0 && text == kEmptyTsvKey) {
      field.quoted = true;
    } else {
      LISSOM_RETURN_IF_ERROR(Decode(text, &field));
    }
    at = end + 1;
  }
  // An escape in any field of the line may have proved that this is a dump.
  for (size_t i = 0; i < row->size() && !dump_.is_certain(); ++i) {
    if ((*row)[i].quoted) continue;
    LISSOM_RETURN_IF_ERROR(CheckQuotes((*row)[i].text, i));
  }
  return absl::OkStatus();
}

absl::Status TsvFields::Decode(std::string_view text, Row::Field* field) {
  if (text.find('\\') == std::string_view::npos) {
    field->text = text;
    return absl::OkStatus();
  }
  if (!escapes_) {
    const Backslashes found = FindBackslashes(text);
    if (found.text && !found.bytes && !has_escapes_) {
      has_text_ = true;
      field->text = text;
      return absl::OkStatus();
    }
    if (!found.text && (found.escapes || has_text_)) {
      return MayHaveEscapes(text);
    }
    // One escape of a byte also occurs in paths, as in bin\x86.
    const bool may_be_path = !text.starts_with("\\x") &&
                             text.find("\\x86") != std::string_view::npos;
    if (!found.text && found.bytes && !may_be_path) dump_.Confirm();
    if (found.bytes) {
      dump_.NeedsAnyDump(MayHaveEscapes(text));
    } else if (!dump_.is_certain()) {
      // Doubled backslashes also occur in JSON and in regular expressions.
      dump_.NeedsNamedDump(MayHaveEscapes(text));
    }
  }
  absl::StatusOr<std::string> bytes = FromEscaped(text);
  if (!bytes.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        bytes.status().message(), "; --plain takes backslashes as they are"));
  }
  has_escapes_ = true;
  field->text = *std::move(bytes);
  field->quoted = true;
  return absl::OkStatus();
}

absl::Status TsvFields::CheckQuotes(std::string_view text, size_t column) {
  if (!text.starts_with('"')) return absl::OkStatus();
  Row unquoted('\t', /*plain=*/false);
  if (!unquoted.AddLine(text).ok()) return absl::OkStatus();
  absl::Status ambiguous = absl::InvalidArgumentError(absl::StrCat(
      Quoted(text),
      " may be a quoted field: --quotes removes the quotes, and --plain or "
      "--escapes keeps them"));
  // Dumps before 0.9.0 do not escape a quote, and many values are JSON strings.
  // But a quoted key or a doubled quote is typical of a spreadsheet.
  if (!unquoted.open() &&
      (column == 0 || unquoted[0].text.find('"') != std::string::npos)) {
    return ambiguous;
  }
  dump_.NeedsNamedDump(std::move(ambiguous));
  return absl::OkStatus();
}

}  // namespace lissom::tools
