// MapKeeper does a server's part in changing the map. It votes, collects the
// reports of servers that receive copies, and proposes requested changes and
// the next step of the plan (map/plan.h).
//
// The first voter that is up is the planner. Two planners at once do no harm:
// each version is decided only once, and the planner that loses plans again.
//
// Like MapConsensus, it is a state machine with no threads, clock or disk of
// its own. The server calls it from a thread and the simulator from a loop,
// both like this:
//
//   1. Call Tick, Take, Learn, Request or NoteOwnCaughtUp.
//   2. Store output.vote and output.map, if set, in one durable batch.
//   3. Act under output.map, if it is set.
//   4. Send output.messages, and deliver output.answers to those waiting.
//
// If step 2 fails, send nothing, and retry it before the next call.
//
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_MAP_KEEPER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_MAP_KEEPER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/cluster/agreement/map_consensus.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/plan.h"
#include "src/distributed/cluster/map/rules.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class MapKeeper {
 public:
  // A move to a server is cancelled when the server has been down this long.
  static constexpr absl::Duration kSilence = absl::Seconds(10);

  struct Options {
    ServerNumber self = 0;
    uint64_t start = 0;  // See MapConsensus.
    uint64_t seed = 0;
    LeftOutRule left_out = Rule::kNone;
  };

  MapKeeper(const Options& options, std::shared_ptr<const Map> map);
  // See MapConsensus::Load.
  absl::Status Load(std::string_view vote) { return consensus_.Load(vote); }

  struct Answer {
    uint64_t request = 0;
    // OK: the map now contains the change, or there was nothing to change. The
    // errors are those of Apply.
    absl::Status result;
  };
  struct Output : MapConsensus::Output {
    std::vector<Answer> answers = {};
  };

  // The newest decided map that this server knows.
  const std::shared_ptr<const Map>& map() const { return consensus_.map(); }

  // Handles a MapMessage or CaughtUp from another server. Other messages are
  // ignored.
  void Take(ServerNumber from, const Body& message, Time now, Output* output);
  // See MapConsensus.
  void Learn(std::string_view map, Output* output);
  // Notes that `from` has this version of the map, and asks for it if it is
  // newer.
  void Hear(ServerNumber from, uint64_t version, Time now, Output* output) {
    consensus_.Hear(from, version, now, output);
  }
  // Records a report of this server's workers: it has all records of these
  // partitions, or it is leaving and has no records left. The report is sent to
  // the voters repeatedly until the map has changed.
  void NoteOwnCaughtUp(const CaughtUp& caught_up);

  // Queues a change, whose result comes later as an Answer. Returns the number
  // of the request, which is not 0.
  uint64_t Request(MapChange change);
  // Cancels a request, so that it is not proposed again. The change may still
  // happen: see MapConsensus::Withdraw. Does not allocate memory.
  void Withdraw(uint64_t request);

  void SetDiskShortage(const DiskShortage& disks) { disks_ = disks; }

  // Does the work that is due. Call it at NextTimer(), and soon after Request
  // and NoteOwnCaughtUp.
  // `down` are the servers that have sent no heartbeat for some seconds, or
  // that cannot be reached. `unreachable` are those that this server cannot
  // send anything to; no copy moves to them. Servers may disagree about
  // `unreachable`, so it does not affect the choice of the planner: two
  // planners would undo each other's maps.
  void Tick(Time now, const std::vector<ServerNumber>& down, Output* output,
            const std::vector<ServerNumber>& unreachable = {});
  Time NextTimer() const;

 private:
  struct Waiting {
    uint64_t number = 0;
    MapChange change;
    // Those of consensus_ when its turn came.
    std::optional<uint64_t> confirmations = std::nullopt;
  };

  void NoteCaughtUp(ServerNumber server, const CaughtUp& caught_up);
  bool IsCaughtUp(PartitionNumber partition, ServerNumber server) const;
  void SendCaughtUp(Time now, Output* output);
  void ServeRequests(Time now, Output* output);
  bool IsOutOfReach(ServerNumber server) const {
    return server > judged_servers_ || down_since_.contains(server);
  }
  void NoteDown(Time now, const std::vector<ServerNumber>& down);
  void Plan(Time now, const std::vector<ServerNumber>& down, Output* output);

  const Options options_;
  MapConsensus consensus_;
  // Whether something has changed that Tick must handle.
  bool has_news_ = false;

  // Which server has all records of which partition, and the epoch under which
  // it got them. The entries of this server are its own reports.
  std::map<std::pair<PartitionNumber, ServerNumber>, Epoch> caught_up_;
  std::set<ServerNumber> empty_;  // Leaving servers that have no records.
  Time next_report_ = -absl::InfiniteDuration();

  std::deque<Waiting> requests_;
  uint64_t last_request_ = 0;

  std::map<ServerNumber, Time> down_since_;  // Includes unreachable servers.
  // The caller of Tick may not know the later ones yet.
  size_t judged_servers_ = map()->servers.size();
  DiskShortage disks_;
  Time next_plan_ = -absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_MAP_KEEPER_H_
