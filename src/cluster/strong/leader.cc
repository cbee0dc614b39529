#include "src/cluster/strong/leader.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "src/cluster/calls/command.h"
#include "src/cluster/strong/leader_inquiry.h"

namespace lissom::cluster {
namespace {

absl::Status NothingWritten() {
  return absl::UnavailableError(
      "nothing was written: a majority of the key's servers does not answer");
}

absl::Status PerhapsWritten() {
  return absl::UnknownError(
      "it may have been written: another server took the partition over");
}

}  // namespace

Leader::Leader(PartitionNumber partition, const Ballot& highest, Store& store,
               QuorumCalls& calls, Turn& turn)
    : partition_(partition),
      store_(store),
      calls_(calls),
      turn_(turn),
      highest_(highest) {}

void Leader::Submit(ServerNumber from, CallId call, const ClientCall& request) {
  Job job;
  job.from = from;
  job.call = call;
  job.command = request.command;
  job.deadline = turn_.now + request.timeout;
  Add(std::move(job));
}

// A read repair is a read whose answer goes to a call that does not exist. It
// has no writes of its own, so GiveUp drops it. It therefore never takes the
// partition back from the next leader, which runs anti-entropy itself.
void Leader::ReadRepair(const std::string& key) {
  constexpr absl::Duration kTimeout = absl::Seconds(10);
  if (keys_.contains(key)) return;
  Job job;
  job.from = turn_.options.self;
  job.call = turn_.NextCall();
  job.command.key = key;
  job.deadline = turn_.now + kTimeout;
  job.repairs = true;
  Add(std::move(job));
}

void Leader::Add(Job job) {
  const auto it = keys_.try_emplace(job.command.key).first;
  job.expiry = turn_.timers.At(
      job.deadline, [this, name = it->first, from = job.from, call = job.call] {
        Expire(name, from, call);
      });
  it->second.jobs.push_back(std::move(job));
  if (state_ == State::kIdle) {
    TakeOverSoon();
  } else if (state_ == State::kLeading && it->second.jobs.size() == 1) {
    Begin(it);
  }
}

// If the partition has a new epoch, the previous leader may still have writes
// to finish. It can finish them only if no other server writes the same keys
// first (rule B6). Usually it has none and has said so.
void Leader::TakeOverSoon() {
  constexpr absl::Duration kTimeToFinish = absl::Milliseconds(20);
  if (NeedsLeaderInquiry(turn_, partition_, highest_)) {
    // It has no ballot yet, so it gives up when it learns of any.
    state_ = State::kAsking;
    asked_ = BeginLeaderInquiry(turn_, calls_, partition_, keys_.begin()->first,
                                [this] { TakeOver(); });
    return;
  }
  const PartitionMap& place = turn_.partition(partition_);
  const bool was_other =
      highest_.server != 0 && highest_.server != turn_.options.self &&
      (highest_.epoch < place.epoch() || !place.HasCopy(highest_.server)) &&
      highest_ > finished_;
  if (!was_other || turn_.peers.IsSilent(highest_.server, turn_.now)) {
    return TakeOver();
  }
  if (std::exchange(waits_, true)) return;
  turn_.timers.At(turn_.now + kTimeToFinish, [this] {
    waits_ = false;
    if (state_ == State::kIdle && !keys_.empty()) TakeOver();
  });
}

void Leader::LastHasFinished(const Ballot& ballot) {
  finished_ = std::max(finished_, ballot);
  if (waits_ && state_ == State::kIdle && !keys_.empty()) TakeOver();
}

void Leader::Adopt() {
  if (active()) GiveUp();
  TellNextLeader();
}

void Leader::TellNextLeader() {
  const PartitionMap& place = turn_.partition(partition_);
  if (highest_.server != turn_.options.self || !keys_.empty() ||
      place.HasCopy(turn_.options.self)) {
    return;
  }
  turn_.Answer(place.owners().front(), partition_, CallId(),
               Finished{highest_});
}

// Rule B1. The round is above every round that this server has seen, including
// its own. The start number keeps the ballot unique after a restart that forgot
// those rounds.
void Leader::TakeOver() {
  ballot_ = {.epoch = turn_.partition(partition_).epoch(),
             .round = highest_.round + 1,
             .server = turn_.options.self,
             .start = turn_.options.start};
  if (turn_.options.left_out == Rule::kB1) {
    ballot_.start = 0;
    if (highest_.server == ballot_.server) ballot_.round = highest_.round;
  }
  highest_ = ballot_;
  count_ = 0;
  has_own_writes_ = true;
  state_ = State::kAsking;
  asked_ = calls_.Ask(partition_, Promise{ballot_},
                      [this](const QuorumAnswers& answers) {
                        if (!answers.HasMajority()) return false;
                        Lead();
                        return true;
                      });
}

void Leader::Lead() {
  state_ = State::kLeading;
  losses_ = 0;
  // Begin may finish a call at once and erase its key.
  for (auto it = keys_.begin(); it != keys_.end();) Begin(it++);
}

void Leader::Learn(const Ballot& ballot) {
  highest_ = std::max(highest_, ballot);
  if (active() && highest_ > ballot_) GiveUp();
}

// Calls that have written nothing are refused, so that their senders forward
// them to the new leader. The others need a new ballot to find out what became
// of their writes (B6). The growing backoff keeps two servers from taking the
// partition from each other endlessly.
void Leader::GiveUp() {
  const bool has_new_epoch =
      ballot_.epoch < turn_.partition(partition_).epoch();
  calls_.Cancel(asked_);
  state_ = State::kIdle;
  for (auto it = keys_.begin(); it != keys_.end();) {
    Key& key = it->second;
    calls_.Cancel(key.asked);
    key.writing = false;
    while (!key.jobs.empty() && key.jobs.back().own.empty()) {
      Answer(key.jobs.back(), Refused{highest_});
      key.jobs.pop_back();
    }
    // A call that has timed out is no reason to take the partition back.
    if (!key.jobs.empty() && key.jobs.front().deadline <= turn_.now) {
      Answer(key.jobs.front(), ClientAnswer{PerhapsWritten()});
      key.jobs.pop_front();
    }
    it = key.jobs.empty() ? keys_.erase(it) : std::next(it);
  }
  if (keys_.empty()) return;
  if (has_new_epoch) return TakeOver();
  losses_ = std::min(losses_ + 1, 6);
  const absl::Duration most = absl::Milliseconds(5 << losses_);
  const Time when = turn_.now + most * turn_.random.Uniform(1000) / 1000;
  turn_.timers.At(when, [this] {
    if (state_ == State::kIdle && !keys_.empty()) TakeOver();
  });
}

// The call has timed out. If its write is in flight, it gets a little longer,
// because the caller's timeout may just have been short. After that a majority
// must be silent, and the leader gives up its ballot. It must not merely forget
// the write: a late copy would look like a finished write under the same
// ballot.
void Leader::Expire(const std::string& name, ServerNumber from, CallId call) {
  const auto it = keys_.find(name);
  if (it == keys_.end()) return;
  Key& key = it->second;
  const auto job = std::find_if(
      key.jobs.begin(), key.jobs.end(),
      [&](const Job& each) { return each.from == from && each.call == call; });
  const bool first = job == key.jobs.begin();
  if (job == key.jobs.end()) return;
  if (first && key.writing) {
    constexpr absl::Duration kLonger = absl::Seconds(1);
    const Time end = job->deadline + kLonger;
    if (turn_.now >= end) return GiveUp();
    job->expiry = turn_.timers.At(
        end, [this, name, from, call] { Expire(name, from, call); });
    return;
  }
  Answer(*job,
         ClientAnswer{job->own.empty() ? NothingWritten() : PerhapsWritten()});
  key.jobs.erase(job);
  if (first) calls_.Cancel(key.asked);
  if (key.jobs.empty()) {
    keys_.erase(it);
  } else if (first && state_ == State::kLeading) {
    Begin(it);
  }
  if (keys_.empty() && state_ == State::kAsking) {
    calls_.Cancel(asked_);
    state_ = State::kIdle;
  }
}

// While a majority is silent, the leader reads before it writes. So a call that
// ends without an answer from the majority has certainly written nothing.
void Leader::Begin(Keys::iterator it) {
  const Job& job = it->second.jobs.front();
  if (job.own.empty() && turn_.MajorityAnswers(partition_)) {
    if (IsBlind(job.command)) return Compute(it, StrongRecord());
    const absl::StatusOr<StrongRecord> copy = store_.Get(it->first);
    if (has_own_writes_ && copy.ok() && copy->stamp.ballot == ballot_) {
      const bool writes = Apply(job.command, copy->value).writes;
      if (writes || turn_.options.left_out == Rule::kB4) {
        return Compute(it, *copy);
      }
    }
  }
  ReadMajority(it);
}

// Applies the call to `present` and writes the result. (There is always a
// result to write, as long as rule B4 is kept.)
void Leader::Compute(Keys::iterator it, const StrongRecord& present) {
  Job& job = it->second.jobs.front();
  Outcome outcome = Apply(job.command, present.value);
  job.reply = std::move(outcome.reply);
  if (!outcome.writes) return Finish(it);
  job.value = std::move(outcome.value);
  job.base = present.stamp;
  WriteResult(it);
}

void Leader::ReadMajority(Keys::iterator it) {
  it->second.asked = calls_.Ask(partition_, Read{it->first, ballot_},
                                [this, it](const QuorumAnswers& answers) {
                                  if (!answers.HasMajority()) return false;
                                  TakeRead(it, answers);
                                  return true;
                                });
}

void Leader::TakeRead(Keys::iterator it, const QuorumAnswers& answers) {
  Job& job = it->second.jobs.front();
  const StrongRecord& highest = answers.Highest();
  if (!job.own.empty() && turn_.options.left_out != Rule::kB6) {
    if (MayWriteAgain(job, highest)) return WriteResult(it);
    job.reply = PerhapsWritten();
    return Finish(it);
  }
  const Outcome outcome = Apply(job.command, highest.value);
  if (outcome.writes) return Compute(it, highest);
  job.reply = outcome.reply;
  // The call changes nothing. A record that a majority has is the answer. Any
  // other record must first be written under a stamp of this ballot, or it
  // might vanish (B3).
  const StrongRecord* const agreed = answers.Agreed();
  if (agreed != nullptr && agreed->stamp == highest.stamp && !job.repairs) {
    return Finish(it);
  }
  WriteRecord(it, highest);
}

// Rule B6: whether the call's write may be repeated, given the `highest` record
// of a majority. It may if `highest` is that write, or is still the record that
// the write was computed from. A blind write may also be repeated if nothing
// was written since its first attempt, or if the key has its value anyway,
// usually after a read repair by the next leader.
bool Leader::MayWriteAgain(const Job& job, const StrongRecord& highest) {
  if (std::find(job.own.begin(), job.own.end(), highest.stamp) !=
      job.own.end()) {
    return true;
  }
  if (!IsBlind(job.command)) return highest.stamp == job.base;
  return highest.stamp < job.own.front() || highest.value == job.value;
}

void Leader::WriteResult(Keys::iterator it) {
  Job& job = it->second.jobs.front();
  job.own.push_back({ballot_, count_ + 1});
  WriteRecord(it, {.stamp = {}, .value = job.value});
}

void Leader::WriteRecord(Keys::iterator it, StrongRecord record) {
  record.stamp = {ballot_, ++count_};
  it->second.writing = true;
  it->second.asked =
      calls_.Ask(partition_, Write{it->first, std::move(record)},
                 [this, it](const QuorumAnswers& answers) {
                   if (!answers.HasMajority()) return false;
                   if (!answers.HasAnswerOf(turn_.options.self)) {
                     has_own_writes_ = false;
                   }
                   Finish(it);
                   return true;
                 });
}

void Leader::Finish(Keys::iterator it) {
  Key& key = it->second;
  key.writing = false;
  Answer(key.jobs.front(), ClientAnswer{std::move(key.jobs.front().reply)});
  key.jobs.pop_front();
  if (key.jobs.empty()) {
    keys_.erase(it);
    TellNextLeader();
  } else {
    Begin(it);
  }
}

void Leader::Answer(const Job& job, Body answer) {
  turn_.timers.Cancel(job.expiry);
  turn_.Answer(job.from, partition_, job.call, std::move(answer));
}

}  // namespace lissom::cluster
