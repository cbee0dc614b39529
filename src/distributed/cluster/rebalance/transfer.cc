#include "src/distributed/cluster/rebalance/transfer.h"

#include <algorithm>
#include <utility>

#include "src/distributed/cluster/calls/listing.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster {

// Rule S5. A lost replica has no copy that could be read. If the number of
// replicas is even, the last one was a learner until now, and a new learner
// need not read it. Any record that the other replicas lack was written under
// this epoch, by a majority of these replicas. So a failure of the last
// replica's server does not stop the cluster from growing.
std::vector<ServerNumber> Transfer::SourcesOf(PartitionNumber number) const {
  const ServerNumber self = turn_.options.self;
  const PartitionMap& partition = turn_.partition(number);
  std::vector<Replica> replicas = partition.replicas();
  if (replicas.size() % 2 == 0 && Contains(partition.learners(), self)) {
    replicas.pop_back();
  }
  std::vector<ServerNumber> sources;
  for (const Replica& replica : replicas) {
    if (replica.next == self && replica.server != 0) return {replica.server};
    if (replica.server != 0) sources.push_back(replica.server);
  }
  return sources;
}

void Transfer::Adopt(const Map* before) {
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < turn_.map->partitions.size();
       p += options.workers) {
    const auto number = static_cast<PartitionNumber>(p);
    if (before != nullptr && !turn_.HasChanged(number, *before)) continue;
    const auto it = jobs_.find(number);
    if (it != jobs_.end()) {
      if (std::erase(waiting_, number) == 0) --running_;
      jobs_.erase(it);
    }
    Add(number);
  }
  BeginJobs();
}

void Transfer::Add(PartitionNumber number) {
  const PartitionMap& partition = turn_.partition(number);
  const ServerNumber self = turn_.options.self;
  if (!partition.IsOwner(self) || partition.HasCopy(self)) return;
  const auto [it, is_new] = jobs_.try_emplace(number);
  if (!is_new) return;
  it->second.sources = SourcesOf(number);
  waiting_.push_back(number);
}

// Jobs whose source is silent wait, so that they do not delay the others.
void Transfer::BeginJobs() {
  constexpr size_t kMaxRunning = 4;
  constexpr absl::Duration kInterval = absl::Seconds(1);
  for (size_t left = waiting_.size(); left > 0 && running_ < kMaxRunning;
       --left) {
    const auto it = jobs_.find(waiting_.front());
    waiting_.pop_front();
    if (CanBegin(it)) {
      ++running_;
      Begin(it);
    } else {
      waiting_.push_back(it->first);
    }
  }
  if (waiting_.empty() || running_ == kMaxRunning ||
      std::exchange(is_timed_, true)) {
    return;
  }
  turn_.timers.At(turn_.now + kInterval, [this] {
    is_timed_ = false;
    BeginJobs();
  });
}

// Probes a silent source with a request, to learn whether it answers again.
bool Transfer::CanBegin(Jobs::iterator it) {
  const auto& [partition, job] = *it;
  if (job.sources.empty()) return false;
  const ServerNumber source = job.sources.back();
  if (!turn_.peers.IsSilent(source, turn_.now)) return job.ready <= turn_.now;
  if (turn_.peers.ShouldTry(source, turn_.now)) {
    turn_.Request(source, partition, turn_.NextCall(), List());
  }
  return false;
}

void Transfer::Postpone(Jobs::iterator it, absl::Duration wait) {
  it->second.asked.reset();
  it->second.ready = turn_.now + wait;
  --running_;
  waiting_.push_back(it->first);
  BeginJobs();
}

void Transfer::Begin(Jobs::iterator it) {
  it->second.question = {.level = List::Level::kSlots};
  it->second.has_sweep_time = LastSweepOf(*turn_.map, it->first) == 0;
  Ask(it);
}

// --- Requests and answers ----------------------------------------------------

// A repeated request keeps its id: on a slow link, the answer to the first
// attempt may arrive after the second attempt was sent.
void Transfer::Ask(Jobs::iterator it) {
  auto& [partition, job] = *it;
  if (!job.asked.has_value()) {
    job.asked = turn_.NextCall();
    job.timeout = kTimeout;
    job.since = turn_.now;
  }
  job.has_records = false;
  // Rule T8. The sweeper takes the answer.
  if (job.question.level == List::Level::kSlots && !job.has_sweep_time) {
    turn_.Request(job.sources.back(), partition, turn_.NextCall(),
                  SweepQuestion());
  }
  turn_.Request(job.sources.back(), partition, *job.asked, job.question);
  turn_.timers.At(turn_.now + job.timeout,
                  [this, number = partition, asked = job.asked] {
                    const auto again = jobs_.find(number);
                    if (again == jobs_.end() || again->second.asked != asked)
                      return;
                    const Job& late = again->second;
                    // A large answer may take long, but there is a limit.
                    if (turn_.peers.IsLost(late.sources.back()) ||
                        late.timeout > 8 * kTimeout) {
                      return Postpone(again, absl::ZeroDuration());
                    }
                    again->second.timeout *= 2;
                    Ask(again);
                  });
}

void Transfer::AskLater(Jobs::iterator it, absl::Duration wait) {
  it->second.asked = turn_.NextCall();  // It is not sent yet.
  it->second.timeout = kTimeout;
  it->second.since = turn_.now + wait;
  turn_.timers.At(turn_.now + wait,
                  [this, number = it->first, asked = it->second.asked] {
                    const auto again = jobs_.find(number);
                    if (again != jobs_.end() && again->second.asked == asked)
                      Ask(again);
                  });
}

void Transfer::Linked(ServerNumber server) {
  for (auto it = jobs_.begin(); it != jobs_.end(); ++it) {
    if (it->second.asked.has_value() && it->second.sources.back() == server) {
      Ask(it);
    }
  }
  const WorkerOptions& options = turn_.options;
  for (size_t p = options.worker; p < turn_.map->partitions.size();
       p += options.workers) {
    const auto number = static_cast<PartitionNumber>(p);
    if (turn_.partition(number).HasCopy(server)) Add(number);
  }
  BeginJobs();
}

void Transfer::Take(PartitionNumber partition, const CallId& call,
                    const Listed& listed) {
  const auto it = jobs_.find(partition);
  if (it == jobs_.end() || it->second.asked != call) return;
  it->second.asked.reset();
  if (it->second.question.level == List::Level::kSlots) {
    ReadDifferent(it, listed);
  } else {
    TakeRecords(it, listed);
  }
}

void Transfer::TakeSweepTime(PartitionNumber partition, ServerNumber server) {
  const auto it = jobs_.find(partition);
  if (it == jobs_.end()) return;
  Job& job = it->second;
  if (job.sources.empty() || job.sources.back() != server) return;
  job.has_sweep_time = true;
  if (!job.has_records) return;
  job.asked.reset();
  EndSource(it, absl::ZeroDuration());
}

void Transfer::Take(PartitionNumber partition, const CallId& call,
                    const Refused&) {
  constexpr absl::Duration kWait = absl::Milliseconds(500);
  const auto it = jobs_.find(partition);
  if (it != jobs_.end() && it->second.asked == call) AskLater(it, kWait);
}

// Hashes are unknown while a server is still computing them after a start.
// Waiting for them costs less than reading everything again, unless this server
// has no records of the partition.
void Transfer::ReadDifferent(Jobs::iterator it, const Listed& listed) {
  constexpr absl::Duration kWait = absl::Seconds(1);
  auto& [partition, job] = *it;
  const uint32_t first = turn_.map->FirstSlotOf(partition);
  const uint32_t end = turn_.map->FirstSlotOf(partition + 1);
  const auto own = store_.hashes().Between(first, end);
  if (!own.has_value() || (!listed.known && !own->empty())) {
    return Postpone(it, kWait);
  }
  List question = {.level = List::Level::kRecords};
  if (!listed.known) {
    for (uint32_t slot = first; slot < end; ++slot) {
      question.parts.push_back(slot);
    }
  }
  for (const PartHash& there : listed.hashes) {
    const bool is_equal = std::any_of(
        own->begin(), own->end(), [&](const SlotHashes::SlotHash& here) {
          return here.slot == there.part && here.hash == there.hash;
        });
    if (!is_equal) question.parts.push_back(there.part);
  }
  if (question.parts.empty()) return EndSource(it, absl::ZeroDuration());
  job.question = std::move(question);
  Ask(it);
}

// Returns false if the store has failed.
bool Transfer::StoreRecords(PartitionNumber partition, const Listed& listed) {
  return std::all_of(
             listed.stamps.begin(), listed.stamps.end(),
             [&](const Write& each) {
               return store_.Put(each.key, each.record, each.database).ok();
             }) &&
         std::all_of(listed.records.begin(), listed.records.end(),
                     [&](const MergeRequest& each) {
                       return replica_.Take(partition, each).has_value();
                     });
}

void Transfer::TakeRecords(Jobs::iterator it, const Listed& listed) {
  constexpr absl::Duration kWaitAfterError = absl::Seconds(1);
  constexpr absl::Duration kWaitForSpace = absl::Seconds(5);
  const auto& has_space = turn_.options.has_space_for_copies;
  if (turn_.IsDiskFull() || (has_space != nullptr && !has_space()))
    return AskLater(it, kWaitForSpace);
  List& question = it->second.question;
  const std::optional<std::string>& next = listed.next;
  if (!StoreRecords(it->first, listed) ||
      (next.has_value() && question.from >= next)) {  // No progress.
    return AskLater(it, kWaitAfterError);
  }
  if (!next.has_value()) return EndSource(it, PauseAfter(it->second));
  question.from = next;
  std::erase_if(question.parts,
                [&](uint32_t slot) { return SlotPrefix(slot + 1) <= *next; });
  AskLater(it, PauseAfter(it->second));
}

// The pause grows with the time that the answer took, so it is long on a busy
// machine. That leaves the processors to the clients: without the pause, their
// slowest calls take three times as long while copies move.
absl::Duration Transfer::PauseAfter(const Job& job) const {
  constexpr int kTimes = 50;
  constexpr absl::Duration kLongest = absl::Milliseconds(100);
  return std::max(WaitAfterPiece(turn_.options),
                  std::min(kTimes * (turn_.now - job.since), kLongest));
}

void Transfer::EndSource(Jobs::iterator it, absl::Duration pause) {
  constexpr absl::Duration kWait = absl::Milliseconds(500);
  auto& [partition, job] = *it;
  if (!job.has_sweep_time) {  // It is late or lost.
    job.has_records = true;
    job.question = {.level = List::Level::kSlots};
    return AskLater(it, kWait);
  }
  job.sources.pop_back();
  if (!job.sources.empty()) return Begin(it);
  turn_.output->caught_up.copies.push_back(
      {.partition = partition, .epoch = turn_.partition(partition).epoch()});
  turn_.timers.At(turn_.now + pause, [this] {
    --running_;
    BeginJobs();
  });
  jobs_.erase(it);
}

}  // namespace lissom::cluster
