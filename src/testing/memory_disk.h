// MemoryDisk is the tree of files and directories behind MemoryFileSystem. It
// knows what a power cut may leave: for each file and each name it stores the
// current state, the durable state, and what was in between.
//
//   file        pages of 4 KiB, immutable and shared between disks (a changed
//               page is a new page). There are two sets: live and durable. Sync
//               copies the dirty pages and the length from live to durable.
//   directory   for each name its states since the last SyncDirectory:
//               [durable, ..., live]. Null means "absent".
//
// AfterCrash makes a new disk from it, on which everything is durable. A disk
// changes only through operations, so replaying a log of them gives the same
// disk.
//
// lissom/testing/memory_file_system.h says what a crash may leave.
//
// Threads: thread-compatible. Pages and frozen contents are immutable, so
//   different threads may use disks that share them.
#ifndef LISSOM_SRC_TESTING_MEMORY_DISK_H_
#define LISSOM_SRC_TESTING_MEMORY_DISK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/testing/memory_file_system.h"
#include "util/random.h"

namespace lissom {

// The content of a file, as shared pages.
struct FileContent {
  static constexpr size_t kPageSize = 4096;
  // Up to kPageSize bytes. Missing bytes read as zeros, and so does a null
  // page.
  using Page = std::shared_ptr<const std::string>;

  std::vector<Page> pages;  // As many as `size` needs.
  uint64_t size = 0;

  static size_t PageCount(uint64_t size) {
    return (size + kPageSize - 1) / kPageSize;
  }
  void Resize(uint64_t new_size);  // Truncates, or extends with zeros.
  size_t Read(uint64_t offset, size_t size, char* scratch) const;
};

class MemoryFile;
class MemoryDirectory;

// A file or a directory, without its names.
class MemoryNode {
 public:
  virtual ~MemoryNode() = default;
  virtual MemoryFile* AsFile() { return nullptr; }
  virtual MemoryDirectory* AsDirectory() { return nullptr; }
};
using MemoryNodePtr = std::shared_ptr<MemoryNode>;

class MemoryFile final : public MemoryNode {
 public:
  MemoryFile() = default;
  // Makes a file with this content, all of it durable.
  explicit MemoryFile(std::shared_ptr<const FileContent> content)
      : frozen_(std::move(content)) {}
  MemoryFile* AsFile() override { return this; }

  uint64_t size() const { return live().size; }
  // Returns the number of bytes read: less than `size` only at the end of the
  // file.
  size_t Read(uint64_t offset, size_t size, char* scratch) const {
    return live().Read(offset, size, scratch);
  }

  void Write(uint64_t offset, std::string_view bytes);
  void Resize(uint64_t size);
  void Sync();
  // The dirty pages stay readable but count as clean: no later Sync makes them
  // durable.
  void DropUnsynced();
  void SetBytes(std::string_view bytes);  // Durable at once.

  // Returns the file as a crash may leave it. Cost: constant if all is synced.
  std::shared_ptr<MemoryFile> AfterCrash(CrashPolicy::Kind kind,
                                         Random& random);

 private:
  const FileContent& live() const { return frozen_ ? *frozen_ : live_; }
  bool clean() const;
  void Freeze();  // Requires: clean().
  void Thaw();    // Called before every change.
  void MarkDirty(size_t page);
  void NoteSize();
  uint64_t DrawSize(Random& random) const;

  // If set, this is the whole content, all of it durable, and live_ and
  // durable_ are empty. Disks may share it.
  std::shared_ptr<const FileContent> frozen_;
  FileContent live_;
  FileContent durable_;
  std::vector<size_t> dirty_;  // Pages that Sync must save, some of them twice.
  // True if live_ and durable_ also differ in pages that are not in dirty_.
  bool dropped_ = false;
  uint64_t min_size_ = 0;  // The minimum since the last Sync.
  uint64_t max_size_ = 0;
};

// The state of one AfterCrash. `drawn` has the result for each node that is
// done, so that two names of one file still lead to one file.
struct CrashDraw {
  CrashPolicy::Kind kind;
  Random random;
  absl::flat_hash_map<const MemoryNode*, MemoryNodePtr> drawn;
};

class MemoryDirectory final : public MemoryNode {
 public:
  MemoryDirectory* AsDirectory() override { return this; }

  MemoryNodePtr Find(const std::string& name) const;  // Null if absent.
  std::vector<std::string> List() const;
  bool empty() const { return List().empty(); }

  // Makes the name lead to `node`. Null removes the name.
  void Set(const std::string& name, MemoryNodePtr node);
  void SetDurable(const std::string& name, MemoryNodePtr node);
  // Requires: `from` exists.
  void Rename(const std::string& from, const std::string& to);
  void Sync();

  std::shared_ptr<MemoryDirectory> AfterCrash(CrashDraw& draw) const;

 private:
  // The states of a name since the last Sync. The first is durable, the last is
  // the current one. Never empty.
  using States = std::vector<MemoryNodePtr>;
  // A rename: `source` became absent (its state `source_index`), and `target`
  // got the node (its state `target_index`).
  struct RenameLink {
    std::string source;
    size_t source_index;
    std::string target;
    size_t target_index;
  };
  absl::flat_hash_map<std::string_view, size_t> DrawChanged(
      CrashDraw& draw) const;

  std::map<std::string, States> names_;
  // Names with several states. A name may be listed twice.
  std::vector<std::string> changed_;
  std::vector<RenameLink> renames_;  // Since the last Sync.
};

class MemoryDisk {
 public:
  MemoryDisk();  // Has an empty root directory.

  // Returns the errors of the corresponding system call. An operation that
  // fails changes nothing.
  absl::Status Apply(const MemoryOperation& operation);

  // Returns null if nothing has this path. The path may contain ".", ".." and
  // repeated slashes. A relative path starts at the root.
  MemoryNodePtr Find(std::string_view path) const;

  // Returns the disk as a crash may leave it, with everything on it durable.
  // Cost: proportional to the number of files and of unsynced pages.
  MemoryDisk AfterCrash(const CrashPolicy& policy) const;

 private:
  struct Place;  // A directory and a name in it.
  absl::StatusOr<Place> Locate(std::string_view what,
                               const std::string& path) const;
  absl::Status ApplyToFile(const MemoryOperation& operation);
  absl::Status ApplyToName(const MemoryOperation& operation);
  absl::Status Create(const MemoryOperation& operation);
  absl::Status Remove(const MemoryOperation& operation);
  absl::Status Rename(const MemoryOperation& operation);
  absl::Status Link(const MemoryOperation& operation);
  absl::Status SetBytes(const MemoryOperation& operation);

  std::shared_ptr<MemoryDirectory> root_;
  absl::flat_hash_map<uint64_t, std::shared_ptr<MemoryFile>> open_;
};

}  // namespace lissom

#endif  // LISSOM_SRC_TESTING_MEMORY_DISK_H_
