// CompactionScheduler decides which compactions run. It knows the running
// plans, and asks the rules (rules.h) for the next plan that may run at the
// same time. It also remembers failures. It is a state machine without I/O or a
// clock: its owner runs the plans, installs their edits, and reports how they
// ended.
//
//   Next --> plan --> RunCompaction --> VersionSet::Apply --> Finished
//
// Running plans share no table and no range of keys in an output level
// (plan_maker.h). So they may be installed in any order.
//
// Disk space: a plan is reduced to the free space that the running plans of all
// column families leave (fit_plan.h). If the plan that is due does not fit,
// other plans that free space come first.
//
// A plan for level 0 gets shortcuts (shortcuts.cc) if the disk has space for
// them.
//
// While `disable_auto_compactions` is set, only requests for ranges run.
//
// Failures (P6): after a failed compaction, all automatic compactions wait, for
// 1, 2, 4 ... 256 s. If the disk had no space, they wait for at most 8 s, and
// the next plan is smaller. If the compaction has found a damaged table, they
// do not wait, because that would not help. The table is put in quarantine
// instead. So is a damaged blob file: references to it are then copied unread.
// Requests for ranges do not wait: their caller gets the error. The split of a
// huge table cannot be made smaller. If it has filled the disk three times in a
// row, it waits for 1, 2, 4 ... 64 minutes, and other plans go on. A trim that
// is not possible (table_trim.h) waits for a second or until files are removed,
// or for ten minutes if its obstacle will probably last.
//
// Threads: the mutex of the owner protects the scheduler.
//
// Exceptions: std::bad_alloc, and those of a comparator. If Next throws, no
// plan has started. If Finished throws, the plan counts as ended.
#ifndef LISSOM_DB_COMPACTION_COMPACTION_SCHEDULER_H_
#define LISSOM_DB_COMPACTION_COMPACTION_SCHEDULER_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "db/compaction/retry_timer.h"
#include "db/compaction/rules.h"
#include "lissom/options.h"
#include "lissom/status.h"

namespace lissom {

class CompactionScheduler {
 public:
  using VersionPtr = std::shared_ptr<const Version>;
  using Conditions = CompactionConditions;

  // `options` must outlive the scheduler.
  explicit CompactionScheduler(const ColumnFamilyOptions& options)
      : options_(options) {}

  // Returns the most urgent plan that can run now, and marks it as running;
  // nullopt if there is none. `version` is the current version, here and below.
  MaybePlan Next(const VersionPtr& version, const Conditions& conditions);

  // Says that a plan of Next has ended: its edit is in `version`, or it has
  // failed. Must be called for every plan of Next. kCancelled does not count as
  // a failure. Pass it also if the edit could not be applied, because that is
  // more than a failed compaction.
  void Finished(const CompactionPlan& plan, const absl::Status& status,
                const VersionPtr& version, const Conditions& conditions);

  // Would Next return a plan, or end a request? Cost: it reads the metadata of
  // all tables.
  bool HasWork(const VersionPtr& version, const Conditions& conditions) const;

  // Returns when automatic compactions continue after a failure; nullopt if
  // they do not wait.
  std::optional<absl::Duration> RetryAt() const;
  // Says that the tree has changed or files were deleted. Compactions that wait
  // for disk space may then continue.
  void NoteSpace();
  // Says that a plan of any column family has ended. This also returns its disk
  // space.
  void NotePlanEnded() { waits_for_space_ = false; }
  // Has the due plan no disk space until a running plan has ended, perhaps one
  // of another column family? Then HasWork looks only for removals.
  bool waits_for_space() const { return waits_for_space_; }
  // Has the split of a huge table found the disk full, and is it tried again
  // within seconds?
  bool retries_split() const {
    return split_timer_.failures() > 0 &&
           split_timer_.failures() < kQuickSplits &&
           absl::IsResourceExhausted(error_) &&
           !options_.disable_auto_compactions;
  }
  // Does a trim wait for NoteSpace?
  bool waits_to_trim() const { return waits_to_trim_; }
  // How many compactions have failed, or had no space to begin.
  uint64_t failures() const { return failures_; }
  // The last failure, with Severity::kJob; OK if a later plan has succeeded.
  const absl::Status& error() const { return error_; }
  // Has a compaction found a corrupt file?
  bool has_quarantine() const { return !state_.quarantined.empty(); }
  int running() const { return static_cast<int>(running_.size()); }
  // Plans get ascending ids when they begin.
  uint64_t last_id() const { return last_id_; }
  bool RunsPlanUpTo(uint64_t id) const {
    return !running_.empty() && running_.begin()->first <= id;
  }
  // Does a running plan take tables out of level 0?
  bool compacts_level0() const {
    return std::ranges::any_of(running_, [](const auto& each) {
      return each.second.claims.level0_down;
    });
  }
  // The disk space that the running plans may use in addition to their tables.
  uint64_t running_budget() const;

  // Those of the running plans and of an ingestion.
  Claims AllClaims() const;
  // An ingestion is about to add tables: no plan begins that conflicts with
  // `claims`, until the next call.
  void SetIngestionClaims(Claims claims) {
    ingestion_claims_ = std::move(claims);
  }

  // An ingestion is about to add tables to level 0 while memtables have changes
  // up to `sequence`. Until these are flushed, no merge within that level takes
  // a table that is newer than the last flush.
  void ExpectFlushThrough(SequenceNumber sequence) {
    expected_flush_ = sequence;
  }
  // The tables have all changes up to `sequence`.
  void NoteFlushedThrough(SequenceNumber sequence) { flushed_ = sequence; }

  // Between these calls a thread waits for the split of huge tables. That then
  // comes before other automatic compactions, and runs even during their pause.
  void BeginAwaitingSplits() { ++split_waiters_; }
  void EndAwaitingSplits() { --split_waiters_; }
  // Does such a split run, or is there one that has space on the disk?
  bool Splits(const VersionPtr& version, const Conditions& conditions) const;

  // For the throttle of writes. Work that may be postponed does not count.
  LevelTargets Targets(const Version& version) const {
    return state_.patience.Bounds(version, options_);
  }
  uint64_t PendingBytes(const Version& version) const {
    return CompactionDebt(version, Targets(version));
  }

  // Requests the compaction of a range (manual_compaction.h). If there is
  // nothing to do, the request is done() when this returns. Otherwise Next,
  // Finished and Cancel may end it.
  std::shared_ptr<const ManualCompaction> AddManual(
      ManualCompaction::Request request, const VersionPtr& version);
  // Ends a request with kCancelled as soon as its running plans have ended.
  void Cancel(const ManualCompaction& request);

 private:
  static constexpr int kQuickSplits = 3;

  // What the scheduler knows of a running plan. It does not keep the plan
  // itself, because that would keep the version alive.
  struct Running {
    Claims claims;
    uint64_t budget = 0;
    bool splits = false;
  };

  PlanSearch BeginSearch(const VersionPtr& version,
                         const Conditions& conditions, Claims claims) const;
  unsigned KindsOfRules(const Conditions& conditions) const;
  // Returns the request that the plan belongs to, or null.
  std::shared_ptr<ManualCompaction> RequestOf(const CompactionPlan& plan) const;
  bool MaySplit(const Conditions& conditions) const;
  CompactionSpace SpaceLeft(const Conditions& conditions) const;
  void NoteNoSpace(const CompactionPlan& plan, const VersionPtr& version,
                   const Conditions& conditions);
  bool AnyUnsettled(const VersionPtr& version) const;
  bool MayRun(const Conditions& conditions) const;
  void SettleRequests(const VersionPtr& version);
  void NoteFailure(const absl::Status& status, absl::Duration now);

  const ColumnFamilyOptions& options_;
  RuleState state_;
  Claims ingestion_claims_;
  SequenceNumber expected_flush_ = 0;
  SequenceNumber flushed_ = 0;
  uint64_t last_id_ = 0;
  // The last plan that bypasses the compaction filter; 0 once the requests have
  // seen the tables of all such plans.
  uint64_t unfiltered_id_ = 0;
  std::map<uint64_t, Running> running_;                      // By id.
  std::vector<std::shared_ptr<ManualCompaction>> requests_;  // Not done.
  bool waits_for_space_ = false;
  bool waits_to_trim_ = false;  // Also while a trim runs, until NoteSpace.
  uint64_t failures_ = 0;       // In total.
  uint64_t last_id_at_failure_ = 0;
  // Max budget of the next plans. It is reduced after a plan found the disk
  // full.
  uint64_t largest_budget_ = UINT64_MAX;
  int split_waiters_ = 0;
  RetryTimer timer_;  // For all automatic compactions.
  RetryTimer split_timer_;
  RetryTimer trim_timer_;
  absl::Status error_;
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_COMPACTION_SCHEDULER_H_
