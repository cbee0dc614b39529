// TextSource reads a file or a pipe, and converts its text to UTF-8 with iconv.
// A byte-order mark chooses the encoding, and arrives as kUtf8Mark. Without a
// mark the user's choice applies, and without either the bytes pass unchanged.
// Compressed files and the others of binary_files.h are rejected.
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

inline constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

// Returns the encoding whose byte-order mark begins `text`, or null.
const char* EncodingOfMark(std::string_view text);

// True for "bytes" and the encodings that can be converted here.
bool IsEncoding(const std::string& name);

class TextSource {
 public:
  // `fd` is borrowed; `name` is for messages. `encoding` is empty, a name that
  // iconv(3) knows, or "bytes", with which nothing is converted or rejected.
  TextSource(int fd, std::string name, std::string encoding);
  ~TextSource();
  TextSource(const TextSource&) = delete;
  TextSource& operator=(const TextSource&) = delete;

  // Replaces *text with the next piece of the text, which is empty at the end.
  // kInternal: reading failed. kCancelled: a signal came while it waited
  // (signals.h). kFailedPrecondition: the bytes after the text returned so far
  // are not text; the message lacks the file and line.
  absl::Status Read(std::string* text);

  uint64_t bytes_read() const { return bytes_read_; }
  // True if the user asked for the bytes as they are (--encoding bytes).
  bool keeps_bytes() const;

 private:
  absl::Status Begin();
  absl::Status Fill();
  absl::Status Convert(std::string* text);

  const int fd_;
  const std::string name_;
  std::string encoding_;
  std::string raw_;  // Read from the file, and not yet converted.
  bool at_end_ = false;
  uint64_t bytes_read_ = 0;

  bool begun_ = false;
  iconv_t converter_ = nullptr;  // Null: the text is the raw bytes.
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_TEXT_SOURCE_H_
