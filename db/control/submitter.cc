#include "db/control/submitter.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "db/batch/batch_format.h"
#include "db/control/clock_jump.h"
#include "db/core/db_core.h"
#include "db/jobs/file_cleaner.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/epoch.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// A range delete copies a path of its memtable's tree. This is about the size
// of a path if there are 100,000 of them
// (table/range_delete/range_delete_tree.h).
constexpr size_t kTreeBytesOfRangeDelete = 700;

// Tells the leader to name the merge operators of these families.
void NameOperatorsOf(std::span<const uint32_t> merged, WriteRequest& request) {
  request.merged = merged;
  request.features &= ~kNewMergeOperator;
  if (!merged.empty()) request.features |= kNewMergeOperator;
}

// Only a compaction frees the space of tombstones that are puts.
[[gnu::noinline]] void ReserveStep(const DbDeps& deps) {
  if (deps.space.reserves_step()) return;
  MutexLock lock(deps.mu);
  deps.space.ReserveStep();
  deps.cleaner.CountSpace();
}

}  // namespace

Submitter::Submitter(const DbDeps& deps, uint64_t database,
                     Backpressure& backpressure, FlushTriggers& triggers)
    : deps_(deps),
      database_(database),
      backpressure_(backpressure),
      triggers_(triggers),
      checker_(deps.families) {}

[[gnu::always_inline]] inline absl::Status Submitter::Submit(
    const WriteOptions& options, const WriteBatch& batch, WriteRequest& request,
    const CommitTerms* terms) {
  if (options.sync && options.disable_wal) {
    return absl::InvalidArgumentError(
        "a write with sync needs the WAL: disable_wal must be off");
  }
  request.sync = options.sync;
  request.disable_wal = options.disable_wal;
  request.wait_limit.no_slowdown = options.no_slowdown;
  if (options.timeout != absl::InfiniteDuration()) {
    request.wait_limit.deadline =
        deps_.options.clock->Monotonic() + options.timeout;
  }
  if (options.frees_space) [[unlikely]] {
    ReserveStep(deps_);
  }
  MetricsRecorder::Local metrics = deps_.metrics.local();
  const LatencyTimer timer(deps_.metrics, Operation::kWrite, &metrics);
  DiskAllowance::PendingPut pending;
  if (backpressure_.MayWait(options, request)) [[unlikely]] {
    LISSOM_RETURN_IF_ERROR(backpressure_.Admit(options, request, &pending));
  }
  absl::Status status = (request.features & kColumnFamilies) == 0
                            ? deps_.writes.Write(request)
                            : Enqueue(batch, request, terms);
  if (!status.ok()) [[unlikely]] {
    if (request.TakeSentBack()) status = Enqueue(batch, request, terms);
    if (!status.ok()) return status;
  }
  if (request.disable_wal) deps_.space.AddUnlogged(request.bytes());
  metrics.Add(Counter::kBatchesWritten);
  metrics.Add(Counter::kKeysWritten, request.count);
  metrics.Add(Counter::kBytesWritten, request.bytes());
  if (request.memtable_bytes() > deps_.memory.equal_share()) [[unlikely]] {
    // Other transactions would time out on the locks. The next write waits.
    if (terms == nullptr || !terms->holds_locks) {
      backpressure_.MakeRoomAfterLargeWrite(request);
    }
  }
  return status;
}

absl::Status Submitter::Write(const WriteOptions& options,
                              const WriteBatch& batch) {
  if (deps_.families.closed()) return ClosedError();
  if (!BatchAccess::IsPlain(batch) || deps_.families.may_expire())
      [[unlikely]] {
    return SubmitAny(options, batch, nullptr);
  }
  // g++ would clear a new one with a slow instruction, so this copies one.
  WriteRequest request = blank_;
  request.batch = batch.data();
  request.count = CountInBatch(batch.data());
  return Submit(options, batch, request, nullptr);
}

// Zero if there is no such family; CheckFamilies refuses its changes.
absl::Duration Submitter::ExpireAfterOf(uint32_t id) const {
  const EpochGuard guard;
  const Family* const family = deps_.families.current().Find(id);
  return family == nullptr ? absl::ZeroDuration()
                           : family->keyspace().options().expire_after;
}

[[gnu::noinline]] absl::Status Submitter::SubmitAny(const WriteOptions& options,
                                                    const WriteBatch& given,
                                                    const CommitTerms* terms) {
  LISSOM_RETURN_IF_ERROR(given.Validate());
  std::optional<WriteBatch> expiring;
  ExpiryClock::Reading time;
  const auto needs_expiry = [this](const BatchEntry& entry) {
    return entry.kind == EntryKind::kPut &&
           ExpireAfterOf(entry.family) != absl::ZeroDuration();
  };
  if (deps_.families.may_expire() && AnyEntry(given.data(), needs_expiry)) {
    time = deps_.snapshots.eras().ReadClock();
    const absl::Time now = FromExpiryTime(time.wall);
    const auto expiry_of = [&](uint32_t family) -> ExpiryTime {
      const absl::Duration after = ExpireAfterOf(family);
      return after == absl::ZeroDuration() ? 0 : ToExpiryTime(now + after);
    };
    BatchAccess::AddExpiry(given, expiry_of, &expiring.emplace());
    LISSOM_RETURN_IF_ERROR(expiring->Validate());
  } else if ((BatchAccess::FeaturesOf(given) & kExpiry) != 0 &&
             deps_.snapshots.eras().ExpiredForWrites() != 0) {
    time = deps_.snapshots.eras().ReadClock();
  }
  const uint64_t database = BatchAccess::DatabaseOf(given);
  if (database != 0 && database != database_) return ForeignFamilyError();
  const WriteBatch& batch = expiring.has_value() ? *expiring : given;
  if (time.has_gone_back()) [[unlikely]] {
    LISSOM_RETURN_IF_ERROR(HandleClockJumpFor(options, batch, time));
  }
  WriteRequest request{.batch = batch.data(),
                       .count = CountInBatch(batch.data()),
                       .features = BatchAccess::FeaturesOf(batch)};
  if (terms != nullptr) {
    request.honours_locks = terms->holds_locks;
    // Range deletes are looked at after the write.
    request.releases_batch =
        terms->releases_batch && (request.features & kRangeDeletes) == 0;
    request.check = terms->check;
  }
  const absl::Cleanup tell = [&] {
    if (terms == nullptr) return;
    if (terms->first_sequence != nullptr) {
      *terms->first_sequence = request.first_sequence;
    }
    if (terms->has_released_batch == nullptr) return;
    *terms->has_released_batch =
        request.has_released_batch && !expiring.has_value();
  };
  return SubmitSpecial(options, batch, request, terms);
}

[[gnu::cold]] absl::Status Submitter::HandleClockJumpFor(
    const WriteOptions& options, const WriteBatch& batch,
    ExpiryClock::Reading time) {
  const ExpiryTime expiry = BatchChecker::FirstEarlyExpiry(batch, time);
  if (expiry == kNeverExpires) return absl::OkStatus();
  return HandleClockJump(
      deps_, expiry,
      {.no_slowdown = options.no_slowdown,
       .deadline = deps_.options.clock->Monotonic() + options.timeout});
}

[[gnu::noinline]] absl::Status Submitter::SubmitSpecial(
    const WriteOptions& options, const WriteBatch& batch, WriteRequest& request,
    const CommitTerms* terms) {
  std::vector<uint32_t> merged;
  // If the batch changes several families, CheckFamilies looks at these.
  if ((request.features & (kMergeOperators | kColumnFamilies)) ==
      kMergeOperators) {
    LISSOM_RETURN_IF_ERROR(
        BatchChecker::CheckMerge(deps_.families.default_family(), &merged));
    NameOperatorsOf(merged, request);
  }
  if ((request.features & (kExpiry | kColumnFamilies)) == kExpiry) {
    LISSOM_RETURN_IF_ERROR(
        BatchChecker::CheckExpiry(deps_.families.default_family()));
  }
  const bool has_ranges = (request.features & kRangeDeletes) != 0;
  if (has_ranges) {
    LISSOM_ASSIGN_OR_RETURN(const size_t ranges, checker_.CheckRanges(batch));
    request.range_tree_bytes = ranges * kTreeBytesOfRangeDelete;
  }
  LISSOM_RETURN_IF_ERROR(Submit(options, batch, request, terms));
  if (has_ranges) {
    Quietly([&] { triggers_.FlushIfTablesAreHidden(batch); });
  }
  return absl::OkStatus();
}

absl::Status Submitter::PutLarge(const WriteOptions& options,
                                 const ColumnFamily& family,
                                 std::string_view key, std::string_view value) {
  if (deps_.families.closed()) return ClosedError();
  WriteBatch batch;
  // An expiry follows the value, so the value must be copied for it.
  if (value.size() > WriteBatch::kMaxValueBytes ||
      ExpireAfterOf(family.id()) != absl::ZeroDuration()) {
    batch.Put(family, key, value);
    return SubmitAny(options, batch, nullptr);
  }
  batch.Put(family, key, "");  // For checks and locks.
  LISSOM_RETURN_IF_ERROR(batch.Validate());
  if (BatchAccess::DatabaseOf(batch) != database_) {
    return ForeignFamilyError();
  }
  const std::string before_value =
      BatchBeforeValue(family.id(), key, value.size());
  WriteRequest request{.batch = before_value,
                       .large_value = value,
                       .count = 1,
                       .features = BatchAccess::FeaturesOf(batch)};
  return SubmitSpecial(options, batch, request, nullptr);
}

// Writes a request that changes other families, or that the queue has sent
// back.
[[gnu::noinline]] absl::Status Submitter::Enqueue(const WriteBatch& batch,
                                                  WriteRequest& request,
                                                  const CommitTerms* terms) {
  std::vector<uint32_t> merged;
  std::optional<LockTable::Pass> pass;
  while (true) {
    if ((request.features & kColumnFamilies) != 0) {
      // This comes first: see WriteQueue::drops.
      request.drops = deps_.writes.queue().drops();
      merged.clear();
      LISSOM_RETURN_IF_ERROR(checker_.CheckFamilies(batch, &merged));
      NameOperatorsOf(merged, request);
    }
    if (deps_.writes.queue().requires_locks() && !request.honours_locks) {
      LISSOM_RETURN_IF_ERROR(AwaitPass(batch, request.wait_limit, terms,
                                       pass.emplace(deps_.locks)));
      request.honours_locks = true;
      request.releases_batch = false;  // The pass shows its keys to others.
      LISSOM_SYNC_POINT("Submitter:Passed");
    }
    absl::Status status = deps_.writes.Write(request);
    if (!request.TakeSentBack()) return status;
    // Transactions must not wait for the pass of a write that is stopped.
    if (pass.has_value()) request.honours_locks = false;
    pass.reset();
    LISSOM_RETURN_IF_ERROR(backpressure_.AwaitRoom(request));
  }
}

[[gnu::noinline]] absl::Status Submitter::AwaitPass(const WriteBatch& batch,
                                                    const WaitLimit& wait_limit,
                                                    const CommitTerms* terms,
                                                    LockTable::Pass& pass) {
  absl::Duration timeout = kDefaultLockWait;
  if (wait_limit.deadline != absl::InfiniteDuration()) {
    timeout = wait_limit.deadline - deps_.options.clock->Monotonic();
    if (terms != nullptr) timeout = std::min(timeout, terms->lock_timeout);
  } else if (terms != nullptr) {
    timeout = terms->lock_timeout;
  }
  absl::Status status = pass.Await(
      batch.data(), wait_limit.no_slowdown ? absl::ZeroDuration() : timeout);
  if (!absl::IsDeadlineExceeded(status)) return status;
  if (wait_limit.no_slowdown) {
    return absl::UnavailableError(
        "the write would have to wait for a lock that a transaction holds");
  }
  deps_.metrics.Add(Counter::kLockTimeouts);
  return status;
}

absl::Status Submitter::Lock(LockTable::Owner& owner, const LockedKeys& keys,
                             absl::Duration timeout) {
  if (!locks_hold_.load(std::memory_order_acquire)) {
    // A transaction that does not wait for locks still has to get through the
    // queue this once.
    const WaitLimit wait_limit = {.deadline =
                                      deps_.options.clock->Monotonic() +
                                      std::max(timeout, kDefaultLockWait)};
    deps_.writes.queue().RequireLocks();
    LISSOM_RETURN_IF_ERROR(
        deps_.writes.RunExclusive([] { return absl::OkStatus(); }, wait_limit));
    locks_hold_.store(true, std::memory_order_release);
  }
  absl::Status status = owner.Lock(keys, timeout);
  if (absl::IsAborted(status)) deps_.metrics.Add(Counter::kDeadlocks);
  if (absl::IsDeadlineExceeded(status)) {
    deps_.metrics.Add(Counter::kLockTimeouts);
  }
  return status;
}

}  // namespace lissom
