// What each absl::StatusCode means when lissom returns it, and the
// machine-readable detail that an error carries.
//
//   kNotFound            There is no such key; the status has no message. The
//                        only other use is for an unknown server in
//                        Cluster::Leave, Replace and SetWeight.
//   kDataLoss            A file of the database is damaged, malformed or
//                        missing. Message and detail name the file and the
//                        offset.
//   kInternal            The system reported an I/O error (the detail has its
//                        errno), or a callback of yours threw an exception, or
//                        a merge operator or a check of lissom's own failed.
//   kResourceExhausted   There was no disk space, file descriptor or memory for
//                        this call.
//   kFailedPrecondition  The database is already open elsewhere; or it was
//                        opened read-only; or a write, flush or compaction is
//                        refused after a failure, until Resume; or a forked
//                        child used its parent's database. Or there is no such
//                        column family or backup, or the transaction has ended.
//   kPermissionDenied    The system reported EROFS, EACCES or EPERM.
//   kInvalidArgument     An argument or option is wrong, and nothing was
//                        changed. The functions that open or destroy a database
//                        also return it if the path does not contain the
//                        database that they need. ErrorDetail::kind says why:
//                        kNoDatabase, kForeignFiles, kComparator or
//                        kMergeOperator.
//   kAlreadyExists       The database exists, and error_if_exists is set. Or
//                        the name of a new column family, file, checkpoint or
//                        restored database is taken.
//   kUnimplemented       A newer release wrote the data, and nothing was
//                        changed. Or a RateLimiter has no rate that can be set.
//   kDeadlineExceeded    ReadOptions::deadline, WriteOptions::timeout or the
//                        time to wait for a lock has passed.
//   kUnavailable         The options of the call forbid what it would have had
//                        to do: read from disk, skip more entries, or wait
//                        (no_slowdown). Or the writer has removed a file that a
//                        database opened read-only needs: call DB::CatchUp. Or
//                        the logs no longer have what a feed needs.
//   kAborted             A transaction has a conflict, or would deadlock.
//                        ErrorDetail::kind says which. Or Cluster::Backup has
//                        failed after it had begun.
//   kCancelled           The database was closed, or you stopped the call
//                        (CompactRangeOptions::stop,
//                        BackupOptions::should_stop).
//
// Cluster also returns kUnknown, and gives some codes a meaning of its own: see
// lissom/cluster.h. docs/errors.md says what to do about each error.
#ifndef LISSOM_STATUS_H_
#define LISSOM_STATUS_H_

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "lissom/export.h"

namespace lissom {

// What went wrong, more precisely than the status code. The values never
// change, but later releases may add some.
enum class ErrorKind : uint8_t {
  kOther = 0,        // None of the following.
  kIo = 1,           // The system call failed with error_number.
  kCorruption = 2,   // The bytes of a file are wrong.
  kMissingFile = 3,  // A file that must exist does not.
  kNoSpace = 4,      // ENOSPC, EDQUOT, EFBIG.
  kNoResources = 5,  // EMFILE, ENFILE, ENOMEM.
  kPermission = 6,   // EROFS, EACCES, EPERM.
  kLocked = 7,       // The database is already open, here or elsewhere.
  // A callback of yours threw an exception, or a merge operator failed.
  kCallback = 8,
  kStalled = 9,      // The write would have to wait longer than allowed.
  kNoDatabase = 10,  // The path is absent, or a directory without a database.
  // The path is not a directory, or has files that may belong to another
  // database, such as one of RocksDB or LevelDB.
  kForeignFiles = 11,
  kComparator = 12,  // The database was created with another comparator.
  kForked = 13,      // A forked child used a database that its parent opened.
  // The database has merge operands, and was opened without a merge operator or
  // with one that is for other operands.
  kMergeOperator = 14,
  kConflict = 15,       // Another write has changed a key of the transaction.
  kDeadlock = 16,       // The transaction would wait for one that waits for it.
  kReadOnly = 17,       // The database was opened read-only.
  kDroppedFamily = 18,  // The column family was dropped.
  kFamilyExists = 19,   // The name of a new column family is taken.
  kDatabaseExists = 20,  // The database exists, and error_if_exists is on.
  kNoBackup = 21,        // There is no such backup.
  kLockTimeout = 22,     // The time to wait for the lock on a key has passed.
  kKeyTooLong = 23,      // A key of a read or a bulk load is over 8 MiB.
  kOwnTable = 24,  // A file to move into the database is one of its tables.
};

// Why a write waits, or is slowed down.
enum class StallCause : uint8_t {
  kMemtables,          // Too many memtables wait for their flush.
  kLevel0Files,        // Level 0 has too many tables.
  kPendingCompaction,  // Compactions are too far behind.
  kSpaceLimit,         // max_space_bytes is used up, or the disk is full.
  kManifest,           // Another thread changes the list of the files.
  kIngestion,          // An ingestion flushes a memtable that is in its way.
  kResume,             // The database recovers from an error.
};

// What the failure affects.
enum class Severity : uint8_t {
  kCall = 0,    // This call failed; the next may succeed.
  kJob = 1,     // A background job failed and will be retried.
  kWrites = 2,  // Writes are refused from now on; reads go on.
};

// What an error status says beyond its code and its message; see DetailOf.
struct ErrorDetail {
  // The `offset` of an error that concerns no particular place in a file.
  static constexpr uint64_t kNoOffset = std::numeric_limits<uint64_t>::max();

  ErrorKind kind = ErrorKind::kOther;  // What went wrong.
  int error_number = 0;                // The errno, or 0.
  std::string file = {};        // The path of the file concerned, or empty.
  uint64_t offset = kNoOffset;  // The position in that file.
  Severity severity = Severity::kCall;  // What the failure affects.
  // The whole key whose merge operands could not be merged, or empty. Messages
  // have only its beginning.
  std::string key = {};
  // What a write would have had to wait for, with kStalled.
  std::optional<StallCause> stall_cause = std::nullopt;
  // The name of the column family, with kComparator, kMergeOperator,
  // kDroppedFamily and kFamilyExists. Empty if it is not known.
  std::string family = {};
  // The name of the comparator or the merge operator that the stored data need,
  // with kComparator and kMergeOperator. Empty if it is not known.
  std::string stored_name = {};
};

// These are Abseil's functions. Functions of our own with these names would
// make every unqualified call ambiguous.
using absl::IsDataLoss;
using absl::IsNotFound;

// Returns whether the same call may succeed later without a repair. That is so
// if there was no disk space, file descriptor or memory (every
// kResourceExhausted, with or without a detail), after an I/O error that may
// pass (EIO, EINTR, EAGAIN, ETIMEDOUT), and if writes had to wait for flushes,
// compactions or space (ErrorKind::kStalled).
// It is false for a write that is refused because of an earlier failure. It is
// also false for a conflict, a deadlock, and a timeout in the wait for a lock
// or behind other writes, although a new attempt may succeed: look at their
// codes.
LISSOM_EXPORT bool IsTransient(const absl::Status& s);

// Returns the detail that `s` carries, or nullopt if it carries none (an OK
// status, a bare kNotFound, most errors about arguments).
LISSOM_EXPORT std::optional<ErrorDetail> DetailOf(const absl::Status& s);

// Returns `status` with `detail`, which replaces the detail that it had. Use it
// in a FileSystem of your own: lissom learns from the detail which file failed
// and how. Bytes of the message that are not printable UTF-8 text are replaced
// by \xNN; detail.file is kept as it is. An OK status is returned unchanged.
//
//   return lissom::WithDetail(
//       absl::ResourceExhaustedError(path + ": the quota is used up"),
//       {.kind = lissom::ErrorKind::kNoSpace, .file = path});
LISSOM_EXPORT absl::Status WithDetail(absl::Status status,
                                      const ErrorDetail& detail);

}  // namespace lissom

#endif  // LISSOM_STATUS_H_
