#include "src/distributed/types/update_call.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/net/resp/writer.h"
#include "src/distributed/types/request.h"
#include "util/guarded.h"

namespace lissom::commands {
namespace {

constexpr int kConflictsBeforeReserving = 3;

}  // namespace

void UpdateCall::Start(Parts parts, Task task, absl::Duration timeout) {
  std::make_shared<UpdateCall>(std::move(parts), std::move(task), timeout)
      ->Run(&UpdateCall::Fetch);
}

UpdateCall::UpdateCall(Parts parts, Task task, absl::Duration timeout)
    : parts_(std::move(parts)),
      task_(std::move(task)),
      end_(parts_.clock->Monotonic() + timeout),
      margin_(timeout / 8) {}

void UpdateCall::Run(Step step) noexcept {
  std::optional<absl::Status> result;
  try {
    result = (this->*step)();
  } catch (...) {
    result = StatusOfException();
  }
  if (result.has_value()) task_.done(*std::move(result));
}

std::optional<absl::Status> UpdateCall::Fetch() {
  if (IsTooLate()) return TooLateError();
  cluster::Call fetch = NewCall(cluster::Call::Kind::kFetch);
  fetch.reserves = reserves();
  Submit(std::move(fetch), &UpdateCall::TakeValue);
  return std::nullopt;
}

std::optional<absl::Status> UpdateCall::TakeValue() {
  if (absl::IsUnknown(result_.status())) {
    return cluster::NotWritten("the leader of the key has not answered");
  }
  if (!result_.ok()) return std::move(result_).status();
  parts_.compute(
      [self = shared_from_this()] { self->Run(&UpdateCall::Compute); });
  return std::nullopt;
}

std::optional<absl::Status> UpdateCall::Compute() {
  // The leader has judged the value's expiry already.
  const cluster::UnconfirmedTimes unconfirmed =
      result_->unconfirmed.until_ms != 0
          ? result_->unconfirmed
          : cluster::UnconfirmedTimes::Only(result_->expiry_ms);
  cluster::KeyState key({.value = result_->value,
                         .expiry_ms = result_->expiry_ms,
                         .type = result_->type},
                        {.now_ms = result_->time_ms,
                         .seed = task_.seed,
                         .unconfirmed = unconfirmed});
  absl::Status status = IsTooLate()
                            ? TooLateError()
                            : Guarded([&] { return task_.function(key); });
  const bool writes = key.changed() || task_.watch.has_value();
  if (status.ok() && writes && IsTooLate()) status = TooLateError();
  if (!status.ok() || !writes) {
    EndReservation();
    return status;
  }

  only_checks_ = !key.changed();
  if (only_checks_) {
    Submit(NewCheck(), &UpdateCall::TakeWrite);
    return std::nullopt;
  }
  cluster::StrongRecord record = std::move(key).ToRecord();
  cluster::Call write = NewCall(cluster::Call::Kind::kDelete);
  if (record.value.has_value()) {
    write.kind = cluster::Call::Kind::kSet;
    write.value = *std::move(record.value);
    write.type = record.type;
    write.expiry_ms = record.expiry_ms;
  }
  SetCondition(&write);
  Submit(std::move(write), &UpdateCall::TakeWrite);
  return std::nullopt;
}

std::optional<absl::Status> UpdateCall::TakeWrite() {
  if (!result_.ok()) return std::move(result_).status();
  if (only_checks_ ? result_->value.has_value() : result_->number == 1) {
    return absl::OkStatus();
  }
  if (task_.watch.has_value()) return absl::AbortedError("the key has changed");
  ++conflicts_;
  return Fetch();
}

void UpdateCall::Submit(cluster::Call call, Step next) {
  parts_.call(
      std::move(call), end_ - parts_.clock->Monotonic(),
      [self = shared_from_this(), next](absl::StatusOr<cluster::Reply> result) {
        self->result_ = std::move(result);
        self->Run(next);
      });
}

cluster::Call UpdateCall::NewCall(cluster::Call::Kind kind) const {
  cluster::Call call;
  call.kind = kind;
  call.database = task_.database;
  call.key = task_.key;
  return call;
}

cluster::Call UpdateCall::NewCheck() const {
  cluster::Call check = NewCall(cluster::Call::Kind::kWrite);
  check.value = NewRequest(resp::Protocol::kResp2, /*is_transaction=*/true);
  SetCondition(&check);
  return check;
}

// A key that is untouched since the WATCH is also as it was fetched after that.
void UpdateCall::SetCondition(cluster::Call* call) const {
  call->condition = task_.watch.has_value()
                        ? cluster::Call::Condition::kIfUntouched
                        : cluster::Call::Condition::kIfSame;
  call->expected = task_.watch.value_or(result_->context);
}

// If this fails, the reservation ends by itself a little later.
void UpdateCall::EndReservation() {
  if (!reserves()) return;
  Quietly([this] {
    parts_.call(NewCheck(), margin_,
                [](const absl::StatusOr<cluster::Reply>& /*result*/) {});
  });
}

bool UpdateCall::reserves() const {
  return conflicts_ >= kConflictsBeforeReserving;
}

bool UpdateCall::IsTooLate() const {
  return end_ != absl::InfiniteDuration() &&
         end_ - parts_.clock->Monotonic() <= margin_;
}

absl::Status UpdateCall::TooLateError() const {
  if (conflicts_ == 0) {
    return cluster::NotWritten("the time is over");
  }
  return cluster::NotWritten(
      absl::StrCat("the time is over, after ", conflicts_,
                   " conflicts with other writes of the key"));
}

}  // namespace lissom::commands
