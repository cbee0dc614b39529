// DiskReserve keeps disk space for the time when the disk is full. A database
// needs space before it can free any: a delete is written to a log, and only a
// flush and a compaction remove the deleted entries. Open writes files, too.
//
// The reserve is a file of zeros (ReserveFileName), which stays when the
// database is closed. This class is also the database's file system, with one
// rule: a call that finds the disk full gets the bytes that it lacks from the
// reserve, and is repeated. When a file is removed, the reserve takes them
// back. So no space lies free for another program, except for one call's bytes
// during that hand-over. No file system can move space between files in one
// step.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_FILES_DISK_RESERVE_H_
#define LISSOM_DB_FILES_DISK_RESERVE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "lissom/file_system.h"
#include "lissom/forwarding_file_system.h"
#include "util/threads/mutex.h"

namespace lissom {

// kNoSpace, but not for the size of one file, where space does not help.
bool IsFullDisk(const absl::Status& status);

// It must outlive the files that it creates, except LOG.
class DiskReserve final : public ForwardingFileSystem {
 public:
  // It has nothing to give before Adopt or Hold. Without `allocates`
  // (Options::allow_fallocate) it never has, and its files ignore Allocate.
  DiskReserve(std::shared_ptr<FileSystem> files, const std::string& directory,
              bool allocates = true);

  // These functions run under the lock of the reserve, and must take no other.
  class Policy {
   public:
    virtual uint64_t Wanted() const = 0;
    // How much must stay reserved after a write with this context.
    virtual uint64_t MustLeave(const IoContext& context) const = 0;

   protected:
    ~Policy() = default;
  };
  // Null, as during Open: writes may take all, and all is taken back.
  void SetPolicy(Policy* policy);

  // Takes over the file of the last session, or removes it if nothing may be
  // allocated.
  void Adopt();

  uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  uint64_t max_bytes() const {
    return max_bytes_.load(std::memory_order_relaxed);
  }
  // The same as bytes(), or UINT64_MAX if there can be no reserve. No write
  // waits for one then.
  uint64_t held() const { return held_.load(std::memory_order_relaxed); }
  // What flushes have written since ForgetFlushed.
  uint64_t flushed() const { return flushed_.load(std::memory_order_relaxed); }
  void ForgetFlushed() { flushed_.store(0, std::memory_order_relaxed); }

  // Returns why there can be no reserve, once. Otherwise OK.
  absl::Status TakeFailure();

  // The functions from here to Leave throw no exception.

  // Returns the free bytes and bytes() together, or UINT64_MAX if the former
  // are not known. Takes back what was given away first.
  uint64_t MeasureFreeOrReserved();
  // Makes held() at least `wanted`, and a little more if there is space, so
  // that a growing database does not need this often. False: the disk has too
  // little.
  bool Hold(uint64_t wanted);
  // Gives the reserve this size, as far as the disk has space.
  void Fit(uint64_t wanted);
  // The same, and leaves the file for the next Open.
  void Leave(uint64_t wanted);

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override;
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override;
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override;
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override {
    return base().OpenDirectory(path);
  }

 private:
  class File;

  // `call` needs `bytes`, and has returned `status`. Repeats it with space from
  // the reserve while it finds the disk full. Returns its last result.
  absl::Status Retry(absl::Status status, uint64_t bytes,
                     const IoContext& context,
                     absl::FunctionRef<absl::Status()> call);
  uint64_t BytesFor(const IoContext& context);  // What such a call may take.
  bool IsInDirectory(const std::string& path) const;
  uint64_t Free() { return FreeBytes(directory_).value_or(UINT64_MAX); }
  void TakeBack() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Approach(uint64_t target) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool Resize(uint64_t target) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status ResizeFile(uint64_t target) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status ReadSize() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void End() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::string directory_;
  const std::string path_;
  const bool allocates_;
  Mutex mu_;  // Held while the file is changed, and during a hand-over.
  std::unique_ptr<WritableFile> file_ ABSL_GUARDED_BY(mu_);  // May be null.
  Policy* policy_ ABSL_GUARDED_BY(mu_) = nullptr;
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
  bool is_short_ ABSL_GUARDED_BY(mu_) = false;  // It may lack wanted bytes.
  // Relaxed: they are only numbers, and guard no other data.
  std::atomic<uint64_t> bytes_{0};
  std::atomic<uint64_t> max_bytes_{0};
  std::atomic<uint64_t> held_;
  std::atomic<uint64_t> flushed_{0};
  std::atomic<bool> was_full_{false};    // Some call has found the disk full.
  std::atomic<bool> fails_late_{false};  // A sync has, as on NFS.
};

}  // namespace lissom

#endif  // LISSOM_DB_FILES_DISK_RESERVE_H_
