// LineReader reads the text of a file or a pipe (text_source.h) line by line. A
// line ends with a newline, or with one or two carriage returns and a newline
// (some programs on Windows add a carriage return twice); the last line may
// lack its end. Memory is bounded: a line over its limit is not kept.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_LINE_READER_H_
#define LISSOM_SRC_TOOLS_FORMATS_LINE_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/tools/formats/text_source.h"

namespace lissom::tools {

// Doubt counts the lines of a file that can be read in two ways, for one
// message at the end that shows the first of them.
class Doubt {
 public:
  void Add(uint64_t line, std::string_view text);
  // Appends "FILE:LINE: 'TEXT' ANSWER (N such lines)" if there was any.
  void Report(std::string_view file, std::string_view answer,
              std::vector<std::string>* messages) const;

 private:
  uint64_t count_ = 0;
  uint64_t line_ = 0;  // The first one.
  std::string text_;
};

// Quotes text for a message, and cuts it if it is long. Letters of any alphabet
// and backslashes are unchanged. Bytes that could control a terminal become
// \xNN.
std::string Quoted(std::string_view text);

struct LineLimits {
  size_t bytes;  // A longer line is kTooLong.
  // If a line is longer than probe_bytes, its beginning is passed to
  // `plausible`, if that is set. If it returns false, the line is cut off
  // there, because its beginning is already an error.
  size_t probe_bytes = size_t{1} << 16;
  bool (*plausible)(std::string_view start) = nullptr;
};

class LineReader {
 public:
  enum class Found {
    kLine,
    kTooLong,  // The next call skips the rest of the line.
    kEnd,
  };

  // `fd` is borrowed; `name` is for messages.
  LineReader(int fd, std::string name, TextOptions options = {});
  LineReader(const LineReader&) = delete;
  LineReader& operator=(const LineReader&) = delete;

  // Reads the next line, without its end, into line(). kInternal: reading
  // failed. kFailedPrecondition: what follows is no text. kCancelled: a signal
  // came while it waited (signals.h).
  absl::StatusOr<Found> Next(const LineLimits& limits);
  absl::StatusOr<Found> Next(size_t max_bytes) {
    return Next(LineLimits{.bytes = max_bytes});
  }

  // Makes the next call of Next return the same line again. `found` is what the
  // last call has returned.
  void Unread(Found found) { unread_ = found; }

  // Does one of the lines in the next `max_bytes` match? They stay unread, and
  // so does an error. A line that goes on beyond this limit counts only if it
  // is the first.
  bool IsAhead(size_t max_bytes, bool (*matches)(std::string_view line));

  // To be called when a record begins with the line: removes a byte-order mark
  // from its start. Such marks are there when files were joined.
  void BeginRecord();

  // Valid until the next call of Next or BeginRecord.
  std::string_view line() const { return line_; }
  // "\n", "\r\n", "\r\r\n", or nothing behind the last line.
  std::string_view line_end() const { return line_end_; }
  uint64_t number() const { return number_; }  // The first one is 1.
  const std::string& name() const { return name_; }
  uint64_t bytes_read() const { return source_.bytes_read(); }

  // Says which lines are no UTF-8, if the user did not name an encoding, and
  // which ones began with a byte-order mark.
  void Report(std::vector<std::string>* messages) const;

 private:
  // Returns false at the end of the input. An error in the text is reported for
  // line number `line`.
  absl::StatusOr<bool> Fill(uint64_t line);
  absl::Status PassOverRest();
  void EndLine(bool newline);

  const std::string name_;
  TextSource source_;
  std::string buffer_;
  size_t at_ = 0;  // The first byte of buffer_ that was not returned yet.
  std::string line_;
  std::string_view line_end_;
  bool rest_follows_ = false;  // The last line was not read to its end.
  std::optional<Found> unread_;
  absl::Status error_ahead_;  // Of the read after buffer_.
  uint64_t number_ = 0;
  Doubt no_utf8_;
  Doubt marks_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_LINE_READER_H_
