#include "db/jobs/range_compaction.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "db/output/job_packing.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/status_macros.h"
#include "util/threads/on_stop.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// The current version, for a short time. A concurrent call waits for its end,
// because it keeps the tables on the disk that the other call replaces.
struct BorrowedVersion {
  BorrowedVersion(FileCleaner& cleaner, const Keyspace& keyspace)
      : removal(cleaner), version(keyspace.version()) {}
  const Version& operator*() const { return *version; }
  const Version* operator->() const { return version.get(); }

  const FileCleaner::Removal removal;
  const std::shared_ptr<const Version> version;
};

template <typename Predicate>
Version::Level TablesWhere(const Version& version, const Predicate& matches) {
  Version::Level tables;
  for (int n = 0; n < Version::kLevels; ++n) {
    for (const auto& table : version.level(n)) {
      if (matches(table->meta())) tables.push_back(table);
    }
  }
  return tables;
}

struct RangeCompaction {
  absl::Status Run(absl::FunctionRef<absl::Status(bool is_thorough)> flush) {
    // Jobs that begin from now on use no shared dictionaries.
    const FamilyDictionaries::Retirement retirement(
        DictionariesOf(keyspace_.source()));
    LISSOM_RETURN_IF_ERROR(flush(is_thorough()));
    const Erasure erasure = {
        .sequence = deps_.writes.visible().load(std::memory_order_acquire),
        .expiry = deps_.snapshots.eras().clock().Now()};
    // The running plans may still put a retired dictionary into any table.
    LISSOM_RETURN_IF_ERROR(
        Compact({.begin = begin_,
                 .end = end_,
                 .rewrite_last_level = options_.rewrite_last_level,
                 .waits_for_plans =
                     keyspace_.source().open_tables->dictionary_bytes() != 0,
                 .erasure = erasure}));
    if (is_thorough() && (begin_.has_value() || end_.has_value()))
      LISSOM_RETURN_IF_ERROR(DropRangeDeletes(erasure));
    LISSOM_RETURN_IF_ERROR(EmptyBlobFiles());
    LISSOM_RETURN_IF_ERROR(RewriteTablesWithRemains());
    if (is_thorough()) LISSOM_RETURN_IF_ERROR(RenewManifest());
    LISSOM_RETURN_IF_ERROR(RemoveReplacedFiles());
    LISSOM_RETURN_IF_ERROR(deps_.cleaner.remover().CheckAllRemoved());
    // Without this, the removed files could be back after power loss.
    return deps_.source.file_system->SyncDirectory(deps_.source.directory);
  }

  absl::Status Compact(ManualCompaction::Request request) {
    return deps_.compactions.Compact(family_, std::move(request),
                                     options_.stop);
  }

  // A range delete stays as long as it overlaps a deeper table, even outside
  // the range. One of its bounds may be a deleted key of the range.
  absl::Status DropRangeDeletes(const Erasure& erasure) {
    const KeyOrder& order = keyspace_.order();
    const auto may_have_bound = [&](const TableMetadata& table) {
      return table.range_deletes > 0 &&
             table.smallest_sequence <= erasure.sequence &&
             (!begin_.has_value() ||
              order.CompareUser(*begin_, table.largest.user_key) <= 0) &&
             (!end_.has_value() ||
              order.CompareUser(table.smallest.user_key, *end_) <= 0);
    };
    ManualCompaction::Request request = {.erasure = erasure};
    {
      const BorrowedVersion version(deps_.cleaner, keyspace_);
      const Version::Level tables = TablesWhere(*version, may_have_bound);
      if (tables.empty()) return absl::OkStatus();
      const KeySpan span = RangeOf(order, tables);
      request.begin = span.begin;
      request.end = span.end;
    }
    return Compact(std::move(request));
  }

  // A blob file stays until its last value has moved. So each request empties
  // only as many files as the disk has space for.
  absl::Status EmptyBlobFiles() {
    const std::vector<uint64_t> files =
        BlobFilesOfRange(*BorrowedVersion(deps_.cleaner, keyspace_),
                         keyspace_.CopyOfOptions(), begin_, end_);
    for (size_t next = 0; next < files.size();) {
      if (next > 0) LISSOM_RETURN_IF_ERROR(RemoveReplacedFiles());
      std::vector<uint64_t> some;
      {
        const BorrowedVersion version(deps_.cleaner, keyspace_);
        MutexLock lock(deps_.mu);
        const CompactionConditions now = deps_.compactions.CurrentConditions();
        const uint64_t budget =
            Excess(now.space.target_budget, now.running_budget);
        for (uint64_t bytes = 0; next < files.size(); ++next) {
          const BlobSet::Entry* const file = version->blobs().Find(files[next]);
          if (file != nullptr) bytes += file->live_bytes;
          if (!some.empty() && bytes > budget) break;
          some.push_back(files[next]);
        }
      }
      LISSOM_RETURN_IF_ERROR(Compact({.only =
                                          [some](const TableMetadata& table) {
                                            return BlobBytesIn(table.blob_files,
                                                               some) > 0;
                                          },
                                      .emptied_blob_files = some}));
    }
    return absl::OkStatus();
  }

  // The file of a trimmed or partial table may still have the keys before its
  // first. Its properties say where these begin.
  absl::StatusOr<std::vector<FileId>> FilesWithDeadStarts() const {
    const BorrowedVersion version(deps_.cleaner, keyspace_);
    std::vector<FileId> files;
    const KeyOrder& order = keyspace_.order();
    const auto is_trimmed_after_begin = [&](const TableMetadata& table) {
      return table.size != table.file_size() &&
             (!begin_.has_value() ||
              order.CompareUser(*begin_, table.smallest.user_key) < 0);
    };
    for (const auto& table : TablesWhere(*version, is_trimmed_after_begin)) {
      LISSOM_ASSIGN_OR_RETURN(const TablePin pin, table->Pin());
      const std::string& first = pin.get()->properties().smallest.user_key;
      if (!end_.has_value() || order.CompareUser(first, *end_) <= 0)
        files.push_back(table->meta().id);
    }
    return files;
  }

  // The tables of a compaction that began before the call may inherit a
  // dictionary, so the search is repeated until it finds nothing.
  absl::Status RewriteTablesWithRemains() {
    const auto check_interrupted = [this] {
      MutexLock lock(deps_.mu);
      return CheckInterrupted();
    };
    // A table that is cut later has nothing to erase any more.
    LISSOM_ASSIGN_OR_RETURN(const std::vector<FileId> cut,
                            FilesWithDeadStarts());
    while (true) {
      ManualCompaction::Request request;
      {
        const BorrowedVersion version(deps_.cleaner, keyspace_);
        std::set<uint64_t> found;
        if (!is_thorough()) {
          LISSOM_ASSIGN_OR_RETURN(
              found,
              TablesWithPhrasesOf(*version, begin_, end_, check_interrupted));
        }
        // The request may outlive this object.
        request.only = [found, cut,
                        all = is_thorough()](const TableMetadata& table) {
          return found.contains(table.number) ||
                 (table.size != table.file_size() &&
                  std::ranges::count(cut, table.id) > 0) ||
                 (all && table.has_value_dictionaries);
        };
        if (TablesWhere(*version, request.only).empty())
          return absl::OkStatus();
      }
      LISSOM_RETURN_IF_ERROR(Compact(std::move(request)));
    }
  }

  absl::Status RenewManifest() {
    absl::Status status;
    {
      const DbState::Editing editing(deps_.state, StallCause::kManifest);
      if (!deps_.state.BeginFileWork()) return ClosedError();
      const absl::Cleanup end = [this] { deps_.state.EndFileWork(); };
      status = deps_.versions.ForgetRemovedKeys();
    }
    return deps_.LatchIfFailed(status);
  }

  // A flush or a compaction holds all tables that the family had when it began.
  absl::Status RemoveReplacedFiles() {
    deps_.cleaner.DeleteObsoleteFiles();
    if (deps_.versions.FamiliesWithObsoleteTables().contains(family_.id)) {
      LISSOM_SYNC_POINT("RangeCompaction:AwaitsJobs");
      const OnStop on_stop(options_.stop, [this] {
        MutexLock lock(deps_.mu);
        deps_.state.SignalAll();
      });
      {
        MutexLock lock(deps_.mu);
        const SequenceNumber seal = deps_.flushes.queue().newest_seal().after;
        const uint64_t plan = keyspace_.compactions().last_id();
        absl::Status interrupted;
        deps_.state.Await([&]() LISSOM_DB_LOCKED {
          interrupted = CheckInterrupted();
          return !interrupted.ok() ||
                 (keyspace_.IsFlushedThrough(seal) &&
                  !keyspace_.compactions().RunsPlanUpTo(plan));
        });
        LISSOM_RETURN_IF_ERROR(interrupted);
        deps_.cleaner.AwaitRemovals();
      }
      deps_.cleaner.DeleteObsoleteFiles();
    }
    MutexLock lock(deps_.mu);
    deps_.cleaner.AwaitRemovals();
    // No file is removed after a failed edit.
    return deps_.state.closing() ? ClosedError() : deps_.writes.latched();
  }

  absl::Status CheckInterrupted() LISSOM_DB_LOCKED {
    if (options_.stop.stop_requested()) return StoppedError();
    if (deps_.state.closing()) return ClosedError();
    if (family_.reader().dropped()) return DroppedFamilyError();
    return deps_.writes.latched();
  }

  bool is_thorough() const {
    return options_.rewrite_last_level ||
           (!begin_.has_value() && !end_.has_value());
  }

  const DbDeps& deps_;
  Family& family_;
  const CompactRangeOptions& options_;
  const std::optional<std::string> begin_;
  const std::optional<std::string> end_;
  Keyspace& keyspace_ = family_.keyspace();
};

}  // namespace

absl::Status CompactAndErase(
    const DbDeps& deps, Family& family, const CompactRangeOptions& options,
    std::optional<std::string_view> begin, std::optional<std::string_view> end,
    absl::FunctionRef<absl::Status(bool is_thorough)> flush) {
  using Key = std::optional<std::string>;
  return RangeCompaction{deps, family, options, Key(begin), Key(end)}.Run(
      flush);
}

}  // namespace lissom
