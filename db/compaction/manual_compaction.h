// ManualCompaction is a request to compact a range of keys, and its progress.
// The scheduler advances it. Like the scheduler, it does no I/O.
//
// A request has stages. Each of them handles one level, from level 0 to the
// deepest level that has tables in the range, or to the last level if
// Request::ends_in_last_level is set:
//   level 0     One plan compacts all its tables of the range into the base
//               level. If the disk has little space, several plans do that, the
//               oldest tables first.
//   level n     Its tables of the range are compacted into the next level, some
//               at a time, in the order of their keys. The stage ends at the
//               last key that they had when it began.
//   rewrite     Tables of the deepest level are written again in their level:
//               those with expired values, with dictionaries of packed values,
//               with entries kept for released snapshots, or without an Erasure
//               that they need; on request, all that are older than it.
//   join        Neighbours in the deepest level that are much smaller than a
//               table should be are merged into one table.
// A request with Request::only has a rewrite stage for each level instead.
// A stage only moves forward through the keys. So the request ends, however
// much is written meanwhile.
//
// Invariant: the levels above the stage, and its level up to the last key that
//   it has taken, hold no change in the range that is older than the request.
//   Other plans may run meanwhile, but they must not replace such a change by
//   a newer one that the request would leave behind (see old_through).
//
// If one of its plans fails or is cancelled, the request ends. But if a plan
// has found the disk full, the stage continues with smaller plans. If the
// scheduler finds that none fits, it stops the request.
//
// Threads: the mutex that protects the scheduler also protects its requests.
#ifndef LISSOM_DB_COMPACTION_MANUAL_COMPACTION_H_
#define LISSOM_DB_COMPACTION_MANUAL_COMPACTION_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/compaction/compaction.h"
#include "db/compaction/plan_maker.h"
#include "db/version/version.h"

namespace lissom {

// The status of a request that its caller has stopped.
inline absl::Status StoppedError() {
  return absl::CancelledError("the compaction was stopped");
}

class ManualCompaction {
 public:
  struct Request {
    // It compacts the tables that have a key in [begin, end]. nullopt: no limit
    // on that side.
    std::optional<std::string> begin = {};
    std::optional<std::string> end = {};
    bool rewrite_last_level = false;
    // The range goes down to the last level, even if that has no table in it.
    bool ends_in_last_level = false;
    ExpiryTime expired_by = 0;  // Values up to it have expired for all readers.
    std::vector<SequenceNumber> snapshots = {};  // SnapshotList::ForJob.
    // It begins when the plans have ended that are running now.
    bool waits_for_plans = false;
    // If set, it only rewrites the tables for which this returns true, each in
    // its level. Those of level 0 go down.
    std::function<bool(const TableMetadata&)> only = nullptr;
    // These two are as in CompactionPlan.
    std::vector<uint64_t> emptied_blob_files = {};
    Erasure erasure = {};
  };
  ManualCompaction(Request request, uint64_t after_plan)
      : request_(std::move(request)),
        after_plan_(after_plan),
        stage_(request_.only == nullptr ? Stage::kDown : Stage::kOnly) {}

  // True if nothing is left to do and no plan of the request is running.
  bool done() const { return done_; }
  // OK, kCancelled, or the failure that ended the request. Requires: done().
  const absl::Status& status() const { return status_; }

  // --- For the scheduler -----------------------------------------------------

  // The scheduler calls Settle only when the plans up to this id have ended.
  uint64_t after_plan() const { return after_plan_; }
  // While the request takes tables down, it needs the changes up to this
  // sequence number, as a snapshot would: if a newer change replaced one of
  // them, the value that it has deleted could stay in a deeper level.
  std::optional<SequenceNumber> old_through() const {
    return stage_ == Stage::kDown ? old_through_ : std::nullopt;
  }
  // True if level 0 has tables that the request has yet to take.
  bool needs_level0() const {
    return stage_ == Stage::kDown && level_ == 0 && end_.has_value();
  }
  // Advances to the stage that has work in the maker's version. If there is
  // none, or if it needs a table in quarantine, the request is done.
  void Settle(const PlanMaker& maker);
  // Makes the next Settle count all tables of its version as older than the
  // request. Those that the rewrite stage has passed are not taken again.
  void CountAllTablesAsOld() { largest_number_ = 0; }
  // True if the request is not done and none of its plans is running. Then
  // either Want returns a plan, or Settle must be called.
  bool idle() const { return !done_ && running_ == 0; }
  // Returns the plan to run next, whether it is free or not; nullopt if there
  // is none before the running ones have ended. Requires: Settle was called
  // with the same version.
  MaybePlan Want(const PlanMaker& maker) const;
  void NoteStarted(const CompactionPlan& plan);
  void NoteEnded(const absl::Status& status);
  // Ends the request with `status` as soon as none of its plans is running.
  // Sets cancelled(), which tells them to stop.
  void Stop(absl::Status status);

  const std::shared_ptr<std::atomic<bool>>& cancelled() const {
    return cancelled_;
  }

 private:
  enum class Stage { kDown, kRewrite, kJoin, kOnly };

  void BeginStage(const Version& version);
  void EndStage(const Version& version);
  Version::Level Rest(const Version& version) const;
  bool NeedsRewrite(const Version& version, const TableMetadata& table) const;
  Version::Level FirstChunk(const PlanMaker& maker,
                            const Version::Level& rest) const;

  const Request request_;
  const uint64_t after_plan_;
  const std::shared_ptr<std::atomic<bool>> cancelled_ =
      std::make_shared<std::atomic<bool>>(false);

  Stage stage_;
  int level_ = 0;           // Level of the stage.
  bool has_begun_ = false;  // The stage.
  // Tables that begin after this key do not belong to the stage. nullopt: it
  // has no table left to take.
  std::optional<std::string> end_;
  std::optional<TableMetadata> last_taken_;  // By the stage, below level 0.
  // The rewrite stage continues after this table if it has found the disk full,
  // because CountAllTablesAsOld makes its own new tables count as old ones.
  std::optional<TableMetadata> last_filtered_;
  // The largest number of a table that counts as older than the request; 0
  // until it is known.
  uint64_t largest_number_ = 0;
  // The newest change in any table when the stage of level 0 began.
  std::optional<SequenceNumber> old_through_;
  int running_ = 0;  // Running plans.
  bool done_ = false;
  absl::Status status_;  // Not OK: the request was stopped.
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_MANUAL_COMPACTION_H_
