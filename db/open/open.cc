#include "db/open/open.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "db/data_files/file_origin.h"
#include "db/filename.h"
#include "db/files/disk_reserve.h"
#include "db/files/guarded_files.h"
#include "db/files/kept_logs.h"
#include "db/files/new_log.h"
#include "db/files/spare_files.h"
#include "db/open/directory_state.h"
#include "db/open/leftovers.h"
#include "db/open/loggers.h"
#include "db/open/mapped_tables.h"
#include "db/open/option_checks.h"
#include "db/open/own_files.h"
#include "db/open/paths.h"
#include "db/open/recovery.h"
#include "db/open/resources.h"
#include "db/options/family_options.h"
#include "db/output/flush_job.h"
#include "db/version/manifest.h"
#include "lissom/executor.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/memory/mapping.h"
#include "util/memory/memory_limit.h"
#include "util/os/default_pool.h"
#include "util/os/descriptor_retries.h"
#include "util/os/info_log.h"
#include "util/os/posix_file_system.h"
#include "util/os/processors.h"
#include "util/random.h"
#include "util/status_macros.h"
#include "util/threads/mutex.h"
#include "util/threads/overlapped_calls.h"

namespace lissom {
namespace {

// Recovery, the first log and VersionSet draw random file ids from the same
// seed. These make the ids differ.
constexpr uint64_t kRecoveryIds = 0x7265636f76657279u;
constexpr uint64_t kFirstLogId = 0x66697273746c6f67u;

// A manifest with only its first edit may be of an open that has not ended.
bool WasClosedCleanly(const ManifestState& manifest) {
  return manifest.manifest_edits > 1 &&
         manifest.logs.size() == manifest.closed_logs.size();
}

// Returns the sequence after which new writes begin. What remains reserved is
// skipped in whole blocks, so that a feed can tell from the number of abandoned
// sequences where the recovered changes end.
SequenceNumber LastUsedSequence(const RecoveredState& state) {
  const SequenceNumber reserved = state.manifest.reserved_sequence.value_or(0);
  if (reserved == 0) return state.replay.last_seen;
  SequenceNumber last = state.replay.last_applied;
  for (const SequenceNumber unlogged : state.manifest.family_sequences) {
    if (unlogged == last + 1) ++last;
  }
  const SequenceNumber rest = std::max(reserved, state.replay.last_seen) - last;
  const uint64_t blocks = (rest + kSequenceBlock - 1) / kSequenceBlock;
  return std::min(last + blocks * kSequenceBlock, kMaxSequence);
}

class Opener {
 public:
  Opener(const Options& options, const std::string& path,
         absl::FunctionRef<void(OpenedDb)> start, const BindingOptions& binding)
      : given_(options),
        options_(options),
        path_(WithoutTrailingSlashes(path)),
        start_(start),
        binding_(binding) {
    for (const std::string& line : binding.log_notes) {
      deferred_log_.Log(LogLevel::kInfo, line);
    }
  }

  absl::Status Open() {
    LISSOM_RETURN_IF_ERROR(options_.Validate());
    LISSOM_RETURN_IF_ERROR(CheckPath(path_));
    const auto resources = SharedResources::For(options_);
    options_.resources = resources;
    FillIn(options_);
    options_.max_background_jobs =
        JobsWithin(resources->memory_budget(), options_.max_background_jobs,
                   DefaultBackgroundJobs());
    if (options_.executor == nullptr) {
      auto pool = JoinDefaultPool(
          options_.max_background_jobs,
          {options_.rate_limiter.get(), &resources->CompactionsFor(options_)});
      pool_ = pool.get();
      options_.executor = std::move(pool);
    }
    LISSOM_RETURN_IF_ERROR(EnterWhenUnlocked());
    // No setting concerns the memory or the threads, which exist by now.
    if (exists_) {
      LISSOM_ASSIGN_OR_RETURN(manifest_, ReadManifest(files(), path_));
      LISSOM_RETURN_IF_ERROR(settings_.Read(*manifest_));
    }
    NormalizeExpiry(options_);
    OpenTableLimits limits = TableLimits(options_);
    // Each further job writes a table, and perhaps a blob file.
    limits.tables -=
        std::min<uint64_t>(2 * static_cast<uint64_t>(std::max(
                                   options_.max_background_jobs - 2, 0)),
                           limits.tables / 2);
    limits.spares_descriptors = true;
    --limits.tables;  // For the reads of tables without a descriptor.
    limits.follows_cache = true;
    if (!given_.max_open_files.has_value())
      limits.kind = DescriptorKind::kShared;
    // LOCK, LOG, the manifest, a log, the reserve, and the directory, which a
    // binding may open once more.
    limits.other_files = 7;
    source_ = std::make_shared<const TableSource>(TableSource{
        .file_system = FilesForTables(options_, path_),
        .directory = path_,
        .order = KeyOrder(options_.comparator),
        .cache = resources->cache(),
        .open_tables = std::make_shared<OpenTables>(limits, resources->cache()),
        .family_caches = resources->families()});
    absl::Status status = Try();
    if (KindOf(status) != ErrorKind::kNoSpace || !exists_) return status;
    reserve_->Adopt();
    // If this fails, the reserve may still be enough.
    Guarded([this] { return RemoveUnfinishedTables(); }).IgnoreError();
    status = Try();
    if (!IsFullDisk(status) || reserve_->bytes() == 0) return status;
    // Some file systems free nothing until all of it is gone.
    reserve_->Fit(0);
    status = Try();
    if (!status.ok()) reserve_->Leave(reserve_->max_bytes());
    return status;
  }

 private:
  FileSystem& files() { return *options_.file_system; }

  absl::Status Try() {
    bool switched = false;
    absl::Status status = Guarded([&]() -> absl::Status {
      LISSOM_ASSIGN_OR_RETURN(RecoveredState state, Prepare());
      return Install(std::move(state), &switched);
    });
    if (switched) {
      made_tables_.clear();  // The manifest names them.
      made_log_.clear();
    }
    if (!status.ok()) RemoveMadeFiles();
    return status;
  }

  // A crash may have ended a flush that had taken its part of the reserve.
  // Files go only if a recovery succeeds without them, and its manifest is
  // durable.
  absl::Status RemoveUnfinishedTables() {
    LISSOM_ASSIGN_OR_RETURN(RecoveredState state,
                            RecoverState(/*writes=*/false));
    const ManifestState& manifest = state.manifest;
    LISSOM_RETURN_IF_ERROR(files().SyncFile(
        ManifestFileName(path_, manifest.manifest_number), {}));
    LISSOM_RETURN_IF_ERROR(files().SyncDirectory(path_));
    std::erase_if(state.files.own, [](const FoundFile& file) {
      return file.type != FileType::kTable && file.type != FileType::kBlob;
    });
    RemoveObsolete(files(), path_, state, {}, deferred_log_);
    return absl::OkStatus();
  }

  // A file system cannot wait for a lock, so this tries again after pauses.
  // Each attempt begins with the path: the holder of the lock may have removed
  // or replaced the directory.
  absl::Status EnterWhenUnlocked() {
    constexpr absl::Duration kMaxPause = absl::Milliseconds(50);
    if (options_.lock_wait == absl::ZeroDuration()) return EnterDirectory();
    Clock& clock = *options_.clock;
    const std::shared_ptr<FileSystem> given_files = options_.file_system;
    const absl::Duration deadline = clock.Monotonic() + options_.lock_wait;
    for (absl::Duration pause = absl::Milliseconds(1);;
         pause = std::min(2 * pause, kMaxPause)) {
      absl::Status status = EnterDirectory();
      const ErrorDetail failure = DetailOf(status).value_or(ErrorDetail{});
      const absl::Duration now = clock.Monotonic();
      if (failure.kind != ErrorKind::kLocked || now >= deadline) return status;
      options_.file_system = given_files;
      Mutex mu;
      CondVar never_signalled;
      MutexLock lock(mu);
      Pause(*options_.executor, clock, std::min(now + pause, deadline), mu,
            never_signalled, [] { return false; });
    }
  }

  // Finds out what the path leads to, creates the directory if the options say
  // so, and locks it.
  absl::Status EnterDirectory() {
    LISSOM_ASSIGN_OR_RETURN(DirectoryState state,
                            InspectDirectory(files(), path_));
    if (state != DirectoryState::kDatabase && !options_.create_if_missing) {
      return NoDatabaseError();
    }
    if (state == DirectoryState::kAbsent) {
      LISSOM_RETURN_IF_ERROR(MakeDirectory(files(), path_).status());
    }
    // From here on all steps work in this directory, even if it is moved. A
    // file system that knows only paths gets them as the user wrote them,
    // because it may treat files by their names.
    LISSOM_ASSIGN_OR_RETURN(std::shared_ptr<FileSystem> opened,
                            files().OpenDirectory(path_));
    if (given_.file_system == nullptr) machine_files_ = opened;
    if (opened != nullptr) options_.file_system = std::move(opened);
    if (state == DirectoryState::kDatabase) {
      // Check this before LOCK is created: the other files of these engines
      // have the same names as ours.
      LISSOM_RETURN_IF_ERROR(RefuseOtherEngines(files(), path_));
      LISSOM_RETURN_IF_ERROR(CheckMayExist());
    } else {
      // Do this also if the directory existed before. Its name may not be
      // durable yet, for example if an earlier open created the directory and
      // failed right here.
      LISSOM_RETURN_IF_ERROR(files().SyncDirectory(ParentOf(path_)));
    }
    LISSOM_ASSIGN_OR_RETURN(lock_, files().LockFile(LockFileName(path_)));
    GuardedDirectory guarded =
        GuardDirectory(options_.file_system, std::move(lock_));
    if (binding_.spare_files != nullptr) {
      guarded = WithSpareFiles(std::move(guarded), path_, binding_.spare_files);
    }
    if (binding_.can_hold_files) {
      guarded.files = hold_ = std::make_shared<FileHold>(guarded.files, path_);
    }
    reserve_ = std::make_shared<DiskReserve>(std::move(guarded.files), path_,
                                             options_.allow_fallocate);
    options_.file_system = reserve_;
    lock_ = std::move(guarded.lock);
    // Look again now that the directory is locked: another opener may just have
    // created a database.
    LISSOM_ASSIGN_OR_RETURN(state, InspectDirectory(files(), path_, &found_));
    exists_ = state == DirectoryState::kDatabase;
    if (exists_) return CheckMayExist();
    return options_.create_if_missing ? absl::OkStatus() : NoDatabaseError();
  }

  absl::Status NoDatabaseError() const {
    return PathError(ErrorKind::kNoDatabase, path_,
                     "no database there, and create_if_missing is off");
  }

  absl::Status CheckMayExist() const {
    if (!options_.error_if_exists) return absl::OkStatus();
    return WithDetail(
        absl::AlreadyExistsError(absl::StrCat(
            path_, ": the database exists, and error_if_exists is on")),
        {.kind = ErrorKind::kDatabaseExists});
  }

  // All steps that can be undone. They come before the first one that cannot.
  absl::StatusOr<RecoveredState> Prepare() {
    RecoveredState state;
    if (exists_) {
      LISSOM_ASSIGN_OR_RETURN(state, RecoverState());
      LISSOM_RETURN_IF_ERROR(settings_.Check(state));
    } else {
      state.files = found_;
      LISSOM_RETURN_IF_ERROR(ClearUnfinishedCreation(files(), path_, state));
    }
    LISSOM_RETURN_IF_ERROR(OpenInfoLogFile());
    CompareWithClock(options_, state.manifest);
    return state;
  }

  absl::StatusOr<RecoveredState> RecoverState(bool writes = true) {
    Random ids(options_.random_seed ^ kRecoveryIds);
    const RecoveryDeps deps{
        .source = source_,
        .merge_operator = options_.merge_operator.get(),
        .mode = options_.wal_recovery_mode,
        .write_buffer_size = std::min(*options_.write_buffer_size,
                                      CurrentMemtableShare(options_) / 2),
        .log = deferred_log_,
        .flush = [&](const TableSource& source,
                     const Ref<const Memtable>& memtable,
                     const std::shared_ptr<const Version>& version,
                     ManifestState& manifest)
            -> absl::StatusOr<std::optional<TableMetadata>> {
          if (!writes) return std::nullopt;
          const OutputDeps outputs{
              .source = source,
              .new_file_number =
                  [&] {
                    made_tables_.push_back(manifest.NewFileNumber());
                    return made_tables_.back();
                  },
              .new_file_id =
                  [&] {
                    return NewIdFor(manifest.database_id, ids.NextFileId());
                  },
              .on_frame_check_failure =
                  [this](uint64_t, std::string_view message) {
                    deferred_log_.Log(LogLevel::kError, message);
                  }};
          LISSOM_ASSIGN_OR_RETURN(
              FlushResult flushed,
              RunFlush(outputs, {.options = FamilyOptionsOf(options_,
                                                            source.family_name),
                                 .memtables = {memtable},
                                 .snapshots = {memtable->largest_sequence()},
                                 .version = version,
                                 // Install does it before it switches CURRENT.
                                 .syncs_directory = false}));
          std::vector<VersionEdit::NewTable>& added = flushed.edit.added;
          if (added.empty()) return std::nullopt;
          if (added.size() > 1) {
            return absl::InternalError("a batch encloses an ingested table");
          }
          return std::move(added.front().table);
        },
        .order_of =
            [this](const VersionEdit::Family& family) {
              return settings_.AddFamily(family);
            },
        .families_bytes = CurrentMemtableShare(options_),
        .threads = ThreadsForOpen(given_)};
    return Recover(deps, std::exchange(manifest_, std::nullopt));
  }

  // A failed open leaves the database as it was. If a file cannot be removed,
  // the next successful open removes it.
  void RemoveMadeFiles() {
    for (const uint64_t number : made_tables_) {
      // The number may be that of a blob file instead.
      if (IsMissingFile(files().RemoveFile(TableFileName(path_, number), {}))) {
        files().RemoveFile(BlobFileName(path_, number), {}).IgnoreError();
      }
    }
    made_tables_.clear();
    if (made_log_.empty()) return;
    files().RemoveFile(std::exchange(made_log_, ""), {}).IgnoreError();
  }

  absl::Status OpenInfoLogFile() {
    if (options_.info_log != nullptr) {
      options_.info_log = std::make_shared<QuietLogger>(options_.info_log);
    } else if (!OpenMovedLog()) {
      LISSOM_RETURN_IF_ERROR(OpenLogAt(InfoLogFileName(path_)));
    }
    deferred_log_.ReplayTo(*options_.info_log);
    return absl::OkStatus();
  }

  bool OpenMovedLog() {
    if (binding_.log_path.empty()) return false;
    // Only now, because it may be within a new database. It may exist.
    files().CreateDirectory(ParentOf(binding_.log_path)).IgnoreError();
    return OpenLogAt(binding_.log_path).ok();
  }

  absl::Status OpenLogAt(const std::string& path) {
    log_file_ = std::make_shared<InfoLog>(
        options_.file_system, path, options_.clock,
        InfoLogLimits{options_.info_log_level, options_.max_log_file_size,
                      options_.keep_log_file_num});
    LISSOM_RETURN_IF_ERROR(log_file_->Open());
    options_.info_log = log_file_;
    return absl::OkStatus();
  }

  struct Session {
    std::unique_ptr<VersionSet> versions;
    std::unique_ptr<LogWriter> log;
  };

  // Writes the new manifest with `edit`, and creates the first log.
  absl::StatusOr<Session> BeginSession(
      const RecoveredState& state,
      std::vector<std::shared_ptr<const TableSource>> families,
      VersionEdit& edit, bool* switched) {
    const ManifestState& manifest = state.manifest;
    const SequenceNumber last = edit.LargestSequence();
    // A feed may continue from a kept log, or from before the skipped blocks.
    const bool has_feed =
        options_.keep_wal_bytes != 0 || last != state.replay.last_seen;
    const uint64_t abandoned = has_feed ? last - state.replay.last_applied : 0;
    // Each session has other file ids, even with a fixed seed.
    const uint64_t seed = options_.random_seed + manifest.next_file_number;
    const FileId id = Random(seed ^ kFirstLogId).NextFileId();
    const LogHeader first = {.number = manifest.next_file_number + 1,
                             .id = NewIdFor(manifest.database_id, id),
                             .base_sequence = last};
    const bool is_taken = manifest.foreign_numbers.contains(first.number);
    Session session;
    // If the log comes first, the manifest can name it at once, which saves two
    // syncs. After a clean close, recovery ignores it if a crash follows.
    if (abandoned == 0 && !is_taken && WasClosedCleanly(manifest)) {
      made_log_ = WalFileName(path_, first.number);
      LISSOM_ASSIGN_OR_RETURN(
          session.log, CreateLogBeforeManifest(*source_, first,
                                               *options_.write_buffer_size));
      edit.logs_created.push_back({.number = first.number, .id = first.id});
      edit.next_file_number = first.number + 1;
    }
    // With this switch of CURRENT the replayed logs are not needed any more. So
    // the bytes of a torn log are never read again.
    LISSOM_ASSIGN_OR_RETURN(
        session.versions,
        VersionSet::Create({.source = source_,
                            .families = std::move(families),
                            .random_seed = seed,
                            .reserves_sequences = binding_.reserves_sequences},
                           manifest, edit, switched));
    if (session.log != nullptr) return session;
    // Beside a manifest with one edit, a log with a later number means damage.
    if (is_taken) LISSOM_RETURN_IF_ERROR(session.versions->Apply({}));
    LISSOM_ASSIGN_OR_RETURN(session.log,
                            CreateLog(*source_, *session.versions, last,
                                      *options_.write_buffer_size, abandoned));
    LISSOM_RETURN_IF_ERROR(RegisterLog(*session.versions, *session.log, last));
    return session;
  }

  // Makes the recovered state durable with a new manifest, and begins a log.
  // *switched: the new manifest may be valid, even if this fails.
  absl::Status Install(RecoveredState state, bool* switched) {
    LISSOM_RETURN_IF_ERROR(RemoveLogsOfUnfinishedResumes(
        files(), path_, options_.keep_wal_bytes, state));
    const SequenceNumber last = LastUsedSequence(state);
    VersionEdit edit;
    // If the last writer has reserved nothing, or the first write must get the
    // number 1, that write makes the reservation. A crash before it skips none.
    const bool had_reserved =
        std::exchange(state.manifest.reserved_sequence, {}).has_value();
    if (binding_.reserves_sequences && (had_reserved || !exists_) &&
        (last != 0 || !options_.begin_at_sequence_zero)) {
      edit.reserved_sequence = BlockAfter(last);
    }
    settings_.Record(state.manifest);
    edit.min_log_number = state.manifest.next_file_number;
    edit.flushed_sequence = last;
    edit.last_sequence = last;
    if (!exists_) {
      edit.comparator = std::string(options_.comparator->Name());
      edit.database_id = Random(options_.random_seed).NextFileId();
    }
    for (TableMetadata& table : state.tables) {
      edit.added.push_back({.level = 0, .table = std::move(table)});
    }
    std::vector<std::shared_ptr<const TableSource>> sources;
    std::vector<FamilyParts> families;
    for (const auto& [id, source] : state.sources) {
      if (id == 0) continue;
      const std::string& name = source->family_name;
      LISSOM_ASSIGN_OR_RETURN(
          ColumnFamilyOptions sized,
          SizedFamilyOptions(options_, FamilyOptionsOf(options_, name), name));
      sources.push_back(source);
      families.push_back(
          {.name = name,
           .options = std::move(sized),
           .source = source,
           .has_operands = !MergeOperatorOf(state.manifest, id).empty()});
    }
    LISSOM_ASSIGN_OR_RETURN(
        Session session,
        BeginSession(state, std::move(sources), edit, switched));
    auto& [versions, log] = session;
    reserve_->Adopt();
    std::vector<LogFile> kept_logs = KeptLogsAmong(
        files(), path_, options_.keep_wal_bytes, state.files, *log);
    std::vector<std::string> unremoved =
        RemoveObsolete(files(), path_, state, kept_logs, *options_.info_log);
    options_.info_log->Log(
        LogLevel::kInfo,
        absl::StrCat(exists_ ? "opened" : "created", " ", path_, ": ",
                     versions->TableCount(), " tables, ", state.replay.records,
                     " WAL records replayed, last sequence number ", last));
    // macOS gives a process only 256 descriptors.
    if (const uint64_t max_tables = TableLimits(options_).tables;
        versions->TableCount() > max_tables) {
      options_.info_log->Log(
          LogLevel::kInfo,
          absl::StrCat("only ", max_tables, " tables stay open; for faster ",
                       "reads raise max_open_files, or `ulimit -n`"));
    }
    settings_.LogChanges(state);
    if (log_file_ != nullptr) log_file_->EndOpening();
    const uint64_t log_number = log->header().number;
    if (pool_ != nullptr) pool_->InheritFromThisThread();
    start_({.options = options_,
            .path = path_,
            .lock = std::move(lock_),
            .reserve = reserve_,
            .source = source_,
            .versions = std::move(versions),
            .memtable = Memtable::Create(
                source_->order, log_number,
                SharedResources::Of(options_).memtables(),
                options_.memtable_rep, *options_.write_buffer_size),
            .log = std::move(log),
            .last_sequence = last,
            .has_operands = !MergeOperatorOf(state.manifest).empty(),
            .unremoved = std::move(unremoved),
            .families = std::move(families),
            .kept_logs = std::move(kept_logs),
            .given = given_,
            .pool = pool_,
            .close_files = FileCloser(),
            .hold = hold_,
            .close_saves_unlogged = binding_.close_saves_unlogged,
            .holds_events = binding_.holds_events});
    return absl::OkStatus();
  }

  std::function<void()> FileCloser() const {
    return [log = log_file_, opened = machine_files_, source = source_] {
      if (log != nullptr) log->Close();
      source->open_tables->NoteOtherFilesClosed();
      if (opened != nullptr) CloseMachineFiles(*opened, *source->open_tables);
    };
  }

  Options given_;  // With the saved settings, if it asks for them.
  Options options_;
  PoolExecutor* pool_ = nullptr;  // As in OpenedDb.
  const std::string path_;
  const absl::FunctionRef<void(OpenedDb)> start_;
  const BindingOptions& binding_;
  std::shared_ptr<FileHold> hold_;  // May be null.
  bool exists_ = false;
  FoundFiles found_;  // Only if no database exists yet.
  // For the first recovery. A failed attempt may replace the manifest.
  std::optional<ManifestState> manifest_;
  SettingsAtOpen settings_{options_, given_, path_,
                           binding_.checks_saved_settings};
  std::unique_ptr<FileLock> lock_;
  std::shared_ptr<DiskReserve> reserve_;
  std::shared_ptr<const TableSource> source_;
  std::shared_ptr<FileSystem> machine_files_;  // Null: the user has others.
  DeferredLog deferred_log_;
  std::shared_ptr<InfoLog> log_file_;  // Null: the user has a logger.
  std::vector<uint64_t> made_tables_;  // Of the recovery, with blob files.
  std::string made_log_;  // The path of one that no manifest names, or empty.
};

}  // namespace

void FillIn(Options& options) {
  options = options.WithSizes();
  options.file_system = options.file_system == nullptr
                            ? FileSystemFor(options)
                            : WithDescriptorRetries(options.file_system);
  if (options.clock == nullptr) options.clock = Clock::System();
  if (options.random_seed == 0) options.random_seed = SystemSeed();
}

size_t ThreadsForOpen(const Options& given) {
  if (given.executor != nullptr) return 1;
  // Each thread maps a stack and an arena of malloc. If these used up a limit
  // on mappings, the open would run out of memory.
  return std::clamp<uint64_t>(MappingLimit() / (8 * kMallocArenaBytes), 1,
                              kMaxOverlappedCalls);
}

void CloseMachineFiles(FileSystem& opened, OpenTables& tables) {
  ClosePosixDirectory(opened);
  tables.NoteOtherFilesClosed();
  Quietly([&] { tables.EraseBlocks(); });
  Quietly([&] {
    while (tables.CloseSome()) {
    }
  });
}

OpenTableLimits TableLimits(const Options& options) {
  // Logs, the manifest, LOCK, LOG, directories, and tables that are being
  // written.
  constexpr int kOtherFiles = 16;
  return {
      .tables = static_cast<uint64_t>(*options.max_open_files - kOtherFiles),
      .bytes = TableBytesWithin(*options.block_cache_size)};
}

absl::Status OpenDb(const Options& options, const std::string& path,
                    absl::FunctionRef<void(OpenedDb)> start,
                    const BindingOptions& binding) {
  return Opener(options, path, start, binding).Open();
}

}  // namespace lissom
