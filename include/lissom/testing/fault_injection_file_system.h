// FaultInjectionFileSystem forwards calls to another FileSystem and counts
// them. A test can make selected calls fail.
//
//   auto faulty = std::make_shared<FaultInjectionFileSystem>(base);
//   options.file_system = faulty;
//   faulty->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kWal,
//                .skip = 2, .error_number = EIO});   // The third WAL sync.
//
// Faults and counters distinguish calls by the kind of file. This is the kind
// in the IoContext of the call, or, if that is kOther, the kind with which the
// file was opened. Calls without a context have the kind kDirectory for
// directories, kLock for LockFile, and kOther for GetFileInfo.
//
// To model a sync that fails and loses the dirty pages, arm a kSync fault whose
// on_hit calls MemoryFileSystem::DropUnsynced(path).
//
// Link: lissom::testing (pkg-config: lissom-testing).
// Threads: thread-safe. Tests may arm faults, disarm them and read counters
//   while other threads use the files. on_hit runs in the thread whose call
//   fails, and no lock is held. Open files may outlive the file system.
#ifndef LISSOM_TESTING_FAULT_INJECTION_FILE_SYSTEM_H_
#define LISSOM_TESTING_FAULT_INJECTION_FILE_SYSTEM_H_

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lissom/export.h"
#include "lissom/file_system.h"

namespace lissom {

// The kinds of calls that are counted and can fail.
enum class FileOp : uint8_t {
  kOpen,
  kCreate,
  kRead,  // Each request of a ReadBatch counts as one read.
  kAppend,
  kSync,
  kAllocate,
  kTrim,
  kClose,  // Destroying an open file does not count and does not fail.
  kRemove,
  kRename,
  kLink,
  kList,
  kInfo,  // GetFileInfo and RandomAccessFile::Size.
  kMakeDirectory,
  kRemoveDirectory,
  kSyncDirectory,
  kLock,
};
// The number of values of FileOp.
inline constexpr size_t kFileOpCount = static_cast<size_t>(FileOp::kLock) + 1;

// Returns the name of a kind of call, such as "append".
LISSOM_EXPORT const char* ToString(FileOp op);

// Which calls fail, and how.
struct Fault {
  // What a failing call does.
  enum class Effect : uint8_t {
    kNothing,      // Does nothing and returns the error.
    kHalf,         // Like kNothing, but an append writes half its bytes.
    kDone,         // Does the work, but returns the error.
    kShortRead,    // Reads only: returns OK and half the bytes.
    kCorruptRead,  // Reads only: returns OK, with a flipped bit in the middle.
  };

  // Only calls of this kind match. If unset, all calls match.
  std::optional<FileOp> op = std::nullopt;
  // Only calls on files of this kind match. If unset, all files match.
  std::optional<IoContext::Kind> kind = std::nullopt;
  // Only calls whose path contains this text match. For a rename or a link,
  // either path may contain it.
  std::string path_contains = {};

  uint64_t skip = 0;       // This many matching calls are forwarded first.
  bool sticky = false;     // All later matching calls fail, not just one.
  int error_number = EIO;  // The errno of the error.
  Effect effect = Effect::kNothing;  // What the failing call does.
  // Called with the path before the call fails. May be empty.
  std::function<void(const std::string& path)> on_hit = nullptr;
};

class LISSOM_EXPORT FaultInjectionFileSystem final : public FileSystem {
 public:
  // Forwards all calls to `base` until a fault is armed.
  explicit FaultInjectionFileSystem(std::shared_ptr<FileSystem> base);
  ~FaultInjectionFileSystem() override;

  // Adds a fault, and returns an id for Disarm and hits. Several faults may be
  // armed at once, and each counts its own matching calls. If several apply to
  // one call, the one that was armed first is used.
  uint64_t Arm(Fault fault);
  void Disarm(uint64_t fault);  // Removes a fault.
  void DisarmAll();             // Removes all faults.
  // Returns how many calls this fault has made fail, or 0 for an unknown id.
  uint64_t hits(uint64_t fault) const;

  // Returns the number of calls since the start or ResetCounters, including
  // failed ones.
  uint64_t count(FileOp op) const;
  uint64_t count(FileOp op, IoContext::Kind kind) const;
  // Returns the bytes that successful appends wrote.
  uint64_t bytes_appended(IoContext::Kind kind) const;
  // Returns the bytes that reads returned.
  uint64_t bytes_read(IoContext::Kind kind) const;
  // Returns how often a file was appended to or synced after a Sync of that
  // file had failed. This is always a bug in the caller, because the file's
  // content is unknown after a failed sync.
  uint64_t uses_after_failed_sync() const;
  void ResetCounters();  // Resets the counters, but not the faults' hit counts.

  FileSystem& base() const;  // Returns the underlying file system.

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override;
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override;
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override;
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override;
  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> ListDirectory(
      const std::string& path) override;
  absl::Status CreateDirectory(const std::string& path) override;
  absl::Status RemoveDirectory(const std::string& path) override;
  absl::Status SyncDirectory(const std::string& path) override;
  absl::StatusOr<std::unique_ptr<FileLock>> LockFile(
      const std::string& path) override;
  bool MayBeLocked(const std::string& path) override;
  // Counts as opening a file of kind kDirectory. The result shares the faults
  // and counters of this file system.
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override;
  // This call is not counted and never fails.
  std::optional<uint64_t> FreeBytes(const std::string& path) override;
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override;
  absl::Status SyncFile(const std::string& path,
                        const IoContext& context) override;
  absl::Status PunchHole(const std::string& path, uint64_t offset,
                         uint64_t size, const IoContext& context) override;

 private:
  class Injector;  // Faults and counters, shared with the open files.
  class ReadHandle;
  class WriteHandle;

  FaultInjectionFileSystem(std::shared_ptr<FileSystem> base,
                           std::shared_ptr<Injector> injector);

  const std::shared_ptr<FileSystem> base_;
  const std::shared_ptr<Injector> injector_;
};

}  // namespace lissom

#endif  // LISSOM_TESTING_FAULT_INJECTION_FILE_SYSTEM_H_
