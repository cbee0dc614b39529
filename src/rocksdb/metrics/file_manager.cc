#include "src/rocksdb/metrics/file_manager.h"

#include "absl/strings/str_cat.h"
#include "src/rocksdb/errors.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {

void FileManager::Add(const DB& db) {
  MutexLock lock(mu_);
  databases_.insert(&db);
  NoteChange();
}

void FileManager::Remove(const DB& db) {
  MutexLock lock(mu_);
  databases_.erase(&db);
}

bindings::DataBytes FileManager::Sum() {
  bindings::DataBytes sum;
  for (const DB* db : databases_) {
    const bindings::DataBytes its = bindings::DataBytesOf(*db);
    sum.live += its.live;
    sum.obsolete += its.obsolete;
  }
  return sum;
}

uint64_t FileManager::TotalBytes() {
  MutexLock lock(mu_);
  const bindings::DataBytes sum = Sum();
  return sum.live + sum.obsolete;
}

bool FileManager::Reaches(uint64_t bytes) const {
  const uint64_t limit = limit_;
  return limit != 0 && bytes >= limit;
}

void FileManager::CheckSpace(bool may_wait) {
  if (!may_be_full_) return;
  MutexLock lock(mu_);
  while (true) {
    uint64_t live = Sum().live;
    const bool is_near = Reaches(live + live / 2);
    bool compacts = false;
    for (const DB* db : databases_)
      compacts |= bindings::NoteQuota(*db, is_near);
    // The flag stays set while there is no space, because other threads must
    // see it. The second look finds a change that came just before it was
    // cleared, and the space that the last compaction has freed.
    if (!Reaches(live)) may_be_full_ = false;
    live = Sum().live;
    if (!Reaches(live)) return;
    may_be_full_ = true;
    if (!compacts) {
      throw Error(absl::StrCat(
          "IO error: Space limit reached: Max allowed space was reached: the "
          "tables have ",
          live, " bytes; deletes are still accepted"));
    }
    if (!may_wait) {
      Throw(absl::UnavailableError(
          "Write stall: the tables have reached the limit of the "
          "SstFileManager, and compactions have not finished"));
    }
    pause_.WaitFor(mu_, absl::Milliseconds(10));
  }
}

void AfterChange(rocksdb_sst_file_manager_t& handle) noexcept {
  handle.manager->set_limit(handle.max_allowed_space_usage);
  handle.manager->NoteChange();
}

uint64_t SstFileManagerGetTotalSize(rocksdb_sst_file_manager_t* handle) {
  return handle->manager->TotalBytes();
}

bool SstFileManagerIsMaxAllowedSpaceReached(
    rocksdb_sst_file_manager_t* handle) {
  return handle->manager->Reaches(handle->manager->TotalBytes());
}

}  // namespace lissom::rocksdb_c
