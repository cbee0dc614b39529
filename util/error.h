// Functions that make error statuses with an ErrorDetail. The layer that knows
// the file and the offset makes the error; no other layer adds them later.
// Messages are UTF-8 text, even if a path is not: see WithDetail.
#ifndef LISSOM_UTIL_ERROR_H_
#define LISSOM_UTIL_ERROR_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "lissom/status.h"

namespace lissom {

// The error of a failed system call on `file`. Maps errno to the codes of
// lissom/status.h; ENOENT becomes kDataLoss (kMissingFile), never kNotFound.
// `what` names the operation: "read", "fdatasync".
absl::Status ErrnoError(int error_number, std::string_view what,
                        std::string_view file,
                        uint64_t offset = ErrorDetail::kNoOffset);

// kDataLoss: the bytes of `file` at `offset` are wrong.
absl::Status CorruptionError(std::string_view file, uint64_t offset,
                             std::string_view what);

// kDataLoss: `file` must exist and does not.
absl::Status MissingFileError(std::string_view file, std::string_view what);

// kInvalidArgument: `path` does not hold what the call needs, and `kind` says
// why.
absl::Status PathError(ErrorKind kind, std::string_view path,
                       std::string_view what);

// Returns the kind in the detail of `s`, or kOther if it has none.
ErrorKind KindOf(const absl::Status& s);

// Returns `status` with another message. It keeps its code and its detail.
absl::Status Reworded(const absl::Status& status, std::string_view message);

// kInvalidArgument, with ErrorKind::kKeyTooLong.
absl::Status KeyTooLongError();

// True if the detail of `s` says ErrorKind::kMissingFile.
bool IsMissingFile(const absl::Status& s);

// True if `s`, a result of FileSystem::LinkFile, says that the system cannot
// link this file to this name. The caller can copy the file instead.
bool IsLinkImpossible(const absl::Status& s);

// kFailedPrecondition for a write that is refused because of the earlier
// failure `cause`. It has the message and the detail of `cause`, with
// Severity::kWrites. If IsTransient was true for `cause`, it is also true for a
// status with this detail and Severity::kCall.
absl::Status LatchedError(const absl::Status& cause);

// kCancelled: the database was closed.
absl::Status ClosedError();

// Tells a compaction whether a read of its filter has failed.
extern constinit thread_local uint64_t failed_reads_of_thread;
// Counts and returns `error`. What the read's options explain does not count.
absl::Status FailedRead(absl::Status error);

// Code and message without the detail, for people to read.
std::string PlainText(const absl::Status& status);

// PlainText without the key that the detail of `status` names. A log must have
// no keys, because CompactRange could not erase them from it.
std::string LogText(const absl::Status& status);

// Returns a copy for another thread. The packaged Abseil is not built for
// ThreadSanitizer, which therefore does not see its reference counts. In builds
// with ThreadSanitizer the copy shares no memory with `status`.
absl::Status CopyForThread(const absl::Status& status);

}  // namespace lissom

#endif  // LISSOM_UTIL_ERROR_H_
