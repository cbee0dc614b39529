#include "src/distributed/cluster/strong/leader.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/calls/growth.h"
#include "src/distributed/cluster/calls/token.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/strong/leader_inquiry.h"
#include "src/distributed/cluster/wire/call_errors.h"

namespace lissom::cluster {
namespace {

absl::Status NothingWritten() {
  return NotWritten("a majority of the key's servers does not answer");
}

absl::Status WaitedTooLong() {
  return NotWritten("too many other calls wait for the key");
}

absl::Status PerhapsWritten() {
  return MaybeWritten("another server took the partition over");
}

// The reply to a fetch has the time.
bool NeedsTime(CallGroup& group, const StrongRecord& present) {
  return present.expiry_ms.has_value() ||
         (group.has_changed() && group.result().expiry_ms.has_value()) ||
         std::any_of(group.calls().begin(), group.calls().end(),
                     [](const LeaderCall& queued) {
                       return queued.call.kind == Call::Kind::kFetch;
                     });
}

}  // namespace

Leader::Leader(PartitionNumber partition, const Ballot& highest, Store& store,
               QuorumCalls& calls, SingleServerTombstones& tombstones,
               Turn& turn)
    : partition_(partition),
      store_(store),
      calls_(calls),
      tombstones_(tombstones),
      turn_(turn),
      highest_(highest) {}

void Leader::Submit(ServerNumber from, CallId id, const ClientCall& request) {
  Add({.from = from,
       .id = id,
       .call = request.call,
       .deadline = turn_.now + request.timeout});
}

void Leader::ReadRepair(const std::string& key, Database database) {
  AddOwnRead(key, database, /*repairs=*/true);
}

void Leader::ExpireKey(const std::string& key, Database database) {
  AddOwnRead(key, database, /*repairs=*/false);
}

// Its answer goes to a call that does not exist. It has no writes of its own,
// so GiveUp drops it. It therefore never takes the partition back from the next
// leader, which does this work itself.
void Leader::AddOwnRead(const std::string& key, Database database,
                        bool repairs) {
  constexpr absl::Duration kTimeout = absl::Seconds(10);
  if (keys_.contains(RecordKey(key, database))) return;
  Add({.from = turn_.options.self,
       .id = turn_.NextCall(),
       .call = {.key = key, .value = "", .database = database},
       .deadline = turn_.now + kTimeout,
       .repairs = repairs});
}

std::optional<absl::StatusOr<Reply>> Leader::RunAlone(const Call& call) {
  std::optional<absl::StatusOr<Reply>> reply;
  RunAlone(call, [&](KeyState& key) {
    reply = Apply(call, key, turn_.options.run_request);
  });
  return reply;
}

// This server's promise is a majority, and its copy is the present value.
bool Leader::RunAlone(const Call& call,
                      absl::FunctionRef<void(KeyState&)> run) {
  if (state_ != State::kLeading) return false;
  if (has_calls() && keys_.contains(RecordKey(call.key, call.database))) {
    return false;
  }
  Store::Loaded present;
  if (!store_.Load(call.key, call.database, &present).ok()) return false;
  KeyState key(present.record(), turn_.KeyContext());
  run(key);
  if (!key.changed()) return true;
  StrongRecord record = std::move(key).ToRecord();
  record.stamp = {ballot_, ++count_};
  if (record.value.has_value() ||
      !tombstones_.MayRemove(partition_, RecordKey(call.key, call.database))) {
    store_.Overwrite(&present, record);
  } else if (present.is_stored()) {
    store_.Erase(&present);
  }
  return true;
}

void Leader::Add(LeaderCall queued) {
  const Call& call = queued.call;
  const auto [it, is_new] =
      keys_.try_emplace(RecordKey(call.key, call.database));
  Key& key = it->second;
  if (is_new) {
    key.name = call.key;
    key.database = call.database;
  }
  queued.expiry = turn_.timers.At(
      queued.deadline, [this, stored_key = it->first, from = queued.from,
                        id = queued.id] { Expire(stored_key, from, id); });
  key.waiting.Add(std::move(queued));
  if (state_ == State::kIdle) {
    TakeOverSoon();
  } else if (key.group.empty()) {
    Continue(it);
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
    asked_ =
        BeginLeaderInquiry(turn_, calls_, partition_,
                           keys_.begin()->second.name, [this] { TakeOver(); });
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

void Leader::TakeFinished(const Finished& finished) {
  constexpr size_t kMaxBallots = 64;
  if (finished.count != 0) {
    uint64_t& count = finished_counts_[finished.ballot];
    count = std::max(count, finished.count);
    if (finished_counts_.size() > kMaxBallots)
      finished_counts_.erase(finished_counts_.begin());
    return;
  }
  finished_ = std::max(finished_, finished.ballot);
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

// A write that is not in flight has finished, or the ballot would have ended.
void Leader::TellFinishedWrites() {
  uint64_t count = count_;
  for (const auto& [stored_key, key] : keys_) {
    if (key.writing) count = std::min(count, key.count - 1);
  }
  if (count == 0) return;
  for (const ServerNumber owner : turn_.partition(partition_).owners()) {
    turn_.Answer(owner, partition_, CallId(), Finished{ballot_, count});
  }
}

// Requires: the key that has this stamp has no write in flight.
bool Leader::IsKnownAsFinished(const Stamp& stamp) const {
  if (stamp.ballot == ballot_) return true;
  const auto it = finished_counts_.find(stamp.ballot);
  return it != finished_counts_.end() && stamp.count <= it->second;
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
  // A group may finish at once and erase its key.
  for (auto it = keys_.begin(); it != keys_.end();) {
    if (it->second.group.empty()) {
      Continue(it++);
    } else {
      ReadMajority(it++);  // It has written under an earlier ballot.
    }
  }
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
    turn_.timers.Cancel(key.reservation_end);
    key.waiting.EndReservation();
    key.group.calls().remove_if([&](const LeaderCall& queued) {
      if (!key.group.has_written() || queued.call.only_reads()) {
        Answer(queued, Refused{highest_});
        return true;
      }
      // A call that has timed out is no reason to take the partition back, and
      // a slow server would hold up all other calls.
      if (queued.deadline > turn_.now &&
          !turn_.IsAvoided(turn_.options.self, partition_)) {
        return false;
      }
      Answer(queued, ClientAnswer{PerhapsWritten()});
      return true;
    });
    for (const LeaderCall& queued : key.waiting.calls()) {
      Answer(queued, Refused{highest_});
    }
    key.waiting.calls().clear();
    it = key.group.empty() ? keys_.erase(it) : std::next(it);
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
void Leader::Expire(const std::string& stored_key, ServerNumber from,
                    CallId id) {
  const auto it = keys_.find(stored_key);
  if (it == keys_.end()) return;
  Key& key = it->second;
  const auto is_it = [&](const LeaderCall& each) {
    return each.from == from && each.id == id;
  };
  LeaderCalls& group = key.group.calls();
  const bool in_group = std::any_of(group.begin(), group.end(), is_it);
  LeaderCalls& calls = in_group ? group : key.waiting.calls();
  const auto call = std::find_if(calls.begin(), calls.end(), is_it);
  if (call == calls.end()) return;
  if (in_group && key.writing) {
    constexpr absl::Duration kLonger = absl::Seconds(1);
    const Time end = call->deadline + kLonger;
    if (turn_.now >= end) return GiveUp();
    call->expiry = turn_.timers.At(
        end, [this, stored_key, from, id] { Expire(stored_key, from, id); });
    return;
  }
  absl::Status why = NothingWritten();
  if (in_group && key.group.has_written()) why = PerhapsWritten();
  if (!in_group && state_ == State::kLeading &&
      turn_.MajorityAnswers(partition_)) {
    why = WaitedTooLong();
  }
  Answer(*call, ClientAnswer{std::move(why)});
  calls.erase(call);
  if (group.empty()) {
    calls_.Cancel(key.asked);
    Continue(it);
  }
  if (keys_.empty() && state_ == State::kAsking) {
    calls_.Cancel(asked_);
    state_ = State::kIdle;
  }
}

void Leader::Continue(Keys::iterator it) {
  Key& key = it->second;
  key.group = CallGroup();
  if (key.waiting.is_reserved()) return;
  turn_.timers.Cancel(key.reservation_end);
  if (key.waiting.calls().empty()) {
    keys_.erase(it);
    TellNextLeader();
  } else if (state_ == State::kLeading) {
    key.waiting.MoveNextGroup(&key.group.calls());
    Begin(it);
  }
}

// While a majority is silent, the leader reads before it writes. So a call that
// ends without an answer from the majority has certainly written nothing.
void Leader::Begin(Keys::iterator it) {
  Key& key = it->second;
  if (!turn_.MajorityAnswers(partition_) || !turn_.knows_time) {
    return ReadMajority(it);
  }
  if (key.group.RunBlind(turn_, &key.waiting.calls())) return WriteResult(it);
  const absl::StatusOr<StrongRecord> copy = store_.Get(key.name, key.database);
  if (!has_own_writes_ || !copy.ok() || copy->stamp.ballot != ballot_) {
    return ReadMajority(it);
  }
  const bool trusts_copy =
      turn_.options.left_out == Rule::kB4 && !key.group.repairs();
  if (!key.group.only_reads() || HasExpired(copy->expiry_ms, turn_.wall_ms) ||
      trusts_copy) {
    Run(key, *copy);
    if (key.group.has_changed()) return WriteResult(it);
    if (trusts_copy) return Finish(it, copy->stamp);
  }
  ReadMajority(it);
}

void Leader::Run(Key& key, const StrongRecord& present) {
  key.group.Run(present, tombstones_.EraOf(partition_), turn_,
                &key.waiting.calls());
}

void Leader::ReadMajority(Keys::iterator it) {
  Key& key = it->second;
  key.asked = calls_.Ask(partition_, Read{key.name, ballot_, key.database},
                         [this, it](const QuorumAnswers& answers) {
                           if (!answers.HasMajority()) return false;
                           TakeRead(it, answers);
                           return true;
                         });
}

void Leader::TakeRead(Keys::iterator it, const QuorumAnswers& answers) {
  Key& key = it->second;
  CallGroup& group = key.group;
  const StrongRecord& highest = answers.Highest();
  if (group.has_written() && turn_.options.left_out != Rule::kB6) {
    if (group.MayWriteAgain(highest)) return WriteResult(it);
    for (LeaderCall& call : group.calls()) call.reply = PerhapsWritten();
    return Finish(it, highest.stamp);
  }
  if (turn_.options.left_out == Rule::kG1) {
    key.waiting.MoveNextGroup(&group.calls());
  }
  if (!group.RunBlind(turn_, &key.waiting.calls())) Run(key, highest);
  if (turn_.AwaitsTime() && NeedsTime(group, highest)) {  // Rule E4.
    for (const LeaderCall& call : group.calls())
      Answer(call, Refused{highest_});
    return Continue(it);
  }
  if (group.has_changed()) return WriteResult(it);
  // The group changes nothing. A record that a majority has is the answer. Any
  // other record must first be written under a stamp of this ballot, or it
  // might vanish (B3).
  const StrongRecord* const agreed = answers.Agreed();
  if (agreed != nullptr && agreed->stamp == highest.stamp && !group.repairs()) {
    return Finish(it, highest.stamp);
  }
  WriteBack(it, highest);
}

void Leader::WriteBack(Keys::iterator it, const StrongRecord& record) {
  CallGroup& group = it->second.group;
  if (record.value.has_value() && FindFullOwner(turn_, partition_) != 0) {
    const ServerNumber full = FindNeededFullOwner(turn_, partition_);
    // A repair that fails would leave the stamp of an unfinished write.
    if ((!group.repairs() || full != 0) && IsKnownAsFinished(record.stamp))
      return Finish(it, record.stamp);
    if (full != 0 && turn_.now < next_write_back_) {
      FailWithoutSpace(group, full);
      return Continue(it);
    }
  }
  WriteRecord(it, record);
}

// A write-back without hope ends at once, because a delete may wait behind it.
// As in Expire, the ballot must end with it.
void Leader::TakeRefusal(ServerNumber full, CallId asked) {
  const auto it = std::find_if(
      keys_.begin(), keys_.end(),
      [&](const auto& each) { return each.second.asked == asked; });
  if (it == keys_.end()) return;
  Key& key = it->second;
  if (!key.writing || key.group.has_changed()) return;
  key.refusing.Insert(full);
  ServerSet others;
  for (const ServerNumber owner : turn_.partition(partition_).owners()) {
    if (!key.refusing.Contains(owner) && !turn_.IsSilent(owner, partition_))
      others.Insert(owner);
  }
  if (MajorityCounts(turn_.partition(partition_), others)) return;
  FailWithoutSpace(key.group, full);
  next_write_back_ = turn_.now + absl::Seconds(1);
  GiveUp();
}

void Leader::FailWithoutSpace(CallGroup& group, ServerNumber full) {
  const absl::Status error = WithReason(
      Reason::kNamesFullDisk,
      NotWritten(absl::StrCat(
          "too few servers have the key's value, and the disk of server ", full,
          " is full")));
  for (const LeaderCall& call : group.calls())
    Answer(call, ClientAnswer{error});
  group.calls().clear();
}

// If only the expiry has changed the record, no caller needs to know what
// became of the write.
void Leader::WriteResult(Keys::iterator it) {
  CallGroup& group = it->second.group;
  if (!group.only_reads()) {
    group.NoteWrite({ballot_, count_ + 1});
  } else if (turn_.options.left_out == Rule::kE2) {
    return Finish(it, Stamp());
  }
  WriteRecord(it, group.result());
}

void Leader::WriteRecord(Keys::iterator it, StrongRecord record) {
  Key& key = it->second;
  const Stamp stamp = record.stamp = {ballot_, ++count_};
  key.writing = true;
  key.count = stamp.count;
  key.refusing = {};
  key.asked =
      calls_.Ask(partition_, Write{key.name, std::move(record), key.database},
                 [this, it, stamp](const QuorumAnswers& answers) {
                   if (!answers.HasMajority()) return false;
                   if (!answers.HasAnswerOf(turn_.options.self)) {
                     has_own_writes_ = false;
                   }
                   TakeWritten(it, stamp);
                   return true;
                 });
}

// A server that is alone gets here in the turn of the write, so the tombstone
// never reaches its disk.
void Leader::TakeWritten(Keys::iterator it, Stamp stamp) {
  Key& key = it->second;
  key.writing = false;
  if (FindFullOwner(turn_, partition_) != 0) TellFinishedWrites();
  Store::Loaded tombstone;
  if (!key.group.leaves_value() &&
      tombstones_.MayRemove(partition_, it->first) &&
      store_.Load(key.name, key.database, &tombstone).ok()) {
    store_.Erase(&tombstone);
    stamp = Stamp();
  }
  Finish(it, stamp);
}

void Leader::Finish(Keys::iterator it, const Stamp& stamp) {
  losses_ = 0;
  for (LeaderCall& queued : it->second.group.calls()) {
    if (queued.call.kind == Call::Kind::kFetch) {
      queued.reply->context = GiveToken(it, queued.call, stamp);
    }
    Answer(queued, ClientAnswer{std::move(queued.reply)});
  }
  Continue(it);
}

std::string Leader::GiveToken(Keys::iterator it, const Call& fetch,
                              const Stamp& stamp) {
  Key& key = it->second;
  Token token = {.stamp = stamp,
                 .exists = key.group.leaves_value(),
                 .contents = key.group.contents()};
  if (fetch.watches && !token.exists) {
    token.generation = tombstones_.Watch(partition_, it->first);
  }
  token.era = tombstones_.EraOf(partition_);
  if (!fetch.reserves) return EncodeToken(token);
  token.reservation = turn_.NextCall().number;
  key.waiting.Reserve(EncodeToken(token));
  turn_.timers.Cancel(key.reservation_end);
  key.reservation_end =
      turn_.timers.At(turn_.now + KeyQueue::kMaxReservation, [this, it] {
        it->second.waiting.EndReservation();
        Continue(it);
      });
  return EncodeToken(token);
}

void Leader::Answer(const LeaderCall& call, Body answer) {
  turn_.timers.Cancel(call.expiry);
  turn_.Answer(call.from, partition_, call.id, std::move(answer));
}

}  // namespace lissom::cluster
