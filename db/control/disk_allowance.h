// DiskAllowance says whether a nearly full disk has space for a write, beside
// the writes that it has admitted before (FitOf in db/files/space_budget.h). To
// save system calls, each look at the disk allows a part of the spare space in
// advance: the allowance. It also explains to a write that is rejected what
// uses the space.
//
// Threads: thread-safe. The database's mutex must not be held during Measure.
#ifndef LISSOM_DB_CONTROL_DISK_ALLOWANCE_H_
#define LISSOM_DB_CONTROL_DISK_ALLOWANCE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"

namespace lissom {

class DiskAllowance {
 public:
  explicit DiskAllowance(const DbDeps& deps) : deps_(deps) {}

  // True: any write of `bytes` may go on, or one that has only deletes. False:
  // ask Measure.
  bool Take(uint64_t bytes) {
    return !deps_.space.disk_is_tight() || Take(for_any_, bytes);
  }
  bool TakeForDeletes(uint64_t bytes) { return Take(for_deletes_, bytes); }

  struct Subtract {
    void operator()(std::atomic<uint64_t>* sum) const {
      sum->fetch_sub(bytes, std::memory_order_relaxed);
    }
    uint64_t bytes;
  };
  // Counts a put that Measure has admitted, until that is in the WAL.
  using PendingPut = std::unique_ptr<std::atomic<uint64_t>, Subtract>;
  struct Write {
    uint64_t bytes = 0;
    bool has_put = true;
    // May be null. Set if the write lacks nothing.
    PendingPut* pending = nullptr;
    uint64_t table_bytes = 0;  // Of files that an ingestion will copy.
    bool is_ingestion = false;
    bool is_last_resort = false;  // As in SpaceDemand.

    uint64_t size() const { return bytes + table_bytes; }
  };
  struct Fit {
    uint64_t lacking = 0;  // So many more bytes must be free for the write.
    bool step_fits = false;
    bool fits_alone = false;  // It would fit without the pending puts.
  };
  Fit Measure(const Write& write);

  // The errors of a write for which waiting does not help: the disk is full, or
  // `bytes` more would exceed max_space_bytes.
  absl::Status FullDiskError(const Write& write,
                             uint64_t lacking) LISSOM_DB_LOCKED;
  absl::Status LimitError(uint64_t bytes) LISSOM_DB_LOCKED;

  // Compactions are still freeing space, so only a few may pass meanwhile.
  void AllowFewDeletes() {
    constexpr int64_t kFewBytes = int64_t{64} << 10;
    if (for_deletes_ > kFewBytes) for_deletes_ = kFewBytes;
  }

 private:
  std::string WhatHoldsSpace() LISSOM_DB_LOCKED;
  uint64_t NextStep(const SpaceSizes& sizes) LISSOM_DB_LOCKED;
  static bool Take(std::atomic<int64_t>& allowed, uint64_t bytes) {
    constexpr int64_t kHeaderBytes = 24;  // Of its record in the WAL.
    const int64_t size = static_cast<int64_t>(bytes) + kHeaderBytes;
    return allowed.fetch_sub(size, std::memory_order_relaxed) > size;
  }

  const DbDeps deps_;
  // The bytes that are allowed in advance. Relaxed: they guard no other data.
  std::atomic<int64_t> for_any_{0};
  std::atomic<int64_t> for_deletes_{0};
  std::atomic<uint64_t> pending_bytes_{0};
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_DISK_ALLOWANCE_H_
