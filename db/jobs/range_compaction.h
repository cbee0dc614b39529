// RangeCompaction is one call of DB::CompactRange, after its flush. It compacts
// the range, and then removes the other copies of what was deleted there:
//
//   copies in                  any call                 a thorough call
//   blob files with dead bytes those of only the range  all of the family
//   shared dictionaries        found by their origins   all of the family
//   starts of partial tables   yes                      yes
//   bounds of range deletes    no                       yes
//   the manifest               no                       yes
//   files that jobs still use  yes                      yes
//
// Each step works on a set of files to which concurrent writes add nothing, so
// the call ends however much is written.
//
// Threads: thread-compatible. The caller holds no lock.
#ifndef LISSOM_DB_JOBS_RANGE_COMPACTION_H_
#define LISSOM_DB_JOBS_RANGE_COMPACTION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "lissom/options.h"

namespace lissom {

using RangeCompactionDeps =
    DepsOn<part::Directory, part::Versions, part::Writes, part::State,
           part::Cleaner, part::Compactions, part::Flushes>;

class RangeCompaction {
 public:
  // Create it before the flush, because jobs that begin while it exists use no
  // shared dictionaries. `family` and `options` must outlive it.
  RangeCompaction(const RangeCompactionDeps& deps, Family& family,
                  const CompactRangeOptions& options,
                  std::optional<std::string_view> begin,
                  std::optional<std::string_view> end);

  // True if the call has no bounds, or rewrite_last_level. Its flush must then
  // release all WALs.
  bool is_thorough() const { return options_.rewrite_last_level || !bounded(); }

  absl::Status Run() LISSOM_DB_UNLOCKED;

 private:
  bool bounded() const { return begin_.has_value() || end_.has_value(); }
  absl::Status Compact(ManualCompaction::Request request);
  absl::Status DropRangeDeletes(SequenceNumber old_through);
  std::vector<uint64_t> BlobFilesToEmpty(bool all_of_range) const;
  absl::Status EmptyBlobFiles();
  absl::StatusOr<std::vector<FileId>> FilesWithDeadStarts() const;
  absl::Status RewriteTablesWithRemains();
  absl::Status RenewManifest();
  absl::Status RemoveReplacedFiles();
  absl::Status CheckInterrupted() LISSOM_DB_LOCKED;

  const RangeCompactionDeps deps_;
  Family& family_;
  Keyspace& keyspace_ = family_.keyspace();
  const CompactRangeOptions& options_;
  const std::optional<std::string> begin_;
  const std::optional<std::string> end_;
  const FamilyDictionaries::Retirement retirement_;
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_RANGE_COMPACTION_H_
