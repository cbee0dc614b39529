#include "src/distributed/cluster/eventual/version_calls.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/calls/eventual_rules.h"
#include "src/distributed/cluster/calls/growth.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "src/distributed/cluster/wire/call_errors.h"

namespace lissom::cluster {
namespace {

ServerSet AllExcept(const ServerSet& servers, const ServerSet& unwanted) {
  ServerSet rest;
  for (const ServerNumber server : servers.all()) {
    if (!unwanted.Contains(server)) rest.Insert(server);
  }
  return rest;
}

ServerSet PreferFit(const ServerSet& servers, const ServerSet& unfit) {
  const ServerSet fit = AllExcept(servers, unfit);
  return fit.empty() ? servers : fit;
}

}  // namespace

// Prefers an owner that is not silent. A fallback deletes its copy later, so it
// must make versions under new actors, and each actor makes the clock longer.
Destination VersionCalls::FindCoordinator(PartitionNumber number,
                                          const Call& call,
                                          int refusals) const {
  const PartitionMap& partition = turn_.partition(number);
  Destination to;
  to.server = turn_.options.self;
  if (call.kind == Call::Kind::kGet ||
      (refusals == 0 && partition.HasCopy(to.server) && !turn_.IsDiskFull())) {
    return to;
  }
  ServerSet awake = Awake(number, partition.owners());
  const bool lacks_space = !turn_.full.empty() &&
                           call.kind == Call::Kind::kSet &&
                           AllExcept(awake, turn_.full).empty();
  if ((awake.empty() || lacks_space) && !call.level.strict) {
    awake = Awake(number, PreferenceList(*turn_.map, number));
  }
  if (!turn_.full.empty()) awake = PreferFit(awake, turn_.full);
  if (call.level.write == Consistency::kLocalQuorum) {
    awake = Nearest(awake, refusals);
  }
  if (!turn_.slow.empty()) awake = PreferFit(awake, turn_.slow);
  ServerNumber silent = 0;  // A silent owner that may answer again.
  for (const ServerNumber owner : partition.owners()) {
    if (turn_.IsSilent(owner, number) &&
        (silent == 0 || turn_.ShouldTry(owner, number))) {
      silent = owner;
    }
  }
  if (awake.empty()) {
    to.server = silent;
  } else {
    to.server = awake.all()[static_cast<size_t>(refusals) % awake.size()];
    to.instead_of =
        silent == 0 && lacks_space ? FindFullOwner(turn_, number) : silent;
  }
  return to;
}

void VersionCalls::Submit(ServerNumber from, CallId name,
                          PartitionNumber partition,
                          const ClientCall& request) {
  const CallId id = turn_.NextCall();
  VersionCall& pending = calls_[id];
  pending.from = from;
  pending.name = name;
  pending.partition = partition;
  pending.call = request.call;
  pending.expiry =
      turn_.timers.At(turn_.now + request.timeout, [this, id] { Expire(id); });
  pending.half_time = turn_.now + request.timeout / 2;
  // The caller has just joined, and its data centre is not known here yet.
  if (pending.call.level.write == Consistency::kLocalQuorum ||
      pending.call.level.read == Consistency::kLocalQuorum) {
    if (from > turn_.map->servers.size()) return End(id, Refused());
  }
  const size_t copies = turn_.partition(partition).replicas().size();
  const bool reads = pending.call.kind == Call::Kind::kGet;
  if ((reads ? ReadQuorum(pending) : WriteQuorum(pending)).copies > copies) {
    return End(id, ClientAnswer{NotWritten(absl::StrCat(
                       "the cluster still grows, and keeps only ", copies,
                       " of the copies that R or W asks for"))});
  }
  if (reads) return Read(id);
  // The caller's map may be old. The copy of a former owner would count as that
  // of a fallback, so a read could miss the write although no server is silent.
  if (!turn_.partition(partition).IsOwner(turn_.options.self) &&
      (pending.call.level.strict || !request.take_over)) {
    return End(id, Refused());
  }
  if (!turn_.full.empty() && EndsWithoutSpace(id)) return;
  if (pending.call.context == kDamagedContext) {
    pending.seen = Context();
    return Write(id, VersionedRecord());  // A read may get too few answers.
  }
  if (pending.call.context.has_value()) {
    absl::StatusOr<Context> seen = DecodeContext(
        *pending.call.context, ScopeOf(pending.call, turn_.options.hash_seed));
    if (!seen.ok()) return End(id, ClientAnswer{seen.status()});
    pending.seen = *std::move(seen);
  }
  BeginWrite(id);
}

bool VersionCalls::EndsWithoutSpace(CallId id) {
  const VersionCall& pending = calls_.at(id);
  if (pending.call.kind != Call::Kind::kSet) return false;
  const PartitionNumber partition = pending.partition;
  const std::vector<ServerNumber>& owners = turn_.partition(partition).owners();
  const ServerNumber full = FindFullOwner(turn_, partition);
  const ServerSet with_space =
      AllExcept(Awake(partition, pending.call.level.strict
                                     ? owners
                                     : PreferenceList(*turn_.map, partition)),
                turn_.full);
  if (full != 0 && Missing(partition, with_space, WriteQuorum(pending)) > 0) {
    End(id,
        ClientAnswer{FullDiskRefusal(full, ExpectsSpace(turn_, partition))});
    return true;
  }
  if (turn_.IsDiskFull()) End(id, Refused());  // Another server can do it.
  return turn_.IsDiskFull();
}

void VersionCalls::Adopt(const Map& before) {
  std::vector<CallId> changed;
  for (const auto& [id, pending] : calls_) {
    if (turn_.HasChanged(pending.partition, before)) changed.push_back(id);
  }
  for (const CallId& id : changed) {
    const VersionCall& pending = calls_.at(id);
    std::optional<Body> request = copies_.Withdraw(pending.asked);
    const bool is_owner =
        turn_.partition(pending.partition).IsOwner(turn_.options.self);
    if (pending.call.kind == Call::Kind::kGet) {
      Read(id);
    } else if (!pending.has_written && !is_owner) {
      End(id, Refused());  // As in Submit.
    } else if (!pending.has_written) {
      BeginWrite(id);
    } else {
      SendWritten(id, std::get<MergeRequest>(*std::move(request)).record,
                  is_owner);
    }
  }
}

// --- Reads -------------------------------------------------------------------

void VersionCalls::Read(CallId id) {
  const VersionCall& pending = calls_.at(id);
  Ask(id, VersionedRecord(), CopyAnswers(turn_.partition(pending.partition)),
      ReadQuorum(pending),
      [this, id](const CopyAnswers& answers) { TakeRead(id, answers); });
}

void VersionCalls::TakeRead(CallId id, const CopyAnswers& answers) {
  VersionCall& pending = calls_.at(id);
  const VersionedRecord record = answers.MergeAll();
  if (record.versions.size() > 1) ++turn_.output->conflicts;
  pending.reply = ReplyToGet(pending.call, record, turn_.options.hash_seed,
                             turn_.unconfirmed());
  NoteFallbacks(&pending, answers, ReadQuorum(pending));
  std::vector<ServerNumber> behind;  // Owners that lack a part of `record`.
  for (const CopyAnswers::Answer& answer : answers.all()) {
    const bool has_all = answer.other.has_value() ? *answer.other == record
                                                  : record == VersionedRecord();
    if (!has_all && turn_.partition(pending.partition).IsOwner(answer.from)) {
      behind.push_back(answer.from);
    }
  }
  if (behind.empty()) return End(id, ClientAnswer{std::move(pending.reply)});
  const auto is_full = [this](ServerNumber owner) {
    return turn_.full.Contains(owner);
  };
  if (std::none_of(behind.begin(), behind.end(), is_full))
    return Repair(id, record, behind);
  RepairWithoutSpace(id, record, answers, std::move(behind));
}

// Any R owners will do. If so many cannot have the record, the next read may
// return older data, as after the answer of a fallback.
void VersionCalls::RepairWithoutSpace(CallId id, const VersionedRecord& record,
                                      const CopyAnswers& answers,
                                      std::vector<ServerNumber> behind) {
  VersionCall& pending = calls_.at(id);
  const bool is_strict = pending.call.level.strict;
  ServerSet able;
  for (const ServerNumber owner : turn_.partition(pending.partition).owners()) {
    if ((answers.HasAnswerOf(owner) && !Contains(behind, owner)) ||
        (!turn_.full.Contains(owner) &&
         !turn_.IsSilent(owner, pending.partition))) {
      able.Insert(owner);
    }
  }
  if (!is_strict && Missing(pending.partition, able, ReadQuorum(pending)) > 0) {
    pending.reply.has_fallback = true;
    std::erase_if(behind,
                  [&](ServerNumber owner) { return !able.Contains(owner); });
    if (!behind.empty()) return Repair(id, record, behind);
    return End(id, ClientAnswer{std::move(pending.reply)});
  }
  Ask(id, record, CopyAnswers(turn_.partition(pending.partition)),
      ReadQuorum(pending), [this, id](const CopyAnswers& repaired) {
        VersionCall& read = calls_.at(id);
        NoteFallbacks(&read, repaired, ReadQuorum(read));
        End(id, ClientAnswer{std::move(read.reply)});
      });
  if (!is_strict) ReadAgainIfLate(id, able.all());
}

// The client waits for the read repair. Otherwise its next read, which other
// servers may answer, could return older data. If an owner has become silent,
// the read begins again without that owner.
void VersionCalls::Repair(CallId id, const VersionedRecord& record,
                          const std::vector<ServerNumber>& behind) {
  VersionCall& pending = calls_.at(id);
  pending.asked =
      copies_.Ask(pending.partition,
                  MergeRequest{.key = pending.call.key, .record = record},
                  CopyAnswers(behind), [this, id](const CopyAnswers& answers) {
                    if (answers.size() < answers.servers().size()) return false;
                    End(id, ClientAnswer{std::move(calls_.at(id).reply)});
                    return true;
                  });
  ReadAgainIfLate(id, behind);
}

void VersionCalls::ReadAgainIfLate(CallId id,
                                   const std::vector<ServerNumber>& awaited) {
  Time due = turn_.now;
  for (const ServerNumber server : awaited) {
    due = std::max(due, turn_.peers.DueAt(server, turn_.now));
  }
  turn_.timers.At(due, [this, id, asked = calls_.at(id).asked] {
    if (copies_.Find(asked) == nullptr) return;
    copies_.Cancel(asked);
    Read(id);
  });
}

// --- Writes ------------------------------------------------------------------

void VersionCalls::BeginWrite(CallId id) {
  const VersionCall& pending = calls_.at(id);
  if (MustReadFirst(pending)) {
    Quorum to_read = ReadQuorum(pending);
    to_read.copies = std::min(
        to_read.copies, turn_.partition(pending.partition).replicas().size());
    ReadFirst(id, BothOf(to_read, WriteQuorum(pending)));
  } else if (!pending.seen.has_value() && !IsOwnCopyEnough(pending)) {
    ReadFirst(id, WriteQuorum(pending));
  } else {
    Write(id, VersionedRecord());
  }
}

bool VersionCalls::IsOwnCopyEnough(const VersionCall& pending) const {
  ServerSet own;
  own.Insert(turn_.options.self);
  return turn_.partition(pending.partition).IsOwner(turn_.options.self) &&
         Missing(pending.partition, own, WriteQuorum(pending)) == 0;
}

// Any write reads first in two cases. If too many servers are silent, enough
// must answer before anything is written, so that a failure has a known outcome
// for the client. And if this server lacks the client's own last write, that
// write would remain as a sibling of the new version.
bool VersionCalls::MustReadFirst(const VersionCall& pending) {
  if (pending.seen.has_value() && pending.seen->own.has_value() &&
      !replica_.Knows(pending.call.key, *pending.seen->own)) {
    return true;
  }
  const Quorum quorum = WriteQuorum(pending);
  const auto has_enough = [&](const std::vector<ServerNumber>& servers) {
    return Missing(pending.partition, Awake(pending.partition, servers),
                   quorum) == 0;
  };
  if (has_enough(turn_.partition(pending.partition).owners())) return false;
  return pending.call.level.strict ||
         !has_enough(PreferenceList(*turn_.map, pending.partition));
}

void VersionCalls::ReadFirst(CallId id, const Quorum& quorum) {
  const VersionCall& pending = calls_.at(id);
  Ask(id, VersionedRecord(), CopyAnswers(turn_.partition(pending.partition)),
      quorum, [this, id, quorum](const CopyAnswers& answers) {
        VersionCall& read = calls_.at(id);
        NoteFallbacks(&read, answers, quorum);
        VersionedRecord reported = answers.MergeAll();
        if (read.call.kind == Call::Kind::kDelete &&
            !KnowsOwnWrite(read, reported)) {
          if (quorum.copies <
              turn_.partition(read.partition).replicas().size()) {
            return ReadFirst(id, BothOf(quorum, {.copies = quorum.copies + 1}));
          }
          if (LastSweepOf(*turn_.map, read.partition) != 0) {
            return SearchOwnWrite(id, /*asks_all_servers=*/true);
          }
          return End(
              id, ClientAnswer{NotWritten("the servers that answer do not have "
                                          "the value that the context names")});
        }
        Write(id, std::move(reported));
      });
}

// A fallback may have the client's own last write, or a sweep may have
// forgotten it. So all servers are asked, and then the owners again, because a
// handoff may have come between two answers. A write that none of them knows is
// gone.
void VersionCalls::SearchOwnWrite(CallId id, bool asks_all_servers) {
  VersionCall& pending = calls_.at(id);
  CopyAnswers asked(turn_.partition(pending.partition));
  for (const Server& server : turn_.map->servers) {
    if (asks_all_servers && server.state != Server::State::kGone) {
      asked.AddServer(server.number);
    }
  }
  pending.asked = copies_.Ask(
      pending.partition, MergeRequest{.key = pending.call.key},
      std::move(asked),
      [this, id, asks_all_servers](const CopyAnswers& answers) {
        if (answers.size() < answers.servers().size()) return false;
        VersionedRecord reported = answers.MergeAll();
        if (asks_all_servers && !KnowsOwnWrite(calls_.at(id), reported)) {
          SearchOwnWrite(id, /*asks_all_servers=*/false);
        } else {
          Write(id, std::move(reported));
        }
        return true;
      });
}

// A delete can replace the client's own last write only if this server or one
// that has answered knows that write. Otherwise the value would come back.
bool VersionCalls::KnowsOwnWrite(const VersionCall& pending,
                                 const VersionedRecord& reported) {
  if (!pending.seen.has_value() || !pending.seen->own.has_value()) return true;
  return reported.clock.Covers(*pending.seen->own) ||
         replica_.Knows(pending.call.key, *pending.seen->own);
}

// Rule T8 (sweeper.h).
void VersionCalls::Write(CallId id, VersionedRecord reported) {
  const VersionCall& pending = calls_.at(id);
  const bool may_be_hidden = pending.call.kind == Call::Kind::kSet &&
                             LastSweepOf(*turn_.map, pending.partition) != 0;
  const uint64_t swept_before =
      may_be_hidden ? replica_.SweptBefore(pending.partition) : 0;
  if (pending.call.time_ms >= swept_before) {
    return WriteAt(id, std::move(reported), pending.call.time_ms);
  }
  const std::vector<ServerNumber>& owners =
      turn_.partition(pending.partition).owners();
  if (Awake(pending.partition, owners).size() < owners.size()) {
    return WriteAt(id, std::move(reported), swept_before);
  }
  SearchTombstones(id, std::move(reported), swept_before);
}

// The value keeps its own time if it can: `swept_before` may lie far ahead, and
// siblings with that time have no order. A write without a context replaces
// what is found.
void VersionCalls::SearchTombstones(CallId id, VersionedRecord reported,
                                    uint64_t swept_before) {
  VersionCall& pending = calls_.at(id);
  const PartitionMap& partition = turn_.partition(pending.partition);
  const auto take = [this, id, reported,
                     swept_before](const CopyAnswers& answers) {
    if (answers.size() < answers.servers().size()) return false;
    const VersionCall& write = calls_.at(id);
    VersionedRecord all = answers.MergeAll();
    Merge(&all, reported);
    const bool has_later_sibling =
        write.seen.has_value() &&
        std::any_of(all.versions.begin(), all.versions.end(),
                    [&write](const Version& each) {
                      return each.time_ms >= write.call.time_ms;
                    });
    WriteAt(id, std::move(all),
            has_later_sibling ? swept_before : write.call.time_ms);
    return true;
  };
  pending.asked =
      copies_.Ask(pending.partition, MergeRequest{.key = pending.call.key},
                  CopyAnswers(partition), take);
  Time due = turn_.now;
  for (const ServerNumber owner : partition.owners()) {
    due = std::max(due, turn_.peers.DueAt(owner, turn_.now));
  }
  turn_.timers.At(std::clamp(pending.half_time, turn_.now, due),
                  [this, id, asked = pending.asked, swept_before,
                   reported = std::move(reported)] {
                    if (copies_.Find(asked) == nullptr) return;
                    copies_.Cancel(asked);
                    WriteAt(id, reported, swept_before);
                  });
}

// Merges what other servers have reported, and makes a version.
void VersionCalls::WriteAt(CallId id, VersionedRecord reported,
                           uint64_t time_ms) {
  VersionCall& pending = calls_.at(id);
  const bool sets = pending.call.kind == Call::Kind::kSet;
  Version version;
  version.time_ms = time_ms;
  if (sets) {
    version.value = pending.call.value;
    version.expiry_ms = pending.call.expiry_ms;
  }
  absl::StatusOr<VersionReplica::Written> written = replica_.Write(
      pending.partition,
      {.key = pending.call.key,
       .seen = pending.seen,
       .reported = std::move(reported),
       .version = std::move(version),
       .replaces_damage = pending.call.context == kDamagedContext});
  if (!written.ok()) return EndFailedWrite(id, written.status());
  pending.has_written = true;
  if (sets || written->replaces_value) pending.reply.number = 1;
  pending.reply.context = EncodeContext(
      written->context, ScopeOf(pending.call, turn_.options.hash_seed));
  SendWritten(id, std::move(written->record), /*has_copy=*/true);
}

void VersionCalls::SendWritten(CallId id, VersionedRecord record,
                               bool has_copy) {
  const VersionCall& pending = calls_.at(id);
  CopyAnswers answers(turn_.partition(pending.partition));
  if (has_copy) {
    answers.AddServer(turn_.options.self);
    answers.Add(turn_.options.self, std::nullopt);
  }
  Ask(id, std::move(record), std::move(answers), WriteQuorum(pending),
      [this, id](const CopyAnswers& now) { TakeWritten(id, now); });
  copies_.Tell(pending.asked);  // This server's copy may be enough.
}

void VersionCalls::TakeWritten(CallId id, const CopyAnswers& answers) {
  VersionCall& pending = calls_.at(id);
  NoteFallbacks(&pending, answers, WriteQuorum(pending));
  End(id, ClientAnswer{std::move(pending.reply)});
}

void VersionCalls::EndFailedWrite(CallId id, const absl::Status& status) {
  if (absl::IsFailedPrecondition(status)) {
    End(id, ClientAnswer{status});
  } else {
    End(id, Refused());  // Another server can do it.
  }
}

// --- Both --------------------------------------------------------------------

void VersionCalls::Ask(CallId id, VersionedRecord record, CopyAnswers answers,
                       const Quorum& quorum, Listener listener) {
  VersionCall& pending = calls_.at(id);
  const bool needs_space =
      pending.has_written && pending.call.kind == Call::Kind::kSet;
  pending.waits_for_all =
      !turn_.full.empty() && !pending.call.level.strict &&
      record == VersionedRecord() &&
      (FindNeededFullOwner(turn_, pending.partition) != 0 ||
       (FindFullOwner(turn_, pending.partition) != 0 &&
        Missing(pending.partition, turn_.full, quorum) == 0));
  if (pending.waits_for_all)
    AddFallbacksOfFullOwners(pending.partition, &answers);
  pending.asked = copies_.Ask(
      pending.partition,
      MergeRequest{.key = pending.call.key, .record = std::move(record)},
      std::move(answers),
      [this, id, quorum,
       listener = std::move(listener)](const CopyAnswers& now) {
        if (!HasQuorum(calls_.at(id), now, quorum)) return false;
        listener(now);
        return true;
      });
  if (!pending.call.level.strict) {
    AskFallbacks(pending.partition, pending.asked, quorum, needs_space);
  }
}

// Adds those that a write to a majority would ask, and the full ones before
// them, which may have taken earlier writes.
void VersionCalls::AddFallbacksOfFullOwners(PartitionNumber partition,
                                            CopyAnswers* answers) const {
  size_t missing = turn_.partition(partition).replicas().size() / 2 + 1;
  for (const ServerNumber server : PreferenceList(*turn_.map, partition)) {
    if (turn_.IsSilent(server, partition)) continue;
    answers->AddServer(server);
    if (!turn_.full.Contains(server) && --missing == 0) return;
  }
}

// Asks one fallback for each copy that is missing because owners are silent.
// Checks again periodically until the request has enough answers.
void VersionCalls::AskFallbacks(PartitionNumber partition, CallId asked,
                                const Quorum& quorum, bool needs_space) {
  constexpr absl::Duration kInterval = absl::Milliseconds(25);
  const CopyAnswers* const answers = copies_.Find(asked);
  if (answers == nullptr) return;
  const auto is_out = [&](ServerNumber server) {
    return turn_.IsSilent(server, partition) ||
           (needs_space && turn_.full.Contains(server));
  };
  ServerSet expected = answers->answered();
  for (const ServerNumber server : answers->servers()) {
    if (!is_out(server)) expected.Insert(server);
  }
  if (size_t missing = Missing(partition, expected, quorum); missing > 0) {
    for (const ServerNumber server : PreferenceList(*turn_.map, partition)) {
      if (missing == 0) break;
      if (answers->Asks(server) || is_out(server)) continue;
      expected.Insert(server);
      const size_t before =
          std::exchange(missing, Missing(partition, expected, quorum));
      // It does not help if it is in the wrong data centre.
      if (missing < before) copies_.AlsoAsk(asked, server);
    }
  }
  turn_.timers.At(
      turn_.now + kInterval, [this, partition, asked, quorum, needs_space] {
        if (copies_.Find(asked) == nullptr) return;
        copies_.Tell(asked);  // More of the answers may count by now.
        AskFallbacks(partition, asked, quorum, needs_space);
      });
}

// An empty answer from a fallback does not prove that the key is missing: an
// owner that sends a large value may only look silent. So a read counts such an
// answer only after half of its timeout, or when no more owners can answer.
bool VersionCalls::HasQuorum(const VersionCall& pending,
                             const CopyAnswers& answers,
                             const Quorum& quorum) const {
  const PartitionMap& partition = turn_.partition(pending.partition);
  if (pending.waits_for_all && turn_.now < pending.half_time &&
      !AllExcept(Awake(pending.partition, answers.servers()),
                 answers.answered())
           .empty()) {
    return false;
  }
  const bool may_come = std::any_of(
      partition.owners().begin(), partition.owners().end(),
      [&](ServerNumber owner) {
        return !answers.HasAnswerOf(owner) && !turn_.peers.IsLost(owner);
      });
  const bool all_count = pending.call.kind != Call::Kind::kGet || !may_come ||
                         turn_.now >= pending.half_time;
  if (all_count)
    return Missing(pending.partition, answers.answered(), quorum) == 0;
  ServerSet counted;
  for (const CopyAnswers::Answer& answer : answers.all()) {
    if (answer.other.has_value() || partition.IsOwner(answer.from)) {
      counted.Insert(answer.from);
    }
  }
  return Missing(pending.partition, counted, quorum) == 0;
}

size_t VersionCalls::Missing(PartitionNumber partition,
                             const ServerSet& servers,
                             const Quorum& quorum) const {
  return CountMissing(quorum, *turn_.map, turn_.partition(partition), servers);
}

void VersionCalls::NoteFallbacks(VersionCall* pending,
                                 const CopyAnswers& answers,
                                 const Quorum& quorum) {
  ServerSet owners;
  for (const ServerNumber server : answers.answered().all()) {
    if (turn_.partition(pending->partition).IsOwner(server))
      owners.Insert(server);
  }
  if (Missing(pending->partition, owners, quorum) > 0) {
    pending->reply.has_fallback = true;
  }
}

void VersionCalls::Expire(CallId id) {
  const auto it = calls_.find(id);
  if (it == calls_.end()) return;
  End(id,
      ClientAnswer{
          it->second.has_written
              ? MaybeWritten("too few of the key's servers have confirmed it")
              : NotWritten("too few of the key's servers answer")});
}

void VersionCalls::End(CallId id, Body answer) {
  const auto it = calls_.find(id);
  turn_.timers.Cancel(it->second.expiry);
  copies_.Cancel(it->second.asked);
  turn_.Answer(it->second.from, it->second.partition, it->second.name,
               std::move(answer));
  calls_.erase(it);
}

Quorum VersionCalls::ReadQuorum(const VersionCall& pending) const {
  return QuorumOf(pending.call.level.read, turn_.partition(pending.partition),
                  pending.from);
}

Quorum VersionCalls::WriteQuorum(const VersionCall& pending) const {
  return QuorumOf(pending.call.level.write, turn_.partition(pending.partition),
                  pending.from);
}

// Returns those in this server's data centre, unless all of them have refused.
// The others may be cut off without being known as silent yet.
ServerSet VersionCalls::Nearest(const ServerSet& servers, int refusals) const {
  ServerSet local;
  for (const ServerNumber server : servers.all()) {
    if (AreLocal(*turn_.map, turn_.options.self, server)) local.Insert(server);
  }
  return static_cast<size_t>(refusals) < local.size() ? local : servers;
}

ServerSet VersionCalls::Awake(PartitionNumber partition,
                              const std::vector<ServerNumber>& servers) const {
  ServerSet awake;
  for (const ServerNumber server : servers) {
    if (!turn_.IsSilent(server, partition)) awake.Insert(server);
  }
  return awake;
}

}  // namespace lissom::cluster
