// lissom opens, reads, writes and removes all files through a FileSystem.
// FileSystem::Posix() gives access to the machine's files. Inject another one
// to keep files in memory, to encrypt them, or to test what a power cut does.
//
// What the engine relies on:
//   Append         shows the bytes to every reader at once. They are durable
//                  after Sync.
//   Sync           makes the bytes and the length of a file durable, but not
//                  its name.
//   SyncDirectory  makes changes of names in a directory durable: files that
//                  were created, linked, renamed or removed. Until then a power
//                  cut may undo any of these changes.
//   RenameFile     replaces its target in one step: after a power cut the
//                  target is the old file or the new one, and never missing.
// After a failed Sync it is unknown which of the unsynced bytes are durable.
// The engine does not sync that file again.
//
// Errors: the codes of lissom/status.h, with an ErrorDetail. A missing file is
// kDataLoss (kMissingFile), never kNotFound.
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

// What a call is for: the kind of file, and how urgent it is.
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
  // For whom the call is made. kCompaction is the least urgent.
  enum class Priority : uint8_t { kForeground, kFlush, kCompaction };

  Kind kind = Kind::kOther;                   // The kind of the file.
  Priority priority = Priority::kForeground;  // How urgent the call is.
  // The time of Clock::Monotonic after which the result is no longer needed.
  absl::Duration deadline = absl::InfiniteDuration();
};

// One read of RandomAccessFile::ReadBatch, and its result.
struct ReadRequest {
  uint64_t offset = 0;      // Where in the file the read begins.
  size_t size = 0;          // How many bytes to read.
  char* scratch = nullptr;  // A buffer of `size` bytes, owned by the caller.
  // What was read, in `scratch`. Shorter than `size` only where the file ends.
  std::string_view result;
  absl::Status status;  // The error of this read, if it has failed.
};

// A file that is open for reading. It is thread-safe.
class LISSOM_EXPORT RandomAccessFile {
 public:
  virtual ~RandomAccessFile() = default;

  // Reads `size` bytes at `offset` into `scratch` and returns them. The result
  // is shorter than `size` only where the file ends.
  virtual absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const = 0;

  // Carries out all requests, in any order. The default calls Read for each.
  virtual void ReadBatch(std::span<ReadRequest> requests,
                         const IoContext& context) const;

  // Gives the hint that the range will be read soon. The default does nothing.
  virtual void Prefetch(uint64_t offset, uint64_t size,
                        const IoContext& context) const;

  // Returns the length of the file.
  virtual absl::StatusOr<uint64_t> Size() const = 0;

  // Gives the hint (Options::map_tables) that the file will not change, and
  // that reads may take their bytes from a memory mapping. It is called at most
  // once, before any other thread uses the file. The default does nothing.
  virtual void AllowMapping();

  // Makes FileSystem::PunchHole refuse the file under any other name, in all
  // processes, until this object is destroyed. False: that is not possible,
  // which the default says.
  virtual bool PreventHoles();
};

// A new file that is written from front to back, by one thread at a time.
class LISSOM_EXPORT WritableFile {
 public:
  // Closes the file if that was not done, and ignores errors.
  virtual ~WritableFile() = default;

  // Appends the pieces in order, with one write if the system can do that.
  // After a failure the file may end with any prefix of them.
  virtual absl::Status Append(std::span<const std::string_view> pieces,
                              const IoContext& context) = 0;

  // Makes the bytes and the length durable. After a failure the file must not
  // be written to again.
  virtual absl::Status Sync(const IoContext& context) = 0;

  // Reserves disk space so that the file is `size` bytes long. The part after
  // the appended bytes reads as zeros, and the next append still begins right
  // after the appended bytes. This is a hint: a system that cannot do it
  // returns OK and does nothing. kResourceExhausted: the disk is full.
  virtual absl::Status Allocate(uint64_t size, const IoContext& context) = 0;

  // Removes the space that Allocate has reserved after the appended bytes. Does
  // not sync. Call it before Close if Allocate was used.
  virtual absl::Status TrimToSize(const IoContext& context) = 0;

  // Closes the file. It does not sync it.
  virtual absl::Status Close() = 0;

  // Gives the hint (Options::map_wal) that later appends may store their bytes
  // through a shared memory mapping of the space that Allocate has reserved.
  // What Append and Sync promise must still hold. The default does nothing.
  virtual void AllowMapping();

  // Shortens the space that Allocate has reserved, so that the file is `size`
  // bytes long. The default calls TrimToSize and Allocate, between which
  // another program can take all of it.
  virtual absl::Status Deallocate(uint64_t size, const IoContext& context);

  // Returns whether an Append that has found the disk full may be called again
  // with the same pieces, and then replaces what it had written. The default
  // returns false; on a nearly full disk the engine then calls Allocate first.
  virtual bool MayRepeatAppend() const;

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

  // Returns OK if the path that was locked still leads to the locked file.
  // kFailedPrecondition: it leads to another file, or to none. The engine calls
  // this before it creates, links, renames or removes a file in the same
  // directory. The default returns OK.
  virtual absl::Status CheckInPlace() const;
};

// What FileSystem::GetFileInfo has found at a path.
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

  // Creates a file. kAlreadyExists: there is a file, a directory or anything
  // else of that name.
  virtual absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) = 0;

  // Removes the name `path` of a file. Open files must stay readable.
  virtual absl::Status RemoveFile(const std::string& path,
                                  const IoContext& context) = 0;
  // Gives a file another name. It replaces a file of that name in one step.
  virtual absl::Status RenameFile(const std::string& from,
                                  const std::string& to,
                                  const IoContext& context) = 0;

  // Returns what `path` leads to; symbolic links are followed. If there is
  // nothing, the status is OK and the type is kAbsent.
  virtual absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) = 0;

  // Returns the names in a directory without "." and "..", in any order.
  virtual absl::StatusOr<std::vector<std::string>> ListDirectory(
      const std::string& path) = 0;

  // Creates a directory. Its parent directory must exist. kAlreadyExists: the
  // name exists.
  virtual absl::Status CreateDirectory(const std::string& path) = 0;
  // Removes an empty directory.
  virtual absl::Status RemoveDirectory(const std::string& path) = 0;
  // Makes the changes of names in the directory durable.
  virtual absl::Status SyncDirectory(const std::string& path) = 0;

  // Locks the file `path`, and creates it if it does not exist. Until the lock
  // is released, every other LockFile of that file fails at once with
  // kFailedPrecondition (kLocked), in this process or in another, even if it
  // uses another path. When the process ends its locks are released, even if
  // children that it has forked are still running. The file is not removed.
  virtual absl::StatusOr<std::unique_ptr<FileLock>> LockFile(
      const std::string& path) = 0;

  // Opens the directory `path` and returns a file system for the files in it.
  // The result accepts the same paths as this file system. But it looks up
  // paths that begin with `path` in the opened directory, even if that
  // directory was moved and another one has taken its place. Other paths keep
  // their meaning. DB::Open calls this once, and the database then uses the
  // result.
  // The default returns null: the database then uses this file system and its
  // paths.
  virtual absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path);

  // Returns how many bytes can still be written to the disk that holds `path`.
  // The default returns nullopt: this is not known.
  virtual std::optional<uint64_t> FreeBytes(const std::string& path);

  // Gives the file `from` a second name, `to`: a hard link. The file then
  // exists until both names are removed. kAlreadyExists: there is a file, a
  // directory or anything else with the name `to`. kUnimplemented: this file
  // system has no hard links, so the caller has to copy the file. The default
  // returns this. An ErrorDetail with the errno EXDEV, EMLINK, EPERM or EACCES
  // says the same for this one file.
  virtual absl::Status LinkFile(const std::string& from, const std::string& to,
                                const IoContext& context);

  // Makes the bytes and the length of an existing file durable, but not its
  // name. The default returns kUnimplemented; the engine then writes a copy.
  virtual absl::Status SyncFile(const std::string& path,
                                const IoContext& context);

  // Frees the disk space of `size` bytes at `offset`. They read as zeros then,
  // and the file keeps its length. A power cut may undo this. The engine needs
  // it only to split a table that is larger than the free space.
  // kUnavailable: the file has another name, too, or a reader prevents holes.
  // Nothing was changed then. The default returns kUnimplemented.
  virtual absl::Status PunchHole(const std::string& path, uint64_t offset,
                                 uint64_t size, const IoContext& context);

  // Like Create, for the file that only reserves space (docs/disk-space.md). If
  // it exists, its space should stay allocated. The default removes it first.
  virtual absl::StatusOr<std::unique_ptr<WritableFile>> OpenReserve(
      const std::string& path, const IoContext& context);

  // Returns the file system of the machine.
  static std::shared_ptr<FileSystem> Posix();
};

}  // namespace lissom

#endif  // LISSOM_FILE_SYSTEM_H_
