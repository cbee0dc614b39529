// DiskReserve reserves disk space for the time when the disk is full. A
// database needs space before it can free any: a delete is written to a log,
// and the deleted entries are removed only by a flush and a compaction. Open
// also writes the entries of the logs to tables before it removes the logs. So
// without a reserve a full disk would stay full.
//
// The reserve is a file of zeros (ReserveFileName). It stays when the database
// is closed. If Open finds the disk full, it removes the file and tries again.
//
// Work that must write to a full disk borrows space from the reserve: the
// reserve becomes smaller until the loan ends. Meanwhile the borrowed bytes
// count as held, and the reserve does not grow into the space that the borrower
// needs. After the loan the reserve grows again, as far as there is free space.
//
// Threads: thread-safe. Exceptions of the file system do not leave this class.
#ifndef LISSOM_DB_FILES_DISK_RESERVE_H_
#define LISSOM_DB_FILES_DISK_RESERVE_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "lissom/file_system.h"
#include "util/threads/mutex.h"

namespace lissom {

class DiskReserve {
 public:
  // What must stay free for the manifest and the log during a large write.
  static constexpr uint64_t kSlackBytes = uint64_t{16} << 10;

  // Replaces the reserve of an earlier session, if there still is one.
  DiskReserve(std::shared_ptr<FileSystem> file_system, std::string directory)
      : file_system_(std::move(file_system)),
        directory_(std::move(directory)) {}

  // How much a database with so many bytes in logs and tables should reserve.
  static uint64_t Wanted(uint64_t log_bytes, uint64_t table_bytes = 0) {
    // For a manifest, CURRENT, LOG, and the beginning of a log.
    constexpr uint64_t kNewFilesBytes = uint64_t{64} << 10;
    // For a log of deletes and for the first compactions: as much as all tables
    // of a small database, and a sixteenth of those of a large one.
    constexpr uint64_t kLeastForTables = uint64_t{256} << 10;
    constexpr uint64_t kMostForTables = uint64_t{256} << 20;
    // Small entries need up to one and a half times as much space in a table as
    // in a log.
    return kNewFilesBytes + log_bytes + log_bytes / 2 +
           std::min({table_bytes, kLeastForTables + table_bytes / 16,
                     kMostForTables});
  }

  // How much is reserved or lent. UINT64_MAX if the file system cannot reserve
  // space.
  uint64_t held() const { return held_.load(std::memory_order_relaxed); }
  // How much can be lent.
  uint64_t file_bytes() const {
    return file_bytes_.load(std::memory_order_relaxed);
  }

  struct Space {
    uint64_t free = UINT64_MAX;  // On the disk. UINT64_MAX: it is not known.
    uint64_t reserved = 0;       // file_bytes().
    uint64_t promised = 0;       // The free bytes that borrowers may write.
  };
  // Asks the file system, at a moment at which the reserve does not change.
  Space Measure();

  // Makes held() at least `bytes`, and a little more if there is space, so that
  // a growing database does not need this often. False: the disk has too little
  // space, and the reserve is as large as before. Any other failure counts as
  // success, because no write depends on the reserve.
  bool Hold(uint64_t bytes);

  // Makes the reserve smaller if it has more than `bytes`. If it has less,
  // makes it larger, as far as the disk has space.
  void Fit(uint64_t bytes);

  // The same, and leaves the file for the next Open. From then on nothing can
  // be held or lent.
  void Leave(uint64_t bytes);

  class Loan {
   public:
    ~Loan();
    Loan(const Loan&) = delete;
    Loan& operator=(const Loan&) = delete;
    // The borrower needs so many free bytes less from now on.
    void NoteWritten(uint64_t bytes);

   private:
    friend class DiskReserve;
    Loan(DiskReserve& reserve, uint64_t lent, uint64_t promised)
        : reserve_(reserve), lent_(lent), promised_(promised) {}
    DiskReserve& reserve_;
    const uint64_t lent_;
    // The free space that the borrower needs, including the loan.
    uint64_t promised_;  // The mutex of the reserve guards it.
  };

  // The caller must write up to `bytes` before the loan ends. Frees as much as
  // the disk lacks for that and for the other borrowers. 0 stands for a small
  // write, which does not take them into account.
  [[nodiscard]] Loan Lend(uint64_t bytes);
  // The same for work that may also fail: at least `keep` bytes stay reserved.
  [[nodiscard]] Loan LendSpare(uint64_t bytes, uint64_t keep);

  // The disk had no space for `bytes`. Frees them and calls `take`, which must
  // use them at once. Returns its result, or kResourceExhausted if the reserve
  // is empty.
  absl::Status GiveTo(uint64_t bytes, absl::FunctionRef<absl::Status()> take);

 private:
  bool Grow(uint64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Regain(uint64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void FitFile(uint64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool Allocate(uint64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Shrink(uint64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  uint64_t LendTo(uint64_t bytes, uint64_t keep)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void GiveUp() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteBytes(uint64_t file_bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // UINT64_MAX if it is not known.
  uint64_t FreeBytes() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::shared_ptr<FileSystem> file_system_;
  const std::string directory_;
  Mutex mu_;  // Held while the file is changed.
  std::unique_ptr<WritableFile> file_ ABSL_GUARDED_BY(mu_);  // Null: none yet.
  uint64_t lent_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t promised_ ABSL_GUARDED_BY(mu_) = 0;
  // The file system cannot reserve space, or the database is closed.
  bool given_up_ ABSL_GUARDED_BY(mu_) = false;
  // Written under mu_. Relaxed: they are only numbers, and guard no other data.
  std::atomic<uint64_t> file_bytes_{0};
  std::atomic<uint64_t> held_{0};
};

}  // namespace lissom

#endif  // LISSOM_DB_FILES_DISK_RESERVE_H_
