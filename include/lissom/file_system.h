// lissom opens, reads, writes and removes all files through a FileSystem.
// FileSystem::Posix() gives access to the machine's files. Inject another one
// to keep files in memory, to encrypt them, or to simulate power loss in tests.
// To wrap another file system, derive from ForwardingFileSystem.
//
// The engine relies on this behaviour:
//   Append         makes the bytes visible to every reader immediately. They
//                  are durable after Sync.
//   Sync           makes the bytes and the length of a file durable, but not
//                  its name.
//   SyncDirectory  makes changes to the names in a directory durable: files
//                  that were created, linked, renamed or removed. Until then,
//                  power loss may undo any of these changes.
//   RenameFile     replaces its target atomically: after power loss the target
//                  is either the old file or the new one, and never missing.
// After a failed Sync, it is unknown which of the unsynced bytes are durable.
// The engine does not sync that file again.
//
// Errors: return the codes that lissom/status.h describes, with an ErrorDetail.
// A missing file is kDataLoss (kMissingFile), never kNotFound.
// Threads: FileSystem and RandomAccessFile are thread-safe. A WritableFile is
// used by one thread at a time.
#ifndef LISSOM_FILE_SYSTEM_H_
#define LISSOM_FILE_SYSTEM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/export.h"
#include "lissom/require_cxx20.h"

namespace lissom {

// The purpose of a call: the kind of file, and how urgent the call is.
struct IoContext {
  // The kinds of files of a database. Blob files count as kTable.
  enum class Kind : uint8_t {
    kOther,
    kWal,
    kTable,
    kManifest,
    kCurrent,
    kLock,
    kInfoLog,
    kDirectory
  };
  // The kind of work that makes the call. kCompaction is the least urgent.
  enum class Priority : uint8_t { kForeground, kFlush, kCompaction };

  Kind kind = Kind::kOther;                   // The kind of the file.
  Priority priority = Priority::kForeground;  // How urgent the call is.
  // The Clock::Monotonic time after which the result is no longer needed.
  absl::Duration deadline = absl::InfiniteDuration();
};

// One read of RandomAccessFile::ReadBatch, and its result.
struct ReadRequest {
  uint64_t offset = 0;      // Where in the file the read begins.
  size_t size = 0;          // How many bytes to read.
  char* scratch = nullptr;  // A buffer of `size` bytes, owned by the caller.
  // The bytes that were read, as a view into `scratch`. It is shorter than
  // `size` only at the end of the file.
  std::string_view result;
  absl::Status status;  // The error of this read, if it has failed.
};

// A file that is open for reading. It is thread-safe.
class LISSOM_EXPORT RandomAccessFile {
 public:
  virtual ~RandomAccessFile() = default;

  // Reads `size` bytes at `offset` into `scratch` and returns them. The result
  // is shorter than `size` only at the end of the file.
  virtual absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const = 0;

  // Performs all requests, in any order. The default calls Read for each.
  virtual void ReadBatch(std::span<ReadRequest> requests,
                         const IoContext& context) const;

  // Hints that the range will be read soon. The default does nothing.
  virtual void Prefetch(uint64_t offset, uint64_t size,
                        const IoContext& context) const;

  // Returns the length of the file.
  virtual absl::StatusOr<uint64_t> Size() const = 0;

  // Hints that the file will not change, and that reads may use a memory
  // mapping (Options::map_tables). It is called at most once, before any other
  // thread uses the file. The default does nothing.
  virtual void AllowMapping();

  // Prevents FileSystem::PunchHole on this file, under any other name and in
  // all processes, until this object is destroyed. Returns false if that is not
  // possible. The default returns false.
  virtual bool PreventHoles();
};

// A new file that is written sequentially, by one thread at a time.
class LISSOM_EXPORT WritableFile {
 public:
  // Closes the file if it is still open, and ignores errors.
  virtual ~WritableFile() = default;

  // Appends the pieces in order, with one write if the system can do that.
  // After a failure the file may end with any prefix of them.
  virtual absl::Status Append(std::span<const std::string_view> pieces,
                              const IoContext& context) = 0;

  // Makes the bytes and the length durable. After a failure the file must not
  // be written to again.
  virtual absl::Status Sync(const IoContext& context) = 0;

  // Preallocates disk space so that the file is `size` bytes long. The part
  // after the appended bytes reads as zeros, and the next append still begins
  // right after the appended bytes. This is a hint: a file system that cannot
  // preallocate returns OK and does nothing.
  // kResourceExhausted: the disk is full.
  virtual absl::Status Allocate(uint64_t size, const IoContext& context) = 0;

  // Releases the space that Allocate preallocated after the appended bytes. It
  // does not sync. Call it before Close if Allocate was used.
  virtual absl::Status TrimToSize(const IoContext& context) = 0;

  // Closes the file. It does not sync it.
  virtual absl::Status Close() = 0;

  // Hints that later appends may write through a shared memory mapping of the
  // space that Allocate preallocated (Options::map_wal). The guarantees of
  // Append and Sync must still hold. The default does nothing.
  virtual void AllowMapping();

  // Shrinks the preallocated space, so that the file is `size` bytes long. The
  // default calls TrimToSize and then Allocate, so another program can take all
  // of the space between the two calls.
  virtual absl::Status Deallocate(uint64_t size, const IoContext& context);

  // Returns whether an Append that failed on a full disk may be retried with
  // the same pieces, overwriting whatever the failed call wrote. The default
  // returns false; on a nearly full disk, the engine then calls Allocate before
  // it appends.
  virtual bool MayRepeatAppend() const;

  // Returns whether one thread may call Append, Allocate and StartWriteBack
  // while another thread is in Sync. That Sync then has to cover only the
  // appends that finished before it began. If it fails, a few more appends may
  // still arrive. If this returns true, writes continue during DB::SyncWal. The
  // default returns false.
  virtual bool MayAppendDuringSync() const;

  // Gives the hint (Options::wal_bytes_per_sync) to start writing the appended
  // bytes to the device now, so that a later Sync has less to do. It must not
  // wait for them. The default does nothing.
  virtual void StartWriteBack();

  // Hints that appends should bypass the kernel's page cache
  // (Options::use_direct_io_for_flush_and_compaction). It is called at most
  // once, before the first append. Zeros may then follow the appended bytes
  // until the next Sync or Close; all other guarantees must still hold. The
  // default does nothing.
  virtual void AllowDirectIo();
  // The memory that a compaction sets aside for each file with that hint.
  static constexpr size_t kDirectIoBufferBytes = size_t{1} << 20;

  // Returns the number of bytes that were appended so far.
  uint64_t size() const { return size_; }

 protected:
  uint64_t size_ = 0;  // What size() returns. Append must add to it.
};

// A lock on a file, held until this object is destroyed. See
// FileSystem::LockFile.
class LISSOM_EXPORT FileLock {
 public:
  virtual ~FileLock() = default;

  // Returns OK if the path that was locked still refers to the locked file. The
  // engine calls this before it creates, links, renames or removes a file in
  // the same directory. The default returns OK.
  // kFailedPrecondition: the path refers to another file, or does not exist.
  virtual absl::Status CheckInPlace() const;
};

// What FileSystem::GetFileInfo found at a path.
struct FileInfo {
  // Nothing, a regular file, a directory, or something else such as a socket.
  enum class Type : uint8_t { kAbsent, kFile, kDirectory, kOther };
  Type type = Type::kAbsent;  // What is at the path.
  uint64_t size = 0;          // The length of a kFile.
};

class LISSOM_EXPORT FileSystem {
 public:
  virtual ~FileSystem() = default;

  // Opens an existing file for reading.
  virtual absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) = 0;

  // Creates a file.
  // kAlreadyExists: a file, a directory or anything else with that name exists.
  virtual absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) = 0;

  // Removes the name `path` of a file. Open files must stay readable.
  virtual absl::Status RemoveFile(const std::string& path,
                                  const IoContext& context) = 0;
  // Renames a file, and atomically replaces any existing file named `to`.
  virtual absl::Status RenameFile(const std::string& from,
                                  const std::string& to,
                                  const IoContext& context) = 0;

  // Returns information about `path`, following symbolic links. If the path
  // does not exist, the status is OK and the type is kAbsent.
  virtual absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) = 0;

  // Returns the names in a directory without "." and "..", in any order.
  virtual absl::StatusOr<std::vector<std::string>> ListDirectory(
      const std::string& path) = 0;

  // Creates a directory. Its parent directory must exist. kAlreadyExists: the
  // name exists.
  virtual absl::Status CreateDirectory(const std::string& path) = 0;
  // Removes an empty directory.
  virtual absl::Status RemoveDirectory(const std::string& path) = 0;
  // Makes changes to the names in the directory durable.
  virtual absl::Status SyncDirectory(const std::string& path) = 0;

  // Locks the file `path`, creating it if it does not exist. Until the lock is
  // released, every other LockFile on that file fails immediately with
  // kFailedPrecondition (kLocked), in this process or in another, even through
  // a different path. When the process exits, its locks are released, even if
  // children that it forked are still running. The file is not removed.
  virtual absl::StatusOr<std::unique_ptr<FileLock>> LockFile(
      const std::string& path) = 0;

  // Opens the directory `path`, and returns a file system for the files in it.
  // The result accepts the same paths as this file system. However, it resolves
  // paths that begin with `path` in the opened directory, even if that
  // directory has been moved and another one has taken its place. Other paths
  // keep their meaning. DB::Open calls this once, and the database then uses
  // the result.
  //
  // If the result is null, the database uses this file system and its paths.
  virtual absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) = 0;

  // Returns how many bytes can still be written to the disk that holds `path`,
  // or nullopt if that is unknown. The engine needs it to plan compactions on a
  // disk that is nearly full.
  virtual std::optional<uint64_t> FreeBytes(const std::string& path) = 0;

  // Creates a hard link `to` for the file `from`. The file then exists until
  // both names are removed.
  // kAlreadyExists: a file, a directory or anything else named `to` exists.
  // kUnimplemented: this file system has no hard links, so the caller has to
  // copy the file. An ErrorDetail with the errno EXDEV, EMLINK, EPERM or EACCES
  // has the same meaning, but only for this one file.
  virtual absl::Status LinkFile(const std::string& from, const std::string& to,
                                const IoContext& context) = 0;

  // Makes the bytes and the length of an existing file durable, but not its
  // name.
  // kUnimplemented: this file system cannot do that; the engine writes a copy.
  virtual absl::Status SyncFile(const std::string& path,
                                const IoContext& context) = 0;

  // Frees the disk space of `size` bytes at `offset`. These bytes then read as
  // zeros, and the file keeps its length. Power loss may undo this. The engine
  // needs it only to split an SSTable that is larger than the free space. The
  // default returns kUnimplemented.
  // kUnavailable: the file has another hard link, or a reader has called
  // RandomAccessFile::PreventHoles. Nothing was changed.
  virtual absl::Status PunchHole(const std::string& path, uint64_t offset,
                                 uint64_t size, const IoContext& context);

  // Opens the reserve file, whose only purpose is to hold disk space
  // (docs/disk-space.md). It works like Create, except that if the file already
  // exists, its space should stay allocated. The default removes the existing
  // file first.
  virtual absl::StatusOr<std::unique_ptr<WritableFile>> OpenReserve(
      const std::string& path, const IoContext& context);

  // Returns false if nobody holds the lock of LockFile on `path`. It must not
  // create, change or lock the file. DB::OpenReadOnly applies wal_recovery_mode
  // only if this returns false. The default returns true, which means unknown.
  virtual bool MayBeLocked(const std::string& path);

  // Returns the machine's file system.
  static std::shared_ptr<FileSystem> Posix();
};

}  // namespace lissom

#endif  // LISSOM_FILE_SYSTEM_H_
