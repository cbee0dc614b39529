#include "src/distributed/cluster/agreement/scaler.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/agreement/disk_reports.h"
#include "src/distributed/cluster/map/majority.h"
#include "src/distributed/cluster/map/plan.h"

namespace lissom::cluster {
namespace {

// How far a cluster stays below the limits for a further server when it
// releases one, in percent. Load and disk use vary a little by themselves.
constexpr int kScalingMargin = 10;
// A server counts as down after 5 seconds, so a restart takes at least these.
constexpr absl::Duration kMinReplaceAfter = absl::Seconds(5);

ServerReport ReportOf(const Scaler::View& view, const Server& server) {
  const bool is_there = server.number <= view.reports.size() &&
                        !Contains(view.down, server.number);
  return is_there ? view.reports[server.number - 1] : ServerReport();
}

// The average over the servers that keep data and have reported. The busiest
// partition of each is left out: a further server would not share its load.
double SharedLoad(const Scaler::View& view) {
  double load = 0;
  double weight = 0;
  for (const Server& server : view.map.servers) {
    const ServerReport report = ReportOf(view, server);
    if (!server.KeepsData() || !report.is_known) continue;
    load += server.weight * (report.load_percent / 100.0) *
            (100 - report.hottest_percent);
    weight += server.weight;
  }
  return weight == 0 ? 0 : load / weight;
}

// The spare that is released next. Null: none has data. It is the newest one,
// because orchestrators remove their newest machine first.
const Server* NewestBusySpare(const Map& map) {
  const Server* newest = nullptr;
  for (const Server& server : map.servers) {
    if (server.KeepsData() && server.IsSpare()) newest = &server;
  }
  return newest;
}

uint64_t WeightIn(const Map& map, const std::string& data_center) {
  uint64_t weight = 0;
  for (const Server& server : map.servers) {
    if (server.KeepsData() && server.data_center == data_center) {
      weight += server.weight;
    }
  }
  return weight;
}

// The spare that is to get data. Null: none can. An idle one comes first, and
// only for a lost server may it be another one. It stands as near to the lost
// server as possible, or else in the data centre with the least weight.
const Server* ChooseSpare(const Scaler::View& view, const Server* lost,
                          int max_disk) {
  const auto rank = [&](const Server& server) {
    const bool is_near =
        lost != nullptr && server.data_center == lost->data_center;
    return std::tuple(server.KeepsData(), !is_near,
                      !(is_near && server.rack == lost->rack),
                      WeightIn(view.map, server.data_center));
  };
  const Server* best = nullptr;
  for (const Server& server : view.map.servers) {
    const ServerReport report = ReportOf(view, server);
    const bool fits = server.IsIdleSpare()
                          ? report.disk_percent < max_disk
                          : server.IsSpare() && lost != nullptr;
    if (fits && report.is_known && !report.refuses_writes &&
        !report.is_disk_full &&
        (best == nullptr || rank(server) < rank(*best))) {
      best = &server;
    }
  }
  return best;
}

// Whether the voters and all partitions have a majority that is up.
bool HasAllMajorities(const Scaler::View& view) {
  size_t up = 0;
  for (const ServerNumber voter : view.map.voters) {
    if (!Contains(view.down, voter)) ++up;
  }
  return up > view.map.voters.size() / 2 &&
         FindWithoutMajority(view.map, view.down).empty();
}

// Returns the servers that are down. The full ones count, too, if the others
// have all majorities without them.
std::vector<ServerNumber> FindDownOrFull(const Scaler::View& view) {
  std::vector<ServerNumber> servers = view.down;
  for (const Server& server : view.map.servers) {
    if (ReportOf(view, server).is_disk_full) servers.push_back(server.number);
  }
  if (servers.size() == view.down.size() ||
      !HasAllMajorities({view.map, view.reports, servers})) {
    return view.down;
  }
  return servers;
}

// Whether a lost copy is being made again, by servers that are all up.
bool IsRebuilding(const Scaler::View& view) {
  const auto is_rebuilt = [](const Replica& replica) {
    return replica.server == 0 && replica.next != 0;
  };
  const auto is_down = [&](ServerNumber server) {
    return Contains(view.down, server);
  };
  return std::ranges::any_of(
      view.map.partitions, [&](const PartitionMap& partition) {
        return std::ranges::any_of(partition.replicas(), is_rebuilt) &&
               std::ranges::none_of(partition.owners(), is_down);
      });
}

// Whether the disks have space for the shares that `next` gives their servers.
// `copies` are those that each server has now.
bool HasSpace(const Scaler::View& view, const std::vector<size_t>& copies,
              const Map& next) {
  double weight = 0;
  for (const Server& server : next.servers) {
    if (server.KeepsData()) weight += server.weight;
  }
  const auto partitions = static_cast<double>(next.partitions.size());
  return std::ranges::all_of(next.servers, [&](const Server& server) {
    const auto has = static_cast<double>(copies[server.number]);
    if (!server.KeepsData() || has == 0) return true;
    const double gets =
        partitions * std::min(1.0, next.copies * (server.weight / weight));
    const ServerReport report = ReportOf(view, server);
    return gets <= has ||
           report.disk_percent + report.data_percent * (gets / has - 1) <=
               100 - kScalingMargin;
  });
}

}  // namespace

absl::Status CheckScaling(const ScalingOptions& options) {
  for (const int percent : {options.up_load, options.up_disk}) {
    if (percent > kScalingMargin && percent <= 100) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the load and the disk usage at which a spare is "
                     "activated must be from ",
                     kScalingMargin + 1, " to 100 percent, not ", percent));
  }
  if (options.down_load < 0 ||
      options.down_load > options.up_load - kScalingMargin) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a spare would be activated and released repeatedly: it is activated "
        "above a load of ",
        options.up_load,
        " percent, so the load below which it is released must be ",
        "from 0 to ", options.up_load - kScalingMargin, ", not ",
        options.down_load));
  }
  if (options.up_after < absl::Seconds(1)) {
    return absl::InvalidArgumentError(
        "the time after which a spare is activated must be at least 1s");
  }
  if (options.down_after < options.up_after) {
    return absl::InvalidArgumentError(
        absl::StrCat("a spare would be activated and released repeatedly: it "
                     "is activated after ",
                     absl::FormatDuration(options.up_after),
                     ", so it cannot be released after only ",
                     absl::FormatDuration(options.down_after)));
  }
  if (options.replace_after < kMinReplaceAfter) {
    return absl::InvalidArgumentError(
        absl::StrCat("each restart would replace a server: the time after "
                     "which a server is replaced must be at least ",
                     absl::FormatDuration(kMinReplaceAfter)));
  }
  return absl::OkStatus();
}

void Scaler::Streak::Note(bool is_true, absl::Duration now) {
  if (!is_true) {
    since_.reset();
  } else if (!since_.has_value()) {
    since_ = now;
  }
}

std::optional<Scaler::Decision> Scaler::Decide(const View& view,
                                               absl::Duration now) {
  NoteMap(view.map);
  NoteFacts(view, now);
  const bool wants_more =
      std::ranges::any_of(FindLost(view, now), &Server::KeepsData) ||
      !WhyGrow(view, now).empty();
  servers_wanted_ = servers_in_use_ + (wants_more ? 1 : 0);
  std::optional<Decision> decision = Choose(view, now);
  if (!decision.has_value()) return std::nullopt;
  decision->change.only_after = view.map.version;
  if (!Apply(view.map, decision->change).ok()) return std::nullopt;
  return decision;
}

// This takes milliseconds in a large cluster, so it is done once for a map.
void Scaler::NoteMap(const Map& map) {
  if (std::exchange(map_version_, map.version) == map.version) return;
  is_settled_ = CountOpenMoves(map) == 0;
  lacks_servers_ = CountMissingServers(map) != 0;
  copies_.assign(map.servers.size() + 1, 0);
  for (const PartitionMap& partition : map.partitions) {
    for (const ServerNumber owner : partition.owners()) ++copies_[owner];
  }
  servers_in_use_ = 0;
  for (const Server& server : map.servers) {
    if (copies_[server.number] != 0 ||
        (server.state == Server::State::kMember && !server.IsIdleSpare())) {
      ++servers_in_use_;
    }
  }
}

void Scaler::NoteFacts(const View& view, absl::Duration now) {
  std::map<ServerNumber, absl::Duration> since;
  for (const ServerNumber server : FindDownOrFull(view)) {
    const auto before = down_since_.find(server);
    since[server] = before == down_since_.end() ? now : before->second;
  }
  // Time without a majority does not count. This server may be the one that is
  // cut off, and would replace a healthy one when the cut ends. And a partition
  // without a majority needs whichever of its servers comes back.
  if (!HasAllMajorities(view)) since.clear();
  // Nor does time in which this server did not look, as when its disk was full.
  if (now - std::exchange(last_look_, now) > options_.replace_after / 2) {
    for (auto& [server, time] : since) time = now;
  }
  down_since_ = std::move(since);

  if (!is_settled_ &&
      !MovesWaitForSpace(view.map, FindDiskShortage(view.reports)))
    last_move_ = now;
  high_load_.Note(is_settled_ && SharedLoad(view) > options_.up_load, now);
  low_load_.Note(is_settled_ && MayRelease(view), now);
  too_few_servers_.Note(lacks_servers_, now);
}

// Whether the others would be well below the limits without the newest spare.
bool Scaler::MayRelease(const View& view) const {
  const Server* const spare = NewestBusySpare(view.map);
  if (spare == nullptr) return false;
  double others = 0;
  for (const Server& server : view.map.servers) {
    if (server.KeepsData() && &server != spare) others += server.weight;
  }
  if (others == 0) return false;
  const double growth = spare->weight / others;
  for (const Server& server : view.map.servers) {
    if (!server.KeepsData()) continue;
    const ServerReport report = ReportOf(view, server);
    const double disk = report.disk_percent + report.data_percent * growth;
    if (!report.is_known || report.refuses_writes || report.is_disk_full ||
        (&server != spare && disk > options_.up_disk - kScalingMargin)) {
      return false;
    }
  }
  return SharedLoad(view) * (1 + growth) < options_.down_load;
}

// A router without copies is never replaced. An idle spare is, because a server
// that stays down prevents sweeps.
std::vector<const Server*> Scaler::FindLost(const View& view,
                                            absl::Duration now) const {
  std::vector<const Server*> lost;
  for (const auto& [number, since] : down_since_) {
    const Server* const server = view.map.Find(number);
    if (server != nullptr && now - since >= options_.replace_after &&
        (server->KeepsData() || server->IsSpare() || copies_[number] != 0 ||
         server->state == Server::State::kLeaving)) {
      lost.push_back(server);
    }
  }
  return lost;
}

// Without an idle spare the cluster has one server fewer afterwards. Then the
// others must be enough for the copies, and have space for them.
std::optional<Scaler::Decision> Scaler::Replace(const View& view,
                                                const Server& lost) const {
  const Server* const spare =
      lost.KeepsData() ? ChooseSpare(view, &lost, options_.up_disk) : nullptr;
  const bool has_idle_spare = spare != nullptr && spare->IsIdleSpare();
  Decision decision = {.change = {.kind = MapChange::Kind::kReplace,
                                  .server = lost.number,
                                  .only_whole = true},
                       .text = ""};
  if (has_idle_spare || (spare != nullptr && !lost.IsSpare())) {
    decision.change.successor = spare->number;
    decision.text = absl::StrCat("spare server ", spare->number,
                                 " replaces server ", lost.number);
  } else if (lost.IsSpare() || !lost.KeepsData()) {
    decision.text = absl::StrCat(lost.IsSpare() ? "spare server " : "server ",
                                 lost.number, " is removed");
  } else {
    return std::nullopt;
  }
  absl::StrAppend(&decision.text,
                  Contains(view.down, lost.number)
                      ? ": it has been down for "
                      : ": its disk has been full for ",
                  absl::FormatDuration(options_.replace_after));
  const absl::StatusOr<Map> next = Apply(view.map, decision.change);
  if (!next.ok()) return std::nullopt;
  if (has_idle_spare || (!lost.KeepsData() && copies_[lost.number] == 0)) {
    return decision;
  }
  if (CountMissingServers(*next) != 0 ||
      (lost.KeepsData() && !HasSpace(view, copies_, *next))) {
    return std::nullopt;
  }
  return decision;
}

std::string Scaler::WhyGrow(const View& view, absl::Duration now) const {
  // The operator may be about to let another server join.
  if (too_few_servers_.HasLasted(
          std::min(options_.up_after, options_.replace_after), now)) {
    return "too few servers are left for the copies";
  }
  if (high_load_.HasLasted(options_.up_after, now)) {
    return absl::StrCat("the load has been above ", options_.up_load, " % for ",
                        absl::FormatDuration(options_.up_after), ", and is ",
                        static_cast<int>(SharedLoad(view)), " %");
  }
  // After a move, compactions take a while to give the space back.
  if (now - last_move_ < options_.up_after) return "";
  for (const Server& server : view.map.servers) {
    const int disk = ReportOf(view, server).disk_percent;
    if (server.KeepsData() &&
        (disk >= options_.up_disk || ReportOf(view, server).is_disk_full)) {
      return absl::StrCat("the disk of server ", server.number, " is ", disk,
                          " % full");
    }
  }
  return "";
}

std::optional<Scaler::Decision> Scaler::Choose(const View& view,
                                               absl::Duration now) const {
  using Kind = MapChange::Kind;
  for (const Server* const lost : FindLost(view, now)) {
    if (IsRebuilding(view)) break;
    std::optional<Decision> decision = Replace(view, *lost);
    if (decision.has_value()) return decision;
  }
  if (const std::string why = WhyGrow(view, now); !why.empty()) {
    const Server* const spare = ChooseSpare(view, nullptr, options_.up_disk);
    if (spare == nullptr) return std::nullopt;
    return Decision{
        {.kind = Kind::kTakeIn, .server = spare->number},
        absl::StrCat("spare server ", spare->number, " is activated: ", why)};
  }
  if (!low_load_.HasLasted(options_.down_after, now)) return std::nullopt;
  const ServerNumber newest = NewestBusySpare(view.map)->number;
  return Decision{
      {.kind = Kind::kRelease, .server = newest},
      absl::StrCat("spare server ", newest,
                   " is released: without it the load would have been below ",
                   options_.down_load, " % for ",
                   absl::FormatDuration(options_.down_after))};
}

}  // namespace lissom::cluster
