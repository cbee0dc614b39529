#include "src/distributed/cluster/repair/replica_check.h"

#include <algorithm>

#include "src/distributed/cluster/calls/listing.h"
#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {

std::vector<ServerNumber> ReplicaCheck::OthersOf(
    PartitionNumber partition) const {
  std::vector<ServerNumber> others;
  const PartitionMap& place = turn_.partition(partition);
  if (!place.HasCopy(turn_.options.self)) return others;
  for (const Replica& replica : place.replicas()) {
    if (replica.server != 0 && replica.server != turn_.options.self) {
      others.push_back(replica.server);
    }
  }
  return others;
}

// The burst lets a rolling restart go on without waits.
void ReplicaCheck::Want(uint64_t doubts) {
  constexpr absl::Duration kTimeToGather = absl::Milliseconds(250);
  constexpr absl::Duration kInterval = absl::Seconds(10);
  constexpr int kBurst = 8;
  const bool has_timer = std::exchange(wanted_doubts_, doubts) != doubts_;
  if (has_timer || doubts == doubts_) return;
  if (!first_begin_.has_value()) return Begin();
  paced_begin_ = std::max(paced_begin_ + kInterval, turn_.now);
  turn_.timers.At(
      std::max(turn_.now + kTimeToGather, paced_begin_ - kBurst * kInterval),
      [this] { Begin(); });
}

void ReplicaCheck::Begin() {
  if (!first_begin_.has_value()) first_begin_ = turn_.now;
  doubts_ = wanted_doubts_;
  for (auto& [pair, job] : jobs_) job.is_outdated = job.rounds > 0;
  blocked_.clear();
  requests_.clear();
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < turn_.map->partitions.size();
       p += options.workers) {
    const auto partition = static_cast<PartitionNumber>(p);
    for (const ServerNumber other : OthersOf(partition)) {
      if (jobs_.try_emplace({partition, other}).second) ++open_[partition];
    }
  }
  Adopt();
}

// If another owner's copy has moved, the check goes on with the present owners.
// A copy that has moved to this server is complete (rule S4).
void ReplicaCheck::Adopt() {
  if (!first_begin_.has_value()) return;
  std::vector<Pair> moved;
  for (const auto& [pair, job] : jobs_) {
    if (!Contains(OthersOf(pair.first), pair.second)) moved.push_back(pair);
  }
  for (const Pair& pair : moved) {
    for (const ServerNumber other : OthersOf(pair.first)) {
      if (jobs_.try_emplace({pair.first, other}).second) ++open_[pair.first];
    }
    End(pair);
  }
  partitions_ = 0;
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < turn_.map->partitions.size();
       p += options.workers) {
    if (!OthersOf(static_cast<PartitionNumber>(p)).empty()) ++partitions_;
  }
  if (turn_.map->servers.size() > 1 && !std::exchange(is_timed_, true)) {
    turn_.timers.At(turn_.now + absl::Seconds(1), [this] { Tick(); });
  }
  Retry();
}

void ReplicaCheck::Tick() {
  constexpr absl::Duration kTimeout = absl::Seconds(5);
  turn_.timers.At(turn_.now + absl::Seconds(1), [this] { Tick(); });
  ProbeSilentServers();
  std::erase_if(requests_, [&](const auto& entry) {
    const Request& request = entry.second;
    if (turn_.now - request.sent < kTimeout &&
        !turn_.peers.IsSilent(request.pair.second, turn_.now)) {
      return false;
    }
    Block(request.pair);
    return true;
  });
  Retry();
}

// A server also looks silent if it has ignored a request of an old epoch. So it
// counts only if it does not answer the probe either.
void ReplicaCheck::ProbeSilentServers() {
  const std::set<ServerNumber> before = std::exchange(silent_, {});
  silent_servers_ = 0;
  const auto partition = static_cast<PartitionNumber>(turn_.options.worker);
  if (partition >= turn_.map->partitions.size()) return;
  for (int i = 0; turn_.map->PartitionOf(HashSlotOf(probe_key_)) != partition;
       ++i) {
    probe_key_ = std::to_string(i);
  }
  for (const Server& server : turn_.map->servers) {
    if (server.state == Server::State::kGone ||
        !turn_.peers.IsSilent(server.number, turn_.now)) {
      continue;
    }
    silent_.insert(server.number);
    silent_servers_ += before.count(server.number);
    if (turn_.peers.IsLost(server.number)) continue;
    // Any server answers a call that has no time left, and does nothing.
    turn_.Request(server.number, partition, turn_.NextCall(),
                  ClientCall{.call = {.key = probe_key_, .value = ""},
                             .timeout = absl::ZeroDuration()});
  }
}

void ReplicaCheck::Retry() {
  std::set<Pair> running;
  for (const auto& [call, request] : requests_) running.insert(request.pair);
  due_.clear();
  for (const auto& [pair, job] : jobs_) {
    if (!running.contains(pair)) due_.push_back(pair);
  }
  AskNext();
}

// A List of hash slots that names one of them does not make the leader begin an
// exchange.
void ReplicaCheck::AskNext() {
  constexpr size_t kMaxRequests = 32;
  while (requests_.size() < kMaxRequests && !due_.empty()) {
    const Pair pair = due_.front();
    due_.pop_front();
    const auto [partition, other] = pair;
    if (!turn_.peers.HasLink(other) || turn_.peers.IsSilent(other, turn_.now)) {
      Block(pair);
    } else {
      const CallId call = turn_.NextCall();
      requests_[call] = {.pair = pair, .sent = turn_.now};
      turn_.Request(other, partition, call,
                    List{.parts = {turn_.map->FirstSlotOf(partition)},
                         .highest = highest_(partition)});
    }
  }
}

// The refusal has told the worker a higher ballot for the next round.
void ReplicaCheck::Take(const CallId& call, const Refused&) {
  if (requests_.erase(call) != 0) AskNext();
}

void ReplicaCheck::Take(const CallId& call, const Listed& listed) {
  const auto it = requests_.find(call);
  if (it == requests_.end()) return;
  const Request request = it->second;
  requests_.erase(it);
  if (request.reads_records) {
    TakeRecords(request.pair, listed);
  } else {
    TakeHashes(request.pair, listed);
  }
  AskNext();
}

// Anti-entropy usually makes the hashes equal in the first rounds, which costs
// less than to read the records.
void ReplicaCheck::TakeHashes(const Pair& pair, const Listed& listed) {
  constexpr int kRoundsOfHashes = 2;
  Job& job = jobs_.at(pair);
  std::set<uint32_t> slots;
  bool is_damaged = false;  // The other server cannot send these records.
  for (const PartHash& there : listed.hashes) {
    if (there.part >= kHashSlotCount) continue;
    const std::optional<uint64_t> own =
        store_.hashes().Of(static_cast<HashSlot>(there.part));
    if (!own.has_value()) return;
    if (own == there.hash) continue;
    if (job.rounds > 0 && !job.slots.contains(there.part)) continue;
    slots.insert(there.part);
    if (slots.size() == 1) is_damaged = there.hash == kDamagedHash;
  }
  blocked_.erase(pair);
  if (!listed.known) return;
  if (slots.empty()) return Finish(pair);
  if (job.rounds > 0 && turn_.IsDiskFull()) {  // It cannot catch up now.
    blocked_.insert(pair);
    return;
  }
  if (job.rounds > 0 && *slots.begin() != *job.slots.begin()) {
    job.from.reset();
    job.page.reset();
  }
  job.slots = std::move(slots);
  if (++job.rounds == 1 || job.page.has_value()) want_(pair.first);
  if (job.rounds <= kRoundsOfHashes) return;
  if (is_damaged) {
    blocked_.insert(pair);
  } else {
    GoOn(pair);
  }
}

// It remembers only a few of the missing records, and reads the piece again
// when it has those.
void ReplicaCheck::TakeRecords(const Pair& pair, const Listed& listed) {
  constexpr size_t kMaxMissing = 128;
  Job& job = jobs_.at(pair);
  Page page;
  for (const Write& each : listed.stamps) {
    page.strong.emplace_back(RecordKey(each.key, each.database),
                             each.record.stamp);
  }
  for (const MergeRequest& each : listed.records) {
    page.eventual.emplace_back(each.key, each.record.clock);
  }
  Prune(&page);
  page.next = listed.next;
  if (std::max(page.strong.size(), page.eventual.size()) > kMaxMissing) {
    page.strong.resize(std::min(page.strong.size(), kMaxMissing));
    page.eventual.resize(std::min(page.eventual.size(), kMaxMissing));
    page.next = job.from.value_or("");
  }
  page.strong.shrink_to_fit();
  page.eventual.shrink_to_fit();
  job.page = std::move(page);
  GoOn(pair);
}

void ReplicaCheck::Prune(Page* page) {
  std::erase_if(page->strong, [this](const auto& entry) {
    const absl::StatusOr<StrongRecord> own =
        store_.Get(KeyOfRecord(entry.first), DatabaseOfRecord(entry.first));
    return own.ok() && own->stamp >= entry.second;
  });
  std::erase_if(page->eventual, [this](const auto& entry) {
    const absl::StatusOr<StoredVersions> own = store_.GetVersions(entry.first);
    if (!own.ok()) return false;
    VectorClock both = entry.second;
    both.Join(own->record.clock);
    return both == own->record.clock;
  });
}

void ReplicaCheck::GoOn(const Pair& pair) {
  // A sweep may have removed a missing record, so the piece is read again.
  constexpr int kMaxRounds = 30;
  Job& job = jobs_.at(pair);
  if (job.page.has_value()) {
    Page& page = *job.page;
    Prune(&page);
    if (page.strong.empty() && page.eventual.empty()) {
      if (!page.next.has_value()) job.slots.erase(job.slots.begin());
      job.from = page.next;
      if (job.from == "") job.from.reset();
    } else if (++page.rounds < kMaxRounds) {
      return;
    }
    job.page.reset();
  }
  if (job.slots.empty()) return Finish(pair);
  const CallId call = turn_.NextCall();
  const absl::Duration pause = WaitAfterPiece(turn_.options) * requests_.size();
  requests_[call] = {
      .pair = pair, .reads_records = true, .sent = turn_.now + pause};
  turn_.timers.At(turn_.now + pause, [this, call, pair] {
    if (!requests_.contains(call)) return;
    const Job& reading = jobs_.at(pair);
    turn_.Request(pair.second, pair.first, call,
                  List{.level = List::Level::kRecords,
                       .parts = {*reading.slots.begin()},
                       .from = reading.from,
                       .highest = highest_(pair.first)});
  });
}

// Just after a start, the other server may only be waiting to open its links.
void ReplicaCheck::Block(const Pair& pair) {
  constexpr absl::Duration kTimeToLink = absl::Seconds(3);
  if (turn_.now - first_begin_.value_or(turn_.now) > kTimeToLink) {
    blocked_.insert(pair);
  }
}

void ReplicaCheck::Finish(const Pair& pair) {
  Job& job = jobs_.at(pair);
  if (!job.is_outdated) return End(pair);
  job = Job();
  due_.push_back(pair);
}

void ReplicaCheck::End(const Pair& pair) {
  if (--open_.at(pair.first) == 0) open_.erase(pair.first);
  blocked_.erase(pair);
  std::erase_if(requests_, [&pair](const auto& entry) {
    return entry.second.pair == pair;
  });
  jobs_.erase(pair);
}

}  // namespace lissom::cluster
