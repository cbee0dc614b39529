#include "db/write/write_path.h"

#include <string>
#include <string_view>
#include <utility>

#include "absl/base/attributes.h"
#include "db/batch/batch_format.h"
#include "db/write/queued_writer.h"
#include "util/check.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/spin.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// When the logs reach max_wal_bytes, the memtable is sealed early, but only if
// the current log has at least 1/8 of max_wal_bytes. Ending a smaller log would
// release almost nothing.
constexpr uint64_t kMinLogShare = 8;

// From this size on, the leader wakes up the other writers of its group, so
// that they insert their batches themselves. It would need about 100
// microseconds to insert so much, and a thread wakes up in 5 to 50.
constexpr size_t kMuchToInsert = size_t{32} << 10;

// Can the batch be inserted while other threads insert?
bool IsShareable(const WriteRequest& request) {
  return request.changes_only_default_family() &&
         (request.features & kRangeDeletes) == 0;
}

// Which writers of a group insert their own batches.
enum class Sharing { kNone, kWithAwake, kWithAll };

// Decides how the group is inserted. The writers that are awake can help with
// little cost. After a sync they sleep, and for a few entries it is faster to
// let them sleep.
Sharing SharingOf(const QueuedWriter& first, const QueuedWriter& last) {
  if (&first == &last || SpinTries() == 0) return Sharing::kNone;
  bool synced = false;
  size_t bytes = 0;
  for (const QueuedWriter* writer = &first;; writer = writer->next) {
    if (!IsShareable(writer->request)) return Sharing::kNone;
    synced = synced || writer->request.sync;
    if (writer != &first) bytes += writer->request.bytes();
    if (writer == &last) break;
  }
  if (bytes >= kMuchToInsert) return Sharing::kWithAll;
  return synced ? Sharing::kNone : Sharing::kWithAwake;
}

}  // namespace

WritePath::WritePath(const WritePathDeps& deps, Ref<Memtable> memtable,
                     std::unique_ptr<LogWriter> log,
                     SequenceNumber last_sequence)
    : deps_(deps),
      queue_({.executor = deps_.executor,
              .clock = deps_.clock,
              .metrics = deps_.metrics,
              .committer = *this,
              .unnamed_features = unnamed_features_},
             log->header().number),
      memtables_(deps_.owner, need_room_, std::move(memtable),
                 deps_.write_buffer_size),
      logs_(deps_.executor, deps_.lock, deps_.metrics, std::move(log)),
      unnamed_features_(~(deps_.features | kHasLogData)),
      last_sequence_(last_sequence),
      max_wal_bytes_(deps_.max_wal_bytes),
      visible_(last_sequence),
      synced_(last_sequence) {}

WritePath::~WritePath() = default;

[[gnu::always_inline]] inline bool WritePath::MustWait(
    const WriteRequest& request) const {
  return memtables_.MayNeedRoom(request) ||
         need_room_.load(std::memory_order_relaxed) ||
         (logs_over_limit() && logs_are_full()) ||
         (request.features & unnamed_features_) != 0 ||
         request.check != nullptr;
}

template <typename Append, typename Insert>
[[gnu::always_inline]] inline absl::Status WritePath::Commit(Append append,
                                                             Insert insert) {
  const SequenceNumber before = last_sequence_;
  bool is_logged = false;
  // Not Guarded: g++ does not inline it here, which costs 20 instructions.
  absl::Status status = [&]() ABSL_ATTRIBUTE_ALWAYS_INLINE -> absl::Status {
    try {
      LISSOM_RETURN_IF_ERROR(append());
      is_logged = true;
      LISSOM_SYNC_POINT("WritePath:Logged");
      return insert(before);
    } catch (...) {
      return StatusOfException();
    }
  }();
  if (status.ok()) [[likely]] {
    visible_.store(last_sequence_, std::memory_order_release);
    return status;
  }
  if (is_logged) half_inserted_.store(true, std::memory_order_relaxed);
  // The group, or a part of it, may be in the log. Only recovery can find out,
  // so no later write may follow it in this log.
  Latch(status);
  return status;
}

// Call this before anything is added to the log, because the log must write
// everything that was added.
inline absl::Status WritePath::BeginAppend(uint64_t count) {
  // Sequences have far fewer than 64 bits, so the sum cannot overflow.
  if (last_sequence_ + count > sequence_limit_) [[unlikely]] {
    return Reserve(last_sequence_ + count);
  }
  return absl::OkStatus();
}

[[gnu::cold, gnu::noinline]] absl::Status WritePath::Reserve(
    SequenceNumber needed) {
  if (needed > kMaxSequence) {
    return absl::InternalError("sequence numbers are used up");
  }
  return Latching([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(sequence_limit_, deps_.reserve(needed));
    return absl::OkStatus();
  });
}

inline void WritePath::AddToLog(const WriteRequest& request) {
  request.first_sequence = last_sequence_ + 1;
  if (!request.disable_wal) {
    if ((request.features & kHasLogData) != 0) [[unlikely]]
      logs_.NoteLogData();
    logs_.Add(last_sequence_ + 1, request.batch, request.large_value);
    last_sequence_ += request.count;
    return;
  }
  const uint64_t count = request.count;
  logs_.Skip(count);
  // Of other batches, only the insert knows which families they change.
  if (request.changes_only_default_family()) memtables_.NoteUnlogged();
  last_sequence_ += count;
  // Last, because the compiler reloads members after an atomic store.
  if (count != 0)
    last_unlogged_.store(last_sequence_, std::memory_order_relaxed);
}

[[gnu::always_inline]] inline absl::Status WritePath::InsertRequest(
    const WriteRequest& request, SequenceNumber first) {
  std::string_view key;
  std::string_view value;
  if (!request.changes_only_default_family() || !request.large_value.empty() ||
      !IsOneSmallPut(request.batch, &key, &value)) [[unlikely]] {
    return memtables_.Insert(request, first);
  }
  memtable()->Add(first, EntryKind::kPut, key, value);
  return absl::OkStatus();
}

// Requires: this thread has taken the gate.
[[gnu::always_inline]] inline absl::Status WritePath::CommitAlone(
    const WriteRequest& request) {
  absl::Status status = Commit(
      [&]() ABSL_ATTRIBUTE_ALWAYS_INLINE -> absl::Status {
        LISSOM_RETURN_IF_ERROR(BeginAppend(request.count));
        AddToLog(request);
        return logs_.Write();
      },
      [&](SequenceNumber before) {
        return InsertRequest(request, before + 1);
      });
  queue_.ReleaseGate();
  return status;
}

absl::Status WritePath::Write(const WriteRequest& request) {
  if (!queue_.TryTakeGate(request) && !queue_.AwaitGate(request)) {
    return queue_.Write(request);
  }
  LISSOM_SYNC_POINT("WritePath:Joined");
  // A drop that is noted after this check waits for this write.
  if (queue_.IsOutOfDate(request) || MustWait(request)) [[unlikely]] {
    queue_.ReleaseGate();
    return queue_.Write(request);
  }
  return CommitAlone(request);
}

[[gnu::always_inline]] inline absl::Status WritePath::AppendGroup(
    Writer& first, Writer& last) {
  bool sync = false;
  uint64_t count = 0;
  for (Writer* writer = &first;; writer = writer->next) {
    count += writer->request.count;
    sync = sync || writer->request.sync;
    if (writer == &last) break;
  }
  LISSOM_RETURN_IF_ERROR(BeginAppend(count));
  for (Writer* writer = &first;; writer = writer->next) {
    AddToLog(writer->request);
    if (writer == &last) break;
  }
  LISSOM_RETURN_IF_ERROR(logs_.Write());
  if (!sync) return absl::OkStatus();
  // It may wait for a flush that syncs a log.
  first.queue_scope.Begin(&queue_);
  return SyncWithoutMark();
}

[[gnu::always_inline]] inline absl::Status WritePath::InsertGroup(
    Writer& first, Writer& last, SequenceNumber sequence) {
  const Sharing sharing = SharingOf(first, last);
  if (sharing != Sharing::kNone) {
    return InsertTogether(first, last, sequence, sharing == Sharing::kWithAll);
  }
  for (Writer* writer = &first;; writer = writer->next) {
    LISSOM_RETURN_IF_ERROR(InsertRequest(writer->request, sequence + 1));
    sequence += writer->request.count;
    if (writer == &last) break;
  }
  LISSOM_DCHECK(sequence == last_sequence_);
  return absl::OkStatus();
}

absl::Status WritePath::CommitGroup(Writer& first, Writer& last) {
  absl::Status status = Commit(
      [&] { return AppendGroup(first, last); },
      [&](SequenceNumber before) { return InsertGroup(first, last, before); });
  if (logs_.has_new_mark() && status.ok()) MarkSync();
  return status;
}

// Offers each batch to its writer, and inserts those that no writer has begun
// to insert. Returns when all of them are finished, because only then the group
// may become visible, or fail.
absl::Status WritePath::InsertTogether(Writer& first, Writer& last,
                                       SequenceNumber sequence, bool wakes) {
  const SequenceNumber before = sequence;
  for (Writer* writer = &first;; writer = writer->next) {
    const WriteRequest& request = writer->request;
    writer->insert.Offer(request, sequence + 1, *memtable());
    sequence += request.count;
    if (writer == &last) break;
  }
  LISSOM_DCHECK(sequence == last_sequence_);
  queue_.RunInserts(first, last, wakes);
  for (Writer* writer = &first;; writer = writer->next) {
    const absl::Status& status = writer->insert.status();
    if (!status.ok()) return CopyForThread(status);
    if (writer == &last) break;
  }
  if (sequence > before) memtable()->NoteInserted(sequence - before, sequence);
  return absl::OkStatus();
}

absl::Status WritePath::RunIfWritable(absl::FunctionRef<absl::Status()> action,
                                      const WaitLimit& wait_limit) {
  return RunExclusive([&] { return latched().ok() ? action() : latched(); },
                      wait_limit);
}

bool WritePath::TryRunExclusive(absl::FunctionRef<absl::Status()> action) {
  return queue_.TryRunExclusive(
      [&] { return latched().ok() ? action() : latched(); });
}

bool WritePath::logs_are_full() const {
  return logs_over_limit() &&
         logs_.current().size() >= max_wal_bytes_ / kMinLogShare &&
         !memtables_.changed().empty();
}

absl::Status WritePath::Admit(const WriteRequest& request) {
  memtables_.ReportGrowth();  // First, because the owner may call NeedRoom.
  const bool asked = need_room_.exchange(false, std::memory_order_relaxed);
  WaitLimit wait_limit = request.wait_limit;
  if (memtables_.IsLarge(request)) {
    wait_limit.large_bytes = request.memtable_bytes();
  }
  if (asked || memtables_.IsFullFor(request) || wait_limit.large_bytes != 0 ||
      logs_are_full()) {
    absl::Status status = deps_.owner.MakeRoom(wait_limit, request);
    // The next leader may be allowed to wait longer, so it has to try again.
    if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)) {
      NeedRoom();
    }
    LISSOM_RETURN_IF_ERROR(status);
  }
  if (request.check != nullptr) LISSOM_RETURN_IF_ERROR(request.check->Run());
  const Features unnamed = request.features & unnamed_features_;
  if (unnamed == 0) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(deps_.owner.UseManifest(request.wait_limit, [&] {
    absl::Status status = deps_.owner.NameFeatures(unnamed, request.merged);
    // The edit may be in the manifest, completely or in part.
    if (!status.ok()) Latch(status);
    return status;
  }));
  // Other column families may still have a new merge operator.
  unnamed_features_ &= ~unnamed | kNewMergeOperator;
  return absl::OkStatus();
}

absl::Status WritePath::Stall(StallCause cause, const WaitLimit& wait_limit,
                              absl::FunctionRef<bool()> wait) {
  if (cause == StallCause::kManifest && !manifest_stalls_) {
    return wait() ? absl::OkStatus() : StallTimeoutError(cause);
  }
  if (wait_limit.no_slowdown) return StalledError(cause);
  const absl::Duration start = deps_.clock.Monotonic();
  queue_.NoteStall(cause);
  const bool in_time = wait();
  queue_.EndStall();
  deps_.metrics.AddStall(cause, deps_.clock.Monotonic() - start);
  return in_time ? absl::OkStatus() : StallTimeoutError(cause);
}

[[gnu::cold]] absl::Status WritePath::WithoutManifestStalls(
    absl::FunctionRef<absl::Status()> action) {
  const bool before = std::exchange(manifest_stalls_, false);
  absl::Status status = Guarded(action);
  manifest_stalls_ = before;
  return status;
}

void WritePath::TakeSequence() {
  logs_.SkipKeyless(++last_sequence_);
  last_keyless_.store(last_sequence_, std::memory_order_relaxed);
  visible_.store(last_sequence_, std::memory_order_release);
}

// Runs `step`, which uses the logs, and latches its failure.
[[gnu::noinline]] absl::Status WritePath::Latching(
    absl::FunctionRef<absl::Status()> step) {
  absl::Status status = Guarded(step);
  if (!status.ok()) Latch(status);
  return status;
}

absl::Status WritePath::SyncWithoutMark() {
  LISSOM_RETURN_IF_ERROR(Latching([this] { return logs_.Sync(); }));
  synced_.store(last_sequence_, std::memory_order_relaxed);
  return absl::OkStatus();
}

[[gnu::noinline]] void WritePath::MarkSync() {
  // What was synced stays durable, so only later writes get the error.
  Quietly([this] {
    Latching([this] {
      return logs_.WriteMark(last_sequence_ + 1);
    }).IgnoreError();
  });
}

absl::Status WritePath::SyncLogs() {
  LISSOM_RETURN_IF_ERROR(SyncWithoutMark());
  MarkSync();
  return absl::OkStatus();
}

absl::Status WritePath::SyncBesideLeader() {
  const SequenceNumber visible = visible_.load(std::memory_order_acquire);
  bool must_lead = false;
  LISSOM_RETURN_IF_ERROR(Latching([&] { return logs_.Sync(&must_lead); }));
  if (must_lead) {
    LISSOM_RETURN_IF_ERROR(RunExclusive([this] { return SyncWithoutMark(); }));
  }
  if (synced() < visible) synced_.store(visible, std::memory_order_relaxed);
  if (logs_.has_new_mark()) queue_.MarkSyncWhenIdle();
  return absl::OkStatus();
}

absl::Status WritePath::SyncWal() {
  LISSOM_RETURN_IF_ERROR(latched());
  return SyncBesideLeader();
}

absl::Status WritePath::SyncThrough(SequenceNumber sequence) {
  return sequence <= synced() ? absl::OkStatus() : SyncBesideLeader();
}

[[gnu::cold]] absl::Status WritePath::LogIngestion(uint32_t sequences) {
  LISSOM_RETURN_IF_ERROR(BeginAppend(sequences));
  const std::string marker = IngestMarkerBatch(sequences);
  const SequenceNumber first = last_sequence_ + 1;
  last_sequence_ += sequences;
  LISSOM_RETURN_IF_ERROR(
      Latching([&] { return logs_.WriteMarker(first, marker); }));
  // Any record after the marker would claim that the ingestion has finished.
  return SyncWithoutMark();
}

absl::Status WritePath::EndLog() {
  return Latching([this] { return logs_.End(last_sequence_ + 1); });
}

[[gnu::cold]] void WritePath::SwitchTo(Ref<Memtable> memtable,
                                       std::unique_ptr<LogWriter> log) {
  // First, so that SyncEndedLogs finds the old log when it sees the new number.
  logs_.SwitchTo(std::move(log));
  queue_.NoteLog(log_number());
  memtables_.SwitchTo(std::move(memtable));
}

[[gnu::cold]] absl::Status WritePath::SyncEndedLogs(uint64_t number) {
  // A memtable may be flushed before the leader that has sealed it has switched
  // to the next log.
  LISSOM_RETURN_IF_ERROR(queue_.AwaitLog(number));
  return logs_.SyncEnded(number);
}

[[gnu::cold]] absl::Status WritePath::TrimLogs() {
  LISSOM_RETURN_IF_ERROR(logs_.SyncEnded(log_number()));
  return logs_.TrimCurrent();
}

[[gnu::cold]] void WritePath::Restart(Ref<Memtable> memtable,
                                      std::unique_ptr<LogWriter> log) {
  memtables_.Restart(std::move(memtable));
  // No entry has a sequence of the failed writes, so readers may see all
  // sequences up to the last one that was used.
  visible_.store(last_sequence_, std::memory_order_release);
  logs_.Restart(std::move(log));
  queue_.Restart(log_number());
}

[[gnu::cold]] absl::Status WritePath::CloseLogs(
    absl::FunctionRef<void(const LogWriter&)> visit) {
  queue_.Close();
  return logs_.Close(visit);
}

void WritePath::Latch(const absl::Status& cause) {
  if (!queue_.Refuse(cause)) return;
  Quietly([&] { deps_.owner.OnLatched(cause); });
}

}  // namespace lissom
