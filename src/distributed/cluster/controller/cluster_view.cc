#include "src/distributed/cluster/controller/cluster_view.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "util/error.h"

namespace lissom::cluster {

absl::Status ClusterView::LoadHeartbeats(DB& db, absl::Duration now) {
  if (map() == nullptr) return absl::OkStatus();
  heartbeats_.emplace(self(), *map(), now);
  std::string stored;
  const absl::Status status = db.Get(ReadOptions(), kHeartbeatsKey, &stored);
  if (absl::IsNotFound(status)) return absl::OkStatus();
  return status.ok() ? heartbeats_->Load(stored) : status;
}

void ClusterView::AskBeforeBegin(const std::string& address) {
  single_server_start_.emplace(address, *map());
  addresses_.AskOnly(address);
}

void ClusterView::EndSingleServerStart() {
  if (!single_server_start_.has_value()) return;
  single_server_start_.reset();
  addresses_.AskOnly("");
}

// --- What the others say -----------------------------------------------------

Hello ClusterView::OwnHello() const {
  Hello hello = membership_.OwnHello();
  if (single_server_start_.has_value()) {
    single_server_start_->MakeQuestion(&hello);
    return hello;
  }
  addresses_.AddOwnAddress(&hello);
  if (!heartbeats_.has_value()) return hello;
  hello.heartbeats = heartbeats_->Known();
  hello.heartbeats.map = map()->version;
  return hello;
}

absl::Status ClusterView::Handshake(const Hello& peer, absl::Duration now) {
  absl::Status status = membership_.Check(peer, now);
  membership_.NoteAnswer(peer.server, status);
  // Only a member is believed.
  if (status.ok())
    status = heartbeats_->Handshake(peer.server, peer.heartbeats);
  const uint64_t changes = addresses_.changes();
  if (status.ok()) status = addresses_.Take(peer, *heartbeats_, now);
  if (addresses_.changes() != changes) on_news_();
  status = NoteFailure(std::move(status));
  // There may be a map to store, or this was the last missing handshake.
  if (!is_ready_ || membership_.has_learned()) on_news_();
  // Until the workers run, messages would be lost, and their senders would
  // wait.
  return status.ok() && !is_ready_ ? NotReadyError() : status;
}

void ClusterView::TakeRefusal(ServerNumber server, const absl::Status& why,
                              const std::string& map) {
  if (single_server_start_.has_value()) {
    if (failure_.ok()) failure_ = single_server_start_->TakeRefusal(why, map);
    on_news_();
  }
  membership_.NoteAnswer(server, why);
  addresses_.TakeRefusal(why);
  // A server that waits has sent no heartbeat, so the later one is not its own.
  if (addresses_.is_waiting() && absl::IsOutOfRange(why)) {
    NoteFailure(absl::DataLossError(why.message())).IgnoreError();
  }
  if (failure_.ok()) failure_ = membership_.CheckJoinedCluster(map);
  membership_.Learn(map);
  if (membership_.has_learned() || !failure_.ok()) on_news_();
}

void ClusterView::TakeEarlyJoin(const Hello& hello) {
  if (!single_server_start_.has_value()) return;
  single_server_start_->TakeJoin(hello);
  on_news_();
}

// Impossible heartbeats are dropped.
bool ClusterView::TakeHeartbeats(ServerNumber from,
                                 const Heartbeats& heartbeats,
                                 absl::Duration now) {
  NoteFailure(heartbeats_->Take(from, heartbeats, now)).IgnoreError();
  return heartbeats.map > map()->version;
}

// --- What the server does ----------------------------------------------------

void ClusterView::Adopt(const std::shared_ptr<const Map>& map,
                        absl::Duration now) {
  // A directory that joins only now is no old copy, so the server need not wait
  // for handshakes.
  if (this->map() == nullptr) handshake_end_ = -absl::InfiniteDuration();
  absl::Status status = membership_.Adopt(map);
  if (!heartbeats_.has_value()) heartbeats_.emplace(self(), *map, now);
  heartbeats_->SetServers(*map, now);
  addresses_.SetMap(map, self());
  if (map->servers.size() > 1) EndSingleServerStart();
  if (status.ok() || !failure_.ok()) return;
  failure_ = CopyForThread(status);
  is_ready_ = false;
  on_news_();
}

bool ClusterView::MayBegin(absl::Duration now, absl::Duration handshake_time) {
  if (!membership_.created() || !failure_.ok()) return false;
  if (single_server_start_.has_value()) return single_server_start_->MayBegin();
  if (addresses_.is_waiting()) return addresses_.MayBegin(now, handshake_time);
  handshake_end_ = std::min(handshake_end_, now + handshake_time);
  return heartbeats_->HasMetAll() || now >= handshake_end_;
}

void ClusterView::Begin(absl::Duration now) {
  heartbeats_->BeginToListen(now);
  addresses_.Begin();
  EndSingleServerStart();
  is_ready_ = failure_.ok();
}

absl::Status ClusterView::NoteFailure(absl::Status status) {
  const bool must_stop = absl::IsDataLoss(status) || absl::IsCancelled(status);
  if (must_stop && failure_.ok()) {
    failure_ = CopyForThread(status);
    is_ready_ = false;
    on_news_();
  }
  return status;
}

absl::Status ClusterView::NotReadyError() const {
  if (!failure_.ok()) return CopyForThread(failure_);
  if (single_server_start_.has_value())
    return single_server_start_->WhyWaiting();
  std::string why = membership_.refusal();
  if (addresses_.is_waiting()) {
    why = addresses_.WhyWaiting();
  } else if (membership_.created()) {
    why = absl::StrCat("server ", self(),
                       " has just started, and first completes its handshakes");
  } else if (map() == nullptr) {
    why = absl::StrCat("this server is joining a cluster",
                       why.empty() ? "" : ", which has answered: ", why);
  } else if (why.empty()) {
    why = "the cluster is created when all its servers have met";
  }
  return NotWritten(why);
}

HeartbeatTable::Heartbeat ClusterView::NextHeartbeat(Random& random) {
  if (!heartbeats_.has_value()) return {};
  HeartbeatTable::Heartbeat heartbeat = heartbeats_->Next(random);
  heartbeat.heartbeats.map = map()->version;
  return heartbeat;
}

std::vector<ServerNumber> ClusterView::Down(absl::Duration now) const {
  return is_ready_ ? heartbeats_->Down(now) : std::vector<ServerNumber>();
}

// A server may have joined with a wrong address. If it became a voter, the map
// could lose its majority for good.
std::vector<ServerNumber> ClusterView::Unreachable(absl::Duration now) const {
  if (!is_ready_) return {};
  std::vector<ServerNumber> servers = heartbeats_->Unreachable(now);
  for (const Server& server : map()->servers) {
    if (server.state != Server::State::kGone &&
        !heartbeats_->HasReached(server.number) &&
        !Contains(map()->voters, server.number) &&
        !Contains(servers, server.number)) {
      servers.push_back(server.number);
    }
  }
  return servers;
}

absl::Status ClusterView::CheckChange(const MapChange& change,
                                      absl::Duration now) const {
  if (!is_ready_) return NotReadyError();
  if (change.kind != MapChange::Kind::kReplace ||
      map()->Find(change.server) == nullptr ||
      Contains(Down(now), change.server)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat("server ", change.server,
                   " was heard in the last 5 seconds. If it is lost, try again "
                   "then. If it works, use LISSOM LEAVE ",
                   change.server));
}

}  // namespace lissom::cluster
