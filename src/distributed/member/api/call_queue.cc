#include "src/distributed/member/api/call_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "src/distributed/cluster/wire/call_errors.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/background_thread.h"

namespace lissom {

CallQueue::CallQueue(Clock& clock, CallbackThread& callbacks,
                     std::shared_ptr<Clock> real_clock)
    : clock_(clock),
      callbacks_(callbacks),
      real_clock_(std::move(real_clock)),
      thread_(StartBackgroundThread("lissom-calls", [this] { Run(); })) {}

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
         .timeout = timeout,
         .node = RunningCalls(1)});
  });
  if (!status.ok()) callbacks_.Finish(place, std::move(status));
  return absl::OkStatus();
}

absl::Status CallQueue::BeginOrQueue(Entry call) {
  {
    MutexLock lock(mu_);
    if (closed_) return ClosedError();
    if (waiting_bytes_ + call.bytes > kMaxWaitingBytes) {
      return cluster::NotWritten("too many calls wait at this server");
    }
    if (!waiting_.empty() || under_way_ >= kWindowBytes) {
      if (waiting_.empty()) {
        last_look_ = real_clock_->Monotonic();
        changed_.Signal();
      }
      min_timeout_ = waiting_.empty() ? call.timeout
                                      : std::min(min_timeout_, call.timeout);
      call.added = clock_.Monotonic();
      waiting_.push_back(std::move(call));
      waiting_bytes_ += waiting_.back().bytes;
      return absl::OkStatus();
    }
    Admit(call, absl::ZeroDuration());
  }
  Begin(call);
  return absl::OkStatus();
}

void CallQueue::Admit(Entry& call, absl::Duration used) {
  // Round it, because only updates with equal timeouts form a group.
  if (used > absl::ZeroDuration()) {
    call.timeout -= absl::Trunc(used, call.timeout / 4);
  }
  window_.splice(window_.end(), call.node);
  call.running = std::prev(window_.end());
  *call.running = {.number = ++last_number_,
                   .weight = call.weight,
                   .begun = clock_.Monotonic()};
  under_way_ += call.weight;
}

void CallQueue::Begin(const Entry& call) noexcept {
  const auto finish = [this, place = call.place, running = call.running,
                       timeout =
                           call.timeout](absl::StatusOr<cluster::Reply> reply) {
    Release(running, timeout, reply.status());
    callbacks_.Finish(place, std::move(reply));
  };
  try {
    call.start(call.timeout, finish);
  } catch (...) {
    finish(StatusOfException());
  }
}

void CallQueue::Release(RunningCalls::iterator call, absl::Duration timeout,
                        const absl::Status& result) {
  MutexLock lock(mu_);
  const absl::Duration now = clock_.Monotonic();
  const absl::Duration took = now - call->begun;
  const bool is_answer = absl::IsUnavailable(result) ? took < timeout / 4
                                                     : !absl::IsUnknown(result);
  if (is_answer) {
    counts_from_ = now;
    max_answered_number_ = std::max(max_answered_number_, call->number);
    if (took >= slowest_answer_ || now >= slowest_answer_expiry_) {
      slowest_answer_ = took;
      slowest_answer_expiry_ = now + absl::Seconds(1);
    }
  }
  under_way_ -= call->weight;
  (call->weight == 0 ? overtaken_ : window_).erase(call);
  if (!waiting_.empty()) changed_.Signal();
}

void CallQueue::ReleaseOvertaken(absl::Duration now) {
  const absl::Duration wait = std::max(kShortWait, 2 * slowest_answer_);
  while (!window_.empty() && window_.front().number < max_answered_number_ &&
         now - window_.front().begun >= wait) {
    under_way_ -= std::exchange(window_.front().weight, 0);
    overtaken_.splice(overtaken_.end(), window_, window_.begin());
  }
}

// While calls wait, the thread comes here many times a second.
void CallQueue::IgnorePause() {
  constexpr absl::Duration kMinPause = absl::Milliseconds(500);
  const absl::Duration now = real_clock_->Monotonic();
  if (now - std::exchange(last_look_, now) >= kMinPause) {
    counts_from_ = clock_.Monotonic();
  }
}

absl::Duration CallQueue::TimeUsed(const Entry& call,
                                   absl::Duration now) const {
  return now - std::max(call.added, counts_from_);
}

// Calls are destroyed without the lock, because they have functions of the
// user.
void CallQueue::Run() {
  const auto too_late = [] {
    return cluster::NotWritten(
        "the calls before this one got no answer in time");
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
    IgnorePause();
    const bool checks = now >= next_check_;
    if (checks) next_check_ = now + kCheckInterval;
    ReleaseOvertaken(now);
    for (auto next = waiting_.begin(); next != waiting_.end();) {
      const auto call = next++;
      const absl::Duration used = TimeUsed(*call, now);
      if (used >= call->timeout) {
        call->timeout = absl::ZeroDuration();
      } else if (under_way_ < kWindowBytes) {
        Admit(*call, used);
      } else if (checks && used >= min_timeout_) {
        continue;  // A later call with a shorter timeout may be overdue.
      } else {
        break;
      }
      waiting_bytes_ -= call->bytes;
      calls.splice(calls.end(), waiting_, call);
    }
    // After a check, calls wait only if the window is full, and none is
    // overdue.
    if (checks && !waiting_.empty() && under_way_ < 2 * kWindowBytes &&
        now - window_.back().begun >= kShortWait) {
      calls.splice(calls.end(), waiting_, std::prev(waiting_.end()));
      Entry& probe = calls.back();
      waiting_bytes_ -= probe.bytes;
      Admit(probe, TimeUsed(probe, now));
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
