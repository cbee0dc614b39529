#include "src/cluster/backup/backup_coordinator.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "util/strings.h"

namespace lissom::cluster {

BackupCoordinator::BackupCoordinator(Options options, const Map& map,
                                     absl::Duration now)
    : options_(std::move(options)) {
  for (const Server& server : map.servers) {
    if (server.state != Server::State::kGone) parts_.push_back(server.number);
  }
  Begin(BackupMessage::Step::kPause, now);
}

void BackupCoordinator::Begin(BackupMessage::Step step, absl::Duration now) {
  std::map<ServerNumber, absl::Duration> all;
  for (const ServerNumber server : parts_) all[server] = now;
  awaited_ = std::move(all);
  step_ = step;
  next_request_ = now;
}

void BackupCoordinator::Take(ServerNumber from, const BackupMessage& answer,
                             absl::Duration now) {
  const auto server = awaited_.find(from);
  if (result_.has_value() || answer.id != options_.id || answer.step != step_ ||
      server == awaited_.end()) {
    return;
  }
  server->second = now;
  if (answer.kind == BackupMessage::Kind::kDone) {
    awaited_.erase(server);
  } else if (answer.kind == BackupMessage::Kind::kFailed) {
    Fail(from, PrintableText(answer.error));
  }
}

std::optional<BackupMessage> BackupCoordinator::Tick(const Map& map,
                                                     absl::Duration now) {
  if (awaited_.empty() && step_ == BackupMessage::Step::kPause) {
    Begin(BackupMessage::Step::kWrite, now);
  }
  if (awaited_.empty()) result_ = absl::OkStatus();
  for (const auto& [server, heard] : awaited_) {
    if (map.Find(server) == nullptr) {
      Fail(server, "it was replaced");
    } else if (now - heard >= kSilence) {
      Fail(server, "it does not answer");
    } else if (map.backup_id != options_.id) {
      Fail(server,
           "the pause was ended by a server that has not heard from this one");
    } else if (now >= options_.deadline) {
      Fail(server, "it has not finished in time");
    }
  }
  if (result_.has_value() || now < next_request_) return std::nullopt;
  next_request_ = now + kInterval;
  BackupMessage request = {.id = options_.id, .step = step_};
  if (step_ == BackupMessage::Step::kWrite) request.parts = parts_;
  return request;
}

void BackupCoordinator::Fail(ServerNumber server, const std::string& why) {
  if (result_.has_value()) return;
  if (step_ == BackupMessage::Step::kPause) {
    result_ = absl::FailedPreconditionError(
        absl::StrCat("the backup ", options_.name,
                     " was not begun, because of server ", server, ": ", why));
    return;
  }
  result_ = absl::AbortedError(absl::StrCat(
      "the backup ", options_.name, " lacks the part of server ", server, ": ",
      why, ". Remove its other parts, or use another name next time"));
}

}  // namespace lissom::cluster
