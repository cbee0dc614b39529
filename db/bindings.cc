#include "db/bindings.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "db/batch/batch_format.h"
#include "db/db_impl.h"
#include "db/filename.h"
#include "db/ingest/table_removal.h"
#include "db/open/data_files.h"
#include "db/read_only/update_feed.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::bindings {
namespace {

// Null: the database is read-only, or this process has only inherited it.
DbImpl* WriterOf(const DB& db) {
  DbCore& core = *DbAccess::CoreOf(db);
  if (core.inherited() || core.submitter() == nullptr) return nullptr;
  return static_cast<DbImpl*>(&core);
}

// Null in the same cases.
const DbDeps* DepsOf(const DB& db) {
  const DbImpl* const writer = WriterOf(db);
  return writer == nullptr ? nullptr : &writer->deps();
}

absl::StatusOr<ManifestState> CurrentManifestOf(const DB& db) {
  if (const DbImpl* const writer = WriterOf(db)) {
    return writer->deps().versions.PinState().state;
  }
  // A writer may append to the manifest or replace it during the read.
  constexpr int kAttempts = 10;
  const TableSource& source = *DbAccess::CoreOf(db)->reader().deps().source;
  for (int attempt = 1;; ++attempt) {
    auto state = ReadManifest(*source.file_system, source.directory);
    if (state.ok() || attempt == kAttempts) return state;
  }
}

// Returns the state of the manifest. If files are held, it has only the WALs
// that get no more records.
absl::StatusOr<ManifestState> StateForCopy(const DB& db) {
  if (!HoldsFiles(db)) return CurrentManifestOf(db);
  const DbDeps& deps = *DepsOf(db);
  WritePath& writes = deps.writes;
  ManifestState state;
  const auto end_logs = [&]() -> absl::Status {
    if (writes.logs().FirstEmpty() > writes.log_number())
      LISSOM_RETURN_IF_ERROR(deps.sealer.SealMemtables({}, /*more=*/false));
    // This also trims the ended WALs. Otherwise a flush could shorten one while
    // the program copies it.
    LISSOM_RETURN_IF_ERROR(
        deps.LatchIfFailed(writes.SyncEndedLogs(writes.log_number())));
    LISSOM_RETURN_IF_ERROR(WriterOf(db)->RecordEmptyLogs());
    state = deps.versions.PinState().state;
    std::erase_if(state.logs, [&](const VersionEdit::LogCreated& log) {
      return log.number >= writes.log_number();
    });
    return absl::OkStatus();
  };
  const absl::Status status = writes.RunIfWritable(
      [&] { return writes.WithoutManifestStalls(end_logs); });
  // After an error, no WAL gets a record.
  if (!status.ok()) return CurrentManifestOf(db);
  return state;
}

// Removes the preallocated space of all WALs. Otherwise a copy could read those
// zeros, and then records and sync marks that were written later.
absl::Status TrimLogs(const DbDeps& deps) {
  {
    // A job that began before the hold may be creating the next WAL.
    MutexLock lock(deps.mu);
    deps.state.Await([&]() LISSOM_DB_LOCKED {
      return deps.sealer.log_job().running() == 0;
    });
  }
  return deps.writes.RunIfWritable([&] {
    LISSOM_RETURN_IF_ERROR(deps.LatchIfFailed(deps.writes.TrimLogs()));
    return deps.LatchIfFailed(deps.logs.TrimNext());
  });
}

}  // namespace

absl::StatusOr<std::unique_ptr<DB>> Open(const Options& options,
                                         const std::string& path,
                                         const BindingOptions& binding) {
  return Guarded([&] { return DbImpl::Open(options, path, binding); });
}

absl::Status OpenAllTables(DB& db) {
  DbCore& core = *DbAccess::CoreOf(db);
  const std::vector<std::shared_ptr<Family>> families = core.OtherFamilies();
  std::vector<const Reader*> readers;
  readers.reserve(families.size() + 1);
  for (const auto& family : families) readers.push_back(&family->reader());
  readers.push_back(&core.reader());
  return Reader::OpenAllTables(readers);
}

void SetCompressionSteps(DB& db, const ColumnFamily& family,
                         std::vector<CompressionStep> steps) {
  const DbDeps* const deps = DepsOf(db);
  if (deps == nullptr) return;
  MutexLock lock(deps->mu);
  if (const Family* const found = deps->families.Find(family.id())) {
    found->keyspace().SetCompressionSteps(std::move(steps));
  }
}

absl::Status Ingest(DB& db, const IngestOptions& options,
                    std::span<const std::pair<ColumnFamily, std::string>> files,
                    const IngestRules& rules) {
  DbImpl* const writer = WriterOf(db);
  if (writer == nullptr) return db.IngestExternalFiles(options, files);
  return Guarded([&] { return writer->Ingest(options, files, rules); });
}

void ShowBatchesWithoutChanges(UpdateIterator& feed) {
  lissom::ShowBatchesWithoutChanges(feed);
}

bool HoldFiles(DB& db) {
  const DbDeps* const deps = DepsOf(db);
  if (deps == nullptr || deps->hold == nullptr) return false;
  deps->hold->Begin();
  // An error stops all writes, so the files do not change any more.
  TrimLogs(*deps).IgnoreError();
  WriterOf(db)->RecordEmptyLogs().IgnoreError();
  return true;
}

void ReleaseFiles(DB& db, bool ends_all) {
  if (!HoldsFiles(db)) return;
  const DbDeps& deps = *DepsOf(db);
  deps.hold->End(ends_all);
  if (!deps.state.BeginFileWork()) return;
  deps.cleaner.DeleteObsoleteFiles();  // The logs go, and puts may find space.
  if (!HoldsFiles(db)) WriterOf(db)->RecordEmptyLogs().IgnoreError();
  deps.state.EndFileWork();
}

bool HoldsFiles(const DB& db) {
  const DbImpl* const writer = WriterOf(db);
  return writer != nullptr && writer->HoldsFiles();
}

absl::StatusOr<NamedFiles> NamedFilesOf(const DB& db) {
  LISSOM_ASSIGN_OR_RETURN(const ManifestState state, StateForCopy(db));
  NamedFiles files = {.min_log_number = state.min_log_number};
  for (const VersionEdit::LogCreated& log : state.logs) {
    files.logs.push_back(WalFileName("", log.number));
  }
  files.manifest = ManifestFileName("", state.manifest_number);
  files.manifest_bytes = state.manifest_bytes;
  for (const DataFile& file : DataFilesOf(state.tables)) {
    files.data_files.push_back(file.PathIn(""));
  }
  return files;
}

std::shared_ptr<Logger> InfoLogOf(const DB& db) {
  return DbAccess::CoreOf(db)->reader().deps().log;
}

void ReleaseEvents(DB& db) {
  if (const DbDeps* const deps = DepsOf(db)) deps->events.Release();
}

DataBytes DataBytesOf(const DB& db) {
  const DbDeps* const deps = DepsOf(db);
  if (deps == nullptr) return {};
  const uint64_t held = deps->hold == nullptr ? 0 : deps->hold->data_bytes();
  return {.live = deps->versions.TableBytes() + deps->versions.BlobFileBytes(),
          .obsolete = deps->versions.ObsoleteBytes() + held};
}

bool NoteQuota(const DB& db, bool is_near) {
  const DbDeps* const deps = DepsOf(db);
  if (deps == nullptr) return false;
  MutexLock lock(deps->mu);
  deps->compactions.set_quota_is_near(is_near);
  if (!is_near || deps->state.closing() || !deps->compactions.TryPoke())
    return false;
  const CompactionConditions conditions = deps->compactions.CurrentConditions();
  return deps->families.AnyKeyspace([&](Keyspace& keyspace) LISSOM_DB_LOCKED {
    return keyspace.current_options().ttl <= absl::ZeroDuration() &&
           deps->compactions.Compacting(keyspace, conditions);
  });
}

std::optional<uint64_t> Level0TablesOf(const DB& db,
                                       const ColumnFamily& family) {
  const DbDeps* const deps = DepsOf(db);
  if (deps == nullptr) return std::nullopt;
  MutexLock lock(deps->mu);
  const Keyspace* const keyspace = deps->families.KeyspaceOf(family.id());
  if (keyspace == nullptr) return std::nullopt;
  const std::shared_ptr<const Version> version = keyspace->version();
  return std::ssize(version->level(0)) - keyspace->PostponedTables(*version);
}

MetricSources MetricSourcesOf(const DB& db) {
  const ReaderDeps& deps = DbAccess::CoreOf(db)->reader().deps();
  return {deps.metrics, *deps.source->counters, *deps.source->open_tables};
}

uint64_t OpenIteratorsOf(const DB& db) {
  const DbImpl* const writer = WriterOf(db);
  if (writer == nullptr) return db.GetMetrics().open_iterators;
  return writer->reader().open_iterators() +
         writer->deps().families.other_iterators().Get();
}

absl::Status WaitForIdle(DB& db, absl::Duration timeout) {
  DbImpl* const writer = WriterOf(db);
  if (writer == nullptr) return db.WaitForIdle();
  Clock& clock = *writer->deps().options.clock;
  return writer->WaitForIdleUntil(clock.Monotonic() + timeout);
}

absl::Status Write(DB& db, const WriteOptions& options, WriteBatch& batch,
                   bool may_release, uint64_t* first) {
  DbImpl* const writer = WriterOf(db);
  if (writer == nullptr) return db.Write(options, batch);  // It fails.
  const bool has_timeout = options.timeout != absl::InfiniteDuration();
  return Guarded([&] {
    return writer->submitter()->Commit(
        options, batch,
        {.lock_timeout = has_timeout ? options.timeout : kDefaultLockWait,
         .releases_batch =
             may_release && batch.ByteSize() >= kMinBytesToRelease,
         .first_sequence = first});
  });
}

absl::Status RemoveTables(DB& db, const ColumnFamily& family,
                          const std::set<uint64_t>& numbers) {
  const DbImpl* const writer = WriterOf(db);
  if (writer == nullptr) return db.Write({}, WriteBatch());  // It fails.
  LISSOM_ASSIGN_OR_RETURN(const auto its, writer->UseFamily(family));
  return RemoveTablesOf(writer->deps(), *its, numbers);
}

std::vector<FamilyStall> StallsOf(const DB& db) {
  std::vector<FamilyStall> stalls;
  DbImpl* const writer = WriterOf(db);
  if (writer == nullptr) return stalls;
  const DbDeps& deps = writer->deps();
  Backpressure& backpressure = writer->submitter()->backpressure();
  MutexLock lock(deps.mu);
  if (deps.state.closing()) return stalls;
  deps.compactions.VisitStrained(
      Strain::kSlowsWrites, [&](const auto& family) LISSOM_DB_LOCKED {
        Keyspace& its = family->keyspace();
        const StallCondition condition = backpressure.TreeCondition(its);
        if (condition != StallCondition::kNormal) {
          stalls.push_back({family->name, condition,
                            backpressure.slowdown().DelayedRate(its)});
        }
        return false;
      });
  return stalls;
}

void LimitAgeOfKeptLogs(DB& db, std::function<bool(uint64_t)> is_too_old) {
  const DbDeps* const deps = DepsOf(db);
  if (deps == nullptr) return;
  deps->logs.kept().SetAgeLimit(std::move(is_too_old));
  if (!deps->state.BeginFileWork()) return;
  deps->cleaner.DeleteObsoleteFiles();
  deps->state.EndFileWork();
}

}  // namespace lissom::bindings
