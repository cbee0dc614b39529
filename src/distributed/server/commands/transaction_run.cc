#include "src/distributed/server/commands/transaction_run.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "util/guarded.h"
#include "util/random.h"
#include "util/threads/mutex.h"

namespace lissom::server {
namespace {

// Each may hold a value and its replies.
constexpr size_t kBatchesAtOnce = 32;

// Batches begin in rounds. The last one of a round to end begins the next
// round.
class TransactionRun : public std::enable_shared_from_this<TransactionRun> {
 public:
  TransactionRun(std::unique_ptr<TransactionPlan> plan,
                 commands::UpdateCall::Parts parts)
      : plan_(std::move(plan)), parts_(std::move(parts)) {}

  void Start(absl::Duration timeout, TakeReply take) {
    timeout_ = timeout;
    end_ = parts_.clock->Monotonic() + timeout;
    take_ = std::move(take);
    BeginRounds();
  }

 private:
  // This function counts as a batch of its round, so that batches that end at
  // once make it loop instead of recursing.
  void BeginRounds() {
    while (next_ < plan_->size()) {
      const size_t count = std::min(kBatchesAtOnce, plan_->size() - next_);
      bool gives_up = false;
      {
        MutexLock lock(mu_);
        under_way_ = count + 1;
        gives_up = has_failure_ && parts_.clock->Monotonic() > end_;
      }
      for (size_t i = 0; i < count; ++i) {
        const size_t index = next_++;
        const absl::Status begun = Guarded([&] {
          if (gives_up) return absl::UnavailableError("the time is over");
          Begin(index);
          return absl::OkStatus();
        });
        if (!begun.ok()) End(index, begun);
      }
      MutexLock lock(mu_);
      if (--under_way_ > 0) return;
    }
    parts_.compute([self = shared_from_this()] {
      std::string reply;
      resp::Writer out(&reply, self->plan_->protocol());
      self->plan_->Write(out);
      self->take_({std::move(reply), self->FirstTimeout()});
    });
  }

  // Returns OK if no batch has timed out.
  absl::Status FirstTimeout() const {
    for (size_t index = 0; index < plan_->size(); ++index) {
      const absl::Status& status = plan_->batch(index).status;
      if (IsTimeoutOfCall(status)) return status;
    }
    return absl::OkStatus();
  }

  void Begin(size_t index) {
    const std::shared_ptr<TransactionRun> self = shared_from_this();
    const TransactionPlan::Batch& batch = plan_->batch(index);
    if (!batch.computes) {
      return parts_.call(
          plan_->Make(index), timeout_, [self, index](CallResult result) {
            self->Record(index,
                         [&] { self->plan_->Take(index, std::move(result)); });
          });
    }
    if (!batch.key.has_value()) {
      return parts_.compute([self, index] {
        self->End(index, Guarded([&] {
                    if (self->parts_.clock->Monotonic() > self->end_) {
                      return absl::UnavailableError("the time is over");
                    }
                    return self->plan_->Compute(index, nullptr,
                                                *self->parts_.clock);
                  }));
      });
    }
    commands::UpdateCall::Start(
        parts_,
        {.database = plan_->database(),
         .key = *batch.key,
         .watch = batch.watch,
         .seed = SystemSeed(),
         .function =
             [self, index](commands::Key& key) {
               return self->plan_->Compute(index, &key, *self->parts_.clock);
             },
         .done = [self, index](
                     const absl::Status& status) { self->End(index, status); }},
        timeout_);
  }

  void End(size_t index, const absl::Status& status) {
    Record(index, [&] { plan_->End(index, status); });
  }

  // `tell_plan` gives the result of the batch to the plan.
  void Record(size_t index, absl::FunctionRef<void()> tell_plan) noexcept {
    {
      MutexLock lock(mu_);
      try {
        tell_plan();
      } catch (...) {
        plan_->End(index, absl::UnknownError(""));
      }
      has_failure_ = has_failure_ || !plan_->batch(index).status.ok();
      if (--under_way_ > 0) return;
    }
    Quietly([this] { BeginRounds(); });
  }

  const std::unique_ptr<TransactionPlan> plan_;
  const commands::UpdateCall::Parts parts_;
  absl::Duration timeout_;
  absl::Duration end_;
  TakeReply take_;
  size_t next_ = 0;  // Only the thread that begins a round uses it.
  Mutex mu_;         // It also orders the plan's Take and End.
  size_t under_way_ ABSL_GUARDED_BY(mu_) = 0;
  bool has_failure_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace

LateReply RunTransactionLate(std::unique_ptr<TransactionPlan> plan,
                             commands::UpdateCall::Parts parts) {
  return [run = std::make_shared<TransactionRun>(
              std::move(plan), std::move(parts))](absl::Duration timeout,
                                                  const TakeReply& take) {
    run->Start(timeout, take);
  };
}

}  // namespace lissom::server
