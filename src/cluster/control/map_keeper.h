// MapKeeper is a server's part in everything that changes the map: it votes,
// gathers the reports of servers that get copies, and proposes what somebody
// asks for or what the plan of the cluster wants next.
//
// Of the voters, the first one that is up makes the plans. Two planners at once
// do no harm: each version is decided once, and the other plans again.
//
// Like MapConsensus it is a machine without threads, time or a disk of its own.
// The server calls it from a thread, the simulator from a loop, both like this:
//
//   keeper.Tick(now, down, &output);       // Or Take, Learn, Request,
//   NoteOwnCaughtUp. store output.vote and output.map in one durable batch, if
//   there are any; act under output.map, if there is one; then send
//   output.messages, and tell who waits for output.answers. If that cannot be
//   stored, nothing leaves, and it is tried again before the next call.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_CONTROL_MAP_KEEPER_H_
#define LISSOM_SRC_CLUSTER_CONTROL_MAP_KEEPER_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/cluster/control/map_consensus.h"
#include "src/cluster/map/change.h"
#include "src/cluster/map/map.h"
#include "src/cluster/map/rules.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

class MapKeeper {
 public:
  // A move to a server is given up when it was down for this long.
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
    // OK: the map has it now, or there was nothing to change. Others: those of
    // Apply.
    absl::Status result;
  };
  struct Output : MapConsensus::Output {
    std::vector<Answer> answers = {};
  };

  // The newest decided map that this server knows.
  const std::shared_ptr<const Map>& map() const { return consensus_.map(); }

  // A MapMessage or CaughtUp of another server. Others are ignored.
  void Take(ServerNumber from, const Body& message, Time now, Output* output);
  // See MapConsensus.
  void Learn(std::string_view map, Output* output);
  // Another server has this version. If it is newer, this one asks for it.
  void Hear(ServerNumber from, uint64_t version, Time now, Output* output) {
    consensus_.Hear(from, version, now, output);
  }
  // This server has all records of these partitions, or leaves and is empty.
  // (Its workers say so.) It tells the voters until the map has changed.
  void NoteOwnCaughtUp(const CaughtUp& caught_up);

  // Somebody wants this change, and waits for the Answer. Returns the number of
  // the request, which is not 0.
  uint64_t Request(MapChange change);
  // Nobody waits for it any more, so it is not proposed again. The change may
  // still come: see MapConsensus::Withdraw. Needs no memory.
  void Withdraw(uint64_t request);

  // Goes on with what is to be done. `down` are the servers that nobody has
  // heard for some seconds, or that cannot be reached. Call it at NextTimer(),
  // and soon after Request and NoteOwnCaughtUp.
  // `unreachable` are those that this server cannot send anything to, and
  // nothing is to move there. Servers may differ on these, so they do not
  // decide who plans: two planners would undo each other's maps.
  void Tick(Time now, const std::vector<ServerNumber>& down, Output* output,
            const std::vector<ServerNumber>& unreachable = {});
  Time NextTimer() const;

 private:
  struct Waiting {
    uint64_t number = 0;
    MapChange change;
  };

  void NoteCaughtUp(ServerNumber server, const CaughtUp& caught_up);
  bool IsCaughtUp(PartitionNumber partition, ServerNumber server) const;
  void SendCaughtUp(Time now, Output* output);
  void ServeRequests(Time now, Output* output);
  void NoteDown(Time now, const std::vector<ServerNumber>& down);
  bool IsPlanner(const std::vector<ServerNumber>& down) const;
  void Plan(Time now, const std::vector<ServerNumber>& down, Output* output);

  const Options options_;
  MapConsensus consensus_;
  // Tick has something new to look at.
  bool has_news_ = false;

  // Who has all records of which partition, and the epoch under which it got
  // them. Those of this server are its own reports.
  std::map<std::pair<PartitionNumber, ServerNumber>, Epoch> caught_up_;
  std::set<ServerNumber> empty_;  // Those that leave and have no records.
  Time next_report_ = -absl::InfiniteDuration();

  std::deque<Waiting> requests_;
  uint64_t last_request_ = 0;

  std::map<ServerNumber, Time> down_since_;  // Or unreachable.
  Time next_plan_ = -absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_CONTROL_MAP_KEEPER_H_
