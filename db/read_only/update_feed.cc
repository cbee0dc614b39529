#include "db/read_only/update_feed.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/filename.h"
#include "db/jobs/db_state.h"
#include "db/open/log_replay.h"
#include "db/wal/log_reader.h"
#include "db/write/queue_scope.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/fork.h"

namespace lissom {
namespace {

class UpdateFeed final : public UpdateIterator {
 public:
  UpdateFeed(std::shared_ptr<const void> owner, const DbDeps& deps,
             SequenceNumber first)
      : owner_(std::move(owner)), deps_(deps), next_(first) {}

  // Finds the first update, so that it is known at once if it is gone.
  absl::Status Start() {
    LISSOM_RETURN_IF_ERROR(MakeDurable(next_ - 1, next_ - 1).status());
    const std::vector<LogFile> logs = deps_.logs.ListFrom(0).logs;
    for (auto log = logs.rbegin(); log != logs.rend() && !tail_; ++log) {
      if (log->base >= next_) continue;
      LISSOM_RETURN_IF_ERROR(TryLog(log->number).status());
    }
    if (tail_ != nullptr) {
      used_ = deps_.logs.bookmarks().Find(log_, next_);
      if (used_.log != 0) tail_->MoveTo(used_.offset);
    }
    Update update;
    LISSOM_ASSIGN_OR_RETURN(const bool found, Next(&update));
    if (found) first_ = std::move(update);
    return absl::OkStatus();
  }

  absl::StatusOr<bool> Next(Update* update) override {
    if (mark_.inherited()) return InheritedError();
    return Guarded([&]() -> absl::StatusOr<bool> {
      if (deps_.families.closed()) return ClosedError();
      if (update == nullptr) {
        return absl::InvalidArgumentError("the update must not be null");
      }
      if (first_.has_value()) {
        *update = *std::exchange(first_, std::nullopt);
        return true;
      }
      absl::StatusOr<bool> found = Find(update);
      if (found.ok() && *found) {
        LeaveBookmark();
        return true;
      }
      visible_ = 0;  // The next call looks again.
      // After Close the files may be gone, so an error means nothing.
      if (deps_.families.closed()) return ClosedError();
      return found;
    });
  }

  void ShowBatchesWithoutChanges() { shows_all_batches_ = true; }

 private:
  // What a log has for the feed.
  enum class Content { kNext, kLater, kGone, kUnfinished, kNothing };

  // Only for the first update, so that the others need no lock.
  void LeaveBookmark() {
    if (reached_.log == 0 || std::exchange(has_bookmark_, true)) return;
    Quietly([this] { deps_.logs.bookmarks().Replace(used_, reached_); });
  }

  absl::StatusOr<bool> Find(Update* update) {
    if (next_ > visible_) LISSOM_RETURN_IF_ERROR(Look());
    if (next_ > visible_) return false;
    if (const LogFile* const log = PassRestarts()) {
      // Only a caller who has seen lost writes starts within the skipped
      // blocks.
      const uint64_t skipped = log->abandoned / kSequenceBlock * kSequenceBlock;
      return GiveGap(log->base + 1, next_ > log->base + 1 - skipped, update);
    }
    while (!deps_.families.closed()) {
      LogRecord record;
      LISSOM_ASSIGN_OR_RETURN(const bool more, PeekTail(&record));
      if (more) {
        LISSOM_ASSIGN_OR_RETURN(const bool given, Use(record, update));
        if (given) return true;
        continue;
      }
      LISSOM_ASSIGN_OR_RETURN(const Content content, Search());
      if (content == Content::kNext) continue;
      if (content == Content::kLater || content == Content::kGone ||
          next_ <= flushed_) {
        return GoneError();
      }
      if (content == Content::kUnfinished) return false;
      if (deps_.writes.last_skipped() < visible_) return MissingError();
      const SequenceNumber unlogged =
          deps_.writes.last_unlogged().load(std::memory_order_relaxed);
      return GiveGap(visible_ + 1, next_ <= unlogged, update);
    }
    return false;
  }

  // Makes the sequences from `least` to `most` survive a crash, and returns the
  // last one that does. That is below `most` only if a sync has failed.
  absl::StatusOr<SequenceNumber> MakeDurable(SequenceNumber least,
                                             SequenceNumber most) const {
    const SequenceNumber flushed = deps_.versions.flushed().sequence;
    if (most <= flushed) return most;
    // A listener that closes the database must not run on this thread
    // meanwhile.
    QueueScope scope;
    scope.Begin(this);
    if (!deps_.state.BeginFileWork()) return ClosedError();
    const absl::Cleanup end = [this] { deps_.state.EndFileWork(); };
    if (const SequenceNumber skipped = deps_.writes.last_skipped();
        skipped >= least && skipped > flushed) {
      LISSOM_RETURN_IF_ERROR(deps_.logs.Reserve(std::min(skipped, most)));
    }
    absl::Status synced = deps_.writes.SyncThrough(most);
    if (synced.ok()) return most;
    const SequenceNumber durable = std::max(flushed, deps_.writes.synced());
    if (durable < least) return synced;
    return std::min(durable, most);
  }

  // The order matters: the list has all logs and restarts up to the visible
  // sequence, and a log that it lacks was flushed.
  absl::Status Look() {
    const SequenceNumber latest =
        deps_.families.default_keyspace().reader().LatestSequence();
    if (latest < next_) return absl::OkStatus();
    LISSOM_ASSIGN_OR_RETURN(const SequenceNumber visible,
                            MakeDurable(next_, latest));
    listing_ = deps_.logs.ListFrom(log_);
    restart_ = 0;
    flushed_ = deps_.versions.flushed().sequence;
    if (tail_ != nullptr) LISSOM_RETURN_IF_ERROR(tail_->Extend());
    visible_ = visible;
    return absl::OkStatus();
  }

  // Leaves the logs before a restart as soon as their acknowledged writes have
  // ended. Returns the log that calls the next sequence abandoned, or null.
  const LogFile* PassRestarts() {
    for (; restart_ < listing_.restarts.size(); ++restart_) {
      const LogFile& log = listing_.restarts[restart_];
      if (next_ <= log.base - log.abandoned) break;
      // The earlier logs may end with batches that have no changes.
      if (shows_all_batches_ && log.abandoned == 0) continue;
      if (log.number > log_) {
        tail_.reset();
        log_ = log.number;
      }
      if (next_ <= log.base) return &log;
    }
    return nullptr;
  }

  absl::StatusOr<bool> PeekTail(LogRecord* record) {
    if (tail_ == nullptr) return false;
    return tail_->Peek(record);
  }

  // False: the record has only earlier changes.
  absl::StatusOr<bool> Use(const LogRecord& record, Update* update) {
    if (!ReachesNext(record)) return GoneError();
    if (record.ordinal > next_) {
      return GiveGap(std::min(record.ordinal, visible_ + 1),
                     record.ordinal - next_ > tail_->record_keyless(), update);
    }
    reached_ = {
        .sequence = record.ordinal, .log = log_, .offset = tail_->offset()};
    const absl::StatusOr<BatchReader> reader =
        BatchReader::Open(record.payload);
    if (!reader.ok()) return BatchError(reader.status());
    const SequenceNumber end = record.ordinal + reader->count();
    const bool is_shown = shows_all_batches_ && record.ordinal == next_ &&
                          !IsIngestMarker(record.payload);
    if (end <= next_ && !is_shown) {
      tail_->Advance();
      return false;
    }
    if (IsIngestMarker(record.payload)) {
      Give(Update::Kind::kIngestion, record.ordinal, end, update);
    } else {
      absl::StatusOr<WriteBatch> batch = WriteBatch::FromData(record.payload);
      if (!batch.ok()) return BatchError(batch.status());
      Give(Update::Kind::kBatch, record.ordinal, end, update);
      update->batch = *std::move(batch);
    }
    tail_->Advance();
    return true;
  }

  // Is no sequence missing between the next one and this record?
  bool ReachesNext(const LogRecord& record) const {
    return record.ordinal - std::min(record.ordinal, record.skipped) <= next_;
  }

  bool Give(Update::Kind kind, SequenceNumber first, SequenceNumber end,
            Update* update) {
    update->kind = kind;
    update->first_sequence = first;
    update->next_sequence = next_ = end;
    update->batch.Clear();
    update->may_have_writes = false;
    return true;
  }

  bool GiveGap(SequenceNumber end, bool may_have_writes, Update* update) {
    Give(Update::Kind::kNotLogged, next_, end, update);
    update->may_have_writes = may_have_writes;
    return true;
  }

  // Looks for the next sequence after the end of the current log.
  absl::StatusOr<Content> Search() {
    LISSOM_ASSIGN_OR_RETURN(const Content content, SearchLaterLogs());
    if (content != Content::kLater && content != Content::kGone) return content;
    // A log that seemed to lack the sequence may have got its last record
    // meanwhile. Now it has certainly ended.
    if (tail_ != nullptr) LISSOM_RETURN_IF_ERROR(tail_->Extend());
    LogRecord record;
    LISSOM_ASSIGN_OR_RETURN(const bool more, PeekTail(&record));
    if (more) return Content::kNext;
    return SearchLaterLogs();
  }

  absl::StatusOr<Content> SearchLaterLogs() {
    Content result = Content::kNothing;
    auto log = std::partition_point(
        listing_.logs.begin(), listing_.logs.end(), [this](const LogFile& it) {
          return it.number < log_ || (it.number == log_ && tail_ != nullptr);
        });
    for (; log != listing_.logs.end(); ++log) {
      LISSOM_ASSIGN_OR_RETURN(const Content content, TryLog(log->number));
      if (content == Content::kNext || content == Content::kLater) {
        return content;
      }
      result = std::min(result, content);
    }
    if (result != Content::kNothing || tail_ == nullptr) return result;
    return JudgeEnd(*tail_);
  }

  // Makes the log the current one if it begins at the next sequence or before.
  absl::StatusOr<Content> TryLog(uint64_t number) {
    absl::StatusOr<std::unique_ptr<LogReader>> tail = LogReader::Open(
        *deps_.source.file_system, WalFileName(deps_.source.directory, number),
        LogKind::kWal, number);
    if (IsMissingFile(tail.status())) return Content::kGone;
    LISSOM_RETURN_IF_ERROR(tail.status());
    LogRecord record;
    LISSOM_ASSIGN_OR_RETURN(const bool more, (*tail)->Peek(&record));
    if (!more) return JudgeEnd(**tail);
    if (!ReachesNext(record)) return Content::kLater;
    tail_ = *std::move(tail);
    log_ = number;
    return Content::kNext;
  }

  // Damage in a log that is still needed must not pass for writes without it.
  // Older logs may have been torn by a power cut.
  absl::StatusOr<Content> JudgeEnd(LogReader& tail) const {
    if (!tail.has_rest()) return Content::kNothing;
    if (tail.header().number < deps_.versions.min_log_number()) {
      return Content::kUnfinished;
    }
    LISSOM_RETURN_IF_ERROR(tail.CheckRest(LogReader::Proof::kLaterRecord));
    return Content::kUnfinished;
  }

  absl::Status BatchError(const absl::Status& status) const {
    if (!absl::IsInvalidArgument(status)) return status;
    return CorruptionError(tail_->path(), tail_->offset(),
                           ToStd(status.message()));
  }

  absl::Status MissingError() const {
    return CorruptionError(
        tail_ == nullptr ? deps_.source.directory : tail_->path(),
        tail_ == nullptr ? 0 : tail_->offset(),
        ToStd(absl::StrCat("the WAL lacks the record with sequence number ",
                           next_)));
  }

  absl::Status GoneError() const {
    return absl::UnavailableError(absl::StrCat(
        deps_.source.directory, ": the WAL no longer contains sequence number ",
        next_, "; see keep_wal_bytes"));
  }

  const std::shared_ptr<const void> owner_;
  const DbDeps& deps_;
  const OpenMark mark_;
  SequenceNumber next_;          // The first one that was not given out.
  std::optional<Update> first_;  // What Start has found.
  bool shows_all_batches_ = false;
  // The current log. Without a tail it is the first one from this number on.
  uint64_t log_ = 0;
  std::unique_ptr<LogReader> tail_;
  LogBookmark used_;     // By Start.
  LogBookmark reached_;  // The last record that was read.
  bool has_bookmark_ = false;
  // What Look has found.
  SequenceNumber visible_ = 0;
  SequenceNumber flushed_ = 0;
  LogSet::Listing listing_;
  size_t restart_ = 0;  // The first restart of the listing that is not passed.
};

}  // namespace

absl::StatusOr<std::unique_ptr<UpdateIterator>> NewUpdateIterator(
    std::shared_ptr<const void> owner, const DbDeps& deps, uint64_t sequence) {
  if (deps.families.closed()) return ClosedError();
  const SequenceNumber last =
      deps.families.default_keyspace().reader().LatestSequence();
  if (sequence > last + 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("there is no sequence number ", sequence,
                     ": the latest one is ", last));
  }
  auto feed = std::make_unique<UpdateFeed>(std::move(owner), deps,
                                           std::max<uint64_t>(sequence, 1));
  LISSOM_RETURN_IF_ERROR(feed->Start());
  return std::unique_ptr<UpdateIterator>(std::move(feed));
}

void ShowBatchesWithoutChanges(UpdateIterator& feed) {
  static_cast<UpdateFeed&>(feed).ShowBatchesWithoutChanges();
}

}  // namespace lissom
