#include "src/server/slow_disk.h"

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "lissom/clock.h"
#include "util/status_macros.h"

namespace lissom::server {

class SlowDisk::File final : public WritableFile {
 public:
  File(std::unique_ptr<WritableFile> base, SlowDisk& disk)
      : base_(std::move(base)), disk_(disk) {}

  absl::Status Append(std::span<const std::string_view> pieces,
                      const IoContext& context) override {
    absl::Status status = base_->Append(pieces, context);
    size_ = base_->size();
    return status;
  }
  absl::Status Sync(const IoContext& context) override {
    disk_.Wait();
    return base_->Sync(context);
  }
  absl::Status Allocate(uint64_t size, const IoContext& context) override {
    return base_->Allocate(size, context);
  }
  absl::Status TrimToSize(const IoContext& context) override {
    return base_->TrimToSize(context);
  }
  absl::Status Close() override { return base_->Close(); }
  void AllowMapping() override { base_->AllowMapping(); }

 private:
  const std::unique_ptr<WritableFile> base_;
  SlowDisk& disk_;
};

void SlowDisk::SetDelay(absl::Duration delay) {
  MutexLock lock(mu_);
  delay_ = delay;
  changed_.SignalAll();
}

absl::StatusOr<std::unique_ptr<WritableFile>> SlowDisk::Create(
    const std::string& path, const IoContext& context) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file,
                          base().Create(path, context));
  return std::make_unique<File>(std::move(file), *this);
}

void SlowDisk::Wait() {
  const std::shared_ptr<Clock> clock = Clock::System();
  const absl::Duration begin = clock->Monotonic();
  MutexLock lock(mu_);
  while (clock->Monotonic() < begin + delay_) {
    changed_.WaitFor(mu_, begin + delay_ - clock->Monotonic());
  }
}

}  // namespace lissom::server
