// Does an acknowledged write stay visible to every later read while the owners
// of its partition change? An exhaustive search over the rules S1 to S5, apart
// from any code that keeps them.
//
// There is one key, one write, and one read that begins after the write was
// acknowledged. Everything may be late for ever: servers adopt decided maps
// when they like, clients hold old maps, and messages that a client sent under
// any of its maps may still arrive. All orders are tried, breadth first.
//
// Each row is a sequence of maps. Some leave a rule out, and must lose the
// write.
#include <bit>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace lissom::cluster::ownership_model_test {
namespace {

using Servers = uint8_t;  // A set, one bit for each.
constexpr Servers kA = 1;
constexpr Servers kB = 2;
constexpr Servers kX = 4;
constexpr Servers kY = 8;
constexpr Servers kZ = 16;
constexpr Servers kV = 32;
constexpr size_t kServers = 6;

// The servers that must all have answered before a replica counts; none: it
// does not count.
struct Replica {
  Servers for_write = 0;
  Servers for_read = 0;
};

struct Map {
  std::vector<Replica> replicas;
  int w = 0;
  int r = 0;
  std::vector<size_t> catch_ups =
      {};  // That must be done before it is decided.
};

// `target` takes over what each of `sources` has at a moment at which it has
// adopted map `after`.
struct NoteOwnCaughtUp {
  Servers sources = 0;
  Servers target = 0;
  size_t after = 0;
};

struct Row {
  std::string name;
  bool is_safe = false;  // What must come out.
  std::vector<Map> maps;
  std::vector<NoteOwnCaughtUp> catch_ups;
  bool refuses_old_maps = true;  // S1.
  bool asks_again = true;        // S2: answers under an older map do not count.
};

struct State {
  uint8_t decided = 0;             // Maps, by their place in the row.
  uint8_t adopted[kServers] = {};  // By each server.
  Servers has_write = 0;
  Servers taken[2] = {};   // By each seal: sources that it has read.
  uint8_t found = 0;       // Seals that found the write,
  uint8_t caught_up = 0;   // and those that are done.
  uint8_t is_reading = 0;  // The write was acknowledged.
  uint8_t client_map = 0;
  Servers answered = 0;          // The present call,
  uint8_t replicas_counted = 0;  // and what that is worth.

  uint64_t Pack() const {
    uint64_t packed = decided;
    const auto add = [&packed](uint64_t value, int bits) {
      packed = packed << bits | value;
    };
    for (const uint8_t map : adopted) add(map, 3);
    add(has_write, kServers);
    add(taken[0], kServers);
    add(taken[1], kServers);
    add(found, 2);
    add(caught_up, 2);
    add(is_reading, 1);
    add(client_map, 3);
    add(answered, kServers);
    add(replicas_counted, 5);
    return packed;
  }
};

std::string Name(Servers servers) {
  std::string name;
  for (size_t i = 0; i < kServers; ++i) {
    if ((servers >> i & 1) != 0) name += "ABxyzv"[i];
  }
  return name;
}

class Search {
 public:
  explicit Search(const Row& row) : row_(row) {
    for (const Map& map : row.maps) {
      for (const Replica& replica : map.replicas) {
        servers_ |= replica.for_write | replica.for_read;
      }
    }
    for (const NoteOwnCaughtUp& catch_up : row.catch_ups)
      servers_ |= catch_up.sources | catch_up.target;
  }

  // The steps that lead to a read without the write; nullopt: there are none.
  std::optional<std::string> FindLoss() {
    queue_.push_back(State());
    seen_[State().Pack()] = {};
    while (!queue_.empty() && !loss_.has_value()) {
      now_ = queue_.front();
      queue_.pop_front();
      Decide();
      for (size_t server = 0; server < kServers; ++server) {
        if ((servers_ >> server & 1) == 0) continue;
        Adopt(server);
        TakeSnapshot(server);
        Answer(server);
      }
      FinishCatchUp();
      LearnMap();
    }
    return loss_;
  }

 private:
  struct Origin {
    uint64_t state = 0;
    std::string step;  // Empty: the beginning.
  };

  void Decide() {
    if (now_.decided + size_t{1} >= row_.maps.size()) return;
    const Map& next_map = row_.maps[now_.decided + size_t{1}];
    for (const size_t catch_up : next_map.catch_ups) {
      if ((now_.caught_up >> catch_up & 1) == 0) return;
    }
    State next = now_;
    ++next.decided;
    Go(next, absl::StrCat("map ", int{next.decided}, " is decided"));
  }

  void Adopt(size_t server) {
    if (now_.adopted[server] >= now_.decided) return;
    State next = now_;
    ++next.adopted[server];
    Go(next, absl::StrCat(Name(Servers(1 << server)), " adopts map ",
                          int{next.adopted[server]}));
  }

  void TakeSnapshot(size_t server) {
    const Servers bit = Servers(1 << server);
    for (size_t i = 0; i < row_.catch_ups.size(); ++i) {
      const NoteOwnCaughtUp& catch_up = row_.catch_ups[i];
      if ((catch_up.sources & bit) == 0 || (now_.taken[i] & bit) != 0 ||
          now_.adopted[server] < catch_up.after || now_.decided == 0) {
        continue;
      }
      State next = now_;
      next.taken[i] |= bit;
      if ((now_.has_write & bit) != 0) next.found |= uint8_t(1 << i);
      Go(next, absl::StrCat(Name(catch_up.target), " pulls from ", Name(bit)));
    }
  }

  void FinishCatchUp() {
    for (size_t i = 0; i < row_.catch_ups.size(); ++i) {
      if ((now_.caught_up >> i & 1) != 0 ||
          now_.taken[i] != row_.catch_ups[i].sources) {
        continue;
      }
      State next = now_;
      next.caught_up |= uint8_t(1 << i);
      if ((now_.found >> i & 1) != 0)
        next.has_write |= row_.catch_ups[i].target;
      Go(next, absl::StrCat(Name(row_.catch_ups[i].target), " is sealed"));
    }
  }

  // Whom the client has asked: with rule S2 the owners of its present map, else
  // those of all that it has held.
  Servers Asked() const {
    Servers asked = 0;
    const size_t first = row_.asks_again ? now_.client_map : 0;
    for (size_t map = first; map <= now_.client_map; ++map) {
      for (const Replica& replica : row_.maps[map].replicas) {
        asked |= now_.is_reading != 0 ? replica.for_read : replica.for_write;
      }
    }
    return asked;
  }

  void Answer(size_t server) {
    const Servers bit = Servers(1 << server);
    if ((Asked() & bit) == 0 || (now_.answered & bit) != 0) return;
    if (row_.refuses_old_maps && now_.adopted[server] > now_.client_map) return;
    State next = now_;
    next.answered |= bit;
    if (row_.asks_again && next.adopted[server] < now_.client_map) {
      next.adopted[server] = now_.client_map;
    }
    if (now_.is_reading == 0) {
      next.has_write |= bit;
      Go(next, absl::StrCat(Name(bit), " stores the write"));
    } else if ((now_.has_write & bit) == 0) {  // Else the read finds it.
      Go(next, absl::StrCat(Name(bit), " answers the read: nothing"));
    }
  }

  void LearnMap() {
    if (now_.client_map >= now_.decided) return;
    State next = now_;
    ++next.client_map;
    if (row_.asks_again) next.answered = 0;
    Go(next, absl::StrCat("the client learns map ", int{next.client_map}));
  }

  void Go(State next, std::string step) {
    const Map& map = row_.maps[next.client_map];
    if (row_.asks_again) next.replicas_counted = 0;
    for (size_t i = 0; i < map.replicas.size(); ++i) {
      const Servers needed = next.is_reading != 0 ? map.replicas[i].for_read
                                                  : map.replicas[i].for_write;
      if (needed != 0 && (needed & ~next.answered) == 0) {
        next.replicas_counted |= uint8_t(1 << i);
      }
    }
    const bool is_read = next.is_reading != 0;
    if (std::popcount(next.replicas_counted) >= (is_read ? map.r : map.w)) {
      if (is_read) {
        loss_ = Path(step + "; the read ends without the write");
        return;
      }
      step += "; the write is acknowledged, and a read begins";
      next.is_reading = 1;
      next.client_map = next.answered = next.replicas_counted = 0;
    }
    if (seen_.try_emplace(next.Pack(), Origin{now_.Pack(), std::move(step)})
            .second) {
      queue_.push_back(next);
    }
  }

  std::string Path(std::string last) const {
    std::string path = std::move(last);
    for (const Origin* at = &seen_.at(now_.Pack()); !at->step.empty();
         at = &seen_.at(at->state)) {
      path = absl::StrCat(at->step, "\n", path);
    }
    return path;
  }

  const Row& row_;
  Servers servers_ = 0;  // Those that the row names.
  State now_;
  std::deque<State> queue_;
  std::unordered_map<uint64_t, Origin> seen_;
  std::optional<std::string> loss_;
};

// Slots with one owner, and moving ones, which count when both have answered.
constexpr Replica One(Servers server) { return {server, server}; }
constexpr Replica kReplicaA = One(kA);
constexpr Replica kReplicaB = One(kB);
constexpr Replica kReplicaX = One(kX);
constexpr Replica kReplicaY = One(kY);
constexpr Replica kReplicaZ = One(kZ);
constexpr Replica kReplicaXy = One(kX | kY);
constexpr Replica kFilling = {};

// x's replica moves to y; `moving` is how it counts meanwhile.
std::vector<Map> Move(int w, int r, Replica moving = kReplicaXy) {
  return {{.replicas = {kReplicaA, kReplicaB, kReplicaX}, .w = w, .r = r},
          {.replicas = {kReplicaA, kReplicaB, moving}, .w = w, .r = r},
          {.replicas = {kReplicaA, kReplicaB, kReplicaY},
           .w = w,
           .r = r,
           .catch_ups = {0}}};
}

std::vector<Row> Rows() {
  const NoteOwnCaughtUp from_x = {kX, kY, 1};
  const NoteOwnCaughtUp from_both = {kA | kB, kY, 1};
  std::vector<Map> behind = Move(2, 2);
  behind[2].catch_ups.clear();
  const std::vector<Map> growth = {
      {.replicas = {kReplicaA}, .w = 1, .r = 1},
      {.replicas = {kReplicaA, kFilling}, .w = 1, .r = 1},
      {.replicas = {kReplicaA, kReplicaB}, .w = 2, .r = 2, .catch_ups = {0}},
      {.replicas = {kReplicaA, kReplicaB, kFilling}, .w = 2, .r = 2},
      {.replicas = {kReplicaA, kReplicaB, kReplicaX},
       .w = 2,
       .r = 2,
       .catch_ups = {1}}};
  return {
      {"a slot moves, R 2 W 2", true, Move(2, 2), {from_x}},
      {"a slot moves, R 1 W 3", true, Move(3, 1), {from_x}},
      {"a slot moves, R 3 W 1", true, Move(1, 3), {from_x}},
      {"a move is given up",
       true,
       {{.replicas = {kReplicaA, kReplicaB, kReplicaX}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, kReplicaB, kReplicaXy}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, kReplicaB, kReplicaX}, .w = 2, .r = 2}},
       {from_x}},
      {"two slots move at once",
       true,
       {{.replicas = {kReplicaA, kReplicaB, kReplicaX}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, One(kB | kZ), kReplicaXy}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, kReplicaZ, kReplicaY},
         .w = 2,
         .r = 2,
         .catch_ups = {0, 1}}},
       {from_x, {kB, kZ, 1}}},
      {"one slot moves after the other",
       true,
       {{.replicas = {kReplicaA, kReplicaB, kReplicaX}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, kReplicaB, kReplicaXy}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, kReplicaB, kReplicaY},
         .w = 2,
         .r = 2,
         .catch_ups = {0}},
        {.replicas = {One(kA | kZ), kReplicaB, kReplicaY}, .w = 2, .r = 2},
        {.replicas = {kReplicaZ, kReplicaB, kReplicaY},
         .w = 2,
         .r = 2,
         .catch_ups = {1}}},
       {from_x, {kA, kZ, 3}}},
      {"without S1: servers do not refuse old maps",
       false,
       Move(2, 2),
       {from_x},
       /*refuses_old_maps=*/false},
      {"without S2: answers of an old map count on",
       false,
       Move(2, 2),
       {from_x},
       true,
       /*asks_again=*/false},
      {"without S3: reads ask x alone",
       false,
       Move(2, 2, {kX | kY, kX}),
       {from_x}},
      {"without S4: y pulls before x has adopted the move",
       false,
       Move(2, 2),
       {{kX, kY, 0}}},
      {"without S4: y alone before the seal", false, behind, {from_x}},
      {"a lost slot is filled from all others",
       true,
       Move(2, 2, kFilling),
       {from_both}},
      {"without S5: y counts for writes while it fills",
       false,
       Move(2, 2, {kY, 0}),
       {from_both}},
      {"without S5: y is filled from one of two",
       false,
       Move(2, 2, kFilling),
       {{kA, kY, 1}}},
      {"x is replaced, but lives and answers a read with R 1",
       false,
       Move(3, 1, kFilling),
       {from_both}},
      {"growth from one copy to two to three",
       true,
       growth,
       {{kA, kB, 1}, {kA | kB, kX, 3}}},
      {"growth from three copies to four to five",
       true,
       {{.replicas = {kReplicaA, kReplicaB, kReplicaX}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, kReplicaB, kReplicaX, kFilling, kFilling},
         .w = 2,
         .r = 2},
        {.replicas = {kReplicaA, kReplicaB, kReplicaX, kReplicaY, kFilling},
         .w = 3,
         .r = 3,
         .catch_ups = {0}},
        {.replicas = {kReplicaA, kReplicaB, kReplicaX, kReplicaY, kReplicaZ},
         .w = 3,
         .r = 3,
         .catch_ups = {1}}},
       {{kA | kB | kX, kY, 1}, {kA | kB | kX | kY, kZ, 2}}},
      {"a lost slot of five is filled from all others",
       true,
       {{.replicas = {kReplicaA, kReplicaB, kReplicaX, kReplicaY, kReplicaZ},
         .w = 3,
         .r = 3},
        {.replicas = {kReplicaA, kReplicaB, kReplicaX, kReplicaY, kFilling},
         .w = 3,
         .r = 3},
        {.replicas = {kReplicaA, kReplicaB, kReplicaX, kReplicaY, One(kV)},
         .w = 3,
         .r = 3,
         .catch_ups = {0}}},
       {{kA | kB | kX | kY, kV, 1}}},
      {"a slot is lost while another one moves",
       true,
       {{.replicas = {kReplicaA, kReplicaB, kReplicaX}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, kReplicaB, kReplicaXy}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, kFilling, kReplicaXy}, .w = 2, .r = 2},
        {.replicas = {kReplicaA, kReplicaZ, kReplicaY},
         .w = 2,
         .r = 2,
         .catch_ups = {0, 1}}},
       {{kA | kX, kZ, 2}, {kX, kY, 2}}},
      {"growth from one copy to three at once",
       false,
       {{.replicas = {kReplicaA}, .w = 1, .r = 1},
        {.replicas = {kReplicaA, kFilling, kFilling}, .w = 1, .r = 1},
        {.replicas = {kReplicaA, kReplicaB, kReplicaX},
         .w = 2,
         .r = 2,
         .catch_ups = {0, 1}}},
       {{kA, kB, 1}, {kA, kX, 1}}},
  };
}

TEST(OwnershipModel, OnlyWithAllRulesNoWriteIsLost) {
  for (const Row& row : Rows()) {
    const std::optional<std::string> loss = Search(row).FindLoss();
    EXPECT_EQ(loss.has_value(), !row.is_safe)
        << row.name << "\n"
        << loss.value_or("nothing was lost");
  }
}

}  // namespace
}  // namespace lissom::cluster::ownership_model_test
