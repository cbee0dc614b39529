// RepairSpace lets a restore repair its sources without changing them.
// DB::Repair works in a directory that borrows the files of a source, so only
// the files that it writes anew take space:
//
//   TARGET/lost/source-1/000007.sst   borrowed: reads go to SOURCE/000007.sst
//   TARGET/lost/source-1/000031.sst   the intact blocks of a damaged table
//
// The target is the one place that surely has space and may be written, and a
// database tolerates `lost` in its directory.
//
// Thread-safe. The destructor removes all that was created.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_REPAIR_SPACE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_REPAIR_SPACE_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/file_system.h"
#include "lissom/forwarding_file_system.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class RepairSpace final : public ForwardingFileSystem {
 public:
  static constexpr char kName[] = "lost";  // In the target.

  // It creates nothing before Borrow is called.
  RepairSpace(std::shared_ptr<FileSystem> files, std::string target)
      : ForwardingFileSystem(std::move(files)), target_(std::move(target)) {}
  ~RepairSpace() override;

  // Returns a new directory in which this file system shows the files of
  // `source`. Calls must not overlap.
  // kFailedPrecondition: the target has `lost` already.
  absl::StatusOr<std::string> Borrow(const std::string& source);

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override;
  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> ListDirectory(
      const std::string& path) override;
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override;
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override;
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override;

 private:
  std::string Root() const { return target_ + "/" + kName; }
  absl::Status CreateRoot();
  void RemoveTree(const std::string& path);
  // Returns the file of a source that `path` stands for; nullopt: none.
  std::optional<std::string> FindBorrowed(const std::string& path);
  void SetBorrowed(const std::string& path, std::optional<std::string> file);

  const std::string target_;
  bool has_created_target_ = false;
  bool has_created_root_ = false;
  int sources_ = 0;
  Mutex mu_;
  std::map<std::string, std::string> borrowed_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_REPAIR_SPACE_H_
