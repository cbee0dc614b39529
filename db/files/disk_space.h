// DiskSpace knows how much disk space an open database uses, how much it may
// use (max_space_bytes), and how much is free. From this it derives how large
// the reserve should be (disk_reserve.h), and how much compactions may write.
//
// It counts the tables itself, and blob files as tables. Calls that need the
// size of the logs get it as `log_bytes`: the bytes of all logs that are still
// needed.
//
// Threads: thread-safe. Only MeasureFree, SpaceForKeptLogs and the functions
// that change the reserve do I/O. The numbers may be out of date as soon as
// they are returned, because writes and background work change them.
#ifndef LISSOM_DB_FILES_DISK_SPACE_H_
#define LISSOM_DB_FILES_DISK_SPACE_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "db/files/disk_reserve.h"
#include "db/version/version_set.h"
#include "lissom/options.h"

namespace lissom {

class DiskSpace {
 public:
  // The max shortage unless writes wait or max_space_bytes is nearly used up.
  // At 1 compactions write much to free little.
  static constexpr double kHighShortage = 0.9;

  // `reserve` outlives this object. Requires: the sizes in
  // `options` are set.
  DiskSpace(const Options& options, DiskReserve& reserve);

  // Counts the tables of the current versions, the obsolete ones that are not
  // removed yet, and `unremoved_bytes`: the files that could not be removed,
  // and kept logs.
  // Call it whenever one of them has changed.
  void CountTables(const VersionSet& versions, uint64_t unremoved_bytes = 0);
  uint64_t table_bytes() const {
    return table_bytes_.load(std::memory_order_relaxed);
  }

  // The part of table_bytes() that only iterators and other reads still use.
  uint64_t obsolete_bytes() const {
    return obsolete_bytes_.load(std::memory_order_relaxed);
  }
  uint64_t UsedBytes(uint64_t log_bytes) const {
    return table_bytes() + log_bytes + reserve_.file_bytes();
  }

  // Asks the file system how much space is free.
  DiskReserve::Space MeasureFree();
  // Could the writes before the next flush take space that compactions need?
  bool disk_is_tight() const {
    return (checks_.load(std::memory_order_relaxed) & kTight) != 0;
  }
  // That, or there is a limit. Every write asks for it.
  bool checks_writes() const {
    return checks_.load(std::memory_order_relaxed) != 0;
  }
  // The max target size of new tables: a 64th of the available space, so that
  // the steps of compactions are small.
  uint64_t MaxTableBytes(uint64_t log_bytes) const;

  // max_space_bytes; 0: there is no limit.
  uint64_t limit() const { return limit_.load(std::memory_order_relaxed); }
  void set_limit(uint64_t bytes) {
    limit_.store(bytes, std::memory_order_relaxed);
    SetCheck(kLimited, bytes != 0);
  }
  // Do tables and logs use more than max_space_bytes?
  bool IsOverLimit(uint64_t log_bytes) const {
    const uint64_t max_bytes = limit();
    return max_bytes != 0 && table_bytes() + log_bytes > max_bytes;
  }
  // How close the tables are to max_space_bytes: 0 when they use nine tenths of
  // it (and less than 0 below that), 1 when they use all of it. nullopt: there
  // is no limit.
  std::optional<double> LimitPressure() const;

  // What the reserve should hold. Every write asks for it.
  uint64_t WantedReserve(uint64_t log_bytes) const {
    return DiskReserve::Wanted(log_bytes, table_bytes()) + step_bytes();
  }
  // Whether the reserve also holds what the next step of a compaction needs. It
  // does so for a program that uses WriteOptions::frees_space.
  bool reserves_step() const {
    return reserves_step_.load(std::memory_order_relaxed);
  }
  void ReserveStep() { reserves_step_.store(true, std::memory_order_relaxed); }
  uint64_t step_bytes() const {
    return step_bytes_.load(std::memory_order_relaxed);
  }
  void SetStepBytes(uint64_t bytes);
  // Makes the reserve grow to WantedReserve. False: there is too little space.
  bool HoldReserve(uint64_t log_bytes);
  // Fills the reserve again after a flush, which may have borrowed from it, and
  // makes it smaller if the remaining logs need much less. Call it after
  // the removal of the logs that the flush made obsolete: the reserve may need
  // their space. If there is too little space, the next write tries again.
  void RefillReserve(uint64_t log_bytes);
  // What a job borrows in order to write `bytes`. Writes that were admitted
  // before it began may still make the log grow by a step or two.
  uint64_t LoanFor(uint64_t bytes) const {
    return bytes +
           std::min<uint64_t>(write_buffer_size_ / 2, table_bytes() / 16);
  }
  // Gives back what the reserve has for writes that have not come.
  void TrimReserve(uint64_t log_bytes);

  // How many bytes kept logs (kept_logs.h) may have, so that they neither slow
  // writes down nor take the space of compactions. They have `kept_bytes` now.
  uint64_t SpaceForKeptLogs(const VersionSet& versions, uint64_t log_bytes,
                            uint64_t kept_bytes);

  struct Demand {
    uint64_t log_bytes = 0;
    uint64_t memtable_bytes = 0;  // They will be written to tables.
    bool writes_wait = false;     // For space, on the disk or under the limit.
  };
  // The space that compactions may use. db/compaction/fit_plan.h says what the
  // fields mean (CompactionSpace).
  struct ForCompactions {
    uint64_t target_budget = UINT64_MAX;
    uint64_t max_budget = UINT64_MAX;
    double shortage = 0;
  };
  ForCompactions LeftForCompactions(const Demand& demand) const;

 private:
  static constexpr uint32_t kLimited = 1;
  static constexpr uint32_t kTight = 2;
  void SetCheck(uint32_t check, bool is_needed);

  std::atomic<uint64_t> limit_;  // Relaxed, like the numbers below.
  const size_t write_buffer_size_;
  const uint64_t all_buffers_size_;
  DiskReserve& reserve_;
  // Relaxed: they are only numbers, and guard no other data.
  std::atomic<uint64_t> table_bytes_{0};
  std::atomic<uint64_t> step_bytes_{0};
  std::atomic<bool> reserves_step_{false};
  std::atomic<uint64_t> free_bytes_{UINT64_MAX};  // Unknown.
  std::atomic<uint64_t> free_or_reserved_bytes_{UINT64_MAX};
  std::atomic<uint64_t> obsolete_bytes_{0};
  std::atomic<uint32_t> checks_{0};
};

}  // namespace lissom

#endif  // LISSOM_DB_FILES_DISK_SPACE_H_
