#include "src/distributed/cluster/controller/backups.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/map/backup_pause.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/threads/copy_of.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

constexpr absl::Duration kTimeToAgreeOnPause = absl::Seconds(5);

MapChange EndOfBackup(uint64_t id) {
  return {.kind = MapChange::Kind::kEndBackup, .backup_id = id};
}

}  // namespace

Backups::Backups(Parts parts)
    : parts_(std::move(parts)),
      writer_({.db = parts_.db,
               .files = parts_.options.file_system,
               .directory = parts_.options.backup_directory,
               .log = parts_.options.log,
               .run = parts_.run}) {}

// --- From other threads ------------------------------------------------------

void Backups::Begin(const BackupRequest& request, const Map& map,
                    const std::vector<ServerNumber>& absent, Done done) {
  absl::Status refusal = Guarded([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(CheckBackupName(request.name));
    LISSOM_RETURN_IF_ERROR(
        CheckMayLeaveOut(map, absent, request.majority, parts_.left_out));
    BackupCoordinator::Options wanted = {.name = request.name,
                                         .deadline = Now() + request.timeout,
                                         .majority = request.majority,
                                         .absent = absent,
                                         .left_out = parts_.left_out};
    MutexLock lock(mu_);
    if (!stopped_.ok()) return CopyOf(stopped_);
    if (done_ != nullptr) {
      return absl::FailedPreconditionError("another backup is being made");
    }
    wanted_ = std::move(wanted);
    done_.swap(done);
    return absl::OkStatus();
  });
  if (refusal.ok()) return parts_.wake();
  done(std::move(refusal));
}

// Requests are repeated, so a full inbox may drop messages.
void Backups::Take(ServerNumber from, BackupMessage message) {
  constexpr size_t kMaxWaiting = 4 * kMaxServers;
  {
    MutexLock lock(mu_);
    if (inbox_.size() >= kMaxWaiting) return;
    inbox_.emplace_back(from, std::move(message));
  }
  parts_.wake();
}

void Backups::Stop(const absl::Status& why) {
  {
    MutexLock lock(mu_);
    if (stopped_.ok()) stopped_ = CopyOf(why);
  }
  Finish(why);
}

void Backups::Finish(const absl::Status& result,
                     const std::vector<ServerNumber>& missing) {
  Done done;
  {
    MutexLock lock(mu_);
    done.swap(done_);
    wanted_.reset();
  }
  if (done == nullptr) return;
  BackupResult answer = std::vector<ServerNumber>();
  absl::Status status = !result.ok() ? CopyOf(result) : Guarded([&] {
    answer = missing;
    return absl::OkStatus();
  });
  if (!status.ok()) answer = std::move(status);
  Quietly([&] { done(std::move(answer)); });
}

// --- The control thread ------------------------------------------------------

void Backups::Step(ServerNumber self, Transport& transport, Random& random) {
  const absl::Status status = Guarded([&] {
    TakeMessages(self, transport);
    AskForPause(random);
    Coordinate(self, transport);
    EndAbandonedPause();
    return absl::OkStatus();
  });
  // Without memory or threads a step is skipped, and done again later. Only an
  // error that does not pass makes the backup fail, as a silent server.
  status.IgnoreError();
}

absl::Duration Backups::NextTimer() const {
  return coordinator_.has_value() ? coordinator_->NextTimer()
                                  : absl::InfiniteDuration();
}

void Backups::TakeMessages(ServerNumber self, Transport& transport) {
  std::vector<std::pair<ServerNumber, BackupMessage>> messages;
  {
    MutexLock lock(mu_);
    messages.swap(inbox_);
  }
  for (const auto& [from, message] : messages) {
    if (message.kind != BackupMessage::Kind::kRequest) {
      if (coordinator_.has_value()) coordinator_->Take(from, message, Now());
      continue;
    }
    if (message.id == watched_id_) heard_ = Now();
    const std::optional<BackupMessage> answer =
        writer_.Answer(message, *map_, self);
    if (answer.has_value()) Send(from, self, *answer, transport);
  }
}

// MapUpdates reports success in the control thread, after Adopt.
void Backups::AskForPause(Random& random) {
  std::optional<BackupCoordinator::Options> wanted;
  {
    MutexLock lock(mu_);
    wanted.swap(wanted_);
  }
  if (!wanted.has_value()) return;
  own_id_ = std::max(random.Next(), uint64_t{1});
  wanted->id = own_id_;
  const absl::Status asked = Guarded([&] {
    parts_.updates.Change({.kind = MapChange::Kind::kBeginBackup,
                           .backup = wanted->name,
                           .backup_id = own_id_},
                          kTimeToAgreeOnPause,
                          [this, options = *wanted](absl::Status status) {
                            if (status.ok()) {
                              status = Guarded([&] {
                                coordinator_.emplace(options, *map_, Now());
                                return absl::OkStatus();
                              });
                            }
                            if (!status.ok()) Finish(status);
                          });
    return absl::OkStatus();
  });
  if (!asked.ok()) Finish(asked);
}

// The caller is answered after the pause, so that it can begin the next backup
// at once. If the voters do not agree in time, the pause ends as abandoned.
void Backups::Coordinate(ServerNumber self, Transport& transport) {
  if (!coordinator_.has_value()) return;
  const std::optional<BackupMessage> request = coordinator_->Tick(*map_, Now());
  if (request.has_value()) {
    for (const ServerNumber server : coordinator_->parts()) {
      Send(server, self, *request, transport);
    }
    // A server that comes back must not take the pause for an abandoned one.
    for (const ServerNumber server : coordinator_->absent()) {
      Send(server, self, {.id = own_id_}, transport);
    }
  }
  const std::optional<absl::Status> result = coordinator_->result();
  if (!result.has_value()) return;
  parts_.updates.Change(
      EndOfBackup(own_id_), kTimeToAgreeOnPause,
      [this, ended = *result, missing = coordinator_->missing()](
          const absl::Status&) { Finish(ended, missing); });
  coordinator_.reset();
  if (!result->ok()) {
    parts_.options.log->Log(LogLevel::kError, ToStd(result->message()));
  }
}

void Backups::EndAbandonedPause() {
  if (std::exchange(watched_id_, map_->backup_id) != map_->backup_id) {
    heard_ = Now();
  }
  if (map_->backup.empty() || Now() - heard_ < kAbandoned) return;
  heard_ += kTimeToAgreeOnPause;  // It asks again after that time.
  parts_.options.log->Log(
      LogLevel::kError,
      absl::StrCat("ending the pause for the backup ", map_->backup,
                   ", because the server that was making it is silent"));
  parts_.updates.Change(EndOfBackup(map_->backup_id), kTimeToAgreeOnPause,
                        [](const absl::Status&) {});
}

void Backups::Send(ServerNumber to, ServerNumber self,
                   const BackupMessage& message, Transport& transport) {
  if (to == self) return Take(self, message);
  Message outgoing;
  outgoing.body = message;
  transport.Send(to, {std::move(outgoing)});
}

}  // namespace lissom::cluster
