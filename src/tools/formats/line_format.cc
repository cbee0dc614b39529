#include "src/tools/formats/line_format.h"

#include "absl/strings/str_cat.h"
#include "src/tools/formats/record_formats.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {

absl::StatusOr<bool> LineFormatReader::Next(Record* record) {
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const LineReader::Found found,
                            lines_.Next(limits_));
    if (found == LineReader::Found::kEnd) {
      const absl::Status whole = End();
      if (!whole.ok()) return Bad(whole.message());
      return false;
    }
    if (found == LineReader::Found::kTooLong) {
      return Bad(
          absl::StrCat("the line is longer than ", limits_.bytes, " bytes"));
    }
    lines_.BeginRecord();
    if (lines_.line().empty()) continue;
    const absl::Status is_text = lines_.CheckText(lines_.line());
    if (!is_text.ok()) return Bad(is_text.message());
    absl::StatusOr<bool> is_record = Parse(lines_.line(), record);
    if (!is_record.ok()) return Bad(is_record.status().message());
    if (!*is_record) continue;
    const absl::Status fits =
        CheckSizes(format_, record->key.size(), record->value.size());
    if (!fits.ok()) return Bad(fits.message());
    return true;
  }
}

absl::Status LineFormatReader::Bad(absl::string_view message) const {
  return BadRecord(lines_, lines_.number(), ToStd(message));
}

}  // namespace lissom::tools
