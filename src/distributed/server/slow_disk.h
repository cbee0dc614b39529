// SlowDisk is a file system whose syncs can be made slow on purpose. The
// command DEBUG DISK uses it, so that tests need no special privileges for
// that.
//
// Threads: thread-safe. It outlives its files.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SLOW_DISK_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SLOW_DISK_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/file_system.h"
#include "lissom/forwarding_file_system.h"
#include "util/threads/mutex.h"

namespace lissom::server {

class SlowDisk final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  // Each sync of a written file takes so much longer, also one that has begun.
  void SetDelay(absl::Duration delay);

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override;

 private:
  class File;

  void Wait();

  Mutex mu_;
  CondVar changed_;
  absl::Duration delay_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SLOW_DISK_H_
