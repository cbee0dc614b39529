#include "src/distributed/cluster/controller/membership.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

bool Exists(const Map& map) { return map.cluster != 0; }

// The first servers of a cluster are those of the list that has created it.
// They keep their addresses until all of them know the cluster.
bool IsCreatedWith(const Map& map, const Map& list) {
  return map.copies == list.copies &&
         map.partitions.size() == list.partitions.size() &&
         map.servers.size() >= list.servers.size() &&
         std::equal(list.servers.begin(), list.servers.end(),
                    map.servers.begin(), [](const Server& a, const Server& b) {
                      return a.address == b.address;
                    });
}

// Whether servers with these maps may belong together. At most one of the
// clusters exists.
bool HaveSameList(const Map& a, const Map& b) {
  if (Exists(a)) return IsCreatedWith(a, b);
  if (Exists(b)) return IsCreatedWith(b, a);
  // Each server knows only its own weight, rack and data centre.
  return IsCreatedWith(a, b) && IsCreatedWith(b, a);
}

absl::Status ImpossibleError(const std::string& who) {
  return absl::FailedPreconditionError(
      absl::StrCat(who, " sent a handshake that cannot be true"));
}

// Whether this version can work with the sender of `hello`. `has_map` says that
// its map could be decoded.
absl::Status CheckRelease(const Hello& hello, bool has_map,
                          const std::string& who) {
  if (hello.levels.max < kMinLevel) {
    return absl::FailedPreconditionError(absl::StrCat(
        who,
        " runs a release of lissom before 0.6.0, which cannot be in a "
        "cluster with this one. Upgrade that server"));
  }
  if (hello.levels.min <= kMaxLevel &&
      (has_map || !absl::IsUnimplemented(DecodeMap(hello.map).status()))) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "the handshake of ", who,
      " was written by a later version of lissom, and needs a feature level "
      "above ",
      kMaxLevel, ". Upgrade the server that refuses it"));
}

// `map` is the newer of the two servers' maps.
absl::Status CheckDirectory(const Map& map, ServerNumber server,
                            uint64_t directory) {
  const std::string who = absl::StrCat("server ", server);
  if (server > map.servers.size()) return ImpossibleError(who);
  if (map.servers[server - 1].directory == directory) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      who,
      " was started with another directory than the one that it had when it "
      "became a server of the cluster. Without that it does not know what was "
      "written. If it is lost, replace the server (LISSOM REPLACE ",
      server, "), and let it join as a new one"));
}

}  // namespace

Membership::Membership(const Options& options)
    : directory_(options.directory),
      keep_level_(options.keep_level),
      eventual_db_(options.eventual_db),
      alone_until_(options.alone_until),
      joining_(options.joining),
      old_map_(options.old_map),
      self_(options.self) {
  if (options.map != nullptr) SetMap(options.map);
}

void Membership::SetMap(std::shared_ptr<const Map> map) {
  map_ = std::move(map);
  map_bytes_ = EncodeMap(*map_);
  const ServerNumber self = FindDirectory(*map_, directory_);
  if (self != 0) self_ = self;
}

absl::Status Membership::Adopt(std::shared_ptr<const Map> map) {
  const std::shared_ptr<const Map> before = map_;
  SetMap(std::move(map));
  if (learned_ != nullptr && !ShouldHave(*learned_)) learned_ = nullptr;
  if (before == nullptr) refusal_.clear();  // It has joined.
  if (map_->Find(self_) != nullptr) return CheckEventualDb(*map_, eventual_db_);
  const bool was_there = before != nullptr && before->Find(self_) != nullptr;
  return GoneError(was_there ? *before : *map_, self_);
}

LevelRange Membership::OwnLevels() const {
  if (!keep_level_) return {};
  return {.offered =
              map_ == nullptr ? kMinLevel : std::max(map_->level, kMinLevel)};
}

Hello Membership::OwnHello() const {
  Hello hello = {.server = self_, .directory = directory_, .map = map_bytes_};
  hello.levels = OwnLevels();
  if (!created()) hello.eventual_db = eventual_db_;
  if (map_ != nullptr) return hello;
  hello.map = old_map_;
  hello.joins = joining_;
  hello.joins->directory = directory_;
  return hello;
}

void Membership::NoteAnswer(ServerNumber server, const absl::Status& answer) {
  const bool is_joining = map_ == nullptr;
  if (absl::IsFailedPrecondition(answer) || (is_joining && !answer.ok())) {
    refusal_ = PrintableText(ToStd(answer.message()));
    refusal_with_ = server;
  } else if (server == refusal_with_) {  // What was wrong has been corrected.
    refusal_.clear();
  }
}

std::shared_ptr<const Map> Membership::Decode(std::string_view map) const {
  if (map_ != nullptr && map == map_bytes_) return map_;
  absl::StatusOr<Map> decoded = DecodeMap(map);
  if (!decoded.ok()) return nullptr;
  return std::make_shared<const Map>(*std::move(decoded));
}

absl::Status Membership::Check(const Hello& hello, absl::Duration now) {
  const std::string who = absl::StrCat("server ", hello.server);
  if (hello.protocol != Hello::kProtocol) {
    return absl::FailedPreconditionError(absl::StrCat(
        who, " speaks version ", hello.protocol,
        " of the protocol, and server ", self_, " version ", Hello::kProtocol));
  }
  const std::shared_ptr<const Map> theirs = Decode(hello.map);
  LISSOM_RETURN_IF_ERROR(CheckRelease(hello, theirs != nullptr, who));
  if (theirs == nullptr || hello.server == 0 ||
      hello.server > theirs->servers.size() || hello.directory == 0) {
    return ImpossibleError(who);
  }
  if (map_ != nullptr) LISSOM_RETURN_IF_ERROR(Refusal(hello, *theirs, now));
  Learn(theirs);
  if (map_ == nullptr) {
    return absl::UnavailableError(
        "this server joins a cluster, and has no number yet");
  }
  if (!created()) {
    if (!Exists(*theirs)) {
      LISSOM_RETURN_IF_ERROR(NoteHandshake(hello, *theirs, now));
    }
    return absl::UnavailableError(
        absl::StrCat("server ", self_, " does not know the cluster yet"));
  }
  if (map_->Find(hello.server) == nullptr) {
    return absl::UnavailableError(absl::StrCat(
        "server ", self_, " has not heard yet that ", who, " has joined"));
  }
  return absl::OkStatus();
}

absl::Status Membership::Refusal(const Hello& hello, const Map& theirs,
                                 absl::Duration now) const {
  const std::string who = absl::StrCat("server ", hello.server);
  const bool both_exist = created() && Exists(theirs);
  if (both_exist && theirs.cluster != map_->cluster) {
    if (now >= alone_until_) {
      return absl::FailedPreconditionError(
          absl::StrCat(who, " belongs to another cluster than server ", self_));
    }
    return absl::DataLossError(absl::StrCat(
        who,
        " belongs to a cluster that has another server at this address. This "
        "server began as a cluster of its own, with an empty directory. Is the "
        "right disk mounted? If this is to be a new cluster, remove the "
        "directory and use another address"));
  }
  if (!both_exist && !HaveSameList(*map_, theirs)) {
    return absl::FailedPreconditionError(absl::StrCat(
        who,
        " has another list of servers, or another number of copies or "
        "partitions, than server ",
        self_));
  }
  if (hello.server == self_) {
    return absl::FailedPreconditionError(
        absl::StrCat("two servers believe that they are server ", self_));
  }
  const Map& newest = IsNewer(theirs) ? theirs : *map_;
  if (!Exists(newest)) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(CheckDirectory(newest, hello.server, hello.directory));
  LISSOM_RETURN_IF_ERROR(CheckDirectory(newest, self_, directory_));
  if (newest.Find(hello.server) != nullptr) {
    return CheckKnowsLevel(newest, who, hello.levels.max);
  }
  return absl::FailedPreconditionError(
      absl::StrCat(who,
                   " is no server of the cluster any more: it has left, or was "
                   "replaced"));
}

absl::Status Membership::CheckJoining(const Hello& hello) const {
  const Server& joining = *hello.joins;
  if (hello.server != 0 || hello.directory == 0 ||
      joining.directory != hello.directory || joining.address.empty() ||
      joining.number > map_->servers.size()) {
    return ImpossibleError("a server that wants to join");
  }
  const std::string who = "the server that wants to join";
  LISSOM_RETURN_IF_ERROR(CheckRelease(hello, hello.map.empty(), who));
  LISSOM_RETURN_IF_ERROR(CheckKnowsLevel(*map_, who, hello.levels.max));
  LISSOM_RETURN_IF_ERROR(CheckEventualDb(*map_, hello.eventual_db));
  if (hello.map.empty()) return absl::OkStatus();
  const std::shared_ptr<const Map> theirs = Decode(hello.map);
  if (theirs != nullptr && theirs->cluster == map_->cluster) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat("server ", self_,
                   " belongs to another cluster than the one to which this "
                   "server is to come back"));
}

absl::Status Membership::CheckJoinedCluster(std::string_view map) const {
  if (map_ != nullptr) return absl::OkStatus();
  const std::shared_ptr<const Map> theirs = Decode(map);
  if (theirs == nullptr || !Exists(*theirs)) return absl::OkStatus();
  return CheckEventualDb(*theirs, eventual_db_);
}

// --- Maps --------------------------------------------------------------------

bool Membership::IsNewer(const Map& map) const {
  return Exists(map) && (!created() || map.version > map_->version);
}

// Whether it is a newer map of this server's cluster, or the one that it waits
// for.
bool Membership::ShouldHave(const Map& map) const {
  if (!IsNewer(map)) return false;
  if (created()) return map.cluster == map_->cluster;
  const ServerNumber self = FindDirectory(map, directory_);
  if (map_ == nullptr) return self != 0;
  return self == self_ && IsCreatedWith(map, *map_);
}

void Membership::Learn(std::string_view map) {
  const std::shared_ptr<const Map> decoded = Decode(map);
  if (decoded != nullptr) Learn(decoded);
}

void Membership::Learn(const std::shared_ptr<const Map>& map) {
  const bool is_news = learned_ == nullptr || map->version > learned_->version;
  if (is_news && ShouldHave(*map)) learned_ = map;
}

std::shared_ptr<const Map> Membership::TakeLearned() {
  return std::exchange(learned_, nullptr);
}

// If all servers are present and none of them knows a cluster, then no cluster
// exists, and server 1 creates it, at the level that all of them offer.
absl::Status Membership::NoteHandshake(const Hello& hello, const Map& theirs,
                                       absl::Duration now) {
  handshakes_.resize(map_->servers.size());
  if (self_ == 1 && hello.eventual_db.has_value() &&
      hello.eventual_db != eventual_db_) {
    handshakes_[hello.server - 1] = {};
    return absl::FailedPreconditionError(absl::StrCat(
        "the cluster cannot be created: server ", hello.server,
        " has --eventual-db ", *hello.eventual_db,
        ", and server 1 does not. Give all servers the same value"));
  }
  handshakes_[hello.server - 1] = {.directory = hello.directory,
                                   .when = now,
                                   .server = theirs.servers[hello.server - 1],
                                   .offered = hello.levels.offered};
  if (self_ != 1 || learned_ != nullptr) return absl::OkStatus();
  handshakes_[0] = {.directory = directory_,
                    .when = now,
                    .server = map_->servers[0],
                    .offered = OwnLevels().offered};
  std::vector<uint64_t> directories;
  std::vector<Server> founders;
  FeatureLevel level = kMaxLevel;
  for (const LastHandshake& handshake : handshakes_) {
    if (now - handshake.when > kPresent) return absl::OkStatus();
    directories.push_back(handshake.directory);
    level = std::min(level, std::max(handshake.offered, kMinLevel));
    founders.push_back(handshake.server);
  }
  Map list = *map_;
  list.servers = std::move(founders);
  LISSOM_ASSIGN_OR_RETURN(list, PlaceOnFounders(std::move(list)));
  learned_ = std::make_shared<const Map>(
      CreateCluster(list, directories, level, eventual_db_));
  return absl::OkStatus();
}

}  // namespace lissom::cluster
