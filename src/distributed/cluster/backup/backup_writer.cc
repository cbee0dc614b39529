#include "src/distributed/cluster/backup/backup_writer.h"

#include <atomic>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/backup/backup_part.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

absl::Status DoBackupStep(const BackupWriter::Parts& parts,
                          BackupMessage::Step step, const PartLabel& label) {
  if (step == BackupMessage::Step::kPause) {
    return PrepareBackup(*parts.files, parts.directory, label);
  }
  if (step == BackupMessage::Step::kDiscard) {
    return DiscardPart(*parts.files, parts.directory, label);
  }
  LISSOM_ASSIGN_OR_RETURN(
      const std::string path,
      WritePart(parts.db, *parts.files, parts.directory, label));
  parts.log->Log(LogLevel::kInfo,
                 absl::StrCat("has written its part of the backup ", label.name,
                              " to ", path));
  return absl::OkStatus();
}

}  // namespace

struct BackupWriter::Task {
  uint64_t id = 0;
  BackupMessage::Step step = BackupMessage::Step::kPause;
  absl::Status result;
  // Release after `result` is set; acquire before it is read.
  std::atomic<bool> has_ended{false};
};

std::optional<BackupMessage> BackupWriter::Answer(const BackupMessage& request,
                                                  const Map& map,
                                                  ServerNumber self) {
  using Kind = BackupMessage::Kind;
  if (map.backup.empty() || request.id != map.backup_id) return std::nullopt;
  const bool is_same = task_ != nullptr && task_->id == request.id;
  if (is_same && request.step < task_->step)
    return std::nullopt;  // It is late.
  BackupMessage answer = {
      .id = request.id, .step = request.step, .kind = Kind::kWorking};
  if (task_ != nullptr && !task_->has_ended.load(std::memory_order_acquire)) {
    if (is_same) return answer;
    answer.kind = Kind::kFailed;
    answer.error = "it is still busy with the files of an earlier backup";
  } else if (is_same && request.step == task_->step) {
    answer.kind = task_->result.ok() ? Kind::kDone : Kind::kFailed;
    answer.error = std::string(task_->result.message());
  } else {
    Begin(request, map, self);
  }
  return answer;
}

void BackupWriter::Begin(const BackupMessage& request, const Map& map,
                         ServerNumber self) {
  const auto task = std::make_shared<Task>();
  task->id = request.id;
  task->step = request.step;
  PartLabel label = {.name = map.backup,
                     .id = request.id,
                     .cluster = map.cluster,
                     .server = self,
                     .parts = request.parts};
  if (request.step == BackupMessage::Step::kPause) {
    for (const Server& server : map.servers) {
      if (server.state != Server::State::kGone)
        label.parts.push_back(server.number);
    }
  }
  parts_.run([task, label, parts = parts_] {
    task->result =
        Guarded([&] { return DoBackupStep(parts, task->step, label); });
    task->has_ended.store(true, std::memory_order_release);
  });
  task_ = task;  // Only now, because there may be no thread for it.
}

}  // namespace lissom::cluster
