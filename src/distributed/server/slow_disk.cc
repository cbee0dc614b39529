#include "src/distributed/server/slow_disk.h"

#include <utility>

#include "lissom/clock.h"
#include "util/status_macros.h"

namespace lissom::server {

class SlowDisk::File final : public ForwardingWritableFile {
 public:
  File(std::unique_ptr<WritableFile> base, SlowDisk& disk)
      : ForwardingWritableFile(std::move(base)), disk_(disk) {}

  absl::Status Sync(const IoContext& context) override {
    disk_.Wait();
    return ForwardingWritableFile::Sync(context);
  }

 private:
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
