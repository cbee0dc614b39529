#include "src/distributed/server/clients/call_order.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/net/resp/writer.h"
#include "src/distributed/server/clients/large_calls.h"
#include "util/hash.h"

namespace lissom::server {
namespace {

// Both are requests. Their first bytes have the version of RESP.
bool FitInOneRequest(const cluster::Call& a, const cluster::Call& b) {
  return a.key == b.key && a.database == b.database &&
         a.any_replica == b.any_replica && a.value[0] == b.value[0];
}

// Returns whether the call may be made before the earlier ones have results.
bool TakeSlot(const cluster::Call& call, bool writes,
              const CallOrder::Rules& rules, ReplySlots::Slot* slot) {
  if (rules.large_keys != nullptr &&
      rules.large_keys->SizeOf(call.database, call.key) != 0) {
    return !writes;
  }
  ReplySlots* const slots = writes ? rules.write_slots : rules.read_slots;
  if (slots == nullptr) return false;
  if (slot->get() == slots) return true;
  if (!slots->has_free()) return false;
  *slot = slots->Take();
  return true;
}

// The error of a command that waited behind a call with this `status`.
absl::Status FailureBehind(const absl::Status& status) {
  return absl::UnavailableError(
      absl::StrCat("an earlier command of this connection has failed: ",
                   cluster::CauseOf(status)));
}

}  // namespace

size_t ValueBytesOf(const CallResult& result) {
  if (!result.ok()) return 0;
  size_t bytes = result->value.has_value() ? result->value->size() : 0;
  for (const std::string& value : result->values) bytes += value.size();
  return bytes;
}

void CallOrder::Add(const Origin& origin, cluster::Call&& call,
                    size_t reply_bytes, bool may_merge) {
  Step& step = steps_.Push();
  step.state = Step::State::kNew;
  step.may_merge = may_merge;
  step.returns_values = reply_bytes >= kValueBytes;
  step.origin = origin;
  step.bytes = call.key.size() + call.value.size() + reply_bytes +
               (call.context.has_value() ? call.context->size() : 0);
  step.call = std::move(call);
  bytes_ += step.bytes;
}

// When `alone` changes, the calls that were made in the other way finish first.
void CallOrder::Dispatch(const Rules& rules,
                         std::vector<cluster::TaggedCall>* calls) {
  if (awaits_values_ && sent_alone_ > 0) return;
  awaits_values_ = false;
  strict_ = rules.strict || rules.alone;
  rules_ = rules;
  for (; first_new_ != steps_.next(); ++first_new_) {
    Step& step = steps_[first_new_];
    if (step.state == Step::State::kDone) continue;
    if (!rules.alone || LargeBytesOf(step.call, rules.large_keys) != 0) {
      if (sent_alone_ > 0 || !Enqueue(first_new_)) break;
      continue;
    }
    if (!queues_.empty()) break;
    calls->push_back({.tag = {.stream = stream_, .number = first_new_},
                      .call = std::move(step.call),
                      .timeout = timeout_,
                      .alone = true,
                      .may_come_back = awaits_values_});
    if (step.returns_values) awaits_values_ = true;
    step.state = Step::State::kSentAlone;
    ++sent_alone_;
  }
  size_t kept = 0;
  for (const uint64_t key_hash : unsent_) {
    KeyQueue& queue = queues_[key_hash];
    if (ChooseSteps(queue, rules)) {
      Send(queue, calls);
    } else {
      unsent_[kept++] = key_hash;
    }
  }
  unsent_.resize(kept);
}

// A read that is merged with a write cannot be made again either. So without a
// slot they travel one after the other.
bool CallOrder::ChooseSteps(KeyQueue& queue, const Rules& rules) {
  const bool is_oldest = queue.first == steps_.first();
  if (queue.is_repeated && !is_oldest) return false;
  const Step& first = steps_[queue.first];
  bool writes = false;
  bool returns_values = false;
  for (const Step* step = &first;; step = &steps_[step->next]) {
    if (step != &first &&
        (!step->may_merge || !FitInOneRequest(first.call, step->call))) {
      break;
    }
    writes = writes || !step->call.only_reads();
    returns_values = returns_values || step->returns_values;
    if (returns_values && !is_oldest &&
        !TakeSlot(first.call, writes, rules, &queue.slot)) {
      break;
    }
    if (++queue.sent == queue.size || !first.may_merge) break;
  }
  return queue.sent > 0;
}

bool CallOrder::Enqueue(uint64_t number) {
  Step& step = steps_[number];
  step.key_hash = Hash64(step.call.key);
  const bool is_only_command =
      queues_.empty() || only_command_ == step.origin.command;
  if (strict_ && !is_only_command &&
      (queues_.size() > 1 || !queues_.contains(step.key_hash))) {
    return false;
  }
  only_command_ = is_only_command ? step.origin.command : kNoCommand;
  step.state = Step::State::kInKeyQueue;
  KeyQueue& queue = queues_[step.key_hash];
  if (queue.size++ == 0) {
    queue.first = number;
    unsent_.push_back(step.key_hash);
  } else {
    steps_[queue.last].next = number;
  }
  queue.last = number;
  return true;
}

// Steps that are merged keep their requests, because the reply may not cover
// all of them.
void CallOrder::Send(KeyQueue& queue, std::vector<cluster::TaggedCall>* calls) {
  Step& first = steps_[queue.first];
  cluster::TaggedCall& tagged = calls->emplace_back();
  tagged.tag = {.stream = stream_, .number = queue.first};
  tagged.timeout = timeout_;
  queue.may_repeat = first.call.kind == cluster::Call::Kind::kRead ||
                     first.call.kind == cluster::Call::Kind::kGet;
  queue.was_large = LargeBytesOf(first.call, rules_.large_keys) != 0;
  if (rules_.read_slots != nullptr)
    queue.large_keys = rules_.read_slots->large_keys();
  if (queue.sent == 1 && !queue.may_repeat) {
    tagged.call = std::move(first.call);
    return;
  }
  tagged.call = first.call;
  const Step* step = &first;
  for (size_t i = 1; i < queue.sent; ++i) {
    step = &steps_[step->next];
    tagged.call.value.append(step->call.value, 1);
    if (!step->call.only_reads()) tagged.call.kind = step->call.kind;
  }
  if (tagged.call.only_reads()) return;
  tagged.call.any_replica = false;
  queue.may_repeat = false;
}

void CallOrder::Take(cluster::TaggedResult& result, HasRoom has_room,
                     Deliver deliver) {
  Step& step = steps_[result.tag.number];
  if (result.came_back != nullptr) {
    --sent_alone_;
    step.state = Step::State::kNew;
    step.call = std::move(*result.came_back);
    first_new_ = std::min(first_new_, result.tag.number);
  } else if (step.state == Step::State::kSentAlone) {
    --sent_alone_;
    step.state = Step::State::kDone;
    bytes_ -= step.bytes;
    if (IsTimeoutOfCall(result.reply.status())) Stop(result.reply.status());
    deliver(step.origin, result.reply);
  } else {
    TakeOfKey(step.key_hash, result.reply, has_room, deliver);
  }
  PopFinished();
}

void CallOrder::PopFinished() {
  while (!steps_.empty() && steps_.front().state == Step::State::kDone) {
    steps_.Pop();
  }
}

void CallOrder::TakeOfKey(uint64_t key_hash, CallResult& result,
                          HasRoom has_room, Deliver deliver) {
  const auto found = queues_.find(key_hash);
  KeyQueue& queue = found->second;
  const size_t bytes = ValueBytesOf(result);
  queue.slot = nullptr;
  queue.is_repeated =
      queue.may_repeat && (IsCrowdedOut(queue, result) ||
                           (bytes > queue.sent * kValueBytes &&
                            !has_room(steps_[queue.first].origin, bytes)));
  if (queue.is_repeated) {
    result = cluster::Reply();
  } else if (queue.sent > 1 && cluster::IsFinalSpaceRefusal(result.status())) {
    for (uint64_t number = queue.first; queue.sent > 0; --queue.sent) {
      steps_[number].may_merge = false;
      number = steps_[number].next;
    }
  } else if (!result.ok()) {
    TakeFailure(queue, result.status(), deliver);
  } else if (queue.sent == 1) {
    Finish(Dequeue(queue), std::move(result), deliver);
  } else {
    TakeReplies(queue, *result, deliver);
  }
  queue.sent = 0;
  if (queue.size > 0) return unsent_.push_back(key_hash);
  queues_.erase(found);
  if (queues_.empty()) queues_.clear();  // This frees a large table.
}

// This server may have learned the size from its own copy. Fewer keys than
// kCrowd cannot keep the links busy for long.
bool CallOrder::IsCrowdedOut(const KeyQueue& queue, const CallResult& result) {
  constexpr uint64_t kCrowd = 8;
  if (queue.is_repeated || queue.was_large || rules_.read_slots == nullptr)
    return false;
  const bool is_large =
      ValueBytesOf(result) >= queue.sent * cluster::LargeKeys::kMinBytes ||
      LargeBytesOf(steps_[queue.first].call, rules_.large_keys) != 0;
  if (is_large) rules_.read_slots->NoteLargeKey();
  return absl::IsUnavailable(result.status()) &&
         (is_large ||
          rules_.read_slots->large_keys() - queue.large_keys >= kCrowd);
}

void CallOrder::TakeReplies(KeyQueue& queue, const cluster::Reply& reply,
                            Deliver deliver) {
  std::string_view rest;
  if (reply.value.has_value()) rest = *reply.value;
  for (size_t i = 0; i < queue.sent; ++i) {
    const size_t size = resp::FirstReplySize(rest);
    if (size == 0) {
      if (i > 0 && rest.empty()) return;  // The others are sent again.
      queue.sent -= i;
      return TakeFailure(queue, absl::UnknownError("the reply is malformed"),
                         deliver);
    }
    Finish(Dequeue(queue),
           cluster::Reply{.value = std::string(rest.substr(0, size))}, deliver);
    rest.remove_prefix(size);
  }
}

void CallOrder::TakeFailure(KeyQueue& queue, const absl::Status& status,
                            Deliver deliver) {
  const uint64_t key_hash = steps_[queue.first].key_hash;
  for (size_t i = 0; i < queue.sent; ++i) {
    Step& step = Dequeue(queue);
    const bool has_not_written =
        absl::IsUnknown(status) && queue.sent > 1 && step.call.only_reads();
    Finish(step,
           has_not_written ? absl::UnavailableError(cluster::CauseOf(status))
                           : status,
           deliver);
  }
  if (!IsTimeoutOfCall(status)) return;
  const absl::Status behind = FailureBehind(status);
  while (queue.size > 0) Finish(Dequeue(queue), behind, deliver);
  if (strict_) return Stop(status);
  if (stop_error_.ok()) stop_error_ = behind;
  stopped_keys_.insert(key_hash);
}

void CallOrder::Stop(const absl::Status& timeout) {
  if (stop_error_.ok()) stop_error_ = FailureBehind(timeout);
  stops_all_keys_ = true;
}

// While calls may come back, steps behind first_new_ may be under way.
bool CallOrder::FailStopped(Deliver deliver) {
  if (stop_error_.ok() || (awaits_values_ && sent_alone_ > 0)) return false;
  bool has_failed = false;
  for (uint64_t number = first_new_; number != steps_.next(); ++number) {
    Step& step = steps_[number];
    if (step.state == Step::State::kNew &&
        (stops_all_keys_ || stopped_keys_.contains(Hash64(step.call.key)))) {
      Finish(step, stop_error_, deliver);
      has_failed = true;
    }
    if (number == first_new_ && step.state == Step::State::kDone) ++first_new_;
  }
  PopFinished();
  return has_failed;
}

void CallOrder::Resume() {
  stop_error_ = absl::OkStatus();
  stops_all_keys_ = false;
  stopped_keys_ = absl::flat_hash_set<uint64_t>();
}

CallOrder::Step& CallOrder::Dequeue(KeyQueue& queue) {
  Step& step = steps_[queue.first];
  queue.first = step.next;
  --queue.size;
  return step;
}

void CallOrder::Finish(Step& step, CallResult result, Deliver deliver) {
  step.state = Step::State::kDone;
  bytes_ -= step.bytes;
  // An assignment would keep the memory of its strings.
  cluster::Call dropped;
  std::swap(step.call, dropped);
  deliver(step.origin, result);
}

}  // namespace lissom::server
