// MapWorld runs the servers of a cluster that decide on maps, in one thread and
// in virtual time. Until Heal() messages are lost, come late or twice, and
// servers crash before or after they have stored something.
//
// It keeps every map that a server has adopted, and notices when two of them
// have the same version.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_MAP_WORLD_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_MAP_WORLD_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/random.h"

namespace lissom::cluster {

// Ways to break the rules of Paxos. The servers must then disagree.
enum class PaxosRule {
  kNone,
  kVotesAreDurable,     // Without it a voter forgets its vote when it crashes.
  kAcceptedIsProposed,  // Without it voters do not say what they accepted.
};

// Machine is MapKeeper, or has the same functions.
template <typename Machine>
class MapWorld {
 public:
  using Output = typename Machine::Output;
  // Starts a server that has stored this map. `start` is new each time.
  using Maker = std::function<std::unique_ptr<Machine>(
      ServerNumber self, uint64_t start, std::shared_ptr<const Map> map)>;

  MapWorld(const Map& first, uint64_t seed, Maker maker,
           PaxosRule left_out = PaxosRule::kNone)
      : random_(seed), maker_(std::move(maker)), left_out_(left_out) {
    Adopt(std::make_shared<const Map>(first));
  }

  absl::Duration now() const { return now_; }
  // Empty: nothing.
  const std::string& wrong() const { return wrong_; }
  // All maps that servers have adopted, by version.
  const std::map<uint64_t, std::shared_ptr<const Map>>& maps() const {
    return maps_;
  }
  // The newest map that a server has stored. One that was decided just before a
  // crash is known to nobody, until the next proposer finds it in the votes.
  const Map& newest() const {
    const Map* newest = maps_.begin()->second.get();
    for (const auto& [number, member] : members_) {
      if (member.map->version > newest->version) newest = member.map.get();
    }
    return *newest;
  }
  // The map that the server has stored.
  const Map& map(ServerNumber server) const { return *members_.at(server).map; }
  // Changes when it starts again.
  uint64_t StartOf(ServerNumber server) const {
    return members_.at(server).start;
  }
  ServerNumber AnyServer() {
    return static_cast<ServerNumber>(1 + random_.Uniform(members_.size()));
  }

  void Run(absl::Duration duration) {
    const absl::Duration end = now_ + duration;
    while (wrong_.empty() && Step(end)) {
    }
    now_ = end;
  }
  // Has the machine of a server do something, and does what it says. False: the
  // server is down, or busy with its disk.
  bool Do(ServerNumber server,
          const std::function<void(Machine&, Output*)>& call) {
    Member& member = members_.at(server);
    if (member.machine == nullptr || now_ < member.ready) return false;
    Output output;
    call(*member.machine, &output);
    Perform(server, member, output);
    return true;
  }
  // The server never comes back.
  void Kill(ServerNumber server) {
    members_.at(server).machine = nullptr;
    members_.at(server).ready = absl::InfiniteDuration();
  }
  // From now on nothing is lost, and servers that are down start.
  void Heal() {
    has_faults_ = false;
    for (auto& [number, member] : members_) {
      if (member.ready != absl::InfiniteDuration()) member.ready = now_;
    }
  }

 private:
  struct Member {
    std::shared_ptr<const Map> map;  // These two are on its disk.
    std::string vote = {};
    std::unique_ptr<Machine> machine = nullptr;  // Null: it is down.
    uint64_t start = 0;
    // When its disk has done its work, or when it starts again.
    absl::Duration ready = absl::ZeroDuration();
    absl::Duration next_heartbeat = absl::ZeroDuration();
  };
  struct Letter {
    ServerNumber from = 0;
    ServerNumber to = 0;
    Body body;
  };

  bool Happens(uint64_t one_in) { return has_faults_ && random_.OneIn(one_in); }
  absl::Duration UpTo(absl::Duration maximum) {
    const auto micros =
        static_cast<uint64_t>(absl::ToInt64Microseconds(maximum));
    return absl::Microseconds(random_.Uniform(micros));
  }

  // The next thing that happens before `end`. False: there is none.
  bool Step(absl::Duration end) {
    ServerNumber next = 0;
    absl::Duration when = end;
    for (const auto& [number, member] : members_) {
      if (DueTime(member) >= when) continue;
      next = number;
      when = DueTime(member);
    }
    if (!letters_.empty() && letters_.begin()->first < when) {
      now_ = std::max(now_, letters_.begin()->first);
      Deliver(letters_.extract(letters_.begin()).mapped());
      return true;
    }
    if (next == 0) return false;
    idle_ticks_ = when > now_ ? 0 : idle_ticks_ + 1;
    if (idle_ticks_ > 1000) wrong_ = "a timer is always due";
    now_ = std::max(now_, when);
    Wake(next, members_.at(next));
    return true;
  }
  absl::Duration DueTime(const Member& member) const {
    if (member.machine == nullptr) return member.ready;
    return std::max(
        {now_, member.ready,
         std::min(member.machine->NextTimer(), member.next_heartbeat)});
  }

  void Wake(ServerNumber number, Member& member) {
    if (member.machine == nullptr) {
      member.start = ++starts_;
      member.machine = maker_(number, member.start, member.map);
      const absl::Status status = member.vote.empty()
                                      ? absl::OkStatus()
                                      : member.machine->Load(member.vote);
      if (!status.ok()) wrong_ = status.ToString();
    } else if (now_ >= member.next_heartbeat) {
      member.next_heartbeat = now_ + absl::Seconds(1);
      Post({.from = number,
            .to = AnyServer(),
            .body = Heartbeats{
                .newest = {}, .heard = {}, .map = member.map->version}});
    } else {
      Do(number, [this](Machine& machine, Output* output) {
        machine.Tick(now_, Down(), output);
      });
    }
  }

  // During the faults some servers are wrong about the others.
  std::vector<ServerNumber> Down() {
    std::vector<ServerNumber> down;
    for (const auto& [number, member] : members_) {
      if (member.machine == nullptr || Happens(8)) down.push_back(number);
    }
    return down;
  }

  // --- The network -----------------------------------------------------------

  void Post(const Letter& letter) {
    for (int copies = Happens(8) ? 2 : 1; copies > 0; --copies) {
      if (Happens(8)) continue;
      const absl::Duration delay =
          UpTo(Happens(16) ? absl::Seconds(4) : absl::Milliseconds(10));
      letters_.emplace(std::max(now_, members_.at(letter.from).ready) + delay,
                       letter);
    }
  }

  void Deliver(const Letter& letter) {
    Member& receiver = members_.at(letter.to);
    if (letter.to == letter.from || receiver.machine == nullptr) return;
    if (now_ < receiver.ready) {
      letters_.emplace(receiver.ready, letter);
    } else if (receiver.map->Find(letter.from) == nullptr) {
      Handshake(letter.from, letter.to);
    } else {
      Do(letter.to, [&](Machine& machine, Output* output) {
        if (const auto* heartbeats = std::get_if<Heartbeats>(&letter.body)) {
          machine.Hear(letter.from, heartbeats->map, now_, output);
        } else {
          machine.Take(letter.from, letter.body, now_, output);
        }
      });
    }
  }

  // One of them does not know that the other has joined, or is gone. So the
  // link is refused, and they tell each other their maps.
  void Handshake(ServerNumber a, ServerNumber b) {
    for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)}) {
      const std::string map = EncodeMap(*members_.at(from).map);
      Do(to,
         [&](Machine& machine, Output* output) { machine.Learn(map, output); });
    }
  }

  // --- A server --------------------------------------------------------------

  void Perform(ServerNumber number, Member& member, const Output& output) {
    if (output.map != nullptr) Adopt(output.map);
    const bool stores = output.map != nullptr || output.vote.has_value();
    const bool crashes = Happens(64);
    if (crashes && random_.OneIn(2)) return Crash(member);
    if (output.map != nullptr) member.map = output.map;
    if (output.vote.has_value()) member.vote = *output.vote;
    if (stores) member.ready = now_ + UpTo(absl::Milliseconds(10));
    if (crashes) return Crash(member);
    for (const Outgoing& outgoing : output.messages) {
      Letter letter = {number, outgoing.to, outgoing.message.body};
      if (left_out_ == PaxosRule::kAcceptedIsProposed) HideAccepted(&letter);
      Post(letter);
    }
    if (member.map->Find(number) == nullptr) Kill(number);
  }

  void Crash(Member& member) {
    member.machine = nullptr;
    member.ready = now_ + UpTo(absl::Seconds(2));
    if (left_out_ == PaxosRule::kVotesAreDurable) member.vote.clear();
  }

  static void HideAccepted(Letter* letter) {
    auto* message = std::get_if<MapMessage>(&letter->body);
    if (message == nullptr || message->kind != MapMessage::Kind::kPrepared) {
      return;
    }
    message->accepted = {};
    message->map.clear();
  }

  void Adopt(const std::shared_ptr<const Map>& map) {
    const auto [known, is_new] = maps_.emplace(map->version, map);
    if (*known->second != *map) {
      wrong_ = absl::StrCat("two maps have version ", map->version);
    }
    for (const Server& server : map->servers) {
      if (members_.contains(server.number)) continue;
      members_[server.number].map = map;
      members_[server.number].ready = now_;
    }
  }

  Random random_;
  const Maker maker_;
  const PaxosRule left_out_;
  bool has_faults_ = true;
  absl::Duration now_ = absl::Seconds(1000);
  int idle_ticks_ = 0;
  uint64_t starts_ = 0;
  std::map<ServerNumber, Member> members_;
  std::multimap<absl::Duration, Letter> letters_;
  std::map<uint64_t, std::shared_ptr<const Map>> maps_;
  std::string wrong_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_MAP_WORLD_H_
