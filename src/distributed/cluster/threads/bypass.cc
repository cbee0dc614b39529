#include "src/distributed/cluster/threads/bypass.h"

#include <variant>

#include "src/distributed/cluster/worker/worker.h"
#include "util/guarded.h"

namespace lissom::cluster {

void Bypass::Submit(PartitionNumber partition, Call call,
                    absl::Duration timeout, OpenCalls::Done* done) {
  Event event = {.from = 0,
                 .message = {.partition = partition,
                             .call = {},
                             .body = ClientCall{.call = std::move(call),
                                                .timeout = timeout}}};
  bool has_ended = false;
  {
    MutexLock lock(mu_);
    has_ended = has_ended_;
    if (!has_ended) {
      event.message.call.number = ++last_call_;
      // Nothing may fail between the two additions.
      if (inbox_.size() == inbox_.capacity())
        inbox_.reserve(2 * inbox_.size() + 1);
      calls_.Add(event.message, parts_.health.clock()->Monotonic(), done);
      inbox_.push_back(std::move(event));
    }
  }
  if (!has_ended) return parts_.wake();
  std::exchange(*done, nullptr)(absl::CancelledError("the server has stopped"));
}

bool Bypass::IsAnswer(const Message& message) {
  return IsOfBypass(message.call) &&
         !std::holds_alternative<ClientCall>(message.body);
}

void Bypass::Receive(ServerNumber from, Message message) {
  {
    MutexLock lock(mu_);
    if (has_ended_) return;
    inbox_.push_back({.from = from, .message = std::move(message)});
  }
  parts_.wake();
}

void Bypass::SetLinked(ServerNumber server, bool linked) {
  {
    MutexLock lock(mu_);
    if (linked) {
      links_.Gain(server);
      linked_.insert(server);
    } else {
      links_.Lose(server);
      linked_.erase(server);
    }
  }
  parts_.wake();
}

void Bypass::Adopt(std::shared_ptr<const Map> map) {
  MutexLock lock(mu_);
  map_ = std::move(map);
}

// A forwarder that has run out of memory may have lost calls.
absl::Duration Bypass::Step() {
  absl::Duration wait = absl::InfiniteDuration();
  const absl::Status status = Guarded([&] {
    wait = Forward();
    return absl::OkStatus();
  });
  if (!status.ok()) EndCalls();
  return wait;
}

absl::Duration Bypass::Forward() {
  constexpr int kBitsOfOneForwarder = 44;
  std::vector<Event> events;
  LinkChanges links;
  {
    MutexLock lock(mu_);
    events.swap(inbox_);
    links = std::exchange(links_, {});
    if (!forwarder_.has_value()) {
      if (events.empty()) return absl::InfiniteDuration();
      links = {.opened = linked_};
      forwarder_.emplace(
          parts_.self, map_,
          CallId{.start = parts_.start,
                 .number =
                     kFirstOfBypass + (forwarders_++ << kBitsOfOneForwarder)});
    }
    forwarder_->Adopt(map_);
  }
  const Time now = parts_.health.clock()->Monotonic();
  Output output;
  forwarder_->Step(now, events, links, &output);
  for (Outgoing& request : output.requests) {
    std::optional<Event> if_unsent =
        Worker::EventOfUnsent(parts_.self, request.message);
    std::vector<Message> messages;
    messages.push_back(std::move(request.message));
    if (!parts_.transport.Send(request.to, std::move(messages)) &&
        if_unsent.has_value()) {
      Receive(if_unsent->from, std::move(if_unsent->message));
    }
  }
  for (Outgoing& answer : output.answers)
    calls_.Answer(std::move(answer.message));
  return forwarder_->NextTimer() - now;
}

void Bypass::End() {
  {
    MutexLock lock(mu_);
    has_ended_ = true;
  }
  EndCalls();
}

// A call that is still in the inbox may yet run, so its outcome is unknown,
// too.
void Bypass::EndCalls() {
  forwarder_.reset();
  absl::Status wrote_nothing(absl::StatusCode::kUnavailable, "");
  absl::Status unknown(absl::StatusCode::kUnknown, "");
  Quietly([&] {
    constexpr char kWhy[] = "the server has ended the call before it was done";
    wrote_nothing = absl::UnavailableError(kWhy);
    unknown = absl::UnknownError(kWhy);
  });
  calls_.EndAll(wrote_nothing, unknown);
}

}  // namespace lissom::cluster
