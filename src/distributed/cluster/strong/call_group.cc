#include "src/distributed/cluster/strong/call_group.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/calls/growth.h"
#include "src/distributed/cluster/wire/body_size.h"

namespace lissom::cluster {
namespace {

// `before` describes the record that `key` began with.
bool IsTokenMet(const Call& call, KeyState& key, const Token& before,
                const WorkerOptions& options) {
  const std::optional<Token> token = DecodeToken(call.expected);
  if (!token.has_value()) return false;
  if (call.condition == Call::Condition::kIfSame) {
    return token->exists == key.exists() &&
           token->contents == HashContents(key, options.hash_seed);
  }
  // Rule W1: an earlier call of the group, or the expiry, has no stamp yet.
  if (key.changed() && options.left_out != Rule::kW1) return false;
  return IsUntouched(*token, before);
}

ServerNumber FullOwnerFor(const Call& call, const Turn& turn) {
  if (turn.full.empty()) return 0;
  return FindNeededFullOwner(turn, turn.map->PartitionOf(call.slot()));
}

size_t WorkOf(const LeaderCall& queued, const KeyState& key) {
  return queued.call.value.size() + key.size() +
         (queued.reply.ok() ? BodySize::SizeOf(*queued.reply) : 0);
}

// Runs the requests that may write from `*next` on together, if there are
// several, and moves behind those that have run. Returns their work, or 0.
size_t RunWritesTogether(LeaderCalls::iterator* next, LeaderCalls::iterator end,
                         KeyState& key, RunRequest run_request) {
  const auto joins = [end](LeaderCalls::iterator it) {
    return it != end && IsPlainRequest(it->call) && !it->call.only_reads();
  };
  if (run_request == nullptr || !joins(*next) || !joins(std::next(*next))) {
    return 0;
  }
  std::vector<const Call*> calls;
  size_t bytes = 0;
  for (auto it = *next; joins(it) && bytes < CallGroup::kMaxWorkBytes; ++it) {
    calls.push_back(&it->call);
    bytes += it->call.value.size();
  }
  size_t work = 1 + key.size();
  for (std::string& reply : ApplyRequests(calls, key, run_request)) {
    LeaderCall& queued = *(*next)++;
    work += queued.call.value.size() + reply.size();
    queued.reply = Reply{.value = std::move(reply)};
  }
  return work + key.size();
}

}  // namespace

bool CallGroup::only_reads() const {
  return std::all_of(
      calls_.begin(), calls_.end(),
      [](const LeaderCall& queued) { return queued.call.only_reads(); });
}

bool CallGroup::repairs() const {
  return std::any_of(calls_.begin(), calls_.end(),
                     [](const LeaderCall& call) { return call.repairs; });
}

void CallGroup::Run(const StrongRecord& present, const Token::Era& era,
                    Turn& turn, LeaderCalls* waiting) {
  is_blind_ = false;
  base_ = present.stamp;
  KeyState key(ViewOf(present), turn.KeyContext());
  const Token before = {
      .stamp = present.stamp, .exists = present.value.has_value(), .era = era};
  RunFrom(calls_.begin(), key, before, turn, waiting);
}

bool CallGroup::RunBlind(Turn& turn, LeaderCalls* waiting) {
  LeaderCall& first = calls_.front();
  if (needs_value_ || first.call.only_reads() || HasToken(first.call) ||
      FullOwnerFor(first.call, turn) != 0) {
    return false;
  }
  KeyState key = KeyState::Unknown(turn.KeyContext());
  first.reply = Apply(first.call, key, turn.options.run_request);
  const bool may_look = turn.options.left_out == Rule::kG2 && calls_.size() > 1;
  needs_value_ = (key.needs_value() && !may_look) || !key.changed();
  if (needs_value_) return false;
  is_blind_ = true;
  RunFrom(std::next(calls_.begin()), key, Token(), turn, waiting);
  return true;
}

void CallGroup::RunFrom(LeaderCalls::iterator next, KeyState& key,
                        const Token& before, Turn& turn, LeaderCalls* waiting) {
  const WorkerOptions& options = turn.options;
  size_t work = next == calls_.begin() ? 0 : WorkOf(calls_.front(), key);
  const ServerNumber full = FullOwnerFor(calls_.front().call, turn);
  LeaderCalls fetches;
  while (next != calls_.end() && work < kMaxWorkBytes) {
    LeaderCall& queued = *next;
    if (queued.call.kind == Call::Kind::kFetch) {
      fetches.splice(fetches.end(), calls_, next++);
      work += key.size();
      continue;
    }
    const size_t together =
        full != 0
            ? 0
            : RunWritesTogether(&next, calls_.end(), key, options.run_request);
    work += together;
    if (together != 0) continue;
    work += key.size();
    if (HasToken(queued.call) &&
        !IsTokenMet(queued.call, key, before, options)) {
      queued.reply = Reply();
    } else if (full != 0 && !queued.call.only_reads()) {
      queued.reply = ApplyWithoutSpace(queued.call, key, turn, full);
    } else {
      queued.reply = Apply(queued.call, key, options.run_request);
    }
    work += WorkOf(queued, key);
    ++next;
  }
  waiting->splice(waiting->begin(), calls_, next, calls_.end());
  // The value may have grown since the fetches were counted.
  if (!fetches.empty()) contents_ = HashContents(key, options.hash_seed);
  for (work = 0; !fetches.empty() && work < kMaxWorkBytes; work += key.size()) {
    Reply& reply = fetches.front().reply.emplace(
        *Apply(fetches.front().call, key, options.run_request));
    reply.time_ms = key.now_ms();
    reply.unconfirmed = key.context().unconfirmed;
    calls_.splice(calls_.end(), fetches, fetches.begin());
  }
  waiting->splice(waiting->begin(), fetches);
  has_changed_ = key.changed();
  leaves_value_ = key.exists();
  result_ = has_changed_ ? std::move(key).ToRecord() : StrongRecord();
}

// The write may be repeated if `highest` is that write, or is still the record
// that the write was computed from. A blind write may also be repeated if
// nothing was written since its first attempt, or if the key has its result
// anyway, usually after a read repair by the next leader.
bool CallGroup::MayWriteAgain(const StrongRecord& highest) const {
  if (std::find(own_.begin(), own_.end(), highest.stamp) != own_.end()) {
    return true;
  }
  if (!is_blind_) return highest.stamp == base_;
  return highest.stamp < own_.front() ||
         (highest.value == result_.value && highest.type == result_.type &&
          highest.expiry_ms == result_.expiry_ms);
}

}  // namespace lissom::cluster
