#include "src/rocksdb/metrics/event_relay.h"

#include <algorithm>
#include <string_view>
#include <type_traits>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_format.h"
#include "db/bindings.h"
#include "lissom/clock.h"
#include "src/rocksdb/metrics/listener.h"
#include "src/rocksdb/open/database.h"
#include "util/threads/sync_point.h"

namespace lissom::rocksdb_c {
namespace {

thread_local bool is_in_callback = false;  // Of any database.

std::string PathOfTable(const rocksdb_t& handle, uint64_t number) {
  return absl::StrFormat("%s/%06d.sst", handle.path, number);
}

// These three return the numbers of RocksDB's enums.

uint32_t CompactionReasonOf(std::string_view reason) {
  constexpr std::pair<std::string_view, uint32_t> kReasons[] = {
      {"level0-count", 1}, {"level-size", 2}, {"manual", 9},
      {"expiry", 12},      {"age", 15},       {"blob-garbage", 17}};
  constexpr uint32_t kMarkedFiles = 10;
  for (const auto& [name, number] : kReasons) {
    if (name == reason) return number;
  }
  return kMarkedFiles;
}

uint32_t ErrorReasonOf(const BackgroundErrorEvent& event) {
  enum : uint32_t { kFlush = 0, kCompaction = 1, kWrite = 2, kManifest = 4 };
  if (event.operation != "writes") return kCompaction;
  const std::string path = DetailOf(event.status).value_or(ErrorDetail()).file;
  const std::string name = path.substr(path.rfind('/') + 1);
  if (name.starts_with("MANIFEST")) return kManifest;
  return name.ends_with(".log") ? kWrite : kFlush;
}

rocksdb_writestallcondition_t ConditionOf(StallCondition condition) {
  if (condition == StallCondition::kDelayed) return {0};
  return {condition == StallCondition::kStopped ? 1 : 2};
}

rocksdb_subcompactionjobinfo_t CompactionInfoOf(const CompactionEvent& event,
                                                const rocksdb_t& handle) {
  rocksdb_subcompactionjobinfo_t info = {
      {.event = event,
       .reason = CompactionReasonOf(event.reason),
       .micros = absl::ToInt64Microseconds(event.time)}};
  for (const uint64_t number : event.inputs) {
    info.inputs.push_back(PathOfTable(handle, number));
  }
  for (const uint64_t number : event.outputs) {
    info.outputs.push_back(PathOfTable(handle, number));
  }
  return info;
}

}  // namespace

template <typename Event, typename Tell>
void EventRelay::Pass(const Event& event, Tell tell) {
  const absl::Cleanup count = [this] {
    const MutexLock lock(mu_);
    if (!std::is_same_v<Event, StallEvent>) ++passed_;
    is_passing_ = false;
    cv_.SignalAll();
  };
  {
    const MutexLock lock(mu_);
    is_passing_ = true;
  }
  if (has_handle_) tell(event);
  // Any event may have changed the tables, and a callback may have closed.
  if (has_handle_) ReportStalls();
}

template <typename Callback, typename... Arguments>
void EventRelay::CallEach(Callback Listener::*callback,
                          Arguments... arguments) const {
  const absl::Cleanup leave = [before = std::exchange(is_in_callback, true)] {
    is_in_callback = before;
  };
  // A callback that closes the database empties the list.
  for (size_t i = 0; i < listeners_.size(); ++i) {
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): see above.
    const std::shared_ptr<const Listener> listener = listeners_[i];
    const Callback call = (*listener).*callback;
    if (call != nullptr) call(listener->state.get(), arguments...);
  }
}

void EventRelay::Start() noexcept {
  has_handle_ = true;
  bindings::ReleaseEvents(*handle_.db);
}

void EventRelay::End() {
  has_handle_ = false;
  listeners_.clear();
}

void EventRelay::ExpectFlush(const ColumnFamily& family, FlushReason reason) {
  constexpr size_t kMaxExpected = 1024;
  const uint64_t sequence = handle_.db->LatestSequence();
  const MutexLock lock(mu_);
  if (expected_.size() == kMaxExpected) expected_.pop_back();
  expected_.push_front({family.id(), sequence, reason});
}

// The reason is that of the first call after the last change of the memtable.
// Beside other writers there may be none; then it is that of the last call.
FlushReason EventRelay::ReasonOf(const FlushEvent& event) {
  std::optional<FlushReason> reason;
  const MutexLock lock(mu_);
  for (const ExpectedFlush& call : expected_) {
    const uint64_t from =
        reason.has_value() ? event.largest_sequence : event.smallest_sequence;
    if (call.family == event.family_id && call.sequence >= from &&
        call.sequence <= event.sealed_sequence) {
      reason = call.reason;
    }
  }
  return reason.value_or(FlushReason::kFullMemtable);
}

void EventRelay::AwaitListeners() {
  constexpr absl::Duration kMaxWait = absl::Seconds(5);
  if (is_in_callback) return;
  // The metrics of one family cost less than those of all.
  const auto metrics = handle_.db->GetMetrics(handle_.HandleOf(nullptr));
  if (!metrics.ok()) return;
  const std::shared_ptr<Clock> clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + kMaxWait;
  const MutexLock lock(mu_);
  // A flush counts, and DB::Flush may return, before its event is queued.
  while ((passed_ < metrics->listener_events || flushes_ < metrics->flushes) &&
         stuck_at_ != passed_) {
    const absl::Duration left = end - clock->Monotonic();
    if (left > absl::ZeroDuration()) {
      LISSOM_SYNC_POINT("EventRelay:Waits");  // mu_ is held.
      cv_.WaitFor(mu_, left);
    } else {
      stuck_at_ = passed_;
      // An event may be lost. One that is only late will count by itself.
      if (!is_passing_ && passed_ >= metrics->listener_events) {
        flushes_ = std::max(flushes_, metrics->flushes);
      }
    }
  }
}

rocksdb_flushjobinfo_t EventRelay::InfoOf(const FlushEvent& event) {
  return {
      .event = event,
      .table = event.table.value_or(0),
      .path = event.table.has_value() ? PathOfTable(handle_, *event.table) : "",
      .reason = static_cast<uint32_t>(ReasonOf(event)),
      .writes_delayed = stall_.now != StallCondition::kNormal,
      .writes_stopped = stall_.now == StallCondition::kStopped};
}

void EventRelay::OnFlushBegin(const FlushEvent& event) {
  Pass(event, [this](const FlushEvent& flush) {
    const rocksdb_memtableinfo_t memtable = {
        flush, std::max<uint64_t>(flush.smallest_sequence, 1) - 1};
    const rocksdb_flushjobinfo_t info = InfoOf(flush);
    CallEach(&Listener::memtable_sealed, &memtable);
    CallEach(&Listener::flush_begin, &handle_, &info);
  });
}

void EventRelay::OnFlushCompleted(const FlushEvent& event) {
  Pass(event, [this](const FlushEvent& flush) {
    if (!flush.status.ok()) return;  // Programs take this event for a success.
    const rocksdb_flushjobinfo_t info = InfoOf(flush);
    CallEach(&Listener::flush_completed, &handle_, &info);
    const MutexLock lock(mu_);
    ++flushes_;
  });
}

void EventRelay::OnCompactionBegin(const CompactionEvent& event) {
  Pass(event, [this](const CompactionEvent& compaction) {
    const auto info = CompactionInfoOf(compaction, handle_);
    CallEach(&Listener::compaction_begin, &handle_, &info);
    if (!compaction.move) CallEach(&Listener::subcompaction_begin, &info);
  });
}

void EventRelay::OnCompactionCompleted(const CompactionEvent& event) {
  Pass(event, [this](const CompactionEvent& compaction) {
    const auto info = CompactionInfoOf(compaction, handle_);
    if (!compaction.move) CallEach(&Listener::subcompaction_completed, &info);
    CallEach(&Listener::compaction_completed, &handle_, &info);
  });
}

void EventRelay::OnTableCreated(const TableEvent& event) {
  Pass(event, [this](const TableEvent& table) {
    if (table.ingested_from.empty()) {
      return CallEach(&Listener::table_created, &table);
    }
    // If a file has become several tables, the first one stands for it.
    const std::pair file(table.job, table.ingested_from);
    if (std::exchange(last_ingested_, file) == file) return;
    const rocksdb_externalfileingestioninfo_t info = {table};
    CallEach(&Listener::file_ingested, &handle_, &info);
  });
}

void EventRelay::ReportStall(const std::string& family, StallCondition now) {
  const StallCondition before = std::exchange(reported_[family], now);
  if (now == StallCondition::kNormal) reported_.erase(family);
  if (now == before) return;
  const rocksdb_writestallinfo_t info = {
      .family = family, .now = ConditionOf(now), .before = ConditionOf(before)};
  CallEach(&Listener::stall_changed, &info);
}

void EventRelay::ReportStalls() {
  // The first stall waits for the engine's event, which StallCounter counts.
  if (stall_.now == StallCondition::kNormal && reported_.empty()) return;
  std::map<std::string, StallCondition> current;
  for (const auto& [family, before] : reported_) {
    current[family] = StallCondition::kNormal;
  }
  for (const bindings::FamilyStall& stall : bindings::StallsOf(*handle_.db)) {
    current[stall.family] = stall.condition;
  }
  if (stall_.cause != StallCause::kLevel0Files &&
      stall_.cause != StallCause::kPendingCompaction) {
    current[stall_.family] = std::max(current[stall_.family], stall_.now);
  }
  for (const auto& [family, now] : current) ReportStall(family, now);
}

void EventRelay::OnStallConditionChanged(const StallEvent& event) {
  Pass(event, [this](const StallEvent& stall) {
    stall_ = stall;
    if (stall_.family.empty()) stall_.family = "default";
    // The stall may be over already, and ReportStalls would then miss it.
    const auto reported = reported_.find(stall_.family);
    if (stall.now > stall.before &&
        (reported == reported_.end() || stall.now > reported->second)) {
      ReportStall(stall_.family, stall.now);
    }
  });
}

void EventRelay::OnBackgroundError(const BackgroundErrorEvent& event) {
  Pass(event, [this](const BackgroundErrorEvent& failure) {
    rocksdb_status_ptr_t error = {failure.status};
    CallEach(&Listener::background_error, ErrorReasonOf(failure), &error);
    if (!error.status.ok() || failure.operation != "writes") return;
    // A listener has reset the error. If it lasts, writes keep returning it.
    if (has_handle_) handle_.db->Resume().IgnoreError();
  });
}

void EventRelay::OnTableDeleted(const TableEvent& event) {
  Pass(event, [this](const TableEvent& table) {
    CallEach(&Listener::table_deleted, &table);
  });
}

void EventRelay::OnResumed(const ResumedEvent& event) {
  Pass(event, [this](const ResumedEvent& resumed) {
    CallEach(&Listener::resumed, &resumed);
  });
}

}  // namespace lissom::rocksdb_c
