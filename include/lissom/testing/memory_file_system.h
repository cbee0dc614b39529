// MemoryFileSystem is a complete in-memory FileSystem. It can also produce the
// state that power loss after any of its operations might have left:
//
//   auto fs = std::make_shared<MemoryFileSystem>();
//   options.file_system = fs;
//   ... open a database and use it ...
//   CrashReplayer replayer(*fs);
//   for (size_t n = 0; n <= fs->operation_count(); ++n) {
//     replayer.AdvanceTo(n);
//     options.file_system = replayer.Image(CrashPolicy::Torn(seed + n));
//     ... open the database again and check it ...
//   }
//
// Every change is recorded in an operation log, so its bytes stay in memory for
// as long as the file system exists. A crash image is a separate file system in
// which everything is durable, nothing is locked, and the operation log is
// empty. It shares unchanged pages with the original.
//
// After a crash, each unsynced 4 KiB page has either its old or its new
// content, independently of the other pages. A file can have any length that it
// may have had since it was synced. Each changed name can be in any of the
// states that it went through. However, if a rename has removed the old name,
// the new name refers to the renamed file or to a later state. Synced bytes and
// names always survive.
//
// A file may have several names (hard links), even in different directories.
// Each name becomes durable when its own directory is synced. If a file is
// linked and its old name is removed, a crash may therefore lose both names,
// unless the new one was synced first.
//
// The root directory always exists, and relative paths start there. Open files
// stay usable after they are removed or renamed, as in POSIX.
//
// Link: lissom::testing (pkg-config: lissom-testing).
// Threads: thread-safe, as FileSystem requires. Open files may outlive the file
//   system.
#ifndef LISSOM_TESTING_MEMORY_FILE_SYSTEM_H_
#define LISSOM_TESTING_MEMORY_FILE_SYSTEM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/export.h"
#include "lissom/file_system.h"

namespace lissom {

// Which unsynced changes survive a crash.
struct CrashPolicy {
  // Which unsynced pages, lengths and names are kept.
  enum class Kind : uint8_t {
    kSyncedOnly,    // None.
    kEverything,    // All, as after kill -9.
    kRandomSubset,  // A random choice for each page, length and name.
    // Like kRandomSubset, but pages may also be torn, even inside a sector.
    kTorn,
  };

  Kind kind = Kind::kSyncedOnly;  // What survives.
  uint64_t seed = 0;              // The same seed gives the same result.

  // Returns the policy that keeps only what was synced.
  static CrashPolicy SyncedOnly() { return {Kind::kSyncedOnly, 0}; }
  // Returns the policy that keeps all changes.
  static CrashPolicy Everything() { return {Kind::kEverything, 0}; }
  // Returns a policy that keeps some changes, chosen by `seed`.
  static CrashPolicy RandomSubset(uint64_t seed) {
    return {Kind::kRandomSubset, seed};
  }
  // Returns a policy that also keeps parts of pages.
  static CrashPolicy Torn(uint64_t seed) { return {Kind::kTorn, seed}; }
};

// Describes a policy, for use in a test's failure message.
LISSOM_EXPORT std::string ToString(const CrashPolicy& policy);

// One change to a MemoryFileSystem, as recorded in its operation log.
struct MemoryOperation {
  // The calls that change a file system.
  enum class Kind : uint8_t {
    kCreate,
    kAppend,
    kSync,
    kAllocate,
    kTrim,
    kClose,
    kRemove,
    kRename,
    kLink,
    kMakeDirectory,
    kRemoveDirectory,
    kSyncDirectory,
    kDropUnsynced,  // A sync failed. The dirty pages now count as clean.
    // Made by a test. The name and the bytes are durable immediately.
    kSetBytes,
    kSyncFile,  // A file was synced by its path.
  };

  Kind kind = Kind::kCreate;  // What was done.
  // The affected path. For an open file, this is the path with which it was
  // created.
  std::string path;
  std::string to;       // The new name, for kRename and kLink.
  uint64_t handle = 0;  // The open file, for kCreate to kClose.
  // Where kAppend wrote, or the size to allocate or trim to.
  uint64_t offset = 0;
  std::string bytes;  // The bytes of kAppend and kSetBytes.
};

// Describes an operation: "append /db/000003.log 120 bytes at 4096".
LISSOM_EXPORT std::string ToString(const MemoryOperation& operation);

class MemoryDisk;

class LISSOM_EXPORT MemoryFileSystem final : public FileSystem {
 public:
  // The options of a MemoryFileSystem.
  struct Options {
    // Keep an operation log. Without it, CrashImageNow works, but CrashImage
    // and CrashReplayer do not.
    bool record_operations = true;
  };

  // Creates a file system that has only an empty root directory.
  MemoryFileSystem();
  explicit MemoryFileSystem(const Options& options);
  MemoryFileSystem(const MemoryFileSystem&) = delete;
  MemoryFileSystem& operator=(const MemoryFileSystem&) = delete;
  ~MemoryFileSystem() override;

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
  // Protects against other users of this MemoryFileSystem only.
  absl::StatusOr<std::unique_ptr<FileLock>> LockFile(
      const std::string& path) override;
  bool MayBeLocked(const std::string& path) override;
  // Returns null.
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& /*path*/) override {
    return nullptr;
  }
  // Returns nullopt, because the space is not limited.
  std::optional<uint64_t> FreeBytes(const std::string& /*path*/) override {
    return std::nullopt;
  }
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override;
  absl::Status SyncFile(const std::string& path,
                        const IoContext& context) override;
  // The hole is durable immediately. The operation log records it as kSetBytes.
  absl::Status PunchHole(const std::string& path, uint64_t offset,
                         uint64_t size, const IoContext& context) override;

  // Returns the number of operations that have succeeded. Crash point n lies
  // after the first n operations.
  size_t operation_count() const;
  // Returns entry `index` of the operation log. Requires: index <
  // operation_count(), and operations are recorded.
  MemoryOperation operation(size_t index) const;

  // Returns the state that power loss after the first `after_operations`
  // operations might have left. It replays all of these operations, so use a
  // CrashReplayer if you need many images.
  // Requires: after_operations <= operation_count().
  std::shared_ptr<MemoryFileSystem> CrashImage(size_t after_operations,
                                               const CrashPolicy& policy) const;
  // Returns the state that power loss at this moment might leave, without
  // replaying any operations.
  std::shared_ptr<MemoryFileSystem> CrashImageNow(
      const CrashPolicy& policy) const;
  // Returns a copy of the current state.
  std::shared_ptr<MemoryFileSystem> Clone() const;

  // Simulates a failed fsync of a file: its dirty pages stay readable, but
  // count as clean. No later Sync makes them durable, so a crash loses them.
  // kDataLoss: the file does not exist.
  absl::Status DropUnsynced(const std::string& path);

  // Returns the whole content of a file.
  absl::StatusOr<std::string> GetBytes(const std::string& path) const;
  // Replaces the content of a file, or creates the file in an existing
  // directory. The change is durable immediately.
  absl::Status SetBytes(const std::string& path, std::string_view bytes);
  // Durably inverts one bit of a file.
  // kInvalidArgument: the bit is beyond the end of the file.
  absl::Status FlipBit(const std::string& path, uint64_t bit);
  // Durably truncates a file.
  // kInvalidArgument: the file has fewer than `size` bytes.
  absl::Status Truncate(const std::string& path, uint64_t size);
  // Returns the full paths of all files, ordered by name in each directory.
  std::vector<std::string> Files() const;

 private:
  friend class CrashReplayer;
  struct State;  // Shared with the open files.
  explicit MemoryFileSystem(MemoryDisk disk);
  class ReadHandle;
  class WriteHandle;
  class Lock;

  std::shared_ptr<State> state_;
};

// Replays the operation log of a MemoryFileSystem step by step, and creates
// crash images at its current position. The cost of an image is proportional to
// the number of files and of unsynced pages.
// Threads: thread-compatible. Several replayers may read the same operation
// log, even while it grows.
class LISSOM_EXPORT CrashReplayer {
 public:
  // Starts at operation 0. `fs` may be destroyed before the replayer.
  explicit CrashReplayer(const MemoryFileSystem& fs);
  CrashReplayer(const CrashReplayer&) = delete;
  CrashReplayer& operator=(const CrashReplayer&) = delete;
  ~CrashReplayer();

  // Returns the number of operations that were replayed.
  size_t position() const { return position_; }
  // Replays the operation log up to this number of operations.
  // Requires: position() <= after_operations <= the length of the operation
  // log.
  void AdvanceTo(size_t after_operations);
  // Returns the state that power loss at position() might have left.
  std::shared_ptr<MemoryFileSystem> Image(const CrashPolicy& policy) const;

 private:
  std::shared_ptr<MemoryFileSystem::State> state_;
  std::unique_ptr<MemoryDisk> disk_;
  size_t position_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TESTING_MEMORY_FILE_SYSTEM_H_
