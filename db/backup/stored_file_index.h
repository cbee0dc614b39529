// StoredFileIndex knows which stored files some backups have. The file of a
// backup never changes, so an index that is kept from one call to the next has
// to read each of them only once.
//
// Threads: thread-compatible. After an exception it must not be used again.
#ifndef LISSOM_DB_BACKUP_STORED_FILE_INDEX_H_
#define LISSOM_DB_BACKUP_STORED_FILE_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/backup/backup_file.h"
#include "util/threads/mutex.h"

namespace lissom {

class StoredFileIndex {
 public:
  using Counts = std::map<std::string, size_t>;
  using Read = absl::FunctionRef<absl::StatusOr<BackupContent>(uint64_t id)>;

  StoredFileIndex() = default;
  StoredFileIndex(const StoredFileIndex&) = delete;
  StoredFileIndex& operator=(const StoredFileIndex&) = delete;

  // Makes it the index of these backups, whose ids ascend. After an error of
  // `read` it lacks some of them.
  absl::Status Update(const std::vector<uint64_t>& ids, Read read);
  // How many backups have the file of each name. No count is 0.
  const Counts& files() const { return files_; }

 private:
  struct Backup {
    absl::Time time;
    std::vector<Counts::iterator> files;
  };

  void KeepOnly(const std::vector<uint64_t>& ids);
  bool IsNewestUnchanged(Read read) const;

  Counts files_;
  std::map<uint64_t, Backup> backups_;
};

// Keeps an index between the calls of a BackupEngine. Thread-safe.
class KeptFileIndex {
 public:
  // Keeps `index`, and returns the one that was kept before. Both may be null.
  std::unique_ptr<StoredFileIndex> Exchange(
      std::unique_ptr<StoredFileIndex> index) {
    MutexLock lock(mu_);
    return std::exchange(index_, std::move(index));
  }

 private:
  Mutex mu_;
  std::unique_ptr<StoredFileIndex> index_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_STORED_FILE_INDEX_H_
