// SimulatedCluster is several SimulatedServers, the network between them, and
// their clients' connections. A test says what happens: calls, kills, pauses,
// cuts and changes of the map. Messages take time, and may be lost and doubled.
//
// With Options::voters the servers decide which map comes next, as real ones
// do. They also send heartbeats, and exchange a handshake before a link opens:
// see SimulatedControl. Without voters an InstantPlanner decides the maps. Each
// server learns of a new one at some other time, and acts under its own map
// until then.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_CLUSTER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/calls/worker_options.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/wire/message.h"
#include "tests/src/distributed/cluster/sim/instant_planner.h"
#include "tests/src/distributed/cluster/sim/simulated_control.h"
#include "tests/src/distributed/cluster/sim/simulated_server.h"

namespace lissom::cluster {

// How messages fare.
struct Network {
  absl::Duration latency = absl::Milliseconds(1);
  absl::Duration spread = absl::Milliseconds(1);  // Most are much less late.
  uint64_t lost = 0;                              // In a thousand.
  uint64_t doubled = 0;
};

class SimulatedCluster {
 public:
  // kUnknown: also when the server is killed, which breaks the connection.
  using Answer = std::function<void(const absl::StatusOr<Reply>&)>;

  struct Options {
    uint64_t seed = 0;
    size_t servers = 3;
    size_t copies = 3;  // At most as many as servers are made.
    absl::Duration timeout = absl::Seconds(2);  // Of a client's call.
    bool voters = false;                        // See above.
    bool late_maps = true;  // Without voters: some servers learn late of a map.
    Rule left_out = Rule::kNone;
    // Of the first map. It rises only with voters, and above kMinLevel only
    // after KeepLevel. If it is below kMinLevel, the servers have not met when
    // the constructor returns.
    FeatureLevel level = kMaxLevel;
    absl::Duration sweep_interval = absl::InfiniteDuration();  // With voters.
    ScalingOptions scaling = {};                               // With voters.
    // See SimulatedServer::Options. With the first, servers have one worker.
    bool orders_calls = false;
    bool answers_early = false;
  };

  explicit SimulatedCluster(const Options& options);

  World& world() { return world_; }
  Network& network() { return network_; }
  // The newest one that was decided. With voters, some server has adopted it.
  const Map& map() const { return *map_; }
  // With voters: all that servers have adopted, by version.
  const std::map<uint64_t, std::shared_ptr<const Map>>& maps() const {
    return maps_;
  }
  ServerNumber size() const {
    return static_cast<ServerNumber>(servers_.size());
  }
  bool is_up(ServerNumber number) const {
    return servers_[number - 1]->is_up();
  }

  // It may be down, or gone.
  ServerNumber DrawServer();
  // The next server that is up. Requires: there is one.
  ServerNumber NextUp(ServerNumber number) const {
    do {
      number = number % size() + 1;
    } while (!is_up(number));
    return number;
  }

  // Decides a map with this change, and starts the server that joins. Errors:
  // those of Apply. The copies move from now on, as NextMap wants it.
  // With voters it only asks a server for the change, which may come later, or
  // never. kUnavailable: no server works.
  absl::Status Change(const MapChange& change);
  // Adds a server like the others. With voters, the weight 0 makes it a spare.
  absl::Status Join(uint32_t weight = Server::kUsualWeight);
  // With voters: adds a server with a wrong address. Only its own links open.
  absl::Status JoinUnreachable();
  bool IsUnreachable(ServerNumber number) const;
  // Whether no copy is to move, and every server that is up knows that.
  bool has_settled() const { return FindOpenMove().empty(); }
  // What is not so yet; empty: nothing.
  std::string FindOpenMove() const;

  // Lets everything happen that happens until then. Stops at World::error.
  void RunUntil(Time end);

  // Calls a server. Requires: it is up.
  void Submit(ServerNumber number, const Call& call, Answer answer);
  // For use in an Answer: the last time when its call waited for disk space, or
  // behind a put of its stream that did. Zero: it never did.
  Time last_wait_for_space() const { return last_wait_for_space_; }
  // Like Submit, and waits for the answer.
  absl::StatusOr<Reply> CallAndWait(ServerNumber number, const Call& call);
  // Of all messages between servers that have found a link.
  uint64_t message_count() const { return message_count_; }
  size_t open_calls() const { return calls_.size(); }
  // Ends all open calls; their fate is unknown.
  void BreakConnections();

  // Where a server that is up has a record of a key that it does not own;
  // empty: nowhere.
  std::string FindForeignRecord() const;
  // Where owners of a partition have stored different records, or one knows a
  // wrong hash of a hash slot; empty: nowhere. Requires: all members are up.
  std::string FindUnequalCopy() const;

  // Faults. A server that is up is not started again; one that is down is not
  // killed again.
  void Start(ServerNumber number);
  void Kill(ServerNumber number, bool power_cut);
  // Sets NodeOptions::keep_level for the next starts of a server. At first
  // all servers keep the level.
  void KeepLevel(ServerNumber number, bool keep);
  // See there for more of them: pauses, and failures of the disk.
  SimulatedServer& server(ServerNumber number) { return *servers_[number - 1]; }
  // Null: the server is down, or there are no voters.
  SimulatedControl* control_of(ServerNumber number) {
    return controls_[number - 1].get();
  }
  // What `from` sends to `to` is lost until `end`.
  void Cut(ServerNumber from, ServerNumber to, Time end);
  void EndCuts();
  // `from` notices that its link to `to` is broken. A new one opens soon after
  // both are up and nothing is cut between them.
  void BreakLink(ServerNumber from, ServerNumber to);

  // What a server had on its disk at some time. Only with voters, because only
  // heartbeats show that a directory is old.
  struct OldDirectory {
    ServerNumber server = 0;
    std::shared_ptr<MemoryFileSystem> files = nullptr;
    uint64_t heartbeat = 0;                 // The last one that it has.
    std::vector<ServerNumber> others = {};  // Of its map.
  };
  // Requires: the server is up.
  OldDirectory CopyDirectory(ServerNumber number);
  // Whether the others must refuse the server if it starts with this copy now,
  // and nothing else fails until then.
  bool MustBeRefused(const OldDirectory& old) const;
  // Kills the server, and starts it with the copy. From then on World::error
  // says so if anybody links to it.
  void Restore(const OldDirectory& old);
  // The server that runs with an old directory. 0: none, or it was refused.
  ServerNumber restored() const { return restored_; }
  // Why the server has given up and will not start again. OK: it has not.
  absl::Status FailureOf(ServerNumber number) const;

 private:
  using Link = std::pair<ServerNumber, ServerNumber>;
  struct OpenCall {
    ServerNumber server;
    Answer answer;
    Time last_wait_for_space = {};
  };

  // False: there is no link.
  bool Send(ServerNumber from, Outgoing&& outgoing);
  void Deliver(ServerNumber from, Outgoing outgoing, absl::Duration latency);
  void AddServer();
  void StartControl(ServerNumber number);
  bool MayPlan() const;

  // The map, with voters.
  absl::Status Request(const MapChange& change);
  void NoteMap(ServerNumber number, const std::shared_ptr<const Map>& map);
  void CheckRise(const Map& map);
  void ChangeLinks(ServerNumber number, const Map& before, const Map& map);
  void NoteFailure(ServerNumber number, const absl::Status& why);

  // The map, without them.
  void Decide(Map next);
  void TellMap(ServerNumber number, absl::Duration longest);

  // Who takes a message. 0: none. A later process, or a later worker, is
  // another receiver.
  uint64_t ReceiverOf(const Outgoing& outgoing) const;
  bool IsCut(const Link& link) const;
  bool IsWanted(const Link& link) const;
  bool CanOpen(const Link& link) const;
  bool Handshake(const Link& link);
  void TellLink(const Link& link, bool is_open);
  // Breaks all links of a server. New ones open soon.
  void Reconnect(ServerNumber number);
  void BreakTornLinks();
  void CloseLink(const Link& link);
  // After a random wait of up to `longest`, again and again.
  void OpenLinkLater(const Link& link, absl::Duration longest);
  void BreakConnections(ServerNumber number);
  void EndCall(CallId id, const absl::StatusOr<Reply>& reply);

  const Options options_;
  World world_;
  Network network_;
  std::shared_ptr<const Map> map_;  // The last one that was decided.

  // With voters: all maps that servers have adopted, by version, and why
  // servers must not start again.
  std::map<uint64_t, std::shared_ptr<const Map>> maps_;
  std::map<ServerNumber, absl::Status> failures_;
  ServerNumber restored_ = 0;
  std::set<ServerNumber> offering_;  // Those that do not keep the level.
  // The servers that were down when the level rose.
  std::set<ServerNumber> must_have_accepted_;

  InstantPlanner planner_;  // Without voters.

  std::vector<std::unique_ptr<SimulatedServer>> servers_;
  // Null: the server is down, or there are no voters.
  std::vector<std::unique_ptr<SimulatedControl>> controls_;
  // The order in hash tables differs from run to run, so nothing walks them.
  absl::flat_hash_map<Link, Time> cuts_;  // Until when.
  // Links that have lost a message. TCP would bring it late, or break. So they
  // break when it can be noticed.
  std::set<Link> torn_;
  absl::flat_hash_set<Link> closed_links_;
  absl::flat_hash_map<Link, Time> last_arrival_;
  std::map<CallId, OpenCall> calls_;
  uint64_t last_call_ = 0;
  Time last_wait_for_space_;  // Of the call that has ended last.
  uint64_t message_count_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_CLUSTER_H_
