#include "src/distributed/cluster/backup/backup_coordinator.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "util/strings.h"

namespace lissom::cluster {

BackupCoordinator::BackupCoordinator(Options options, const Map& map,
                                     absl::Duration now)
    : options_(std::move(options)), first_map_(map), absent_(options_.absent) {
  for (const Server& server : map.servers) {
    if (server.state != Server::State::kGone &&
        !Contains(absent_, server.number)) {
      parts_.push_back(server.number);
    }
  }
  absl::Status status =
      CheckMayLeaveOut(map, absent_, options_.majority, options_.left_out);
  if (!status.ok()) result_ = std::move(status);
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
    left_.erase(from);
  } else if (answer.kind != BackupMessage::Kind::kFailed) {
    return;
  } else if (step_ == BackupMessage::Step::kDiscard) {
    awaited_.erase(server);
  } else {
    Fail(from, PrintableText(answer.error), now);
  }
}

std::optional<BackupMessage> BackupCoordinator::Tick(const Map& map,
                                                     absl::Duration now) {
  if (result_.has_value()) return std::nullopt;
  if (step_ == BackupMessage::Step::kPause) LeaveOutSilent(now);
  if (awaited_.empty() && step_ == BackupMessage::Step::kPause) {
    Begin(BackupMessage::Step::kWrite, now);
  }
  if (step_ != BackupMessage::Step::kDiscard) CheckAwaited(map, now);
  // Servers answer only while the map names the backup.
  if (step_ == BackupMessage::Step::kDiscard &&
      (awaited_.empty() || now >= discard_until_ ||
       map.backup_id != options_.id)) {
    EndDiscard();
  }
  if (result_.has_value() || now < next_request_) return std::nullopt;
  next_request_ = now + kInterval;
  BackupMessage request = {.id = options_.id, .step = step_};
  if (step_ == BackupMessage::Step::kWrite) {
    request.parts = missing();
    request.parts.insert(request.parts.end(), parts_.begin(), parts_.end());
    std::sort(request.parts.begin(), request.parts.end());
  }
  return request;
}

// A server that has just died does not count as down yet.
void BackupCoordinator::LeaveOutSilent(absl::Duration now) {
  for (auto it = awaited_.begin(); it != awaited_.end();) {
    if (now - it->second < kSilence) {
      ++it;
      continue;
    }
    std::vector<ServerNumber> absent = absent_;
    absent.push_back(it->first);
    if (!CheckMayLeaveOut(first_map_, absent, options_.majority,
                          options_.left_out)
             .ok()) {
      return;
    }
    absent_ = std::move(absent);
    std::erase(parts_, it->first);
    it = awaited_.erase(it);
  }
}

void BackupCoordinator::CheckAwaited(const Map& map, absl::Duration now) {
  if (awaited_.empty()) result_ = absl::OkStatus();
  for (const auto& [server, heard] : awaited_) {
    if (map.Find(server) == nullptr) {
      return Fail(server, "it was replaced", now, /*is_silent=*/true);
    }
    if (now - heard >= kSilence) {
      return Fail(server, "it does not answer", now, /*is_silent=*/true);
    }
    if (map.backup_id != options_.id) {
      return Fail(
          server,
          "the pause was ended by a server that has not heard from this one",
          now);
    }
    if (now >= options_.deadline) {
      return Fail(server, "it has not finished in time", now);
    }
  }
}

void BackupCoordinator::Fail(ServerNumber server, const std::string& why,
                             absl::Duration now, bool is_silent) {
  if (result_.has_value()) return;
  if (step_ == BackupMessage::Step::kPause) {
    result_ = absl::FailedPreconditionError(
        absl::StrCat("the backup ", options_.name,
                     " was not begun, because of server ", server, ": ", why));
    return;
  }
  failure_ = absl::StrCat("the backup ", options_.name,
                          " lacks the part of server ", server, ": ", why);
  left_.insert(parts_.begin(), parts_.end());
  discard_until_ = now + kSilence;
  Begin(BackupMessage::Step::kDiscard, now);
  if (is_silent) awaited_.erase(server);
}

void BackupCoordinator::EndDiscard() {
  result_ = absl::AbortedError(
      left_.empty() ? failure_ + ". Its other parts were removed"
                    : absl::StrCat(failure_,
                                   ". These servers may still have a part, "
                                   "which blocks the name: ",
                                   absl::StrJoin(left_, ", ")));
}

}  // namespace lissom::cluster
