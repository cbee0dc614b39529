#include "src/distributed/cluster/threads/open_calls.h"

#include <utility>
#include <variant>
#include <vector>

#include "src/distributed/cluster/threads/copy_of.h"
#include "util/guarded.h"

namespace lissom::cluster {

void OpenCalls::Add(const Message& message, absl::Duration now, Done* done) {
  const ClientCall& request = std::get<ClientCall>(message.body);
  MutexLock lock(mu_);
  OpenCall& added = calls_[message.call.number];
  added.done = std::exchange(*done, nullptr);
  added.only_reads = request.call.only_reads();
  added.is_offer = request.call.kind == Call::Kind::kOffer;
  added.begin = now;
  added.deadline = now + request.timeout;
}

// What a client throws must not keep other clients waiting.
void OpenCalls::Answer(Message answer) {
  Calls::node_type call;
  {
    MutexLock lock(mu_);
    call = calls_.extract(answer.call.number);
  }
  if (call.empty()) return;
  absl::StatusOr<Reply>& reply = std::get<ClientAnswer>(answer.body).reply;
  if (!reply.ok()) reply = CopyOf(reply.status());
  if (!reply.ok() && failed_ != nullptr && !call.mapped().is_offer)
    failed_->Note(reply.status(), call.mapped().begin);
  Quietly([&] { call.mapped().done(std::move(reply)); });
}

void OpenCalls::EndOverdue(absl::Duration now,
                           const absl::Status& wrote_nothing,
                           const absl::Status& unknown) {
  std::vector<Message> answers;
  {
    MutexLock lock(mu_);
    for (const auto& [number, call] : calls_) {
      if (call.deadline > now) continue;
      answers.push_back({.call = {.number = number},
                         .body = ClientAnswer{CopyOf(
                             call.only_reads ? wrote_nothing : unknown)}});
    }
  }
  for (Message& answer : answers) Answer(std::move(answer));
}

void OpenCalls::EndAll(const absl::Status& wrote_nothing,
                       const absl::Status& unknown) {
  Calls ended;
  {
    MutexLock lock(mu_);
    ended.swap(calls_);
  }
  for (const auto& each : ended) {
    const OpenCall& call = each.second;
    Quietly(
        [&] { call.done(CopyOf(call.only_reads ? wrote_nothing : unknown)); });
  }
}

}  // namespace lissom::cluster
