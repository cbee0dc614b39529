// UpdateCall changes a strong key by a function that runs at the caller's
// server, so that the function never holds up the key's leader.
//
//   fetch from the leader --> compute --> write if the key is the same --> done
//        ^                                      |
//        +--------------- a conflict -----------+
//
// The function may therefore run several times, and only its last run counts.
// A write whose result is unknown is never repeated. After three conflicts the
// leader reserves the key, so that a busy key starves no caller.
//
// Threads: it does not block. One step runs at a time, in any thread.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_UPDATE_CALL_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_UPDATE_CALL_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/record/database.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::commands {

class UpdateCall : public std::enable_shared_from_this<UpdateCall> {
 public:
  using TakeResult = std::function<void(absl::StatusOr<cluster::Reply>)>;
  struct Parts {
    // It has the contract of cluster::Node::Submit.
    std::function<void(cluster::Call, absl::Duration, TakeResult)> call;
    // Runs the task where the function is to run.
    std::function<void(std::function<void()> task)> compute;
    std::shared_ptr<Clock> clock;
  };
  struct Task {
    cluster::Database database = cluster::Database::kStrong;
    std::string key = {};
    // The token of a WATCH. If the key was written since, the call ends with
    // kAborted, even if the function changes nothing.
    std::optional<std::string> watch = std::nullopt;
    uint64_t seed = 0;  // Of the KeyState, in each run.
    // It sees the leader's time. If it fails or throws, nothing is written, and
    // that is the result of the call.
    std::function<absl::Status(cluster::KeyState&)> function = nullptr;
    // Is called once, in any thread, and must not block or throw. Only with OK
    // and kUnknown something may have been written.
    std::function<void(absl::Status)> done = nullptr;
  };

  // If it throws, nothing has begun, and `done` is not called.
  static void Start(Parts parts, Task task, absl::Duration timeout);

  UpdateCall(Parts parts, Task task, absl::Duration timeout);  // For Start.

 private:
  // Each step begins the next one, or returns the result of the call.
  using Step = std::optional<absl::Status> (UpdateCall::*)();
  void Run(Step step) noexcept;
  std::optional<absl::Status> Fetch();
  std::optional<absl::Status> TakeValue();
  std::optional<absl::Status> Compute();
  std::optional<absl::Status> TakeWrite();

  void Submit(cluster::Call call, Step next);
  cluster::Call NewCall(cluster::Call::Kind kind) const;
  // A call that only checks the condition.
  cluster::Call NewCheck() const;
  void SetCondition(cluster::Call* call) const;
  void EndReservation();
  bool reserves() const;
  bool IsTooLate() const;
  absl::Status TooLateError() const;

  const Parts parts_;
  const Task task_;
  const absl::Duration end_;  // By the monotonic clock.
  // No write begins so close to the end, because it might end as unknown.
  const absl::Duration margin_;
  int conflicts_ = 0;
  bool only_checks_ = false;               // The write under way is a NewCheck.
  absl::StatusOr<cluster::Reply> result_;  // Of the last call.
};

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_UPDATE_CALL_H_
