// TextSource reads a file or a pipe as the text that its author wrote: it takes
// a byte-order mark off, and turns UTF-16, UTF-32 and any encoding that the
// user names into UTF-8. All formats of `load` read through it.
//
// If the text has no mark and the user names no encoding, it passes unchanged,
// because keys and values may be any bytes. If lines end with carriage returns
// alone, these become newlines. Compressed files and the others of
// binary_files.h are refused.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_TEXT_SOURCE_H_
#define LISSOM_SRC_TOOLS_FORMATS_TEXT_SOURCE_H_

#include <iconv.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace lissom::tools {

struct TextOptions {
  // A name that iconv(3) knows. "bytes": nothing is converted or taken off.
  // Empty: as the file's own mark says.
  std::string encoding = {};
  // True for a format whose dumps may begin with any bytes. If a file is
  // refused as binary, the message then says how to read it all the same.
  bool any_bytes = false;
  // The next three help to find out whether carriage returns end the lines.
  // True if fields may be in double quotes, with ends of lines in their text.
  bool quotes = false;
  // True if every line contains a TAB.
  bool tabs = false;
  // True if a long line may contain carriage returns.
  bool returns_are_text = false;
};

inline constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

// True for "bytes" and the encodings that can be converted here.
bool IsEncoding(const std::string& name);

class TextSource {
 public:
  // `fd` is borrowed; `name` is for messages.
  TextSource(int fd, std::string name, TextOptions options);
  ~TextSource();
  TextSource(const TextSource&) = delete;
  TextSource& operator=(const TextSource&) = delete;

  // Replaces *text with the next piece of the text, which is empty at the end.
  // kInternal: reading failed. kCancelled: a signal came while it waited
  // (signals.h). kFailedPrecondition: the bytes after the text returned so far
  // are not text; the message lacks the file and line.
  absl::Status Read(std::string* text);

  uint64_t bytes_read() const { return bytes_read_; }
  // True if the text is the file's own bytes, and the user did not ask for
  // that: they may be of any encoding.
  bool guessed() const { return guessed_; }
  // True if the user asked for the bytes as they are (--encoding bytes).
  bool keeps_bytes() const;

 private:
  absl::Status Begin();
  absl::Status Detect();
  absl::Status Fill();
  absl::Status OpenConverter(const std::string& encoding);
  absl::Status Convert(std::string* text);
  bool ReturnsEndLines(std::string_view text) const;
  void LookAtBeginning(std::string* text);

  const int fd_;
  const std::string name_;
  const TextOptions options_;
  std::string raw_;  // Read from the file, and not yet converted.
  bool at_end_ = false;
  uint64_t bytes_read_ = 0;

  bool begun_ = false;  // The first text was returned.
  bool guessed_ = false;
  bool returns_end_lines_ = false;
  std::string encoding_;         // The input encoding of converter_.
  iconv_t converter_ = nullptr;  // Null: the text is the raw bytes.
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_TEXT_SOURCE_H_
