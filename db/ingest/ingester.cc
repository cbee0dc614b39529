#include "db/ingest/ingester.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/compaction/level_targets.h"
#include "db/ingest/placement.h"
#include "db/ingest/staged_tables.h"
#include "db/jobs/manifest_wait.h"
#include "db/tables/table_check.h"
#include "db/write/queue_stay.h"
#include "lissom/write_batch.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/sync_point.h"

namespace lissom {
namespace {

// Checks the arguments, and divides them by column family.
absl::StatusOr<std::vector<IngestPart>> PartsOf(
    const DbCore& core, const IngestOptions& options,
    std::span<const std::pair<ColumnFamily, std::string>> files) {
  std::vector<IngestPart> parts;
  std::map<uint32_t, size_t> places;
  const auto part_of = [&](std::shared_ptr<Family> family) -> IngestPart& {
    const auto [place, is_new] = places.try_emplace(family->id, parts.size());
    if (is_new) parts.push_back({.family = std::move(family)});
    return parts[place->second];
  };
  for (const auto& [handle, range] : options.replace) {
    LISSOM_ASSIGN_OR_RETURN(std::shared_ptr<Family> family,
                            core.UseFamily(handle));
    if (std::max(range.begin.size(), range.end.size()) >
        WriteBatch::kMaxKeyBytes) {
      return absl::InvalidArgumentError("the key is over 1 MiB");
    }
    const int order =
        family->keyspace().order().CompareUser(range.begin, range.end);
    if (order > 0) {
      return absl::InvalidArgumentError("the range ends before it begins");
    }
    if (order < 0) part_of(std::move(family)).replace.push_back(range);
  }
  for (const auto& [handle, path] : files) {
    LISSOM_ASSIGN_OR_RETURN(std::shared_ptr<Family> family,
                            core.UseFamily(handle));
    part_of(std::move(family)).paths.push_back(path);
  }
  return parts;
}

// One call of Ingest.
class Ingestion {
 public:
  Ingestion(const IngesterDeps& deps, std::span<IngestPart> parts, bool move)
      : deps_(deps),
        mu_(deps.state.mu()),
        staged_({.options = deps.options,
                 .source = deps.families.default_keyspace().source(),
                 .versions = deps.versions,
                 .reserve = deps.reserve,
                 .remover = deps.cleaner.remover(),
                 .closed = [&deps] { return deps.families.closed(); }},
                parts, move) {
    for (const IngestPart& part : parts) {
      targets_.push_back({.part = &part, .keyspace = &part.family->keyspace()});
    }
  }

  absl::Status Run() {
    constexpr int kAttempts = 3;
    LISSOM_ASSIGN_OR_RETURN(put_bytes_, staged_.Inspect());
    LISSOM_RETURN_IF_ERROR(Admit());
    LISSOM_RETURN_IF_ERROR(staged_.Stage());
    LISSOM_RETURN_IF_ERROR(Order());
    LISSOM_SYNC_POINT("Ingester:Staged");
    for (int attempt = 1;; ++attempt) {
      LISSOM_RETURN_IF_ERROR(Attempt(/*is_last=*/attempt == kAttempts));
      if (is_visible_) break;
      LISSOM_RETURN_IF_ERROR(ClearWay());
      LISSOM_RETURN_IF_ERROR(Admit());
    }
    // The last sync may have found that the directory is gone.
    if (deps_.writes.latched().ok()) staged_.RemoveSources();
    Quietly([this] { deps_.families.Reclaim(); });
    return absl::OkStatus();
  }

 private:
  // The place of one part in its column family.
  struct Target {
    const IngestPart* part = nullptr;
    Keyspace* keyspace = nullptr;
    std::vector<uint32_t> sequences = {};  // As in OrderTables.
    // The last result of Place.
    std::vector<int> levels = {};
    bool needs_flush = false;
    bool needs_compaction = false;
    // False: its range was compacted while writes waited, so another
    // compaction would not help.
    bool may_compact = true;
  };

  // Files that only delete need no room, like other deletes.
  absl::Status Admit() {
    if (put_bytes_ == 0) return absl::OkStatus();
    Keyspaces keyspaces;
    for (const Target& target : targets_) keyspaces.push_back(target.keyspace);
    return deps_.controller.admission().AdmitTables(put_bytes_, keyspaces);
  }

  absl::Status Order() {
    for (Target& target : targets_) {
      LISSOM_ASSIGN_OR_RETURN(
          target.sequences,
          OrderTables(target.keyspace->order(), target.part->tables,
                      /*has_replace=*/!target.part->replace.empty()));
      for (const uint32_t sequence : target.sequences) {
        sequences_ = std::max(sequences_, sequence);
      }
    }
    return absl::OkStatus();
  }

  // Transactions rely on their locks, so these are waited for.
  absl::Status Attempt(bool is_last) {
    std::vector<LockedKeys> keys;
    for (const Target& target : targets_) {
      const auto add = [&](const KeySpan& span) {
        keys.push_back({.family = target.keyspace->family(),
                        .order = &target.keyspace->order(),
                        .span = span});
      };
      const IngestPart& part = *target.part;
      for (const KeyRange& range : part.replace) {
        add({.begin = range.begin, .end = range.end, .end_exclusive = true});
      }
      for (const TableMetadata& table :
           std::span(part.tables).last(part.paths.size())) {
        add(SpanOf(table));
      }
    }
    LockTable::Owner owner(deps_.locks, LockTable::Owner::Kind::kIngestion);
    LISSOM_RETURN_IF_ERROR(owner.LockAll(keys));
    // A checkpoint that waits for its flush must not get the new tables.
    return deps_.checkpointer.LeadWithoutPins([&] { return Lead(is_last); });
  }

  // Installs the tables, or seals the memtables that are in the way. The last
  // attempt returns OK only if it has installed them.
  absl::Status Lead(bool is_last) {
    LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
    // Like writes, ingestions must not outrun compactions.
    LISSOM_RETURN_IF_ERROR(deps_.controller.MakeRoom(/*seal=*/false, {}));
    while (true) {
      for (const Target& target : targets_) {
        if (target.part->family->leaving.load()) return DroppedFamilyError();
      }
      // Other writes may have used the space since Admit.
      absl::Status status =
          put_bytes_ == 0 ? absl::OkStatus()
                          : deps_.controller.admission().CheckLimit(put_bytes_);
      if (!status.ok() && is_last) return status;
      const bool has_space = status.ok();
      status = Guarded(
          [&] { return Place() && has_space ? Install() : absl::OkStatus(); });
      EndClaims();
      if (is_visible_ || !status.ok()) return status;
      LISSOM_RETURN_IF_ERROR(SealInTheWay());
      if (!is_last) return absl::OkStatus();
      LISSOM_RETURN_IF_ERROR(
          deps_.writes.Stall(StallCause::kMemtables, {}, [&] {
            status = Guarded([this] { return ClearWay(); });
            return true;
          }));
      LISSOM_RETURN_IF_ERROR(status);
      LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
      for (Target& target : targets_) {
        if (target.needs_compaction) target.may_compact = false;
      }
    }
  }

  // Chooses the levels, and claims them. False: something is in the way.
  bool Place() {
    bool is_clear = true;
    for (Target& target : targets_) {
      Place(target);
      if (target.needs_flush || target.needs_compaction) is_clear = false;
    }
    return is_clear;
  }

  void Place(Target& target) {
    Keyspace& keyspace = *target.keyspace;
    const std::vector<TableMetadata>& tables = target.part->tables;
    std::vector<Ref<const Memtable>> memtables;
    {
      // A memtable that is not among these has its table in the version.
      MutexLock lock(mu_);
      memtables = keyspace.Memtables();
      const std::shared_ptr<const Version> version = keyspace.version();
      CompactionScheduler& compactions = keyspace.compactions();
      target.levels = ChooseLevels(
          *version, compactions.AllClaims(),
          ComputeLevelTargets(*version, keyspace.current_options()).base_level,
          tables);
      compactions.Reserve(
          ClaimsOfTables(keyspace.order(), tables, target.levels));
    }
    const auto in_level0 = static_cast<size_t>(
        std::count(target.levels.begin(), target.levels.end(), 0));
    target.needs_compaction =
        target.may_compact && in_level0 > kMaxIngestedInLevel0;
    target.needs_flush = std::any_of(
        memtables.begin(), memtables.end(), [&](const auto& memtable) {
          return !memtable->empty() &&
                 (in_level0 > 0 ||
                  MayOverlap(keyspace.order(), *memtable, tables));
        });
  }

  // Compactions may have waited for the claims, or for the sequences to become
  // visible. Throws no exception.
  void EndClaims() {
    MutexLock lock(mu_);
    for (const Target& target : targets_) {
      target.keyspace->compactions().Reserve({});
      deps_.compactions.LookAgainAt(target.keyspace->family());
    }
    deps_.compactions.NoteShape();
    deps_.state.SignalAll();
  }

  absl::Status SealInTheWay() {
    Keyspaces changed;
    {
      MutexLock lock(mu_);
      for (const Target& target : targets_) {
        if (target.needs_flush && !target.keyspace->active_is_empty()) {
          changed.push_back(target.keyspace);
        }
      }
    }
    return deps_.controller.Seal(changed);
  }

  // Requires: SealInTheWay was called after Place.
  absl::Status ClearWay() {
    for (const Target& target : targets_) {
      Family& family = *target.part->family;
      if (target.needs_flush) {
        LISSOM_RETURN_IF_ERROR(deps_.flushes.WaitForFlush(&family));
      }
      if (!target.needs_compaction) continue;
      KeySpan span = SpanOf(target.part->tables.front());
      for (const TableMetadata& table : target.part->tables) {
        Extend(target.keyspace->order(), table, &span);
      }
      LISSOM_RETURN_IF_ERROR(
          deps_.compactions.CompactRange({}, family, span.begin, span.end));
    }
    return absl::OkStatus();
  }

  absl::Status Install() {
    LISSOM_SYNC_POINT("Ingester:Placed");
    const VersionEdit edit = EditAfter(deps_.writes.last_sequence());
    // An older release must not get as far as the marker.
    if ((deps_.versions.features() & kIngestedTables) == 0) {
      VersionEdit naming;
      naming.needs = kIngestedTables;
      LISSOM_RETURN_IF_ERROR(OrLatch([&] { return Apply(naming); }));
    }
    LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
    LISSOM_RETURN_IF_ERROR(deps_.writes.LogIngestion(sequences_));
    LISSOM_RETURN_IF_ERROR(OrLatch([&]() -> absl::Status {
      LISSOM_SYNC_POINT("Ingester:BeforeEdit");
      LISSOM_RETURN_IF_ERROR(Apply(edit));
      MutexLock lock(mu_);
      for (const Target& target : targets_) target.keyspace->PublishView();
      return absl::OkStatus();
    }));
    LISSOM_SYNC_POINT("Ingester:BeforeVisible");
    deps_.writes.PublishSequence();
    is_visible_ = true;
    // Even if this fails, the ingestion is durable and visible.
    deps_.writes.ConfirmIngestion().IgnoreError();
    Quietly([&] { Report(edit); });
    return absl::OkStatus();
  }

  // `last`: the last sequence before the ingestion.
  VersionEdit EditAfter(SequenceNumber last) const {
    VersionEdit edit;
    for (const Target& target : targets_) {
      for (size_t i = 0; i < target.levels.size(); ++i) {
        TableMetadata table = target.part->tables[i];
        AssignSequence(last + target.sequences[i], &table);
        for (Cover& cover : table.covers) {
          cover.oldest = cover.newest = table.smallest_sequence;
        }
        edit.added.push_back(
            {.level = target.levels[i], .table = std::move(table)});
      }
    }
    edit.last_sequence = last + sequences_;
    return edit;
  }

  absl::Status Apply(const VersionEdit& edit) {
    return WithManifest(deps_.state, deps_.writes, {}, [&] {
      // Even if the edit fails, it may be durable. The VersionSet knows when
      // its tables are obsolete.
      if (!edit.added.empty()) staged_.Release();
      return deps_.output.Apply(edit);
    });
  }

  // Only Resume or Open can settle a step that has failed in the middle.
  absl::Status OrLatch(absl::FunctionRef<absl::Status()> step) {
    absl::Status status = Guarded(step);
    if (!status.ok()) deps_.writes.Latch(status);
    return status;
  }

  void Report(const VersionEdit& edit) {
    deps_.metrics.Add(Counter::kIngestions);
    const uint64_t job = deps_.events.NewJob();
    for (const VersionEdit::NewTable& added : edit.added) {
      deps_.metrics.Add(Counter::kIngestedTables);
      deps_.metrics.Add(Counter::kIngestedBytes, added.table.size);
      deps_.output.TellOfTable(added, job,
                               *deps_.families.Find(added.table.family));
    }
    deps_.options.info_log->Log(
        LogLevel::kInfo,
        absl::StrCat("ingested ", edit.added.size(), " tables, last sequence ",
                     *edit.last_sequence));
  }

  const IngesterDeps& deps_;
  Mutex& mu_;
  StagedTables staged_;
  std::vector<Target> targets_;
  uint64_t put_bytes_ = 0;  // Of the files that contain puts.
  uint32_t sequences_ = 0;  // How many the ingestion takes.
  bool is_visible_ = false;
};

}  // namespace

absl::Status Ingester::Ingest(
    const IngestOptions& options,
    std::span<const std::pair<ColumnFamily, std::string>> files) {
  if (deps_.families.closed()) return ClosedError();
  LISSOM_ASSIGN_OR_RETURN(std::vector<IngestPart> parts,
                          PartsOf(deps_.core, options, files));
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  if (parts.empty()) {
    return deps_.writes.RunExclusive([this]() -> absl::Status {
      LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
      return deps_.writes.SyncLogs();
    });
  }
  // While this thread waits, the executor may call a listener on it. If that
  // closed the database, it would wait for this call. So it is postponed.
  QueueStay stay;
  stay.Begin(this);
  {
    MutexLock lock(deps_.state.mu());
    if (deps_.state.closing()) return ClosedError();
    ++running_;
  }
  absl::Status status = Guarded(
      [&] { return Ingestion(deps_, parts, options.move_files).Run(); });
  MutexLock lock(deps_.state.mu());
  --running_;
  deps_.state.SignalAll();
  return status;
}

}  // namespace lissom
