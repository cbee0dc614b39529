// The functions of Cluster that read and write keys.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lissom/cluster.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/calls/eventual_rules.h"
#include "src/distributed/member/api/cluster_impl.h"
#include "src/distributed/member/api/key_operations.h"
#include "src/distributed/types/update_call.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

using cluster::Call;
using cluster::Consistency;
using cluster::Reply;

static_assert(CallOptions::kQuorum == Consistency::kQuorum);
static_assert(CallOptions::kAll == Consistency::kAll);
static_assert(CallOptions::kLocalQuorum == Consistency::kLocalQuorum);
static_assert(CallOptions::kEachQuorum == Consistency::kEachQuorum);

// MultiGet has at most so many calls under way.
constexpr size_t kReadsAtOnce = 256;

absl::Status CheckStrongCall(const Call& call, const CallOptions& options) {
  if (options.r != CallOptions::kQuorum || options.w != CallOptions::kQuorum) {
    return absl::InvalidArgumentError(
        "Get, Put, Delete and PutIf always need a quorum: r and w are only "
        "for the eventual database");
  }
  return cluster::CheckSize(call);
}

// Reads as many keys as `values` has room for, at the same time.
void ReadTogether(Member& member, const std::string_view* keys,
                  absl::Duration timeout,
                  std::span<absl::StatusOr<std::string>> values) {
  std::vector<PendingReply> replies(values.size());
  for (size_t i = 0; i < values.size(); ++i) {
    PendingReply& pending = replies[i];
    absl::Status begun = Guarded([&] {
      Call get = CallOf(Call::Kind::kGet, keys[i]);
      LISSOM_RETURN_IF_ERROR(cluster::CheckSize(get));
      member.Submit(std::move(get), timeout,
                    [&pending](absl::StatusOr<Reply> reply) {
                      pending.Set(std::move(reply));
                    });
      return absl::OkStatus();
    });
    if (!begun.ok()) pending.Set(std::move(begun));
  }
  // No exception may skip a wait, because the calls point to `replies`.
  for (size_t i = 0; i < values.size(); ++i) {
    values[i] = Guarded([&] { return ResultOfGet(replies[i].Wait()); });
  }
}

}  // namespace

// --- Cluster::Impl -----------------------------------------------------------

absl::StatusOr<Reply> Cluster::Impl::Submit(Call call, absl::Duration timeout) {
  const absl::Duration end = clock_->Monotonic() + timeout;
  LISSOM_RETURN_IF_ERROR(member_->AwaitReady(timeout));
  PendingReply pending;
  member_->Submit(std::move(call), end - clock_->Monotonic(),
                  [&pending](absl::StatusOr<Reply> reply) {
                    pending.Set(std::move(reply));
                  });
  return pending.Wait();
}

absl::StatusOr<Reply> Cluster::Impl::CallStrong(Call call,
                                                const CallOptions& options) {
  LISSOM_RETURN_IF_ERROR(CheckStrongCall(call, options));
  return Submit(std::move(call), options.timeout);
}

absl::StatusOr<Reply> Cluster::Impl::CallEventual(Call call,
                                                  const CallOptions& options) {
  call.database = cluster::Database::kEventual;
  call.level = {
      .read = options.r, .write = options.w, .strict = options.strict};
  call.time_ms = static_cast<uint64_t>(absl::ToUnixMillis(clock_->Now()));
  LISSOM_RETURN_IF_ERROR(
      cluster::CheckEventual(call, static_cast<size_t>(member_->copies())));
  LISSOM_RETURN_IF_ERROR(cluster::CheckSize(call));
  return Submit(std::move(call), options.timeout);
}

absl::StatusOr<std::string> Cluster::Impl::Replace(
    Call call, std::optional<std::string_view> context,
    const CallOptions& options) {
  if (context.has_value()) call.context.emplace(*context);
  LISSOM_ASSIGN_OR_RETURN(Reply reply, CallEventual(std::move(call), options));
  return std::move(reply.context);
}

// All steps run in the caller's thread: the calls block, and the loop at the
// end runs the function.
absl::Status Cluster::Impl::Update(std::string_view key,
                                   const UpdateFunction& function,
                                   const CallOptions& options) {
  LISSOM_RETURN_IF_ERROR(
      CheckStrongCall(CallOf(Call::Kind::kFetch, key), options));
  std::function<void()> next;
  absl::Status result;
  commands::UpdateCall::Start(
      {.call =
           [this](Call call, absl::Duration timeout,
                  const commands::UpdateCall::TakeResult& take) {
             take(Submit(std::move(call), timeout));
           },
       .compute =
           [&next](std::function<void()> task) { next = std::move(task); },
       .clock = clock_},
      {.key = std::string(key),
       .function =
           [&function](cluster::KeyState& state) {
             return ApplyUpdate(function, state);
           },
       .done = [&result](absl::Status status) { result = std::move(status); }},
      options.timeout);
  while (next != nullptr) std::exchange(next, nullptr)();
  return result;
}

absl::Status Cluster::Impl::BeginCall(Call call, const CallOptions& options,
                                      CallbackThread::Callback done) {
  LISSOM_RETURN_IF_ERROR(CheckStrongCall(call, options));
  const size_t bytes =
      call.key.size() + call.value.size() + call.expected.size();
  auto start = [this, call = std::move(call)](absl::Duration timeout,
                                              CallQueue::Done finish) mutable {
    member_->Submit(std::move(call), timeout, std::move(finish));
  };
  return queue_.Add(bytes, options.timeout, std::move(start), std::move(done));
}

absl::Status Cluster::Impl::BeginUpdate(std::string_view key,
                                        UpdateFunction function,
                                        const CallOptions& options,
                                        CallbackThread::Callback done) {
  LISSOM_RETURN_IF_ERROR(
      CheckStrongCall(CallOf(Call::Kind::kFetch, key), options));
  commands::UpdateCall::Task update = {
      .key = std::string(key),
      .function = [function = std::move(function)](cluster::KeyState& state) {
        return ApplyUpdate(function, state);
      }};
  auto start = [this, update = std::move(update)](
                   absl::Duration time, CallQueue::Done finish) mutable {
    update.done = [finish = std::move(finish)](absl::Status status) {
      if (status.ok()) return finish(Reply());
      finish(std::move(status));
    };
    updates_->Start(
        {.call =
             [this](Call call, absl::Duration timeout, Member::Done take) {
               member_->Submit(std::move(call), timeout, std::move(take));
             },
         .compute =
             [this](std::function<void()> task) {
               callbacks_.Post(std::move(task));
             },
         .clock = clock_},
        std::move(update), time);
  };
  return queue_.Add(key.size(), options.timeout, std::move(start),
                    std::move(done));
}

template <typename Result>
void Cluster::Impl::CallAsync(CallCounts::Function function,
                              absl::FunctionRef<absl::StatusOr<Call>()> make,
                              const CallOptions& options,
                              Result (*convert)(absl::StatusOr<Reply>),
                              const std::function<void(Result)>& done) {
  absl::Status begun = Run([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(Call call, make());
    return BeginCall(
        std::move(call), options,
        [this, function, convert, done](absl::StatusOr<Reply> reply) {
          Result result = Guarded([&] { return convert(std::move(reply)); });
          Count(function, result);
          done(std::move(result));
        });
  });
  if (begun.ok()) return;
  Count(function, begun);
  Quietly([&] { done(std::move(begun)); });
}

// --- Strong keys -------------------------------------------------------------

absl::StatusOr<std::string> Cluster::Get(std::string_view key,
                                         const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kGet, [&] {
    return ResultOfGet(
        impl_->CallStrong(CallOf(Call::Kind::kGet, key), options));
  });
}

std::vector<absl::StatusOr<std::string>> Cluster::MultiGet(
    const std::vector<std::string_view>& keys, const CallOptions& options) {
  std::vector<absl::StatusOr<std::string>> values;
  size_t read = 0;
  const absl::Status status = Guarded([&] {
    values.resize(keys.size());
    return impl_->Run([&] {
      LISSOM_RETURN_IF_ERROR(CheckStrongCall({}, options));
      const absl::Duration end = impl_->clock().Monotonic() + options.timeout;
      LISSOM_RETURN_IF_ERROR(impl_->member().AwaitReady(options.timeout));
      while (read < keys.size()) {
        const size_t count = std::min(kReadsAtOnce, keys.size() - read);
        ReadTogether(impl_->member(), &keys[read],
                     end - impl_->clock().Monotonic(),
                     std::span(values).subspan(read, count));
        read += count;
      }
      return absl::OkStatus();
    });
  });
  for (; read < values.size(); ++read) values[read] = status;
  for (const auto& value : values)
    impl_->Count(CallCounts::Function::kGet, value);
  return values;
}

absl::Status Cluster::Put(std::string_view key, std::string_view value,
                          const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kPut, [&] {
    return impl_->CallStrong(CallOf(Call::Kind::kSet, key, value), options)
        .status();
  });
}

absl::Status Cluster::PutWithExpiry(std::string_view key,
                                    std::string_view value,
                                    absl::Duration time_to_live,
                                    const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kPut, [&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(Call call,
                            PutWithExpiryCall(key, value, time_to_live));
    return ResultOfPutWithExpiry(impl_->CallStrong(std::move(call), options));
  });
}

absl::StatusOr<absl::Duration> Cluster::TimeToLive(std::string_view key,
                                                   const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kTimeToLive, [&] {
    return ResultOfTimeToLive(impl_->CallStrong(TimeToLiveCall(key), options));
  });
}

absl::Status Cluster::Delete(std::string_view key, const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kDelete, [&] {
    return impl_->CallStrong(CallOf(Call::Kind::kDelete, key), options)
        .status();
  });
}

absl::StatusOr<bool> Cluster::PutIf(std::string_view key,
                                    std::optional<std::string_view> expected,
                                    std::string_view value,
                                    const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kPutIf, [&] {
    return ResultOfPutIf(
        impl_->CallStrong(PutIfCall(key, expected, value), options));
  });
}

absl::StatusOr<int64_t> Cluster::Increment(std::string_view key, int64_t amount,
                                           const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kIncrement, [&] {
    return ResultOfIncrement(
        impl_->CallStrong(IncrementCall(key, amount), options));
  });
}

absl::Status Cluster::Update(std::string_view key,
                             const UpdateFunction& function,
                             const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kUpdate,
                    [&] { return impl_->Update(key, function, options); });
}

// --- Strong keys, with callbacks ---------------------------------------------

void Cluster::GetAsync(std::string_view key,
                       const Callback<absl::StatusOr<std::string>>& done,
                       const CallOptions& options) {
  impl_->CallAsync(
      CallCounts::Function::kGet, [&] { return CallOf(Call::Kind::kGet, key); },
      options, ResultOfGet, done);
}

void Cluster::PutAsync(std::string_view key, std::string_view value,
                       const Callback<absl::Status>& done,
                       const CallOptions& options) {
  impl_->CallAsync(
      CallCounts::Function::kPut,
      [&] { return CallOf(Call::Kind::kSet, key, value); }, options,
      ResultOfWrite, done);
}

void Cluster::PutWithExpiryAsync(std::string_view key, std::string_view value,
                                 absl::Duration time_to_live,
                                 const Callback<absl::Status>& done,
                                 const CallOptions& options) {
  impl_->CallAsync(
      CallCounts::Function::kPut,
      [&] { return PutWithExpiryCall(key, value, time_to_live); }, options,
      ResultOfPutWithExpiry, done);
}

void Cluster::TimeToLiveAsync(
    std::string_view key, const Callback<absl::StatusOr<absl::Duration>>& done,
    const CallOptions& options) {
  impl_->CallAsync(
      CallCounts::Function::kTimeToLive, [&] { return TimeToLiveCall(key); },
      options, ResultOfTimeToLive, done);
}

void Cluster::DeleteAsync(std::string_view key,
                          const Callback<absl::Status>& done,
                          const CallOptions& options) {
  impl_->CallAsync(
      CallCounts::Function::kDelete,
      [&] { return CallOf(Call::Kind::kDelete, key); }, options, ResultOfWrite,
      done);
}

void Cluster::PutIfAsync(std::string_view key,
                         std::optional<std::string_view> expected,
                         std::string_view value,
                         const Callback<absl::StatusOr<bool>>& done,
                         const CallOptions& options) {
  impl_->CallAsync(
      CallCounts::Function::kPutIf,
      [&] { return PutIfCall(key, expected, value); }, options, ResultOfPutIf,
      done);
}

void Cluster::IncrementAsync(std::string_view key, int64_t amount,
                             const Callback<absl::StatusOr<int64_t>>& done,
                             const CallOptions& options) {
  impl_->CallAsync(
      CallCounts::Function::kIncrement,
      [&] { return IncrementCall(key, amount); }, options, ResultOfIncrement,
      done);
}

void Cluster::UpdateAsync(std::string_view key, const UpdateFunction& function,
                          const Callback<absl::Status>& done,
                          const CallOptions& options) {
  absl::Status begun = impl_->Run([&] {
    return impl_->BeginUpdate(
        key, function, options,
        [impl = impl_.get(), done](absl::StatusOr<Reply> reply) {
          impl->Count(CallCounts::Function::kUpdate, reply);
          done(std::move(reply).status());
        });
  });
  if (begun.ok()) return;
  impl_->Count(CallCounts::Function::kUpdate, begun);
  Quietly([&] { done(std::move(begun)); });
}

// --- The eventual database ---------------------------------------------------

absl::StatusOr<Versions> Cluster::GetVersions(std::string_view key,
                                              const CallOptions& options) {
  return impl_->Run(
      CallCounts::Function::kGetVersions, [&]() -> absl::StatusOr<Versions> {
        Call call = CallOf(Call::Kind::kGet, key);
        call.all_versions = true;
        LISSOM_ASSIGN_OR_RETURN(Reply reply,
                                impl_->CallEventual(std::move(call), options));
        return Versions{.values = std::move(reply.values),
                        .context = std::move(reply.context)};
      });
}

absl::StatusOr<std::string> Cluster::PutVersion(
    std::string_view key, std::string_view value,
    std::optional<std::string_view> context, const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kPutVersion, [&] {
    return impl_->Replace(CallOf(Call::Kind::kSet, key, value), context,
                          options);
  });
}

absl::StatusOr<std::string> Cluster::DeleteVersions(
    std::string_view key, std::optional<std::string_view> context,
    const CallOptions& options) {
  return impl_->Run(CallCounts::Function::kDeleteVersions, [&] {
    return impl_->Replace(CallOf(Call::Kind::kDelete, key), context, options);
  });
}

}  // namespace lissom
