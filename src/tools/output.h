// Output is a buffered file descriptor to which a verb writes its result. It
// keeps the first failure, which determines the program's exit code. It is not
// a failure if the reader of a pipe exits (`lissom scan DIR
// head`): the rest is dropped without a message.
//
// A loop that may be long stops when good() turns false:
//
//   for (...; it->Valid() && out.good(); it->Next()) out.Write(Line(*it));
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_OUTPUT_H_
#define LISSOM_SRC_TOOLS_OUTPUT_H_

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace lissom::tools {

class Output {
 public:
  // `fd` is borrowed; `name` is for messages.
  Output(int fd, std::string name);
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  // Nothing is written any more once good() is false.
  void Write(std::string_view bytes);
  bool good() const { return status_.ok() && !reader_gone_; }

  // Writes the buffer. Returns the first failure so far: kInternal,
  // kResourceExhausted on a full disk, or kCancelled after a signal
  // (signals.h). Returns OK if only the reader has exited.
  absl::Status Flush();

 private:
  void Drain(std::string_view bytes);
  void CheckSignals();

  const int fd_;
  const std::string name_;
  std::string buffer_;
  absl::Status status_;
  bool reader_gone_ = false;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_OUTPUT_H_
