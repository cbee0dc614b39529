#include "util/os/descriptor_retries.h"

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/time/time.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/status.h"
#include "util/check.h"
#include "util/os/descriptor_allowance.h"
#include "util/threads/epoch.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

constinit thread_local bool outer_layer_repeats = false;
// A call has waited without success, and none has got a descriptor since. No
// call waits then, so the retries of callers do not add up. Relaxed: a hint.
constinit std::atomic<bool> descriptor_wait_failed{false};

// Gives other threads time to close a file, unless this returns false. `pauses`
// is the number of earlier pauses of the same call.
bool PauseForDescriptor(int pauses) {
  constexpr int kMaxPauses = 1000;
  if (pauses == kMaxPauses) {
    descriptor_wait_failed.store(true, std::memory_order_relaxed);
  }
  if (pauses == kMaxPauses || !DescriptorAllowance::IsShort() ||
      descriptor_wait_failed.load(std::memory_order_relaxed)) {
    return false;
  }
  LISSOM_SYNC_POINT("DescriptorRetries:Pause");
  Mutex mu;
  CondVar never_signalled;
  MutexLock lock(mu);
  never_signalled.WaitFor(mu, absl::Milliseconds(1));
  return true;
}

const absl::Status& StatusOfCall(const absl::Status& status) { return status; }
template <typename T>
const absl::Status& StatusOfCall(const absl::StatusOr<T>& result) {
  return result.status();
}

class DescriptorRetries final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::base;
  using ForwardingFileSystem::ForwardingFileSystem;

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    return Repeat([&] { return base().OpenForRead(path, context); });
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    return Repeat([&] { return base().Create(path, context); });
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> OpenReserve(
      const std::string& path, const IoContext& context) override {
    return Repeat([&] { return base().OpenReserve(path, context); });
  }
  absl::StatusOr<std::unique_ptr<FileLock>> LockFile(
      const std::string& path) override {
    return Repeat([&] { return base().LockFile(path); });
  }
  absl::StatusOr<std::vector<std::string>> ListDirectory(
      const std::string& path) override {
    return Repeat([&] { return base().ListDirectory(path); });
  }
  absl::Status SyncDirectory(const std::string& path) override {
    return Repeat([&] { return base().SyncDirectory(path); });
  }
  absl::Status SyncFile(const std::string& path,
                        const IoContext& context) override {
    return Repeat([&] { return base().SyncFile(path, context); });
  }
  absl::Status PunchHole(const std::string& path, uint64_t offset,
                         uint64_t size, const IoContext& context) override {
    return Repeat(
        [&] { return base().PunchHole(path, offset, size, context); });
  }
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override {
    auto opened = Repeat([&] { return base().OpenDirectory(path); });
    if (!opened.ok() || *opened == nullptr) return opened;
    return WithDescriptorRetries(*std::move(opened));
  }

 private:
  template <typename Call>
  static std::invoke_result_t<Call> Repeat(const Call& call) {
    LISSOM_DCHECK(!EpochGuard::IsActive());
    // Other threads may take the descriptors that this one has freed.
    constexpr int kMaxAttempts = 20;
    if (std::exchange(outer_layer_repeats, true)) return call();
    const absl::Cleanup leave = [] { outer_layer_repeats = false; };
    for (int attempts = 0, pauses = 0;;) {
      const uint64_t closings = DescriptorAllowance::closings();
      auto result = call();
      if (!FoundNoDescriptor(StatusOfCall(result))) {
        if (descriptor_wait_failed.load(std::memory_order_relaxed)) {
          descriptor_wait_failed.store(false, std::memory_order_relaxed);
        }
        return result;
      }
      if (attempts + 1 == kMaxAttempts) return result;
      DescriptorAllowance::CloseMany();
      if (DescriptorAllowance::closings() != closings) {
        ++attempts;
      } else if (!PauseForDescriptor(pauses++)) {
        return result;
      }
    }
  }
};

}  // namespace

bool FoundNoDescriptor(const absl::Status& status) {
  if (!absl::IsResourceExhausted(status)) return false;
  const std::optional<ErrorDetail> detail = DetailOf(status);
  return detail.has_value() &&
         (detail->error_number == EMFILE || detail->error_number == ENFILE);
}

std::shared_ptr<FileSystem> WithDescriptorRetries(
    std::shared_ptr<FileSystem> base) {
  return std::make_shared<DescriptorRetries>(std::move(base));
}

FileSystem& WithoutDescriptorRetries(FileSystem& layer) {
  return static_cast<DescriptorRetries&>(layer).base();
}

}  // namespace lissom
