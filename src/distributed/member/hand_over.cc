#include "src/distributed/member/hand_over.h"

#include <algorithm>
#include <cstddef>
#include <future>
#include <map>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/eventual/record_offers.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/member/rejoin.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/background_thread.h"

namespace lissom {
namespace {

constexpr char kKeptSuffix[] = ".kept";

absl::Status RemoveIfPresent(FileSystem& files, const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(files.RemoveFile(path, {}));
  return SyncParent(files, path);
}

absl::Status AppendKept(WritableFile& list, std::string_view line) {
  const std::string_view pieces[] = {line, "\n"};
  return list.Append(pieces, {});
}

}  // namespace

absl::StatusOr<std::vector<std::string>> HandOver::FindPending() const {
  absl::StatusOr<std::vector<std::string>> found = FindOldWithFile(
      *parts_.options.db.file_system, parts_.options.directory, kPendingSuffix);
  // Only a rejoin needs the permission to list the parent directory.
  if (absl::IsPermissionDenied(found.status()) && parts_.options.rejoin == 0) {
    return std::vector<std::string>();
  }
  return found;
}

void HandOver::Start() {
  const absl::StatusOr<std::vector<std::string>> found = FindPending();
  if (found.ok() && found->empty()) return;
  MutexLock lock(mu_);
  is_pending_ = true;
  thread_ = StartBackgroundThread("lissom-handover", [this] {
    // Without memory it begins again.
    do {
      Quietly([this] { Run(); });
    } while (IsPending() && Pause(absl::Seconds(1)).ok());
    if (IsPending()) Quietly([this] { LogUnfinished(); });
  });
}

void HandOver::Stop() {
  {
    MutexLock lock(mu_);
    is_stopped_ = true;
    stops_.Signal();
  }
  if (thread_.joinable()) thread_.join();
}

bool HandOver::IsPending() const {
  MutexLock lock(mu_);
  return is_pending_;
}

std::string HandOver::Describe() const {
  MutexLock lock(mu_);
  if (!is_pending_) return "";
  return absl::StrCat(
      "this server still hands over the eventual writes of its old directory",
      obstacle_.empty() ? "" : ". The last error: ", obstacle_);
}

void HandOver::NoteObstacle(const absl::Status& error) {
  const std::string text(error.message());
  {
    MutexLock lock(mu_);
    if (std::exchange(obstacle_, text) == text) return;
  }
  parts_.options.log->Log(
      LogLevel::kWarning,
      "the hand-over of eventual writes will try again later: " + text);
}

absl::Status HandOver::Pause(absl::Duration time) {
  MutexLock lock(mu_);
  if (!is_stopped_ && time > absl::ZeroDuration()) stops_.WaitFor(mu_, time);
  return is_stopped_ ? absl::CancelledError("the server has stopped")
                     : absl::OkStatus();
}

void HandOver::Run() {
  constexpr absl::Duration kMaxPause = absl::Seconds(30);
  absl::Duration pause = absl::Milliseconds(100);
  while (!parts_.ready()) {
    if (!Pause(pause).ok()) return;
  }
  std::map<std::string, Progress> progress;  // By path.
  while (true) {
    const absl::StatusOr<std::vector<std::string>> paths = FindPending();
    if (!paths.ok()) NoteObstacle(paths.status());
    bool is_finished = paths.ok();
    for (const std::string& path : paths.value_or(std::vector<std::string>())) {
      const absl::Status status =
          Guarded([&] { return Attempt(path, progress[path]); });
      if (status.ok()) continue;
      if (absl::IsCancelled(status)) return;
      NoteObstacle(status);
      is_finished = false;
    }
    if (is_finished) break;
    if (!Pause(pause).ok()) return;
    pause = std::min(2 * pause, kMaxPause);
  }
  MutexLock lock(mu_);
  is_pending_ = false;
}

absl::Status HandOver::Attempt(const std::string& path, Progress& progress) {
  FileSystem& files = *parts_.options.db.file_system;
  const absl::StatusOr<OldDirectory> old =
      OldDirectory::Open(parts_.options, path, *parts_.map());
  if (!absl::IsDataLoss(old.status())) LISSOM_RETURN_IF_ERROR(old.status());
  const std::string list = path + kKeptSuffix;
  LISSOM_RETURN_IF_ERROR(RemoveIfPresent(files, list));
  Outcome outcome = {.progress = progress};
  LISSOM_ASSIGN_OR_RETURN(outcome.list, files.Create(list, {}));
  LISSOM_RETURN_IF_ERROR(
      old.ok() ? OfferAll(*old, &outcome)
               : AppendKept(*outcome.list, "unreadable directory"));
  progress.is_first_attempt = false;
  progress.finished = ~outcome.unfinished;
  if (!outcome.error.ok()) return outcome.error;
  // The list must be durable before the hand-over counts as finished.
  const bool is_empty = outcome.list->size() == 0;
  LISSOM_RETURN_IF_ERROR(outcome.list->Sync({}));
  LISSOM_RETURN_IF_ERROR(outcome.list->Close());
  LISSOM_RETURN_IF_ERROR(is_empty ? RemoveIfPresent(files, list)
                                  : SyncParent(files, list));
  if (old.ok()) {
    LogOutcome(path, *old, outcome);
  } else {
    parts_.options.log->Log(
        LogLevel::kError,
        absl::StrCat(path,
                     " cannot be used, so the cluster lacks any eventual "
                     "writes that only it has: ",
                     old.status().message()));
  }
  return RemoveIfPresent(files, path + kPendingSuffix);
}

absl::Status HandOver::OfferAll(const OldDirectory& old, Outcome* outcome) {
  constexpr size_t kMaxOffers = 256;
  constexpr size_t kMaxOfferedBytes = size_t{1} << 20;
  const std::shared_ptr<const cluster::Map> map = parts_.map();
  std::vector<cluster::Call> calls;
  size_t bytes = 0;
  for (uint32_t slot = 0; slot < cluster::kHashSlotCount; ++slot) {
    if (outcome->progress.finished[slot]) continue;
    LISSOM_RETURN_IF_ERROR(Pause());
    const std::unique_ptr<Iterator> it = old.EventualRecords(slot);
    for (; it->Valid(); it->Next()) {
      if (outcome->skipped ==
          map->PartitionOf(static_cast<cluster::HashSlot>(slot))) {
        outcome->unfinished.set(slot);
        break;
      }
      calls.push_back(cluster::OfferCall(cluster::KeyOfRecord(it->key()),
                                         it->value(), old.last_epoch));
      bytes += it->key().size() + it->value().size();
      if (calls.size() < kMaxOffers && bytes < kMaxOfferedBytes) continue;
      LISSOM_RETURN_IF_ERROR(Offer(std::exchange(calls, {}), outcome));
      bytes = 0;
    }
    if (it->status().ok()) continue;
    if (!absl::IsDataLoss(it->status())) return it->status();
    ++outcome->unreadable_slots;
    outcome->unfinished.set(slot);
    LISSOM_RETURN_IF_ERROR(
        AppendKept(*outcome->list, absl::StrCat("unreadable slot ", slot)));
  }
  return Offer(calls, outcome);
}

// The first attempt should reach all partitions soon. So it has a short
// timeout. Each skips the rest of a partition if no call is answered.
absl::Status HandOver::Offer(const std::vector<cluster::Call>& calls,
                             Outcome* outcome) {
  using Answer = absl::StatusOr<cluster::Reply>;
  const bool is_first = outcome->progress.is_first_attempt;
  const absl::Duration timeout = absl::Seconds(is_first ? 5 : 30);
  std::vector<std::future<Answer>> answers;
  for (const cluster::Call& call : calls) {
    const auto promise = std::make_shared<std::promise<Answer>>();
    answers.push_back(promise->get_future());
    parts_.submit(call, timeout, [promise](Answer answer) {
      promise->set_value(std::move(answer));
    });
  }
  bool skips = !calls.empty();
  for (size_t i = 0; i < calls.size(); ++i) {
    const Answer answer = answers[i].get();
    if (absl::IsCancelled(answer.status())) return answer.status();
    if (!absl::IsUnknown(answer.status())) skips = false;
    if (!answer.ok()) {
      outcome->unfinished.set(calls[i].slot());
      outcome->error.Update(absl::UnavailableError(absl::StrCat(
          "hash slot ", calls[i].slot(), ": ", answer.status().message())));
      continue;
    }
    const auto result = static_cast<cluster::OfferResult>(answer->number);
    if (result == cluster::OfferResult::kTaken) ++outcome->progress.taken;
    if (result != cluster::OfferResult::kRefused) continue;
    ++outcome->kept;
    outcome->unfinished.set(calls[i].slot());
    LISSOM_RETURN_IF_ERROR(AppendKept(
        *outcome->list, "key " + Escape(calls[i].key, calls[i].key.size())));
  }
  if (skips) outcome->skipped = parts_.map()->PartitionOf(calls.back().slot());
  if (!outcome->error.ok()) NoteObstacle(outcome->error);
  return Pause();
}

// A server that has left or was replaced may never start again.
void HandOver::LogUnfinished() const {
  for (const std::string& path :
       FindPending().value_or(std::vector<std::string>())) {
    parts_.options.log->Log(
        LogLevel::kWarning,
        absl::StrCat(
            "the hand-over of ", path,
            " has not finished, so the cluster may lack eventual writes that "
            "only it has. Keep it: the next server that runs in ",
            parts_.options.directory, " resumes the hand-over"));
  }
}

void HandOver::LogOutcome(const std::string& path, const OldDirectory& old,
                          const Outcome& outcome) const {
  std::string text =
      old.flaw.empty()
          ? absl::StrCat("the hand-over of ", path,
                         " has finished. Eventual keys handed over: ",
                         outcome.progress.taken)
          : absl::StrCat(path, " ", old.flaw,
                         ", so its eventual writes are not handed over, and it "
                         "may lack some that only its server had");
  if (outcome.kept > 0) {
    absl::StrAppend(
        &text, ". Keys kept there with a write that the cluster may lack: ",
        outcome.kept,
        old.flaw.empty()
            ? ". They may have been deleted or overwritten, and swept since"
            : "");
  }
  if (outcome.unreadable_slots > 0) {
    absl::StrAppend(
        &text,
        ". It is corrupt. Hash slots whose eventual writes may be missing: ",
        outcome.unreadable_slots);
  }
  const bool has_list = outcome.kept + outcome.unreadable_slots > 0;
  if (has_list) absl::StrAppend(&text, ". See ", path, kKeptSuffix);
  parts_.options.log->Log(
      has_list || !old.flaw.empty() ? LogLevel::kWarning : LogLevel::kInfo,
      text);
}

}  // namespace lissom
