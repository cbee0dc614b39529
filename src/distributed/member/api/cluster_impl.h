// Cluster is a facade over Member: calls block until they are answered, or have
// a callback; no exception escapes; and calls from a forked child are refused.
// Cluster::Impl is what the files of its functions share.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_API_CLUSTER_IMPL_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_API_CLUSTER_IMPL_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/cluster.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/member/api/call_counts.h"
#include "src/distributed/member/api/call_queue.h"
#include "src/distributed/member/api/callback_thread.h"
#include "src/distributed/member/member.h"
#include "src/distributed/types/update_groups.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"

namespace lissom {

// PendingReply waits for the answer to a call, which another thread delivers.
class PendingReply {
 public:
  void Set(absl::StatusOr<cluster::Reply> reply) {
    // The caller is waiting, so set the reply even if copying it fails.
    Quietly([&] {
      if (!reply.ok()) reply = CopyForThread(reply.status());
    });
    MutexLock lock(mu_);
    reply_ = std::move(reply);
    changed_.Signal();
  }
  absl::StatusOr<cluster::Reply> Wait() {
    MutexLock lock(mu_);
    while (!reply_.has_value()) changed_.Wait(mu_);
    return *std::move(reply_);
  }

 private:
  Mutex mu_;
  CondVar changed_;
  std::optional<absl::StatusOr<cluster::Reply>> reply_ ABSL_GUARDED_BY(mu_);
};

class Cluster::Impl {
 public:
  Impl(std::unique_ptr<Member> member, std::shared_ptr<Clock> clock,
       std::shared_ptr<Logger> log)
      : clock_(std::move(clock)),
        log_(std::move(log)),
        member_(std::move(member)) {}

  bool inherited() const { return opened_.inherited(); }
  Member& member() { return *member_; }
  Clock& clock() { return *clock_; }
  CallCounts& counts() { return counts_; }

  // Returns the result of `body`, or an error if the cluster is not open or
  // `body` throws.
  template <typename Body>
  auto Run(Body body) -> decltype(body()) {
    if (opened_.open()) return Guarded(body);
    if (inherited()) return InheritedError();
    return ClosedError();
  }

  // The same for a call on a key, which it counts.
  template <typename Body>
  auto Run(CallCounts::Function function, Body body) -> decltype(body()) {
    auto result = Run(std::move(body));
    Count(function, result);
    return result;
  }
  template <typename Result>
  void Count(CallCounts::Function function, const Result& result) {
    if constexpr (std::is_same_v<Result, absl::Status>) {
      counts_.Note(function, result);
    } else {
      counts_.Note(function, result.status());
    }
  }

  // cluster_keys.cc
  absl::StatusOr<cluster::Reply> CallStrong(cluster::Call call,
                                            const CallOptions& options);
  absl::StatusOr<cluster::Reply> CallEventual(cluster::Call call,
                                              const CallOptions& options);
  // Implements PutVersion and DeleteVersions. Returns the new context.
  absl::StatusOr<std::string> Replace(cluster::Call call,
                                      std::optional<std::string_view> context,
                                      const CallOptions& options);
  absl::Status Update(std::string_view key, const UpdateFunction& function,
                      const CallOptions& options);
  // These two begin a call. Unless they fail or throw, `done` gets its result.
  absl::Status BeginCall(cluster::Call call, const CallOptions& options,
                         CallbackThread::Callback done);
  absl::Status BeginUpdate(std::string_view key, UpdateFunction function,
                           const CallOptions& options,
                           CallbackThread::Callback done);
  // Implements a function with a callback. `make` returns the call or an
  // error, and `convert` turns the result of the call into that for `done`.
  template <typename Result>
  void CallAsync(CallCounts::Function function,
                 absl::FunctionRef<absl::StatusOr<cluster::Call>()> make,
                 const CallOptions& options,
                 Result (*convert)(absl::StatusOr<cluster::Reply>),
                 const std::function<void(Result)>& done);

  // cluster.cc
  absl::Status Change(cluster::MapChange::Kind kind, int server,
                      uint32_t weight = cluster::Server::kUsualWeight);
  absl::Status Sweep(absl::Duration timeout);
  absl::Status Close();
  void CloseAndLog();

 private:
  absl::StatusOr<cluster::Reply> Submit(cluster::Call call,
                                        absl::Duration timeout);

  OpenMark opened_;
  CallCounts counts_;
  const std::shared_ptr<Clock> clock_;
  const std::shared_ptr<Logger> log_;
  const std::unique_ptr<Member> member_;
  const std::shared_ptr<commands::UpdateGroups> updates_ =
      std::make_shared<commands::UpdateGroups>();
  CallbackThread callbacks_;
  CallQueue queue_{*clock_, callbacks_};
  Mutex closing_;  // Held by Close, so that a second one waits for the first.
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_API_CLUSTER_IMPL_H_
