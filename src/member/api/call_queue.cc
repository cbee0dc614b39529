#include "src/member/api/call_queue.h"

#include <algorithm>
#include <utility>

#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/background_thread.h"

namespace lissom {

absl::Status CallQueue::Add(size_t bytes, absl::Duration timeout, Start start,
                            Done done) {
  constexpr size_t kBytesOfEntry = 1024;  // With its functions and its result.
  LISSOM_ASSIGN_OR_RETURN(const CallbackThread::Place place,
                          callbacks_.Begin(std::move(done)));
  absl::Status status = Guarded([&] {
    return BeginOrQueue(
        {.start = std::move(start),
         .place = place,
         .bytes = kBytesOfEntry + bytes,
         .weight = std::clamp(bytes, kWindowBytes / kWindowCalls, kWindowBytes),
         .timeout = timeout});
  });
  if (!status.ok()) callbacks_.Finish(place, std::move(status));
  return absl::OkStatus();
}

absl::Status CallQueue::BeginOrQueue(Entry call) {
  {
    MutexLock lock(mu_);
    if (closed_) return ClosedError();
    if (waiting_bytes_ + call.bytes > kMaxWaitingBytes) {
      return absl::UnavailableError(
          "nothing was written: too many calls wait at this server");
    }
    if (!waiting_.empty() || under_way_ >= kWindowBytes) {
      if (!thread_.joinable()) {
        thread_ = StartBackgroundThread("lissom-calls", [this] { Run(); });
      }
      if (waiting_.empty()) changed_.Signal();
      min_timeout_ = waiting_.empty() ? call.timeout
                                      : std::min(min_timeout_, call.timeout);
      call.added = clock_.Monotonic();
      call.wasted_before = wasted_;
      waiting_.push_back(std::move(call));
      waiting_bytes_ += waiting_.back().bytes;
      return absl::OkStatus();
    }
    under_way_ += call.weight;
  }
  Begin(call);
  return absl::OkStatus();
}

void CallQueue::Begin(const Entry& call) noexcept {
  const auto finish =
      [this, place = call.place, weight = call.weight,
       begun = clock_.Monotonic()](absl::StatusOr<cluster::Reply> reply) {
        Release(weight, begun, reply.status());
        callbacks_.Finish(place, std::move(reply));
      };
  try {
    call.start(call.timeout, finish);
  } catch (...) {
    finish(StatusOfException());
  }
}

void CallQueue::Release(size_t weight, absl::Duration begun,
                        const absl::Status& result) {
  MutexLock lock(mu_);
  const absl::Duration now = clock_.Monotonic();
  if (absl::IsUnavailable(result) || absl::IsUnknown(result)) {
    wasted_ += (now - begun) * (static_cast<double>(weight) / kWindowBytes);
  } else {
    last_answer_ = now;
  }
  under_way_ -= weight;
  if (!waiting_.empty()) changed_.Signal();
}

absl::Duration CallQueue::TimeUsed(const Entry& call,
                                   absl::Duration now) const {
  return std::max(now - std::max(call.added, last_answer_),
                  wasted_ - call.wasted_before);
}

// Calls are destroyed without the lock, because they have functions of the
// user.
void CallQueue::Run() {
  const auto too_late = [] {
    return absl::UnavailableError(
        "nothing was written: the calls before this one got no answer in time");
  };
  while (true) {
    std::list<Entry> calls = AwaitCalls();
    if (calls.empty()) return;
    for (; !calls.empty(); calls.pop_front()) {
      const Entry& call = calls.front();
      if (call.timeout > absl::ZeroDuration()) {
        Begin(call);
      } else {
        callbacks_.Finish(call.place, Guarded(too_late));
      }
    }
  }
}

std::list<CallQueue::Entry> CallQueue::AwaitCalls() {
  constexpr absl::Duration kCheckInterval = absl::Milliseconds(20);
  std::list<Entry> calls;
  MutexLock lock(mu_);
  while (!closed_) {
    const absl::Duration now = clock_.Monotonic();
    const bool checks = now >= next_check_;
    if (checks) next_check_ = now + kCheckInterval;
    for (auto next = waiting_.begin(); next != waiting_.end();) {
      const auto call = next++;
      const absl::Duration used = TimeUsed(*call, now);
      if (used >= call->timeout) {
        call->timeout = absl::ZeroDuration();
      } else if (under_way_ < kWindowBytes) {
        under_way_ += call->weight;
        // Round it, because only updates with equal timeouts form a group.
        call->timeout -= absl::Trunc(used, call->timeout / 4);
      } else if (checks && used >= min_timeout_) {
        continue;  // A later call with a shorter timeout may be overdue.
      } else {
        break;
      }
      waiting_bytes_ -= call->bytes;
      calls.splice(calls.end(), waiting_, call);
    }
    if (!calls.empty()) break;
    if (waiting_.empty()) emptied_.Signal();
    changed_.WaitFor(
        mu_, waiting_.empty() ? absl::InfiniteDuration() : kCheckInterval);
  }
  return calls;
}

void CallQueue::Close(absl::Duration limit) {
  std::list<Entry> rest;
  std::thread thread;
  {
    const absl::Duration end = real_clock_->Monotonic() + limit;
    MutexLock lock(mu_);
    while (!waiting_.empty() && real_clock_->Monotonic() < end) {
      emptied_.WaitFor(mu_, end - real_clock_->Monotonic());
    }
    closed_ = true;
    changed_.Signal();
    rest.swap(waiting_);
    thread.swap(thread_);
  }
  if (thread.joinable()) thread.join();
  for (const Entry& call : rest)
    callbacks_.Finish(call.place, Guarded(ClosedError));
}

}  // namespace lissom
