#include "src/rocksdb/open/order_guard.h"

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "lissom/forwarding_file_system.h"
#include "util/threads/background_thread.h"

namespace lissom::rocksdb_c {
namespace {

class GuardedManifest final : public ForwardingWritableFile {
 public:
  GuardedManifest(std::unique_ptr<WritableFile> base,
                  std::shared_ptr<const Refusal> refusal)
      : ForwardingWritableFile(std::move(base)), refusal_(std::move(refusal)) {}

  absl::Status Append(std::span<const std::string_view> pieces,
                      const IoContext& context) override {
    if (*refusal_ == kFailedComparator) {
      return absl::FailedPreconditionError(kFailedComparator);
    }
    return ForwardingWritableFile::Append(pieces, context);
  }

 private:
  const std::shared_ptr<const Refusal> refusal_;
};

class OrderGuard final : public ForwardingFileSystem {
 public:
  OrderGuard(std::shared_ptr<FileSystem> base,
             std::shared_ptr<const Refusal> refusal)
      : ForwardingFileSystem(std::move(base)), refusal_(std::move(refusal)) {}

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    auto file = base().Create(path, context);
    if (!file.ok() || context.kind != IoContext::Kind::kManifest) return file;
    return std::make_unique<GuardedManifest>(*std::move(file), refusal_);
  }

  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override {
    auto opened = base().OpenDirectory(path);
    if (!opened.ok() || *opened == nullptr) return opened;
    return WithOrderGuard(*std::move(opened), refusal_);
  }

 private:
  const std::shared_ptr<const Refusal> refusal_;
};

constexpr char kNotWatched[] = "Shutdown in progress: the database is closed";

void CloseAfterFailure(DB& db, const Refusal& refusal) {
  for (const char* seen = nullptr; seen != kFailedComparator; seen = refusal) {
    if (seen == kNotWatched) return;
    refusal.wait(seen);
  }
  db.Close().IgnoreError();  // The program gets the refusal.
}

}  // namespace

OrderWatcher::OrderWatcher(DB& db, Refusal& refusal)
    : refusal_(refusal),
      thread_(StartBackgroundThread("lissom-order", [&db, &refusal] {
        CloseAfterFailure(db, refusal);
      })) {}

OrderWatcher::~OrderWatcher() {
  const char* seen = refusal_;
  while (seen != kFailedComparator &&
         !refusal_.compare_exchange_weak(seen, kNotWatched)) {
  }
  refusal_.notify_all();
  thread_.join();
}

std::shared_ptr<FileSystem> WithOrderGuard(
    std::shared_ptr<FileSystem> base, std::shared_ptr<const Refusal> refusal) {
  return std::make_shared<OrderGuard>(std::move(base), std::move(refusal));
}

}  // namespace lissom::rocksdb_c
