#include "src/distributed/server/clients/large_calls.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/net/resp/writer.h"
#include "src/distributed/server/context/key_calls.h"
#include "src/distributed/types/request.h"

namespace lissom::server {

size_t LargeBytesOf(const cluster::Call& call, const cluster::LargeKeys* keys) {
  const size_t bytes =
      std::max(call.value.size(),
               keys == nullptr ? 0 : keys->SizeOf(call.database, call.key));
  return bytes >= cluster::LargeKeys::kMinBytes ? bytes : 0;
}

void LargeCalls::Admit(std::vector<cluster::TaggedCall>* calls) {
  const cluster::LargeKeys* const sizes = keys_.large_keys();
  size_t kept = 0;
  for (cluster::TaggedCall& tagged : *calls) {
    if (tagged.alone || LargeBytesOf(tagged.call, sizes) == 0) {
      if (&tagged != &(*calls)[kept]) (*calls)[kept] = std::move(tagged);
      ++kept;
      continue;
    }
    const auto [it, is_new] =
        queues_.try_emplace({tagged.call.database, tagged.call.key});
    it->second.calls.push_back({std::move(tagged), next_stream_});
    if (is_new) turns_.push_back(it);
  }
  calls->resize(kept);
  if (turns_.empty()) return;
  // Otherwise a short timeout would leave no limit.
  constexpr absl::Duration kMinCountedTime = absl::Seconds(1);
  const absl::Duration now = clock_.Monotonic();
  StopCountingOverdue(now);
  for (; !turns_.empty(); turns_.pop_front()) {
    Queue& queue = turns_.front()->second;
    const cluster::TaggedCall& first = queue.calls.front().tagged;
    queue.bytes = std::max(LargeBytesOf(first.call, sizes),
                           cluster::LargeKeys::kMinBytes);
    if (bytes_ != 0 && bytes_ + queue.bytes > kMaxBytes) return;
    bytes_ += queue.bytes;
    queue.counts_until = now + std::max(first.timeout, kMinCountedTime);
    under_way_[next_stream_] = turns_.front();
    calls->push_back(
        {.tag = {.stream = next_stream_++},
         .call = Merge(queue),
         .timeout = first.timeout + cluster::LargeKeys::TimeFor(queue.bytes),
         .alone = keys_.mode().alone});
  }
}

// A server that is alone waits only for itself, so more calls would not help.
void LargeCalls::StopCountingOverdue(absl::Duration now) {
  if (keys_.mode().is_only_server) return;
  for (const auto& [stream, it] : under_way_) {
    Queue& queue = it->second;
    if (queue.counts_until <= now) bytes_ -= std::exchange(queue.bytes, 0);
  }
}

// Calls that are merged keep their requests, because the reply may not cover
// all of them.
cluster::Call LargeCalls::Merge(Queue& queue) {
  constexpr size_t kMaxMergedBytes = size_t{1} << 20;
  cluster::Call& first = queue.calls.front().tagged.call;
  size_t bytes = 0;
  const auto joins = [&](const Held& held) {
    const cluster::Call& each = held.tagged.call;
    bytes += each.value.size();
    return held.may_merge && bytes <= kMaxMergedBytes &&
           cluster::IsPlainRequest(each) &&
           commands::CountPipelined(each.value) != 0 &&
           each.value[0] == first.value[0] &&
           each.any_replica == first.any_replica;
  };
  queue.sent = 0;
  while (queue.sent < queue.calls.size() && joins(queue.calls[queue.sent])) {
    ++queue.sent;
  }
  if (queue.sent <= 1) {
    queue.sent = 1;
    return std::move(first);
  }
  cluster::Call merged = first;
  for (size_t i = 1; i < queue.sent; ++i) {
    const cluster::Call& each = queue.calls[i].tagged.call;
    merged.value.append(each.value, 1);
    if (!each.only_reads()) merged.kind = each.kind;
  }
  return merged;
}

std::vector<cluster::TaggedResult> LargeCalls::Take(
    cluster::TaggedResult result) {
  Results results;
  const auto call = under_way_.extract(result.tag.stream);
  if (call.empty()) return results;
  Queue& queue = call.mapped()->second;
  bytes_ -= queue.bytes;
  const absl::Status status = result.reply.status();
  if (queue.sent == 1) {
    results.push_back({.tag = queue.calls.front().tagged.tag,
                       .reply = std::move(result.reply)});
    queue.calls.pop_front();
  } else if (status.ok()) {
    Split(std::move(result.reply->value).value_or(""), queue, &results);
  } else if (cluster::IsFinalSpaceRefusal(status)) {
    for (size_t i = 0; i < queue.sent; ++i) queue.calls[i].may_merge = false;
  } else {
    Fail(status, queue, &results);
  }
  queue.sent = 0;
  if (IsTimeoutOfCall(status)) FailWaiting(status, call.key(), queue, &results);
  if (queue.calls.empty()) {
    queues_.erase(call.mapped());
  } else {
    turns_.push_back(call.mapped());
  }
  return results;
}

// A call whose commands have not all run gets fewer replies, as it would alone.
void LargeCalls::Split(std::string_view replies, Queue& queue,
                       Results* results) {
  do {
    const cluster::TaggedCall& tagged = queue.calls.front().tagged;
    size_t bytes = 0;
    for (size_t count = commands::CountPipelined(tagged.call.value);
         count > 0 && bytes < replies.size(); --count) {
      bytes += resp::FirstReplySize(replies.substr(bytes));
    }
    if (bytes == 0) {
      return Fail(absl::UnknownError("the reply is malformed"), queue, results);
    }
    results->push_back({.tag = tagged.tag,
                        .reply = cluster::Reply{
                            .value = std::string(replies.substr(0, bytes))}});
    replies.remove_prefix(bytes);
    queue.calls.pop_front();
  } while (--queue.sent > 0 && !replies.empty());
}

void LargeCalls::Fail(const absl::Status& status, Queue& queue,
                      Results* results) {
  for (; queue.sent > 0; --queue.sent, queue.calls.pop_front()) {
    const cluster::TaggedCall& tagged = queue.calls.front().tagged;
    results->push_back(
        {.tag = tagged.tag,
         .reply = absl::IsUnknown(status) && tagged.call.only_reads()
                      ? absl::UnavailableError(cluster::CauseOf(status))
                      : status});
  }
}

void LargeCalls::FailWaiting(const absl::Status& status, uint64_t until,
                             Queue& queue, Results* results) {
  const absl::Status behind = absl::UnavailableError(
      absl::StrCat("an earlier command on this large key has failed: ",
                   cluster::CauseOf(status)));
  std::deque<Held>& calls = queue.calls;
  for (; !calls.empty() && calls.front().since <= until; calls.pop_front()) {
    results->push_back({.tag = calls.front().tagged.tag, .reply = behind});
  }
}

void LargeCalls::DropWaiting(uint64_t stream) {
  for (auto& [key, queue] : queues_) {
    std::deque<Held>& calls = queue.calls;
    calls.erase(
        std::remove_if(calls.begin() + static_cast<std::ptrdiff_t>(queue.sent),
                       calls.end(),
                       [stream](const Held& held) {
                         return held.tagged.tag.stream == stream;
                       }),
        calls.end());
  }
  std::erase_if(turns_,
                [](Queues::iterator it) { return it->second.calls.empty(); });
  std::erase_if(queues_,
                [](const auto& each) { return each.second.calls.empty(); });
}

void LargeCalls::Abandon(absl::FunctionRef<void(uint64_t stream)> close) {
  for (const auto& [key, queue] : queues_) {
    for (const Held& held : queue.calls) close(held.tagged.tag.stream);
  }
  turns_.clear();
  under_way_.clear();
  queues_.clear();
  bytes_ = 0;
}

}  // namespace lissom::server
