#include "src/distributed/cluster/agreement/map_keeper.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/plan.h"
#include "src/distributed/cluster/map/voters.h"
#include "util/check.h"

namespace lissom::cluster {
namespace {

// How often finished copies are reported, and how often the planner runs if
// nothing happens.
constexpr absl::Duration kInterval = absl::Seconds(1);
// How long the planner collects reports before it plans. Each map goes to all
// servers, so there should not be a new map for each report.
constexpr absl::Duration kPlanPause = absl::Milliseconds(100);

// Whether `server` is receiving a copy of the partition.
bool IsFilling(const PartitionMap& partition, ServerNumber server) {
  const std::vector<Replica>& replicas = partition.replicas();
  return Contains(partition.learners(), server) ||
         std::any_of(replicas.begin(), replicas.end(),
                     [server](const Replica& replica) {
                       return replica.next == server;
                     });
}

// Whether a later map could make this final answer to an operator untrue. A
// server that is gone never comes back. Other refusals only say what
// is impossible now, and their advice is needed most when there is no majority.
bool NeedsNewestMap(const Map& map, const MapChange& change,
                    const absl::Status& result) {
  if (result.ok() && change.kind == MapChange::Kind::kLeave) {
    return MayCallOffLeave(map, change.server);
  }
  return change.kind == MapChange::Kind::kConfirm || absl::IsNotFound(result) ||
         (result.ok() && change.kind == MapChange::Kind::kSetWeight);
}

}  // namespace

MapKeeper::MapKeeper(const Options& options, std::shared_ptr<const Map> map)
    : options_(options),
      consensus_(options.self, options.start, std::move(map), options.seed) {}

void MapKeeper::Take(ServerNumber from, const Body& message, Time now,
                     Output* output) {
  if (const auto* about_map = std::get_if<MapMessage>(&message)) {
    const bool was_proposing = consensus_.proposing();
    consensus_.Take(from, *about_map, now, output);
    if (was_proposing && !consensus_.proposing()) has_news_ = true;
  } else if (const auto* caught_up = std::get_if<CaughtUp>(&message)) {
    NoteCaughtUp(from, *caught_up);
  }
  if (output->map != nullptr) has_news_ = true;
}

void MapKeeper::Learn(std::string_view map, Output* output) {
  consensus_.Learn(map, output);
  if (output->map != nullptr) has_news_ = true;
}

// --- Reports of finished copies ----------------------------------------------

void MapKeeper::NoteOwnCaughtUp(const CaughtUp& caught_up) {
  NoteCaughtUp(options_.self, caught_up);
  next_report_ = -absl::InfiniteDuration();
}

void MapKeeper::NoteCaughtUp(ServerNumber server, const CaughtUp& caught_up) {
  const Server* const sender = map()->Find(server);
  if (caught_up.is_empty && sender != nullptr &&
      sender->state == Server::State::kLeaving &&
      empty_.insert(server).second) {
    has_news_ = true;
  }
  for (const CaughtUp::Copy& copy : caught_up.copies) {
    if (copy.partition >= map()->partitions.size()) continue;
    const PartitionMap& partition = map()->partitions[copy.partition];
    if (copy.epoch != partition.epoch() || !IsFilling(partition, server)) {
      continue;
    }
    Epoch& known = caught_up_[{copy.partition, server}];
    if (known == copy.epoch) continue;
    known = copy.epoch;
    has_news_ = true;
  }
}

bool MapKeeper::IsCaughtUp(PartitionNumber partition,
                           ServerNumber server) const {
  const auto found = caught_up_.find({partition, server});
  return found != caught_up_.end() &&
         found->second == map()->partitions[partition].epoch();
}

void MapKeeper::SendCaughtUp(Time now, Output* output) {
  if (now < next_report_) return;
  next_report_ = now + kInterval;
  CaughtUp caught_up = {.copies = {},
                        .is_empty = empty_.contains(options_.self)};
  for (const auto& [copy, epoch] : caught_up_) {
    const auto& [partition, server] = copy;
    if (server != options_.self) continue;
    caught_up.copies.push_back({.partition = partition, .epoch = epoch});
  }
  if (caught_up.copies.empty() && !caught_up.is_empty) return;
  for (const ServerNumber voter : map()->voters) {
    if (voter == options_.self) continue;
    output->messages.push_back(
        {.to = voter, .message = {.call = {}, .body = caught_up}});
  }
}

// --- Requests ----------------------------------------------------------------

uint64_t MapKeeper::Request(MapChange change) {
  requests_.push_back({.number = ++last_request_, .change = std::move(change)});
  has_news_ = true;
  return last_request_;
}

// Only the first request is ever proposed. If the withdrawn proposal was a plan
// instead, the planner proposes it again.
void MapKeeper::Withdraw(uint64_t request) {
  if (!requests_.empty() && requests_.front().number == request) {
    consensus_.Withdraw();
  }
  std::erase_if(requests_, [request](const Waiting& waiting) {
    return waiting.number == request;
  });
  has_news_ = true;
}

// Proposes the change of the first request until the map contains it.
void MapKeeper::ServeRequests(Time now, Output* output) {
  if (map()->level < kMinLevel) return;  // They wait for the rise.
  while (!requests_.empty() && !consensus_.proposing()) {
    Waiting& request = requests_.front();
    if (!request.confirmations.has_value()) {
      request.confirmations = consensus_.confirmations();
    }
    request.change.unreachable.clear();
    for (const Server& server : map()->servers) {
      if (IsOutOfReach(server.number))
        request.change.unreachable.push_back(server.number);
    }
    const absl::StatusOr<Map> next = Apply(*map(), request.change);
    absl::Status result = next.status();
    if (next.ok() && next->version != map()->version) {
      result = consensus_.Propose(*next, now, output);
      if (result.ok()) break;
    } else if (NeedsNewestMap(*map(), request.change, result) &&
               request.confirmations == consensus_.confirmations()) {
      consensus_.Confirm(now, output);
      break;
    }
    output->answers.push_back(
        {.request = request.number, .result = std::move(result)});
    requests_.pop_front();
  }
}

// --- The plan ----------------------------------------------------------------

void MapKeeper::NoteDown(Time now, const std::vector<ServerNumber>& down) {
  std::map<ServerNumber, Time> since;
  for (const ServerNumber server : down) {
    const auto before = down_since_.find(server);
    since[server] = before != down_since_.end() ? before->second : now;
  }
  if (since.size() < down_since_.size())
    next_plan_ = std::min(next_plan_, now + kPlanPause);
  down_since_ = std::move(since);
}

void MapKeeper::Plan(Time now, const std::vector<ServerNumber>& down,
                     Output* output) {
  if (now < next_plan_ || consensus_.proposing()) return;
  next_plan_ = now + kInterval;
  // Membership rejects the releases that do not know kMinLevel, so this rise
  // needs no acceptances. To the protocols, such a server has missed a map.
  if (map()->level < kMinLevel && Contains(map()->voters, options_.self)) {
    const absl::StatusOr<Map> risen =
        Apply(*map(), {.kind = MapChange::Kind::kRaiseLevel,
                       .server = map()->servers.back().number,
                       .level = kMinLevel});
    if (risen.ok()) consensus_.Propose(*risen, now, output).IgnoreError();
    return;
  }
  if (FindPlanner(*map(), down) != options_.self) return;
  const std::optional<Map> next = NextMap(
      *map(),
      {.is_down = [this](ServerNumber server) { return IsOutOfReach(server); },
       .is_silent =
           [&](ServerNumber server) {
             const auto since = down_since_.find(server);
             return since != down_since_.end() &&
                    now - since->second >= kSilence;
           },
       .is_caught_up =
           [this](PartitionNumber partition, ServerNumber server) {
             return options_.left_out == Rule::kS4 ||
                    IsCaughtUp(partition, server);
           },
       .is_empty =
           [this](ServerNumber server) { return empty_.contains(server); },
       .disks = disks_});
  if (!next.has_value()) return;
  const absl::Status status = consensus_.Propose(*next, now, output);
  LISSOM_DCHECK(status.ok());
}

// --- Time --------------------------------------------------------------------

void MapKeeper::Tick(Time now, const std::vector<ServerNumber>& down,
                     Output* output,
                     const std::vector<ServerNumber>& unreachable) {
  consensus_.Tick(now, output);
  if (has_news_ || output->map != nullptr) {
    has_news_ = false;
    next_plan_ = std::min(next_plan_, now + kPlanPause);
    std::erase_if(caught_up_, [this](const auto& entry) {
      return !IsCaughtUp(entry.first.first, entry.first.second);
    });
  }
  std::vector<ServerNumber> without_moves = down;
  without_moves.insert(without_moves.end(), unreachable.begin(),
                       unreachable.end());
  NoteDown(now, without_moves);
  SendCaughtUp(now, output);
  ServeRequests(now, output);
  Plan(now, down, output);
  if (judged_servers_ < map()->servers.size()) {
    judged_servers_ = map()->servers.size();
    next_plan_ = std::min(next_plan_, now + kPlanPause);
  }
}

Time MapKeeper::NextTimer() const {
  if (has_news_) return -absl::InfiniteDuration();
  Time next = std::min(consensus_.NextTimer(), next_report_);
  if (!consensus_.proposing()) next = std::min(next, next_plan_);
  return next;
}

}  // namespace lissom::cluster
