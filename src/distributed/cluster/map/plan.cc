#include "src/distributed/cluster/map/plan.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/placement.h"
#include "src/distributed/cluster/map/voters.h"
#include "util/check.h"

namespace lissom::cluster {
namespace {

// Returns the servers that should have the copies. A moving copy counts as if
// it had arrived, so the result stays the same until all copies have arrived.
Placement PlaceCopies(const Map& map) {
  Placement present;
  present.reserve(map.partitions.size());
  for (const PartitionMap& partition : map.partitions) {
    std::vector<ServerNumber>& owners = present.emplace_back();
    owners.reserve(static_cast<size_t>(map.copies));
    for (const Replica& replica : partition.replicas()) {
      owners.push_back(replica.next != 0 ? replica.next : replica.server);
    }
    owners.insert(owners.end(), partition.learners().begin(),
                  partition.learners().end());
    owners.resize(static_cast<size_t>(map.copies));
  }
  return Place(map.servers, present);
}

// Returns how many replicas a partition with these owners should have. The
// result is never a positive even number: that survives no more failures than
// one replica fewer.
size_t CountWantedReplicas(const std::vector<ServerNumber>& owners) {
  const auto nobody = std::count(owners.begin(), owners.end(), 0u);
  const size_t servers = owners.size() - static_cast<size_t>(nobody);
  return servers == 0 ? 0 : (servers - 1) | 1;
}

bool HasLostReplica(const PartitionMap& partition) {
  return std::any_of(
      partition.replicas().begin(), partition.replicas().end(),
      [](const Replica& replica) { return replica.server == 0; });
}

class Planner {
 public:
  Planner(const Map& map, const Reports& reports)
      : map_(map),
        reports_(reports),
        placement_(PlaceCopies(map)),
        next_(map),
        moves_(CountMoves()) {}

  std::optional<Map> Plan() {
    for (const bool is_urgent : {true, false}) {  // Lost copies come first.
      for (PartitionNumber p = 0; p < map_.partitions.size(); ++p) {
        if (HasLostReplica(map_.partitions[p]) == is_urgent) ChangePartition(p);
      }
    }
    OrderOwners();
    next_.voters = NextVoters(map_, reports_.is_down);
    if (map_.backup.empty()) RemoveServers();  // A backup needs their parts.
    if (next_ == map_) return std::nullopt;
    ++next_.version;
    LISSOM_DCHECK(CheckStep(map_, next_).ok());
    return std::move(next_);
  }

 private:
  // The next state of a partition, while it is being planned.
  struct Draft {
    const PartitionNumber number;
    const std::vector<ServerNumber>& wanted;  // The owners that it should have.
    std::vector<Replica> replicas;
    std::vector<ServerNumber> learners;
  };

  bool IsUp(ServerNumber server) const { return !reports_.is_down(server); }
  bool HasSpace(ServerNumber server) const {
    return !Contains(reports_.disks.nearly_full, server);
  }
  bool CanTake(ServerNumber server) const {
    return IsUp(server) && HasSpace(server);
  }
  bool IsReady(const Draft& draft, ServerNumber server) const {
    return IsUp(server) && reports_.is_caught_up(draft.number, server);
  }
  bool AreUp(const std::vector<Replica>& replicas) const {
    return std::all_of(replicas.begin(), replicas.end(),
                       [this](const Replica& replica) {
                         return replica.server != 0 && IsUp(replica.server) &&
                                (replica.next == 0 || IsUp(replica.next));
                       });
  }

  // Counts the copies in progress. Copies that wait for a server that is down
  // are not counted, so they do not block other moves.
  size_t CountMoves() const {
    size_t count = 0;
    for (PartitionNumber p = 0; p < map_.partitions.size(); ++p) {
      const auto is_getting = [&](ServerNumber server) {
        return CanTake(server) && !reports_.is_caught_up(p, server);
      };
      const std::vector<Replica>& replicas = map_.partitions[p].replicas();
      const auto is_down = [this](const Replica& replica) {
        return replica.server != 0 && !IsUp(replica.server);
      };
      for (const Replica& replica : replicas) {
        // A lost copy is made from all others (rule S5).
        const bool has_source =
            replica.server == 0
                ? std::none_of(replicas.begin(), replicas.end(), is_down)
                : IsUp(replica.server);
        if (replica.next != 0 && has_source && is_getting(replica.next))
          ++count;
      }
      const std::vector<ServerNumber>& learners = map_.partitions[p].learners();
      count += static_cast<size_t>(
          std::count_if(learners.begin(), learners.end(), is_getting));
    }
    return count;
  }

  void ChangePartition(PartitionNumber number) {
    const PartitionMap& now = map_.partitions[number];
    Draft draft = {.number = number,
                   .wanted = placement_[number],
                   .replicas = now.replicas(),
                   .learners = now.learners()};
    if (!EndMoves(&draft) && !Grow(&draft)) BeginMoves(&draft);
    if (draft.replicas == now.replicas() && draft.learners == now.learners())
      return;
    next_.partitions[number] = PartitionMap(
        map_.version + 1, std::move(draft.replicas), std::move(draft.learners));
  }

  // Ends each move whose new copy is complete. Cancels a move if the receiving
  // server is silent, has a full disk, or should no longer own the partition.
  bool EndMoves(Draft* draft) const {
    bool has_ended = false;
    for (Replica& replica : draft->replicas) {
      if (replica.next == 0) continue;
      if (IsReady(*draft, replica.next)) {
        replica = {.server = replica.next};
      } else if (reports_.is_silent(replica.next) ||
                 Contains(reports_.disks.full, replica.next) ||
                 !Contains(draft->wanted, replica.next)) {
        replica.next = 0;
      } else {
        continue;
      }
      has_ended = true;
    }
    return has_ended;
  }

  // Makes a learner a replica. If the number of replicas is odd, a second
  // learner must be ready to follow soon after, because an even number of
  // replicas is less tolerant of failures.
  bool Grow(Draft* draft) const {
    const size_t replicas = draft->replicas.size();
    if (replicas >= CountWantedReplicas(draft->wanted) ||
        !std::all_of(draft->replicas.begin(), draft->replicas.end(), IsWhole)) {
      return false;
    }
    std::vector<ServerNumber> ready;
    for (const ServerNumber learner : draft->learners) {
      if (Contains(draft->wanted, learner) && IsReady(*draft, learner)) {
        ready.push_back(learner);
      }
    }
    const bool is_odd = replicas % 2 == 1;
    if (ready.size() < (is_odd ? 2 : 1) ||
        (is_odd && !AreUp(draft->replicas))) {
      return false;
    }
    draft->replicas.push_back({.server = ready[0]});
    std::erase(draft->learners, ready[0]);
    return true;
  }

  void BeginMoves(Draft* draft) {
    std::vector<ServerNumber> takers = FindTakers(*draft);
    // Otherwise a further failure could cost the majority.
    const bool may_move =
        draft->replicas.size() % 2 == 1 && AreUp(draft->replicas);
    for (Replica& replica : draft->replicas) {
      const bool is_misplaced = !Contains(draft->wanted, replica.server);
      if (replica.next == 0 &&
          (replica.server == 0 || (is_misplaced && may_move))) {
        replica.next = TakeFirst(&takers);
      }
    }
    ChooseLearners(takers, draft);
  }

  // Returns the servers that should have a copy and have none, or have one only
  // as a learner. Learners come first, because they already have some data.
  std::vector<ServerNumber> FindTakers(const Draft& draft) const {
    std::vector<ServerNumber> takers;
    for (const ServerNumber learner : draft.learners) {
      if (Contains(draft.wanted, learner)) takers.push_back(learner);
    }
    for (const ServerNumber server : draft.wanted) {
      if (server != 0 && CanTake(server) &&
          !map_.partitions[draft.number].IsOwner(server)) {
        takers.push_back(server);
      }
    }
    return takers;
  }

  // Removes and returns the first taker that is up. 0: no taker can receive a
  // copy now.
  ServerNumber TakeFirst(std::vector<ServerNumber>* takers) {
    const auto taker =
        std::find_if(takers->begin(), takers->end(),
                     [this](ServerNumber server) { return CanTake(server); });
    if (taker == takers->end() || moves_ >= kMaxMoves) return 0;
    ++moves_;
    const ServerNumber server = *taker;
    takers->erase(taker);
    return server;
  }

  void ChooseLearners(const std::vector<ServerNumber>& takers, Draft* draft) {
    const size_t room = draft->wanted.size() - draft->replicas.size();
    std::vector<ServerNumber> learners;
    for (const ServerNumber server : takers) {
      const bool is_new = !Contains(draft->learners, server);
      if (learners.size() == room || (is_new && moves_ >= kMaxMoves)) continue;
      learners.push_back(server);
      if (is_new) ++moves_;
    }
    draft->learners = std::move(learners);
  }

  // Spreads the first owners, if all copies are where they belong.
  void OrderOwners() {
    std::vector<PartitionMap> ordered;
    for (size_t p = 0; p < map_.partitions.size(); ++p) {
      const PartitionMap& now = map_.partitions[p];
      const std::vector<Replica>& replicas = now.replicas();
      ordered.push_back(PartitionMap::Of(map_.version + 1, placement_[p]));
      const std::vector<Replica>& wanted = ordered.back().replicas();
      if (replicas == wanted) {
        ordered.back() = now;
      } else if (!std::is_permutation(replicas.begin(), replicas.end(),
                                      wanted.begin(), wanted.end())) {
        return;
      }
    }
    next_.partitions = std::move(ordered);
  }

  // Marks a leaving server as gone once it has no records and no vote. A voter
  // on this map must keep running until the other servers know the map: it may
  // be the only server that has stored it, and a server that is gone does not
  // start again.
  void RemoveServers() {
    for (Server& server : next_.servers) {
      if (server.state == Server::State::kLeaving &&
          !Contains(map_.voters, server.number) &&
          !Contains(next_.voters, server.number) &&
          reports_.is_empty(server.number) &&
          !map_.OwnsAPartition(server.number)) {
        server.state = Server::State::kGone;
      }
    }
  }

  const Map& map_;
  const Reports& reports_;
  const Placement placement_;
  Map next_;
  size_t moves_;
};

}  // namespace

std::optional<Map> NextMap(const Map& map, const Reports& reports) {
  return Planner(map, reports).Plan();
}

std::vector<size_t> CountWantedCopies(const Map& map) {
  std::vector<size_t> copies(map.servers.size() + 1);
  for (const std::vector<ServerNumber>& owners : PlaceCopies(map)) {
    for (const ServerNumber owner : owners) ++copies[owner];
  }
  return copies;
}

bool MovesWaitForSpace(const Map& map, const DiskShortage& disks) {
  if (disks.nearly_full.empty()) return false;
  for (const PartitionMap& partition : map.partitions) {
    for (const Replica& replica : partition.replicas()) {
      if (replica.next != 0 && !Contains(disks.nearly_full, replica.next))
        return false;
    }
  }
  return true;
}

size_t CountOpenMoves(const Map& map) {
  const Placement placement = PlaceCopies(map);
  size_t open = 0;
  for (size_t p = 0; p < map.partitions.size(); ++p) {
    const PartitionMap& partition = map.partitions[p];
    const std::vector<ServerNumber>& wanted = placement[p];
    const std::vector<Replica>& replicas = partition.replicas();
    const auto changing = static_cast<size_t>(std::count_if(
        replicas.begin(), replicas.end(), [&](const Replica& replica) {
          return !IsWhole(replica) || !Contains(wanted, replica.server);
        }));
    const size_t missing =
        std::max(CountWantedReplicas(wanted), replicas.size()) -
        replicas.size();
    const auto without_copy = static_cast<size_t>(
        std::count_if(wanted.begin(), wanted.end(), [&](ServerNumber server) {
          return server != 0 && !partition.IsOwner(server);
        }));
    open += std::max(changing + missing, without_copy);
  }
  return open;
}

}  // namespace lissom::cluster
