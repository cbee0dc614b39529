// What the readers of tsv, jsonl, lines and ldb have in common.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_CLI_LINE_FORMAT_H_
#define LISSOM_SRC_TOOLS_CLI_LINE_FORMAT_H_

#include <cstddef>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "src/tools/cli/line_reader.h"
#include "src/tools/cli/record.h"

namespace lissom::tools {

// A format with one record to a line, or none.
class LineFormatReader : public RecordReader {
 public:
  LineFormatReader(RecordFormat format, LineReader& lines, LineLimits limits)
      : format_(std::move(format)), lines_(lines), limits_(limits) {}

  absl::StatusOr<bool> Next(Record* record) final;

 protected:
  // False: a line that is no record, and may be there. The line is not empty.
  virtual absl::StatusOr<bool> Parse(std::string_view line, Record* record) = 0;
  // May the records end here? Asked again after an error, it says yes.
  virtual absl::Status End() { return absl::OkStatus(); }

  const LineReader& lines() const { return lines_; }
  // Was the first line empty, and passed over?
  bool begins_empty() const { return begins_empty_; }

 private:
  absl::Status Bad(absl::string_view message) const;

  const RecordFormat format_;
  LineReader& lines_;
  const LineLimits limits_;
  bool begins_empty_ = false;
};

// `widest`: the most bytes of a line that a byte of the record may take.
inline LineLimits LimitsOf(const RecordFormat& format, size_t widest) {
  return {.bytes =
              (format.max_key_bytes + format.max_value_bytes) * widest + 256};
}

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_LINE_FORMAT_H_
