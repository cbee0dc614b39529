// What the readers of jsonl, lines and ldb have in common.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_LINE_FORMAT_H_
#define LISSOM_SRC_TOOLS_FORMATS_LINE_FORMAT_H_

#include <cstddef>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "src/tools/formats/line_reader.h"
#include "src/tools/formats/record.h"

namespace lissom::tools {

// Reads a format in which each line has at most one record.
class LineFormatReader : public RecordReader {
 public:
  LineFormatReader(RecordFormat format, LineReader& lines, LineLimits limits)
      : format_(std::move(format)), lines_(lines), limits_(limits) {}

  absl::StatusOr<bool> Next(Record* record) final;

 protected:
  // Returns false for a valid line that is not a record. `line` is not empty.
  virtual absl::StatusOr<bool> Parse(std::string_view line, Record* record) = 0;
  // Returns an error if the input must not end here. A second call after an
  // error returns OK.
  virtual absl::Status End() { return absl::OkStatus(); }

  const LineReader& lines() const { return lines_; }

 private:
  absl::Status Bad(absl::string_view message) const;

  const RecordFormat format_;
  LineReader& lines_;
  const LineLimits limits_;
};

// `widest` is the maximum number of bytes that encode one byte of a record.
inline LineLimits LimitsOf(const RecordFormat& format, size_t widest) {
  return {.bytes =
              (format.max_key_bytes + format.max_value_bytes) * widest + 256};
}

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_LINE_FORMAT_H_
