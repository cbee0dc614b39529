// DiskSpace measures the sizes from which space_budget.h calculates, and keeps
// the reserve (disk_reserve.h) at the size that results.
//
// Threads: thread-safe. Only MeasureFree and the functions that change the
// reserve do I/O. The numbers may be out of date as soon as they are returned,
// because writes and background work change them.
#ifndef LISSOM_DB_FILES_DISK_SPACE_H_
#define LISSOM_DB_FILES_DISK_SPACE_H_

#include <atomic>
#include <cstdint>
#include <functional>

#include "db/files/disk_reserve.h"
#include "db/files/space_budget.h"
#include "db/version/version_set.h"
#include "lissom/options.h"

namespace lissom {

class DiskSpace final : private DiskReserve::Policy {
 public:
  // `options` and `reserve` outlive this object. `log_bytes` returns the size
  // of all logs that are still needed, without a lock. Requires: the sizes and
  // the info_log in `options` are set.
  DiskSpace(const Options& options, DiskReserve& reserve,
            std::function<uint64_t()> log_bytes);
  ~DiskSpace() { reserve_.SetPolicy(nullptr); }

  // As they were last measured, without `memtables` and `writes_wait`.
  SpaceSizes sizes() const;
  SpaceBudget budget() const { return BudgetOf(sizes()); }
  // Asks the file system how much space is free, and returns sizes().
  SpaceSizes MeasureFree();

  // Counts the tables and blob files of the current versions, the obsolete ones
  // that are not removed yet, and `unremoved_bytes`: the files that could not
  // be removed, and kept logs. Call it whenever one of them has changed.
  void CountTables(const VersionSet& versions, uint64_t unremoved_bytes = 0);
  uint64_t table_bytes() const { return table_bytes_; }
  // The part of table_bytes() that only iterators and other reads still use.
  uint64_t obsolete_bytes() const { return obsolete_bytes_; }
  uint64_t UsedBytes() const {
    return table_bytes() + log_bytes_() + reserve_.bytes();
  }
  uint64_t SpaceForKeptLogs(const VersionSet& versions, uint64_t kept_bytes);

  void AddUnlogged(uint64_t bytes) { unlogged_bytes_ += bytes; }
  // Says that flushes have ended, and how much the memtables still have.
  void NoteFlushed(uint64_t memtable_bytes);

  // While it exists, writes leave a job the bytes that it will write. If the
  // job `borrows`, compactions may use the part of the reserve that is for a
  // step.
  class Promise {
   public:
    Promise(DiskSpace& space, uint64_t bytes, bool borrows);
    ~Promise();
    Promise(const Promise&) = delete;
    Promise& operator=(const Promise&) = delete;
    // Returns by how much that has lowered the promise.
    uint64_t NoteWritten(uint64_t bytes);

   private:
    DiskSpace& space_;
    uint64_t bytes_;
    const bool borrows_;
  };

  bool disk_is_tight() const { return is_tight_; }
  // That, or there is a limit. Every write asks for it.
  bool checks_writes() const { return is_tight_ || limit_ != 0; }

  // max_space_bytes; 0: there is no limit.
  uint64_t limit() const { return limit_; }
  void set_limit(uint64_t bytes) { limit_ = bytes; }
  // Would tables and logs use more than that with `bytes` more?
  bool IsOverLimit(uint64_t bytes) const;

  // What the reserve should hold for logs of this size. Every write asks for
  // it.
  uint64_t WantedReserve(uint64_t log_bytes) const {
    return beside_flush_ + BytesToFlush(log_bytes + unlogged_bytes_);
  }
  // Whether the reserve also holds what the next step of a compaction needs. It
  // does so for a program that uses WriteOptions::frees_space.
  bool reserves_step() const { return reserves_step_; }
  void ReserveStep() { reserves_step_ = true; }
  void SetStepBytes(uint64_t bytes) { step_bytes_ = bytes; }
  void SetBlobStepBytes(uint64_t bytes) { blob_step_bytes_ = bytes; }
  // What all memtables may contain, if that is not as in the options.
  void set_memtable_share(uint64_t bytes) { memtable_share_ = bytes; }
  // Fits the reserve to what a flush has left, after the removal of its logs.
  void RefillReserve();
  // Gives back what the reserve has for writes that have not come.
  void TrimReserve();

 private:
  uint64_t Wanted() const override { return WantedReserve(log_bytes_()); }
  uint64_t MustLeave(const IoContext& context) const override;

  const Options& options_;
  DiskReserve& reserve_;
  const std::function<uint64_t()> log_bytes_;
  // They are only numbers, and guard no other data.
  std::atomic<uint64_t> limit_{0};
  std::atomic<uint64_t> table_bytes_{0};
  std::atomic<uint64_t> obsolete_bytes_{0};
  std::atomic<uint64_t> manifest_bytes_{0};
  std::atomic<uint64_t> families_{0};
  std::atomic<uint64_t> unlogged_bytes_{0};
  std::atomic<uint64_t> step_bytes_{0};
  std::atomic<uint64_t> blob_step_bytes_{0};
  std::atomic<uint64_t> memtable_share_{0};
  std::atomic<bool> reserves_step_{false};
  std::atomic<uint64_t> beside_flush_{0};  // The other parts of the reserve.
  std::atomic<uint64_t> free_or_reserved_bytes_{UINT64_MAX};  // Unknown.
  std::atomic<uint64_t> promised_bytes_{0};
  std::atomic<int> borrowers_{0};
  std::atomic<bool> is_tight_{false};
};

}  // namespace lissom

#endif  // LISSOM_DB_FILES_DISK_SPACE_H_
