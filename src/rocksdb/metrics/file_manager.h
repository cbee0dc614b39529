// FileManager is RocksDB's SstFileManager: it adds up the tables and blob files
// of open databases, and ends their growth at a limit. Logs do not count, so
// it is not lissom's max_space_bytes.
//
// Postponed compactions must not make a write fail. So the databases postpone
// nothing once less than half of their size is left, and at the limit a write
// waits until they have finished their compactions.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_ROCKSDB_METRICS_FILE_MANAGER_H_
#define LISSOM_SRC_ROCKSDB_METRICS_FILE_MANAGER_H_

#include <rocksdb/c.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <set>

#include "db/bindings.h"
#include "lissom/db.h"
#include "lissom/event_listener.h"
#include "src/rocksdb/settings.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

class FileManager final : public EventListener {
 public:
  void set_limit(uint64_t bytes) { limit_ = bytes; }  // 0: there is none.

  // `db` must live until it is removed, and have this among its listeners.
  void Add(const DB& db);
  void Remove(const DB& db);

  uint64_t TotalBytes();  // With obsolete files that are still there.
  bool Reaches(uint64_t bytes) const;  // The limit.
  // Throws if the live files alone reach the limit, and no compaction is left
  // or the write must not wait for it. It takes a lock only then, or after a
  // change of the files.
  void CheckSpace(bool may_wait = true);

  // Events come a little later, so a call that has changed files says so, too.
  void NoteChange() { may_be_full_ = true; }
  void OnTableCreated(const TableEvent& /*event*/) override { NoteChange(); }

 private:
  bindings::DataBytes Sum() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  std::atomic<uint64_t> limit_ = 0;
  std::atomic<bool> may_be_full_ = true;
  Mutex mu_;
  CondVar pause_;  // Nothing signals it.
  std::set<const DB*> databases_ ABSL_GUARDED_BY(mu_);
};

void AfterChange(rocksdb_sst_file_manager_t& handle) noexcept;

}  // namespace lissom::rocksdb_c

struct rocksdb_sst_file_manager_t : lissom::rocksdb_c::SstFileManagerSettings {
  const std::shared_ptr<lissom::rocksdb_c::FileManager> manager =
      std::make_shared<lissom::rocksdb_c::FileManager>();
};

#endif  // LISSOM_SRC_ROCKSDB_METRICS_FILE_MANAGER_H_
