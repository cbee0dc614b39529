// Separation says whether the large values of one column family belong into
// automatic blob files. These make writes cheaper, but scans and the erasure by
// CompactRange more expensive.
//
//   separates --Stop-------------------------> stopped  --Restart--> separates
//             --scans have lost too much time--> values return to the tables
//
// Scans have lost too much time when that exceeds what flushes have saved
// meanwhile, plus the time of moving all values. This limits what scans lose,
// but only if the disk has enough free space for the values to return.
//
// This state is not stored on disk, so each Open resets it.
// Threads: thread-safe. The members are relaxed, because they only guide jobs.
#ifndef LISSOM_DB_DATA_FILES_SEPARATION_H_
#define LISSOM_DB_DATA_FILES_SEPARATION_H_

#include <atomic>
#include <cstdint>

#include "util/excess.h"

namespace lissom {

class Separation {
 public:
  bool separates() const {
    return !is_stopped_.load(kRelaxed) && !returns_values();
  }
  // Should compactions empty the files that exist?
  bool returns_values() const { return returns_values_.load(kRelaxed); }
  // Is it worth syncing a WAL? False if the file system cannot adopt one.
  bool adopts() const { return failed_adoptions_.load(kRelaxed) < 3; }

  void Stop() { is_stopped_.store(true, kRelaxed); }
  void Restart() {
    lost_time_.store(0, kRelaxed);
    returns_values_.store(false, kRelaxed);
    is_stopped_.store(false, kRelaxed);
  }
  void NoteFailedAdoption() { failed_adoptions_.fetch_add(1, kRelaxed); }
  // A flush has kept so many bytes out of the tables.
  void NoteSeparated(uint64_t bytes) {
    lost_time_.store(Excess(lost_time_.load(kRelaxed), TimeOfMoving(bytes)),
                     kRelaxed);
  }
  // A scan has lost `time`, in units of kTimeUnit, on files with `file_bytes`.
  // Returns true if that has made returns_values() true.
  bool AddLostTime(uint64_t time, uint64_t file_bytes) {
    return !returns_values() &&
           lost_time_.fetch_add(time, kRelaxed) >= TimeOfMoving(file_bytes) &&
           !returns_values_.exchange(true, kRelaxed);
  }

 private:
  static constexpr std::memory_order kRelaxed = std::memory_order_relaxed;

  // Each value is read by itself, and then written.
  static uint64_t TimeOfMoving(uint64_t bytes) { return bytes / 8; }

  std::atomic<bool> is_stopped_{false};
  std::atomic<bool> returns_values_{false};
  std::atomic<int> failed_adoptions_{0};
  std::atomic<uint64_t> lost_time_{0};
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_SEPARATION_H_
