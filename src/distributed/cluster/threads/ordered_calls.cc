#include "src/distributed/cluster/threads/ordered_calls.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/threads/copy_of.h"
#include "src/distributed/cluster/wire/body_size.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "util/guarded.h"
#include "util/memory/prefetch.h"

namespace lissom::cluster {
namespace {

// The calls behind one that has timed out may depend on it, and it may still
// take effect, so they must not run. Without time they fail, and write nothing.
void EndTimeOf(OrderedCalls::Batch& batch) {
  for (TaggedCall& call : batch.calls) call.timeout = absl::ZeroDuration();
}

}  // namespace

void OrderedCalls::Add(std::vector<Batch> batches) {
  // A single server waits as long for a disk that hangs.
  constexpr absl::Duration kMinPutTimeout = absl::Seconds(5);
  for (Batch& batch : batches) {
    if (!batch.calls.empty())
      put_timeout_ = std::max(kMinPutTimeout, batch.calls.back().timeout);
    queue_.push_back({.batch = std::move(batch)});
  }
}

void OrderedCalls::Run(Worker& worker, Store& store, Time now, Output* output) {
  constexpr size_t kMaxChangedBytes = size_t{4} << 20;
  constexpr absl::Duration kLongestTurn = absl::Milliseconds(5);
  constexpr size_t kCallsPerLook = 8;
  partitions_.clear();
  alone_count_ = 0;
  TakeAnswers(now, output);
  if (queue_.empty()) return;
  const Time end = clock_.Monotonic() + kLongestTurn;
  for (size_t count = 1; !queue_.empty(); ++count) {
    if (count % kCallsPerLook == 0 && clock_.Monotonic() > end) return;
    if (count > 1 && worker.uncommitted_bytes() >= kMaxChangedBytes) return;
    Rest& rest = queue_.front();
    if (rest.next == rest.batch.calls.size()) {
      queue_.pop_front();
      continue;
    }
    TaggedCall& call = rest.batch.calls[rest.next];
    if (HasEnoughReplies(call)) {
      GiveBack(call.tag.stream);
      continue;
    }
    if (rest.next >= rest.read_ahead && blocked_.empty()) {
      ReadAhead(store, rest);
    }
    if (RunTogether(worker, now, rest)) continue;
    RunCall(worker, now, rest.batch, call, output);
    ++rest.next;
    // This may put calls in front of `rest`.
    if (!blocked_.empty()) TakeAnswers(now, output);
  }
}

// The thread of the clients has made the calls, so they are in the cache of
// another processor.
void OrderedCalls::ReadAhead(Store& store, Rest& rest) {
  const size_t count =
      std::min(Store::kMaxReadAhead, rest.batch.calls.size() - rest.next);
  rest.read_ahead = rest.next + count;
  if (count < 2) return;
  const std::span<const TaggedCall> calls =
      std::span(rest.batch.calls).subspan(rest.next, count);
  for (const TaggedCall& tagged : calls) {
    for (size_t at = 0; at < sizeof tagged; at += kCacheLine) {
      PrefetchLine(&tagged, at);
    }
    PrefetchLine(tagged.call.key.data());
    PrefetchLine(tagged.call.value.data());
    PrefetchLine(tagged.call.value.data(), kCacheLine);
  }
  std::array<std::string, Store::kMaxReadAhead> keys;
  size_t used = 0;
  const Call* last = nullptr;
  for (const TaggedCall& tagged : calls) {
    const Call& call = tagged.call;
    if (last != nullptr && last->key == call.key) continue;
    last = &call;
    keys[used++] = RecordKey(call.key, call.database);
  }
  if (used > 1) store.ReadAhead(std::span(keys).first(used));
}

bool OrderedCalls::HasEnoughReplies(const TaggedCall& call) {
  constexpr size_t kEnoughBytes = size_t{1} << 20;
  if (call.tag.stream != last_stream_) return false;
  if (!call.may_come_back) reply_bytes_ = 0;
  return reply_bytes_ >= kEnoughBytes && !blocked_.contains(call.tag.stream);
}

void OrderedCalls::GiveBack(uint64_t stream) {
  for (Rest& rest : queue_) {
    std::vector<TaggedCall>& calls = rest.batch.calls;
    const auto others = std::stable_partition(
        calls.begin() + static_cast<std::ptrdiff_t>(rest.next), calls.end(),
        [stream](const TaggedCall& tagged) {
          return tagged.tag.stream == stream;
        });
    for (; calls.begin() + static_cast<std::ptrdiff_t>(rest.next) != others;
         ++rest.next) {
      TaggedCall& tagged = calls[rest.next];
      results_.Add(
          rest.batch.sink,
          {.tag = tagged.tag,
           .reply = Reply(),
           .came_back = std::make_shared<Call>(std::move(tagged.call))});
    }
  }
}

bool OrderedCalls::RunTogether(Worker& worker, Time now, Rest& rest) {
  const std::span<TaggedCall> calls =
      std::span(rest.batch.calls).subspan(rest.next);
  const Call& first = calls[0].call;
  const auto joins = [&](size_t i) {
    return i < calls.size() && calls[i].call.key == first.key &&
           calls[i].call.database == first.database &&
           IsPlainRequest(calls[i].call) &&
           calls[i].timeout > absl::ZeroDuration() &&
           !blocked_.contains(calls[i].tag.stream);
  };
  if (!joins(1) || !joins(0)) return false;
  std::vector<const Call*> requests;
  while (requests.size() < CallGroup::kMaxCalls && joins(requests.size())) {
    requests.push_back(&calls[requests.size()].call);
  }
  const PartitionNumber partition = map_.PartitionOf(first.slot());
  std::vector<std::string> replies = worker.RunAlone(now, partition, requests);
  for (size_t i = 0; i < replies.size(); ++i, ++rest.next, ++alone_count_) {
    partitions_.push_back(partition);
    AddResult(rest.batch.sink, calls[i].tag, calls[i].call.only_reads(),
              Reply{.value = std::move(replies[i])});
  }
  return !replies.empty();
}

void OrderedCalls::RunCall(Worker& worker, Time now, const Batch& batch,
                           TaggedCall& tagged, Output* output) {
  if (const auto it = blocked_.find(tagged.tag.stream); it != blocked_.end()) {
    std::vector<Batch>& later = it->second.later;
    if (later.empty() || later.back().arrived != batch.arrived ||
        later.back().sink != batch.sink) {
      later.push_back(
          {.calls = {}, .sink = batch.sink, .arrived = batch.arrived});
    }
    return later.back().calls.push_back(std::move(tagged));
  }
  const PartitionNumber partition = map_.PartitionOf(tagged.call.slot());
  partitions_.push_back(partition);
  const bool only_reads = tagged.call.only_reads();
  if (tagged.timeout > absl::ZeroDuration()) {
    std::optional<absl::StatusOr<Reply>> reply =
        worker.RunAlone(now, partition, tagged.call);
    if (reply.has_value()) {
      ++alone_count_;
      return AddResult(batch.sink, tagged.tag, only_reads, *std::move(reply));
    }
  }
  const bool awaits_space = tagged.timeout > absl::ZeroDuration() &&
                            worker.waiting_puts().MayWait(tagged.call);
  if (awaits_space) {
    // The puts of a pipeline do not wait in vain one after the other.
    tagged.timeout = std::max(
        kTimeForLastTry, tagged.timeout + put_timeout_ - (now - batch.arrived));
  }
  const Event event = {
      .from = 0,
      .message = {.partition = partition,
                  .call = {.number = ++last_call_number_},
                  .body = ClientCall{.call = std::move(tagged.call),
                                     .timeout = tagged.timeout}}};
  worker.Step(now, {&event, 1}, LinkChanges(), output);
  blocked_[tagged.tag.stream] = {
      .call_number = last_call_number_,
      .tag = tagged.tag,
      .only_reads = only_reads,
      .sink = batch.sink,
      .since = awaits_space ? absl::InfiniteDuration() : now};
}

void OrderedCalls::TakeAnswers(Time now, Output* output) {
  std::vector<Outgoing>& answers = output->answers;
  const auto take = [this, now](Outgoing& answer) {
    if (answer.to != 0) return false;
    const auto it =
        std::find_if(blocked_.begin(), blocked_.end(), [&](const auto& each) {
          return each.second.call_number == answer.message.call.number;
        });
    if (it == blocked_.end()) return false;
    Blocked& stream = it->second;
    absl::StatusOr<Reply>& reply =
        std::get<ClientAnswer>(answer.message.body).reply;
    // The calls behind a put that found no space still run, to free some.
    const bool has_timed_out =
        absl::IsUnknown(reply.status()) ||
        (absl::IsUnavailable(reply.status()) && stream.since <= now &&
         !IsFinalSpaceRefusal(reply.status()));
    for (; !stream.later.empty(); stream.later.pop_back()) {
      Batch& batch = stream.later.back();
      const absl::Duration waited = std::max(
          absl::ZeroDuration(), now - std::max(batch.arrived, stream.since));
      for (TaggedCall& call : batch.calls) call.timeout -= waited;
      if (reply.ok() && stream.since > now) batch.arrived = now;  // Space came.
      if (has_timed_out) EndTimeOf(batch);
      queue_.push_front({.batch = std::move(batch)});
    }
    if (!reply.ok()) reply = CopyOf(reply.status());
    AddResult(stream.sink, stream.tag, stream.only_reads, std::move(reply));
    blocked_.erase(it);
    return true;
  };
  for (auto it = answers.begin(); it != answers.end() && !blocked_.empty();) {
    it = take(*it) ? answers.erase(it) : it + 1;
  }
}

void OrderedCalls::AddResult(const std::shared_ptr<ResultSink>& sink,
                             CallTag tag, bool only_read,
                             absl::StatusOr<Reply> reply) {
  if (std::exchange(last_stream_, tag.stream) != tag.stream) reply_bytes_ = 0;
  if (reply.ok()) reply_bytes_ += BodySize::SizeOf(reply->value);
  results_.Add(sink, {.tag = tag, .reply = std::move(reply)}, !only_read);
}

// The call that was running when memory ran out may have written, too. But its
// turn is not committed.
void OrderedCalls::Fail(const absl::Status& wrote_nothing,
                        const absl::Status& unknown) {
  results_.Revoke(wrote_nothing, unknown);
  const auto refuse = [&](const Batch& batch, size_t first) {
    for (size_t i = first; i < batch.calls.size(); ++i) {
      AddResult(batch.sink, batch.calls[i].tag, true, CopyOf(wrote_nothing));
    }
  };
  Quietly([&] {
    for (const auto& [number, stream] : blocked_) {
      AddResult(stream.sink, stream.tag, stream.only_reads,
                CopyOf(stream.only_reads ? wrote_nothing : unknown));
      for (const Batch& batch : stream.later) refuse(batch, 0);
    }
    for (const Rest& rest : queue_) refuse(rest.batch, rest.next);
  });
  blocked_.clear();
  queue_.clear();
  Deliver();
}

}  // namespace lissom::cluster
