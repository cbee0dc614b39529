// TsvFields splits the lines of tsv if the user has not said what quotes and
// backslashes mean. A dump writes \\ and \xNN, a spreadsheet puts fields in
// quotes, and most other programs do neither. So it decodes only the escapes
// that a dump writes, keeps backslashes that cannot be escapes, and rejects
// what has two meanings.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_TSV_FIELDS_H_
#define LISSOM_SRC_TOOLS_FORMATS_TSV_FIELDS_H_

#include <cstddef>
#include <string_view>

#include "absl/status/status.h"
#include "src/tools/formats/dump_evidence.h"
#include "src/tools/formats/row.h"

namespace lissom::tools {

// How a dump spells the empty key, because an empty cell is usually a mistake.
inline constexpr std::string_view kEmptyTsvKey = "\\x";

class TsvFields {
 public:
  // With `escapes`, the user has said that backslashes begin escapes and that
  // quotes are text. `dump` is borrowed.
  TsvFields(bool escapes, DumpEvidence& dump)
      : escapes_(escapes), dump_(dump) {}

  // Adds the fields of `line` to the empty `row`. A field with escapes counts
  // as quoted. kInvalidArgument: the line is broken or ambiguous. What only a
  // dump may contain is reported to the DumpEvidence instead.
  absl::Status Split(std::string_view line, Row* row);

  // Says that the file has a header or other columns, which no dump has.
  void RuleOutEscapes() { has_text_ = true; }

 private:
  absl::Status Decode(std::string_view text, Row::Field* field);
  absl::Status CheckQuotes(std::string_view text, size_t column);

  const bool escapes_;
  DumpEvidence& dump_;
  bool has_escapes_ = false;  // A field was decoded.
  bool has_text_ = false;     // Backslashes were found to be text.
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_TSV_FIELDS_H_
