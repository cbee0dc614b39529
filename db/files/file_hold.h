// FileHold keeps the tables, blob files, logs and manifests of a database in
// its directory while a program copies them. RemoveFile only notes
// them, and the end of the last hold removes them. It lies above
// GuardedFiles, so they stay if the database is closed or replaced by then. The
// next Open removes them, as after a crash.
//
// Threads: thread-safe. No file is touched under mu_, and no other lock is
// taken under it.
#ifndef LISSOM_DB_FILES_FILE_HOLD_H_
#define LISSOM_DB_FILES_FILE_HOLD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "lissom/forwarding_file_system.h"
#include "util/threads/mutex.h"

namespace lissom {

class FileHold final : public ForwardingFileSystem {
 public:
  FileHold(std::shared_ptr<FileSystem> files, const std::string& directory)
      : ForwardingFileSystem(std::move(files)), prefix_(directory + "/") {}

  // When this returns, no removal is running.
  void Begin();
  // Ends one hold, or all. Without a hold it does nothing.
  void End(bool ends_all);
  bool is_held() const;
  uint64_t data_bytes() const;  // Of the held tables and blob files.

  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override;
  // These two first remove a held file that has the new name.
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override;
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override;
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override {
    return base().OpenDirectory(path);  // Such as that of a checkpoint.
  }

 private:
  // Both release mu_ during the removal.
  void RemoveIfHeld(const std::string& path) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status RemoveNow(const std::string& path, const IoContext& context)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::string prefix_;
  mutable Mutex mu_;
  CondVar is_quiet_;
  int holds_ ABSL_GUARDED_BY(mu_) = 0;
  int removals_ ABSL_GUARDED_BY(mu_) = 0;  // Those that are running.
  // The paths of the held files, each with its part of data_bytes_.
  std::map<std::string, uint64_t> held_ ABSL_GUARDED_BY(mu_);
  uint64_t data_bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_FILES_FILE_HOLD_H_
