// Cluster::Scan.
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lissom/cluster.h"
#include "src/distributed/cluster/keys/key_walk.h"
#include "src/distributed/member/api/cluster_impl.h"
#include "util/status_macros.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

// Passes the next step of a walk from a worker to the thread that scans.
class ScanSteps {
 public:
  void Put(std::function<void()> step) {
    MutexLock lock(mu_);
    step_ = std::move(step);
    changed_.Signal();
  }
  std::function<void()> Await() {
    MutexLock lock(mu_);
    while (step_ == nullptr) changed_.Wait(mu_);
    return std::exchange(step_, nullptr);
  }

 private:
  Mutex mu_;
  CondVar changed_;
  std::function<void()> step_ ABSL_GUARDED_BY(mu_);
};

// A hash slot also has keys with other tags, and keys without one.
bool HasScanTag(std::string_view key, std::string_view tag) {
  const size_t open = key.find('{');
  if (open == std::string_view::npos) return false;
  key.remove_prefix(open + 1);
  return key.starts_with(tag) && key.substr(tag.size()).starts_with('}');
}

}  // namespace

absl::Status Cluster::Scan(
    const std::function<bool(std::string_view key)>& visit,
    const ScanOptions& options) {
  return impl_->Run([&]() -> absl::Status {
    if (visit == nullptr || options.tag.find('}') != std::string::npos ||
        options.timeout <= absl::ZeroDuration()) {
      return absl::InvalidArgumentError(
          "Scan needs a function, a tag without '}' and a positive timeout");
    }
    Member& member = impl_->member();
    LISSOM_RETURN_IF_ERROR(member.AwaitReady(options.timeout));
    const auto steps = std::make_shared<ScanSteps>();
    cluster::KeyWalk walk;
    walk.call = [&member](cluster::Call call, absl::Duration timeout,
                          Member::Done done) {
      member.Submit(std::move(call), timeout, std::move(done));
    };
    walk.compute = [steps](std::function<void()> step) {
      steps->Put(std::move(step));
    };
    walk.timeout = options.timeout;
    walk.partitions = member.map()->partitions.size();
    if (options.eventual) walk.model.database = cluster::Database::kEventual;
    if (!options.tag.empty()) {
      walk.from.slot = cluster::HashSlotOf("{" + options.tag + "}");
      walk.end_slot = uint32_t{walk.from.slot} + 1;
    }
    bool has_stopped = false;
    walk.take = [&](std::vector<cluster::ListedKey>& keys) {
      for (const cluster::ListedKey& each : keys) {
        if (!options.tag.empty() && !HasScanTag(each.key, options.tag))
          continue;
        has_stopped = !visit(each.key);
        if (has_stopped) return absl::CancelledError("");
      }
      return absl::OkStatus();
    };
    std::optional<absl::Status> status;
    cluster::WalkKeys(std::move(walk),
                      [&status](const cluster::KeyWalkResult& result) {
                        status = result.status;
                      });
    while (!status.has_value()) steps->Await()();
    return has_stopped ? absl::OkStatus() : *status;
  });
}

}  // namespace lissom
