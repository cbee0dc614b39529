#include "src/tools/output.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/tools/signals.h"
#include "util/os/system/files.h"

namespace lissom::tools {
namespace {

constexpr size_t kBufferBytes = size_t{1} << 16;

}  // namespace

Output::Output(int fd, std::string name) : fd_(fd), name_(std::move(name)) {}

void Output::Write(std::string_view bytes) {
  if (!good()) return;
  if (buffer_.size() + bytes.size() > kBufferBytes) {
    Drain(buffer_);
    buffer_.clear();
    // A value may be a gigabyte: it does not pass through the buffer.
    if (bytes.size() > kBufferBytes) return Drain(bytes);
  }
  buffer_ += bytes;
}

// After a signal, stops waiting for a reader that does not read.
void Output::CheckSignals() {
  if (Signals::Caught() == 0) return;
  status_ = absl::CancelledError("stopped by a signal");
}

void Output::Drain(std::string_view bytes) {
  while (!bytes.empty() && good()) {
    const ssize_t count = ::write(
        fd_, bytes.data(), std::min(bytes.size(), sys::kMaxTransferBytes));
    if (count >= 0) {
      bytes.remove_prefix(static_cast<size_t>(count));
      // A signal may cause a short write instead of EINTR.
      if (!bytes.empty()) CheckSignals();
    } else if (errno == EPIPE) {
      reader_gone_ = true;
    } else if (errno == EINTR) {
      CheckSignals();
    } else {
      const int error = errno;
      const std::string message = absl::StrCat(
          "cannot write ", name_, ": ", std::generic_category().message(error));
      status_ = error == ENOSPC || error == EDQUOT || error == EFBIG
                    ? absl::ResourceExhaustedError(message)
                    : absl::InternalError(message);
    }
  }
}

absl::Status Output::Flush() {
  Drain(buffer_);
  buffer_.clear();
  return status_;
}

}  // namespace lissom::tools
