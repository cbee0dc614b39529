#include "src/distributed/cluster/controller/level_rise.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/voters.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// A request for a newer map, with the level in a field that such a request does
// not use. A space and the number of the eventual database follow.
Message AcceptanceOf(FeatureLevel level, int eventual_db, const Map& map) {
  Message message;
  message.body = MapMessage{.kind = MapMessage::Kind::kAsk,
                            .version = map.version,
                            .map = absl::StrCat(level, " ", eventual_db)};
  return message;
}

}  // namespace

absl::Status LevelRise::Load() {
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace place, ReadPlace(db_));
  own_accepted_ = place.accepted;
  return absl::OkStatus();
}

// --- What the others say -----------------------------------------------------

void LevelRise::NoteOffer(ServerNumber server, FeatureLevel offered) {
  MutexLock lock(mu_);
  offered_[server] = offered;
}

void LevelRise::ForgetOffer(ServerNumber server) {
  MutexLock lock(mu_);
  offered_.erase(server);
}

void LevelRise::TakeAcceptance(ServerNumber from, const Body& body) {
  const MapMessage* const message = std::get_if<MapMessage>(&body);
  if (message == nullptr || message->kind != MapMessage::Kind::kAsk) return;
  const std::pair<absl::string_view, absl::string_view> words =
      absl::StrSplit(message->map, ' ');
  FeatureLevel level = 0;
  if (!absl::SimpleAtoi(words.first, &level)) return;
  MutexLock lock(mu_);
  if (int number = 0; absl::SimpleAtoi(words.second, &number)) {
    eventual_dbs_[from] = number;
  }
  accepted_[from] = std::max(accepted_[from], level);
}

std::vector<ServerNumber> LevelRise::FindBehind(const Levels& levels,
                                                const Map& map,
                                                ServerNumber self) {
  std::vector<ServerNumber> behind;
  for (const Server& server : map.servers) {
    if (server.number == self || server.state == Server::State::kGone) continue;
    const auto found = levels.find(server.number);
    if (found == levels.end() || found->second <= map.level) {
      behind.push_back(server.number);
    }
  }
  return behind;
}

std::vector<ServerNumber> LevelRise::HeldBackBy(const Map& map,
                                                ServerNumber self) const {
  if (map.level == kMaxLevel) return {};
  MutexLock lock(mu_);
  std::vector<ServerNumber> behind = FindBehind(offered_, map, self);
  if (options_.keep_level) {
    behind.insert(std::lower_bound(behind.begin(), behind.end(), self), self);
  }
  return behind;
}

// --- What this server does ---------------------------------------------------

absl::Status LevelRise::Step(const Map& map, ServerNumber self,
                             const std::vector<ServerNumber>& down,
                             Transport& transport) {
  constexpr absl::Duration kPause = absl::Milliseconds(200);
  const absl::Duration due =
      std::exchange(next_step_, absl::InfiniteDuration());
  const Server* const own = map.Find(self);
  if (own == nullptr) return absl::OkStatus();
  if (map.level < kMinLevel) return Accept(*own, kMinLevel);
  if (map.level == kMaxLevel || !HeldBackBy(map, self).empty()) {
    // A server that began at this level has not marked its directory yet.
    return Accept(*own, map.level);
  }
  LISSOM_RETURN_IF_ERROR(Accept(*own, map.level + 1));
  if (FindPlanner(map, down) == self) AskForRise(map, self);
  const absl::Duration now = options_.clock->Monotonic();
  if (due != absl::InfiniteDuration() && now < due) {
    next_step_ = due;
    return absl::OkStatus();
  }
  next_step_ = now + kPause;
  for (const ServerNumber voter : map.voters) {
    if (voter != self)
      transport.Send(voter,
                     {AcceptanceOf(own_accepted_, OwnEventualDb(), map)});
  }
  return absl::OkStatus();
}

absl::Status LevelRise::Accept(const Server& self, FeatureLevel level) {
  if (level <= own_accepted_) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(
      StorePlace(db_, {.directory = self.directory, .accepted = level}));
  own_accepted_ = level;
  return absl::OkStatus();
}

ServerNumber LevelRise::FindOtherEventualDb(const Map& map) const {
  MutexLock lock(mu_);
  for (const auto& [server, number] : eventual_dbs_) {
    if (number != OwnEventualDb() && map.Find(server) != nullptr) return server;
  }
  return 0;
}

void LevelRise::AskForRise(const Map& map, ServerNumber self) {
  constexpr absl::Duration kTimeToAgree = absl::Seconds(2);
  const absl::Duration now = options_.clock->Monotonic();
  {
    MutexLock lock(mu_);
    if (!FindBehind(accepted_, map, self).empty()) return;
  }
  const FeatureLevel level = map.level + 1;
  const ServerNumber other =
      level == kSixthLevel ? FindOtherEventualDb(map) : 0;
  if (other != 0) {
    if (std::exchange(logged_other_, other) == other) return;
    Quietly([&] {
      options_.log->Log(
          LogLevel::kError,
          absl::StrCat("servers ", self, " and ", other,
                       " have different values of --eventual-db, so their "
                       "clients see different keys under one number. The "
                       "feature level rises when all have the same value"));
    });
    return;
  }
  if (level == asked_for_ && now < next_ask_) return;
  asked_for_ = level;
  next_ask_ = now + kTimeToAgree;
  updates_.Change(
      {.kind = MapChange::Kind::kRaiseLevel,
       .server = map.servers.back().number,
       .level = level,
       .eventual_db = OwnEventualDb()},
      kTimeToAgree, [log = options_.log, level](const absl::Status& result) {
        if (!result.ok()) return;
        Quietly([&] {
          log->Log(LogLevel::kInfo,
                   absl::StrCat("the feature level has risen to ", level));
        });
      });
}

}  // namespace lissom::cluster
