// DumpEvidence tracks whether a file of csv or tsv may be a dump.
//
// Some rows are ambiguous in a file of another program, but have one meaning in
// a dump: for example bytes that are not UTF-8, or an empty key. Such a row is
// accepted only as long as the whole file is exactly as `dump` writes it, with
// its header, its line ends, and sorted keys. If a later row shows that the
// file is no dump, the load fails there.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_DUMP_EVIDENCE_H_
#define LISSOM_SRC_TOOLS_FORMATS_DUMP_EVIDENCE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "src/tools/formats/line_reader.h"

namespace lissom::tools {

class DumpEvidence {
 public:
  // `named`: the user has given --format. `lines` is borrowed.
  DumpEvidence(bool named, const LineReader& lines)
      : named_(named), lines_(lines) {}

  // The file has something that only a dump has, or the user says that it is
  // one. All rows are accepted from now on.
  void Confirm() { certain_ = true; }
  // The file has something that no dump has.
  void Refute() { possible_ = false; }
  bool is_certain() const { return certain_; }

  // Returns true if the user has given --format, and a dump can have the empty
  // key next: in its first row, or after descending keys.
  bool MayHaveEmptyKey(bool is_first_row) const {
    return named_ && possible_ && (is_first_row || (descends_ && last_key_));
  }

  // The current row has the error `status` unless the file is a dump.
  void NeedsAnyDump(absl::Status status);
  // As NeedsAnyDump, for a row that `dump` does not mark. The user must have
  // given --format, and the row is mentioned in note().
  void NeedsNamedDump(absl::Status status);

  // Ends a row that is broken anyway, and returns its error from above, if any.
  absl::Status DropRow();
  // Ends the row that began in `line`. kInvalidArgument: it is rejected.
  // kFailedPrecondition: it shows that an earlier row was misread.
  absl::Status EndRow(std::string_view key, uint64_t line);

  // Returns a message about the first row that needed --format, or "".
  std::string note() const { return certain_ ? "" : note_; }

 private:
  const bool named_;
  const LineReader& lines_;
  bool certain_ = false;
  bool possible_ = true;
  bool ascends_ = true;
  bool descends_ = true;
  std::optional<std::string> last_key_;

  absl::Status doubt_;       // Of the current row.
  bool needs_name_ = false;  // It came from NeedsNamedDump.
  absl::Status accepted_;  // The first doubt of an accepted row, with its line.
  std::string note_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_DUMP_EVIDENCE_H_
