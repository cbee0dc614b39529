// LineReader reads the text of a file or a pipe (text_source.h) line by line. A
// line ends with a newline, a carriage return, or both (some programs on
// Windows even write two carriage returns); the last line may lack its end.
// Memory is bounded: a line over its limit is not kept.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_LINE_READER_H_
#define LISSOM_SRC_TOOLS_FORMATS_LINE_READER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/tools/formats/text_source.h"

namespace lissom::tools {

struct TextOptions {
  std::string encoding = {};  // As TextSource takes it.
  // True if a carriage return ends a line only together with a newline.
  bool returns_are_text = false;
  // True if CheckText rejects lines, unless the encoding is "bytes".
  bool only_text = false;
};

// Returns true for UTF-8 without zero bytes, which UTF-16 would have.
bool IsText(std::string_view bytes);

// For a message about bytes that are not such text.
inline constexpr char kNotText[] =
    " is not UTF-8 text: --encoding names the encoding of the file, such as "
    "WINDOWS-1252 or UTF-16LE, and '--encoding bytes' stores it unchanged";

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
  LineReader(int fd, std::string name, TextOptions options);
  LineReader(const LineReader&) = delete;
  LineReader& operator=(const LineReader&) = delete;

  // Reads the next line, without its end, into line(). kInternal: reading
  // failed. kFailedPrecondition: what follows is no text. kCancelled: a signal
  // came while it waited (signals.h).
  absl::StatusOr<Found> Next(const LineLimits& limits);
  absl::StatusOr<Found> Next(size_t max_bytes) {
    return Next(LineLimits{.bytes = max_bytes});
  }

  // Returns the next line that is not empty, or its first 64 KiB, without
  // consuming it. It is valid until the next call of Peek or Next. Errors are
  // as for Next.
  absl::StatusOr<std::string_view> Peek();

  // To be called when a record begins with the line: removes a byte-order mark
  // from its start. Files that were joined have one at the start of each.
  void BeginRecord();

  // kInvalidArgument: TextOptions::only_text applies, and `text`, which was
  // read from the file, is not UTF-8 text.
  absl::Status CheckText(std::string_view text) const;

  // Valid until the next call of Next or BeginRecord.
  std::string_view line() const { return line_; }
  // "\n", "\r\n", "\r\r\n", "\r", or nothing behind the last line.
  std::string_view line_end() const { return line_end_; }
  uint64_t number() const { return number_; }  // The first one is 1.
  const std::string& name() const { return name_; }
  uint64_t bytes_read() const { return source_.bytes_read(); }

 private:
  // Appends to the unread part of buffer_. Returns false at the end of the
  // input. An error in the text is reported for line number `line`.
  absl::StatusOr<bool> Fill(uint64_t line);
  // Returns where in buffer_ the line ends, or its size if the line goes on.
  size_t FindLineEnd() const;
  // Reads the end of a line, which begins at at_.
  absl::Status TakeLineEnd();
  absl::Status PassOverRest();
  absl::StatusOr<Found> EndLine(const LineLimits& limits);

  const std::string name_;
  const TextOptions options_;
  TextSource source_;
  std::string buffer_;
  size_t at_ = 0;  // The first byte of buffer_ that was not returned yet.
  std::string line_;
  std::string_view line_end_;
  bool rest_follows_ = false;  // The last line was not read to its end.
  uint64_t number_ = 0;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_LINE_READER_H_
