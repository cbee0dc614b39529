// What each absl::StatusCode means when lissom returns it, and the
// machine-readable detail that an error carries.
//
//   kNotFound            There is no such key; the status has no message. The
//                        only other use is for an unknown server in
//                        Cluster::Leave, Replace and SetWeight.
//   kDataLoss            A file of the database is corrupt, malformed or
//                        missing. The message and the detail name the file and
//                        the offset.
//   kInternal            The system reported an I/O error (the detail has its
//                        errno), one of your callbacks threw an exception, a
//                        merge operator failed, or an internal check failed.
//   kResourceExhausted   The call ran out of disk space, file descriptors or
//                        memory.
//   kFailedPrecondition  The database is already open elsewhere; or it was
//                        opened read-only; or it rejects writes, flushes and
//                        compactions after a failure, until Resume; or a forked
//                        child used its parent's database; or the column family
//                        or backup does not exist; or the transaction has
//                        ended.
//   kPermissionDenied    The system reported EROFS, EACCES or EPERM.
//   kInvalidArgument     An argument or option is invalid, and nothing was
//                        changed. The functions that open or destroy a database
//                        also return it if the path does not contain the
//                        database that they need. ErrorDetail::kind says why:
//                        kNoDatabase, kForeignFiles, kComparator or
//                        kMergeOperator.
//   kAlreadyExists       The database exists, and error_if_exists is set; or
//                        the name of a new column family, file, checkpoint or
//                        restored database is already in use.
//   kUnimplemented       A newer release wrote the data, and nothing was
//                        changed; or a RateLimiter does not support setting its
//                        rate.
//   kDeadlineExceeded    ReadOptions::deadline has passed, or
//                        WriteOptions::timeout or a lock timeout has expired.
//   kUnavailable         The call would have had to do something that its
//                        options forbid: read from disk, skip more entries, or
//                        wait (no_slowdown). It is also returned if the writer
//                        has removed a file that a read-only database needs
//                        (call DB::CatchUp), or if the WAL no longer has the
//                        updates that a change feed needs.
//   kAborted             A transaction has a conflict, or would deadlock;
//                        ErrorDetail::kind says which. It is also returned if
//                        Cluster::Backup fails after it has started.
//   kCancelled           The database was closed, or you stopped the call
//                        (CompactRangeOptions::stop,
//                        BackupOptions::should_stop).
//
// Cluster also returns kUnknown, and gives some codes a different meaning; see
// lissom/cluster.h. docs/errors.md explains what to do about each error.
#ifndef LISSOM_STATUS_H_
#define LISSOM_STATUS_H_

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "lissom/export.h"

namespace lissom {

// What went wrong, in more detail than the status code. Existing values never
// change, but later releases may add new ones.
enum class ErrorKind : uint8_t {
  kOther = 0,        // None of the following.
  kIo = 1,           // The system call failed with error_number.
  kCorruption = 2,   // A file is corrupt.
  kMissingFile = 3,  // A required file is missing.
  kNoSpace = 4,      // ENOSPC, EDQUOT, EFBIG.
  kNoResources = 5,  // EMFILE, ENFILE, ENOMEM.
  kPermission = 6,   // EROFS, EACCES, EPERM.
  kLocked = 7,  // The database is already open, in this process or in another.
  // One of your callbacks threw an exception, or a merge operator failed.
  kCallback = 8,
  kStalled = 9,  // The write would have to wait longer than allowed.
  // The path does not exist, or is a directory without a database.
  kNoDatabase = 10,
  // The path is not a directory, or contains files that may belong to another
  // database, such as a RocksDB or LevelDB database.
  kForeignFiles = 11,
  kComparator = 12,  // The database was created with another comparator.
  kForked = 13,      // A forked child used a database that its parent opened.
  // The database contains merge operands, and was opened without a merge
  // operator or with one that does not match them.
  kMergeOperator = 14,
  kConflict = 15,        // Another write has changed a key of the transaction.
  kDeadlock = 16,        // Waiting for a lock would cause a deadlock.
  kReadOnly = 17,        // The database was opened read-only.
  kDroppedFamily = 18,   // The column family was dropped.
  kFamilyExists = 19,    // A column family with this name already exists.
  kDatabaseExists = 20,  // The database exists, and error_if_exists is set.
  kNoBackup = 21,        // There is no such backup.
  kLockTimeout = 22,     // The wait for the lock on a key timed out.
  kKeyTooLong = 23,      // A key in a read or a bulk load exceeds 8 MiB.
  // A file to be moved into the database is already one of its SSTables.
  kOwnTable = 24,
};

// The cause of a write stall or slowdown.
enum class StallCause : uint8_t {
  kMemtables,          // Too many memtables are waiting to be flushed.
  kLevel0Files,        // Level 0 has too many SSTables.
  kPendingCompaction,  // Compactions are too far behind.
  kSpaceLimit,         // max_space_bytes is reached, or the disk is full.
  kManifest,           // Another thread is updating the manifest.
  kIngestion,          // An ingestion is flushing a memtable first.
  kResume,             // The database is recovering from an error.
};

// What the failure affects.
enum class Severity : uint8_t {
  kCall = 0,    // This call failed; the next may succeed.
  kJob = 1,     // A background job failed and will be retried.
  kWrites = 2,  // Writes are rejected from now on; reads continue.
};

// The information that an error status carries in addition to its code and
// message; see DetailOf.
struct ErrorDetail {
  // The `offset` of an error that is not tied to a position in a file.
  static constexpr uint64_t kNoOffset = std::numeric_limits<uint64_t>::max();

  ErrorKind kind = ErrorKind::kOther;  // What went wrong.
  int error_number = 0;                // The errno, or 0.
  std::string file = {};        // The path of the affected file, or empty.
  uint64_t offset = kNoOffset;  // The position in that file.
  Severity severity = Severity::kCall;  // What the failure affects.
  // The complete key whose merge operands could not be merged, or empty. Error
  // messages contain only the beginning of the key.
  std::string key = {};
  // For kStalled, what the write would have had to wait for.
  std::optional<StallCause> stall_cause = std::nullopt;
  // For kComparator, kMergeOperator, kDroppedFamily and kFamilyExists, the name
  // of the column family. It is empty if the name is not known.
  std::string family = {};
  // For kComparator and kMergeOperator, the name of the comparator or merge
  // operator that the stored data requires. It is empty if the name is not
  // known.
  std::string stored_name = {};
};

// These are Abseil's functions. If lissom defined its own functions with these
// names, every unqualified call would be ambiguous.
using absl::IsDataLoss;
using absl::IsNotFound;

// Returns whether the same call may succeed later without a repair. It returns
// true in these cases:
//
// - The call ran out of disk space, file descriptors or memory. This includes
//   every kResourceExhausted, with or without a detail.
// - An I/O error occurred that may be temporary (EIO, EINTR, EAGAIN,
//   ETIMEDOUT).
// - A write had to wait for flushes, compactions or disk space
//   (ErrorKind::kStalled).
//
// It returns false for a write that is rejected because of an earlier failure.
// It also returns false for a conflict, a deadlock, and a timeout while waiting
// for a lock or behind other writes. A retry may succeed in those cases, so
// check their status codes.
LISSOM_EXPORT bool IsTransient(const absl::Status& s);

// Returns the detail that `s` carries, or nullopt if it carries none (an OK
// status, a bare kNotFound, most errors about arguments).
LISSOM_EXPORT std::optional<ErrorDetail> DetailOf(const absl::Status& s);

// Returns `status` with `detail` attached, replacing any previous detail. Use
// it in a custom FileSystem, because the detail tells lissom which file failed
// and how. Bytes in the message that are not printable UTF-8 are replaced by
// \xNN; detail.file is not modified. An OK status is returned unchanged.
//
//   return lissom::WithDetail(
//       absl::ResourceExhaustedError(path + ": the quota is used up"),
//       {.kind = lissom::ErrorKind::kNoSpace, .file = path});
LISSOM_EXPORT absl::Status WithDetail(absl::Status status,
                                      const ErrorDetail& detail);

}  // namespace lissom

#endif  // LISSOM_STATUS_H_
