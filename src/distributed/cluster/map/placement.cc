#include "src/distributed/cluster/map/placement.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <numeric>
#include <optional>
#include <utility>

#include "src/distributed/cluster/map/domains.h"
#include "util/random.h"

namespace lissom::cluster {
namespace {

// Moves replicas from servers that have too many to servers that have too few.
// It never moves a replica twice. So a few surplus replicas may remain, because
// the servers that need more already own those partitions.
class ReplicaMover {
 public:
  ReplicaMover(const Domains& domains, size_t servers, Placement* owners)
      : domains_(domains),
        group_(domains),
        owners_(*owners),
        counts_(servers + 1),
        needs_(domains.size()),
        random_(owners->size()) {
    for (const std::vector<ServerNumber>& partition : owners_) {
      for (const ServerNumber owner : partition) ++counts_[owner];
    }
  }

  void Move() {
    RemoveMisplaced();
    for (size_t i = domains_.size() - 1; i >= Domains::kCluster; --i) {
      const Domain& domain = domains_[i];
      if (domain.server != 0 && Surplus(domain.server) < 0) {
        needs_[i].replicas = static_cast<uint64_t>(-Surplus(domain.server));
      }
      SetTurn(i);
      needs_[domain.parent].replicas += needs_[i].replicas;
    }
    FillVacant();
    GiveSurplus();
  }

 private:
  // How many replicas the servers of a domain need.
  struct Need {
    uint64_t replicas = 0;
    uint64_t taken = 0;
    // The domain with the lowest turn takes the next replica. 0: the domain
    // needs no more.
    uint64_t turn = 0;
  };

  int64_t Surplus(ServerNumber server) const {
    return static_cast<int64_t>(counts_[server]) -
           static_cast<int64_t>(domains_.QuotaOf(server));
  }

  // Spreads the replicas of each domain evenly over the partitions. A random
  // offset varies the order, so that a server shares partitions with many
  // others, which divide its load when it fails. But a domain that must be in
  // almost every partition could not make up for partitions that it missed. So
  // the more replicas a domain needs, the smaller its offset is.
  void SetTurn(size_t domain) {
    Need& need = needs_[domain];
    need.turn = 0;
    if (need.taken == need.replicas) return;
    const uint64_t limit = domains_[domain].max * owners_.size();
    const uint64_t draw = (random_.Next() >> 32) *
                          (limit - std::min(limit, need.replicas)) / limit;
    need.turn = (((need.taken + 1) << 32) - draw) << 14;
    need.turn = need.turn / need.replicas + random_.Uniform(1000);  // No ties.
  }

  // Keeps only servers that may own the partition together. If a domain has too
  // many owners, those with the smallest surplus stay.
  void RemoveMisplaced() {
    std::vector<ServerNumber> sorted;
    for (std::vector<ServerNumber>& partition : owners_) {
      sorted = partition;
      std::sort(sorted.begin(), sorted.end(),
                [this](ServerNumber a, ServerNumber b) {
                  return std::pair(Surplus(a), a) < std::pair(Surplus(b), b);
                });
      for (const ServerNumber owner : sorted) {
        if (group_.MayAdd(owner)) {
          group_.Add(owner);
        } else {
          SetOwner(&*std::find(partition.begin(), partition.end(), owner), 0);
        }
      }
      RemoveFromGroup(partition);
    }
  }

  void FillVacant() {
    for (size_t i = 0; i < owners_.size(); ++i) {
      std::vector<ServerNumber>& partition = Shuffled(i);
      if (!Contains(partition, 0)) continue;
      AddToGroup(partition);
      for (ServerNumber& owner : partition) {
        if (owner != 0) continue;
        Give(&owner, FindTaker(Domains::kCluster));
        group_.Add(owner);
      }
      RemoveFromGroup(partition);
    }
  }

  // Moves one replica of each partition per pass. If some partitions got only
  // new owners, those servers would share partitions only with each other.
  void GiveSurplus() {
    for (bool has_moved = true; has_moved;) {
      has_moved = false;
      for (size_t i = 0; i < owners_.size(); ++i) {
        if (needs_[Domains::kCluster].turn == 0) return;
        if (GiveOne(&Shuffled(i), /*first=*/i)) has_moved = true;
      }
    }
  }

  // Moves the replica whose owner has the largest surplus. A tie goes to the
  // next replica from index `first` on, so that first owners do not lose more
  // replicas than others.
  bool GiveOne(std::vector<ServerNumber>* partition, size_t first) {
    ServerNumber* replica = nullptr;
    ServerNumber taker = 0;
    AddToGroup(*partition);
    for (size_t i = 0; i < partition->size(); ++i) {
      ServerNumber& owner = (*partition)[(first + i) % partition->size()];
      if (owner == 0 || Surplus(owner) <= (replica ? Surplus(*replica) : 0))
        continue;
      group_.Remove(owner);
      if (const ServerNumber found = FindTaker(Domains::kCluster); found != 0) {
        replica = &owner;
        taker = found;
      }
      group_.Add(owner);
    }
    RemoveFromGroup(*partition);
    if (replica != nullptr) Give(replica, taker);
    return replica != nullptr;
  }

  // Returns the server of the domain that takes the next replica: it picks the
  // part with the lowest turn, and repeats that within the part. 0: no server
  // that needs replicas may join the group.
  ServerNumber FindTaker(size_t domain) const {
    const std::vector<size_t>& parts = domains_[domain].parts;
    if (parts.empty()) return domains_[domain].server;
    for (uint64_t last_turn = 0;;) {
      size_t next = 0;
      for (const size_t part : parts) {
        const uint64_t turn = needs_[part].turn;
        if (turn > last_turn && (next == 0 || turn < needs_[next].turn) &&
            group_.HasRoom(part)) {
          next = part;
        }
      }
      if (next == 0) return 0;
      const ServerNumber taker = FindTaker(next);
      if (taker != 0) return taker;
      last_turn = needs_[next].turn;
    }
  }

  // Nothing happens if `taker` is 0.
  void Give(ServerNumber* replica, ServerNumber taker) {
    if (taker == 0) return;
    SetOwner(replica, taker);
    for (size_t i = domains_.Of(taker); i != 0; i = domains_[i].parent) {
      ++needs_[i].taken;
      SetTurn(i);
    }
  }

  void SetOwner(ServerNumber* replica, ServerNumber owner) {
    --counts_[*replica];
    *replica = owner;
    ++counts_[owner];
  }

  // Returns partition `i` of an order that scatters neighbours, because the
  // first partitions in the order change more than the last ones. The number of
  // partitions is a power of two.
  std::vector<ServerNumber>& Shuffled(size_t i) {
    return owners_[i * 0x9e3779b1 % owners_.size()];
  }

  void AddToGroup(const std::vector<ServerNumber>& partition) {
    for (const ServerNumber owner : partition) group_.Add(owner);
  }
  void RemoveFromGroup(const std::vector<ServerNumber>& partition) {
    for (const ServerNumber owner : partition) group_.Remove(owner);
  }

  const Domains& domains_;
  OwnerGroup group_;  // Empty between the functions.
  Placement& owners_;
  std::vector<size_t> counts_;  // [server]
  std::vector<Need> needs_;     // [domain]
  Random random_;
};

// Places balances the places that servers have in partitions. A place is a
// replica, or the position of first owner. Places move along paths: a server
// with too many gives one to another server, which gives one of its own to the
// next, until the path reaches a server with too few.
class Places {
 public:
  virtual ~Places() = default;

  // Moves places until no server has too many, or there is no path. It prefers
  // paths that change few partitions.
  void Balance() {
    size_t missing = 0;
    for (ServerNumber server = 0; server < partitions_.size(); ++server) {
      missing += std::max(QuotaOf(server), CountOf(server)) - CountOf(server);
    }
    for (ServerNumber server = 0; server < partitions_.size(); ++server) {
      while (missing > 0 && CountOf(server) > QuotaOf(server) &&
             MoveOne(server)) {
        --missing;
      }
    }
  }

 protected:
  Places(const Placement& before, size_t servers, Placement* owners)
      : before_(before), owners_(*owners), partitions_(servers + 1) {}

  void Add(ServerNumber server, size_t partition) {
    partitions_[server].push_back(partition);
  }
  // Whether the search has already found a path to the server.
  bool IsReached(ServerNumber server) const {
    return steps_[server].has_value();
  }

  // How many places the server should have.
  virtual size_t QuotaOf(ServerNumber server) const = 0;
  // Whether the server had the place at the start. Giving it back is free.
  virtual bool HadPlace(size_t partition, ServerNumber server) const = 0;
  // Appends to `takers` the servers that are not reached yet and may get the
  // place of `from`. `owners` are the partition's owners at that point of the
  // path. With `only_former`, it considers only servers that had the place at
  // the start.
  virtual void FindTakers(size_t partition,
                          const std::vector<ServerNumber>& owners,
                          ServerNumber from, bool only_former,
                          std::vector<ServerNumber>* takers) = 0;
  virtual void Give(size_t partition, ServerNumber from, ServerNumber to) = 0;

  const Placement& before_;
  Placement& owners_;

 private:
  struct Step {
    ServerNumber from = 0;
    size_t partition = SIZE_MAX;  // SIZE_MAX: the path begins here.
  };

  size_t CountOf(ServerNumber server) const {
    return partitions_[server].size();
  }

  // False: there is no path from `start`.
  bool MoveOne(ServerNumber start) {
    steps_.assign(partitions_.size(), std::nullopt);
    steps_[start].emplace();
    // The servers whose places are still to be tried. Moves that change no
    // additional partition (`free`) are tried before the others.
    std::deque<ServerNumber> free = {start};
    std::deque<ServerNumber> others = {start};
    std::vector<ServerNumber> takers;
    while (!others.empty()) {
      const bool is_free = !free.empty();
      std::deque<ServerNumber>& queue = is_free ? free : others;
      const ServerNumber from = queue.front();
      queue.pop_front();
      for (const size_t partition : partitions_[from]) {
        const bool had_place = HadPlace(partition, from);
        if (!is_free && !had_place) continue;
        takers.clear();
        FindTakers(partition, OwnersOnPath(from, partition), from,
                   /*only_former=*/is_free && had_place, &takers);
        for (const ServerNumber taker : takers) {
          steps_[taker] = Step{.from = from, .partition = partition};
          if (CountOf(taker) < QuotaOf(taker)) {
            Follow(taker);
            return true;
          }
          free.push_back(taker);
          others.push_back(taker);
        }
      }
    }
    return false;
  }

  // The owners of the partition if the path to `end` is followed.
  std::vector<ServerNumber> OwnersOnPath(ServerNumber end,
                                         size_t partition) const {
    std::vector<ServerNumber> owners = owners_[partition];
    for (; steps_[end]->partition != SIZE_MAX; end = steps_[end]->from) {
      if (steps_[end]->partition == partition) {
        *std::find(owners.begin(), owners.end(), steps_[end]->from) = end;
      }
    }
    return owners;
  }

  void Follow(ServerNumber end) {
    while (steps_[end]->partition != SIZE_MAX) {
      const Step step = *steps_[end];
      Give(step.partition, step.from, end);
      std::vector<size_t>& places = partitions_[step.from];
      places.erase(std::find(places.begin(), places.end(), step.partition));
      Add(end, step.partition);
      end = step.from;
    }
  }

  std::vector<std::vector<size_t>> partitions_;  // [server]
  std::vector<std::optional<Step>> steps_;       // [server]: how to get there.
};

// Balances all replicas, including those that ReplicaMover could not move.
class Replicas final : public Places {
 public:
  Replicas(const Domains& domains, const Placement& before, size_t servers,
           Placement* owners)
      : Places(before, servers, owners),
        domains_(domains),
        everybody_(servers),
        group_(domains) {
    std::iota(everybody_.begin(), everybody_.end(), 1);
    for (size_t partition = 0; partition < owners_.size(); ++partition) {
      for (const ServerNumber owner : owners_[partition]) Add(owner, partition);
    }
  }

 private:
  size_t QuotaOf(ServerNumber server) const override {
    return domains_.QuotaOf(server);
  }
  bool HadPlace(size_t partition, ServerNumber server) const override {
    return Contains(before_[partition], server);
  }
  void FindTakers(size_t partition, const std::vector<ServerNumber>& owners,
                  ServerNumber from, bool only_former,
                  std::vector<ServerNumber>* takers) override {
    for (const ServerNumber owner : owners) group_.Add(owner);
    group_.Remove(from);
    for (const ServerNumber server :
         only_former ? before_[partition] : everybody_) {
      if (!IsReached(server) && group_.MayAdd(server)) {
        takers->push_back(server);
      }
    }
    group_.Add(from);
    for (const ServerNumber owner : owners) group_.Remove(owner);
  }
  void Give(size_t partition, ServerNumber from, ServerNumber to) override {
    std::vector<ServerNumber>& owners = owners_[partition];
    const std::vector<ServerNumber>& before = before_[partition];
    const auto replica = std::find(owners.begin(), owners.end(), from);
    *replica = to;
    // A former owner returns to its old position. The server that it displaces
    // there is a new owner, so it may take any position.
    const auto old = std::find(before.begin(), before.end(), to);
    if (old != before.end()) {
      std::iter_swap(replica, owners.begin() + (old - before.begin()));
    }
  }

  const Domains& domains_;
  std::vector<ServerNumber> everybody_;
  OwnerGroup group_;  // Empty between the functions.
};

// Balances the first owners. Each server can always be first in its share of
// the partitions: splitting each first place equally among the owners would
// achieve that, so a solution in whole numbers exists too.
class FirstOwners final : public Places {
 public:
  FirstOwners(const Placement& before, size_t servers, Placement* owners)
      : Places(before, servers, owners), replicas_(servers + 1) {
    for (size_t partition = 0; partition < owners_.size(); ++partition) {
      Add(owners_[partition].front(), partition);
      for (const ServerNumber owner : owners_[partition]) ++replicas_[owner];
    }
  }

  void Spread() {
    // First limit each server to its share rounded up. Then give each server at
    // least its share rounded down.
    rounding_ = owners_.front().size() - 1;
    Balance();
    rounding_ = 0;
    Balance();
  }

 private:
  size_t QuotaOf(ServerNumber server) const override {
    return (replicas_[server] + rounding_) / owners_.front().size();
  }
  bool HadPlace(size_t partition, ServerNumber server) const override {
    return before_[partition].front() == server;
  }
  void FindTakers(size_t partition, const std::vector<ServerNumber>& owners,
                  ServerNumber /*from*/, bool only_former,
                  std::vector<ServerNumber>* takers) override {
    for (const ServerNumber owner : owners) {
      if (!IsReached(owner) && (!only_former || HadPlace(partition, owner))) {
        takers->push_back(owner);
      }
    }
  }
  void Give(size_t partition, ServerNumber /*from*/, ServerNumber to) override {
    std::vector<ServerNumber>& owners = owners_[partition];
    std::iter_swap(owners.begin(), std::find(owners.begin(), owners.end(), to));
  }

  std::vector<size_t> replicas_;  // [server]
  size_t rounding_ = 0;
};

}  // namespace

Placement Place(const std::vector<Server>& servers, const Placement& present) {
  const Domains domains(servers, present.front().size(), present.size());
  Placement owners = present;
  ReplicaMover(domains, servers.size(), &owners).Move();
  Replicas(domains, present, servers.size(), &owners).Balance();
  if (domains.QuotaOf(0) == 0) {
    FirstOwners(present, servers.size(), &owners).Spread();
  }
  return owners;
}

}  // namespace lissom::cluster
