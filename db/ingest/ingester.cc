#include "db/ingest/ingester.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/compaction/level_targets.h"
#include "db/control/clock_jump.h"
#include "db/data_files/table_check.h"
#include "db/ingest/huge_tables.h"
#include "db/ingest/placement.h"
#include "db/ingest/span_union.h"
#include "db/ingest/staged_tables.h"
#include "db/read/snapshot_list.h"
#include "db/write/queue_scope.h"
#include "lissom/write_batch.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// Up to this size the time of a flush is mostly that of its syncs. So an
// earlier flush would not shorten the wait of the writes that are held.
constexpr size_t kSmallMemtableBytes = size_t{1} << 20;

// Would an ingested table and the two tables of a divided flush, beside so many
// of level 0, slow down all writes while a compaction of that level is due?
bool CrowdsLevel0(const Keyspace& keyspace, const Version& version,
                  int64_t tables) LISSOM_DB_LOCKED {
  const ColumnFamilyOptions& options = keyspace.current_options();
  tables -= keyspace.PostponedTables(version);
  return !options.disable_auto_compactions &&
         tables >= options.level0_file_num_compaction_trigger &&
         tables + 3 >= options.level0_slowdown_writes_trigger;
}

// The expiry of a value that is put now. 0: it has none.
absl::StatusOr<ExpiryTime> ExpiryOfPuts(const DbDeps& deps,
                                        const IngestPart& part) {
  const absl::Duration after = part.family->keyspace().options().expire_after;
  if (after == absl::ZeroDuration()) return 0;
  const ExpiryClock::Reading time = deps.snapshots.eras().ReadClock();
  const ExpiryTime expiry = ToExpiryTime(FromExpiryTime(time.wall) + after);
  if (time.EndsAtOnce(expiry)) {
    LISSOM_RETURN_IF_ERROR(HandleClockJump(deps, expiry, {}));
  }
  return expiry;
}

// Does the write change one of these keys, which are listed by column family?
// Throws what a comparator throws.
bool ChangesAny(const WriteRequest& request,
                const std::map<uint32_t, SpanUnion>& keys) {
  const auto changes = [&keys](const BatchEntry& entry) {
    const auto its = keys.find(entry.family);
    const bool is_range = entry.kind == EntryKind::kRangeDelete;
    return entry.kind != EntryKind::kLogData && its != keys.end() &&
           its->second.Overlaps({.begin = entry.key,
                                 .end = is_range ? entry.value : entry.key,
                                 .end_exclusive = is_range});
  };
  return request.large_value.empty() ? AnyEntry(request.batch, changes)
                                     : changes(KeyBeforeValue(request.batch));
}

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
      return KeyTooLongError();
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

// One call of IngestFiles.
class Ingestion {
 public:
  Ingestion(const DbDeps& deps, Backpressure& backpressure,
            std::span<IngestPart> parts, const IngestOptions& options,
            const IngestRules& rules)
      : deps_(deps),
        backpressure_(backpressure),
        staged_(deps, parts, options.move_files),
        options_(options),
        rules_(rules),
        began_after_(deps.writes.visible().load()) {
    for (IngestPart& part : parts) {
      targets_.push_back({.part = &part, .keyspace = &part.family->keyspace()});
    }
  }

  absl::Status Run() {
    constexpr int kAttempts = 3;
    LISSOM_ASSIGN_OR_RETURN(put_bytes_, staged_.Inspect());
    LISSOM_RETURN_IF_ERROR(SetExpiries());
    LISSOM_RETURN_IF_ERROR(Admit());
    LISSOM_RETURN_IF_ERROR(Stage());
    LISSOM_RETURN_IF_ERROR(Order());
    LISSOM_SYNC_POINT("Ingester:Staged");
    for (int attempt = 1;; ++attempt) {
      const bool is_last = attempt == kAttempts;
      if (!is_last) {
        LISSOM_RETURN_IF_ERROR(
            WithLocks([this] { return Attempt(/*holds_writes=*/false); }));
      }
      if (!is_visible_ && (is_last || IsQuickToClear())) {
        LISSOM_RETURN_IF_ERROR(AttemptWithHeldWrites(is_last));
      }
      if (is_visible_) break;
      if (is_last) return space_;
      LISSOM_RETURN_IF_ERROR(ClearWay());
      LISSOM_RETURN_IF_ERROR(Admit());
    }
    // The last sync may have found that the directory is gone.
    if (deps_.writes.latched().ok()) staged_.RemoveSources();
    Quietly([this] { deps_.families.Reclaim(); });
    for (const Target& target : targets_) {
      const std::vector<TableMetadata>& tables = target.part->tables;
      if (std::ranges::any_of(tables, [this](const auto& table) {
            return staged_.IsHuge(table.size);
          })) {
        Quietly([&] { SplitHugeTables(deps_, *target.keyspace); });
      }
    }
    return absl::OkStatus();
  }

 private:
  // The place of one part in its column family.
  struct Target {
    IngestPart* part = nullptr;
    Keyspace* keyspace = nullptr;
    std::vector<uint32_t> sequences = {};  // Of the files: see OrderTables.
    // The last result of Place.
    std::vector<int> levels = {};
    // The newest change of the memtables, if a table goes to level 0; else 0.
    SequenceNumber unflushed = 0;
    bool needs_flush = false;
    bool has_large_memtable = false;
    bool needs_compaction = false;
    bool needs_room = false;  // In level 0.
    bool has_awaited_room = false;
    // False: its range was compacted while writes waited, so another
    // compaction would not help.
    bool may_compact = true;
    // False: other writes came while it was flushed, and would come again. Then
    // only memtables that overlap the tables are in the way.
    bool wants_empty_memtables = true;
  };

  absl::Status SetExpiries() {
    for (const Target& target : targets_) {
      IngestPart& part = *target.part;
      if (!options_.apply_expire_after || !part.has_puts) continue;
      LISSOM_ASSIGN_OR_RETURN(part.expiry, ExpiryOfPuts(deps_, part));
    }
    return absl::OkStatus();
  }

  // Files that only delete need no space, like other deletes.
  absl::Status Admit() {
    if (put_bytes_ == 0) return absl::OkStatus();
    Keyspaces keyspaces;
    for (const Target& target : targets_) keyspaces.push_back(target.keyspace);
    return backpressure_.AdmitTables(put_bytes_, keyspaces);
  }

  // Only the size of the files was admitted, and their pieces may be larger.
  absl::Status Stage() {
    const uint64_t admitted = put_bytes_;
    absl::Status status = StageOnce();
    if (!staged_.has_split()) return status;
    if (status.ok() && put_bytes_ > admitted) {
      status = backpressure_.CheckLimit(put_bytes_);
    }
    if (!absl::IsResourceExhausted(status)) return status;
    staged_.BeginAgainWithoutSplits();
    put_bytes_ = admitted;
    return StageOnce();
  }

  // Like puts, the files must leave space for the next step of a compaction.
  // Those with `replace` only wait for it, because they may free space.
  absl::Status StageOnce() {
    const auto ignore = [](uint64_t) {};
    if (put_bytes_ == 0) return staged_.Stage(ignore);
    bool copies = !options_.move_files;
    bool replaces = false;
    for (const Target& target : targets_) {
      copies |=
          target.part->expiry != 0 || target.part->files_with_write_times != 0;
      replaces |= !target.part->replace.empty();
    }
    LISSOM_RETURN_IF_ERROR(copies ? StageCopies(replaces) : StageWith(ignore));
    put_bytes_ = StagedPutBytes();
    // A file may have grown, or was copied because it could not be linked.
    return replaces ? absl::OkStatus()
                    : backpressure_.AdmitCopies(0, EndOfWait());
  }

  absl::Status StageWith(absl::FunctionRef<void(uint64_t)> on_written) {
    LISSOM_SYNC_POINT("Ingester:BeforeStage");
    return staged_.Stage(on_written);
  }

  // While the files are copied, puts, compactions and other copies leave space
  // for the bytes that are not written yet.
  absl::Status StageCopies(bool replaces) {
    LISSOM_RETURN_IF_ERROR(BeginCopies(replaces));
    LISSOM_SYNC_POINT("Ingester:CopiesAdmitted");
    DiskSpace::Promise promise(deps_.space, put_bytes_, /*borrows=*/false);
    deps_.space.MeasureFree();  // The disk may be tight now.
    absl::Status status = Guarded([&] {
      return StageWith([&](uint64_t written) {
        MutexLock lock(deps_.mu);
        deps_.compactions.NoteCopied(promise.NoteWritten(written));
      });
    });
    LISSOM_SYNC_POINT("Ingester:Copied");
    MutexLock lock(deps_.mu);
    deps_.compactions.EndCopy(promise.NoteWritten(put_bytes_));
    return status;
  }

  // A plan that was picked a moment ago has no promise yet, so a look at the
  // disk does not show it.
  absl::Status BeginCopies(bool replaces) {
    const absl::Duration deadline = EndOfWait();
    const auto may_begin = [&]() LISSOM_DB_LOCKED {
      return deps_.state.closing() ||
             deps_.compactions.LeavesSpaceForCopy(put_bytes_);
    };
    while (true) {
      absl::Status status = backpressure_.AdmitCopies(put_bytes_, deadline);
      MutexLock lock(deps_.mu);
      if (status.ok() && !may_begin()) {
        if (deps_.state.AwaitUntil(deadline, may_begin)) continue;
        status = WithDetail(
            absl::ResourceExhaustedError(absl::StrCat(
                deps_.path,
                ": compactions or other ingestions need the free disk space; "
                "try again later")),
            {.kind = ErrorKind::kNoSpace, .file = deps_.path});
      }
      if (!status.ok() && !replaces) return status;
      deps_.compactions.BeginCopy(put_bytes_);
      return absl::OkStatus();
    }
  }

  absl::Duration EndOfWait() const {
    return deps_.options.clock->Monotonic() + Backpressure::kMaxIngestionWait;
  }

  // A file that was rewritten has another size than its source.
  uint64_t StagedPutBytes() const {
    uint64_t bytes = 0;
    for (const Target& target : targets_) {
      for (const TableMetadata& table : target.part->tables) {
        if (table.entries > table.tombstones) bytes += table.size;
      }
    }
    return bytes;
  }

  absl::Status Order() {
    for (Target& target : targets_) {
      LISSOM_ASSIGN_OR_RETURN(
          target.sequences,
          OrderTables(target.keyspace->order(), target.part->files,
                      /*has_replace=*/!target.part->replace.empty()));
      for (const uint32_t sequence : target.sequences) {
        sequences_ = std::max(sequences_, sequence);
      }
    }
    return absl::OkStatus();
  }

  // Transactions rely on their locks, so these are waited for.
  absl::Status WithLocks(absl::FunctionRef<absl::Status()> action) {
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
           std::span(part.files).last(part.paths.size())) {
        add(SpanOf(table));
      }
    }
    LockTable::Owner owner(deps_.locks, LockTable::Owner::Kind::kIngestion);
    LISSOM_RETURN_IF_ERROR(owner.LockAll(keys));
    return action();
  }

  bool IsQuickToClear() const {
    return space_.ok() && std::ranges::none_of(targets_, [](const Target& it) {
             return it.needs_compaction || it.needs_room ||
                    (it.needs_flush && it.has_large_memtable);
           });
  }

  // If `is_last`, it ends without the tables only if space_ has an error.
  absl::Status AttemptWithHeldWrites(bool is_last) {
    std::map<uint32_t, SpanUnion> held;  // By family.
    for (const Target& target : targets_) {
      SpanUnion keys(target.keyspace->order());
      for (const auto& table : target.part->tables) keys.Add(SpanOf(table));
      held.emplace(target.keyspace->family(), std::move(keys));
    }
    const auto attempts = [&]() -> absl::Status {
      while (true) {
        LISSOM_RETURN_IF_ERROR(Attempt(/*holds_writes=*/true));
        if (is_visible_ || !(is_last ? space_.ok() : IsQuickToClear())) {
          return absl::OkStatus();
        }
        LISSOM_RETURN_IF_ERROR(ClearWay());
        for (Target& target : targets_) {
          if (target.needs_compaction) target.may_compact = false;
          if (target.unflushed > began_after_) {
            target.wants_empty_memtables = false;
          }
        }
      }
    };
    const auto is_held = [&held](const WriteRequest& request) {
      return ChangesAny(request, held);
    };
    // Flushes run in order, and no write should wait for the earlier ones.
    LISSOM_RETURN_IF_ERROR(deps_.flushes.WaitForFlush(nullptr));
    // The locks come first, because a transaction whose commit is held would
    // not release its own.
    return WithLocks(
        [&] { return deps_.writes.queue().HoldWrites(is_held, attempts); });
  }

  absl::Status Attempt(bool holds_writes) {
    // Like writes, ingestions must not outrun compactions.
    for (const Target& target : targets_) {
      LISSOM_RETURN_IF_ERROR(
          backpressure_.AdmitTables(/*bytes=*/0, {target.keyspace}));
    }
    // A checkpoint that waits for its flush must not get the new tables.
    return deps_.owner.LeadWithoutPins([&] { return Lead(holds_writes); });
  }

  // Installs the tables, or seals memtables that are in the way.
  absl::Status Lead(bool holds_writes) {
    LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
    LISSOM_RETURN_IF_ERROR(backpressure_.MakeRoom({}));
    for (const Target& target : targets_) {
      if (target.part->family->leaving.load()) return DroppedFamilyError();
      if (rules_.check_overlaps == nullptr) continue;
      LISSOM_RETURN_IF_ERROR(
          Guarded([&] { return rules_.check_overlaps(OverlapsOf(target)); }));
    }
    // Other writes may have used the space since Admit.
    if (put_bytes_ != 0) {
      space_ = backpressure_.CheckLimit(put_bytes_);
    }
    absl::Status status = Guarded([&] {
      return Place(holds_writes) && space_.ok() ? Install() : absl::OkStatus();
    });
    EndClaims();
    if (is_visible_ || !status.ok()) return status;
    return SealInTheWay(holds_writes);
  }

  IngestOverlaps OverlapsOf(const Target& target) const {
    const KeyOrder& order = target.keyspace->order();
    const std::vector<TableMetadata>& files = target.part->files;
    IngestOverlaps overlaps;
    MutexLock lock(deps_.mu);
    for (const Ref<const Memtable>& memtable : target.keyspace->Memtables()) {
      overlaps.memtables |= MayOverlap(order, *memtable, files);
    }
    const std::shared_ptr<const Version> version = target.keyspace->version();
    SpanUnion earlier(order);
    for (const TableMetadata& file : files) {
      overlaps.each_other |= earlier.Overlaps(SpanOf(file));
      earlier.Add(SpanOf(file));
      overlaps.tables |= version->OverlapsBelow(0, SpanOf(file));
    }
    return overlaps;
  }

  // Chooses the levels, and claims them. False: something is in the way.
  bool Place(bool holds_writes) {
    bool is_clear = true;
    for (Target& target : targets_) {
      Place(target,
            /*may_await_room=*/!holds_writes && !target.has_awaited_room);
      if (target.needs_flush || target.needs_compaction || target.needs_room) {
        is_clear = false;
      }
    }
    return is_clear;
  }

  void Place(Target& target, bool may_await_room) {
    Keyspace& keyspace = *target.keyspace;
    const std::vector<TableMetadata>& tables = target.part->tables;
    std::vector<Ref<const Memtable>> memtables;
    bool is_crowded = false;
    {
      // A memtable that is not among these has its table in the version.
      MutexLock lock(deps_.mu);
      memtables = keyspace.Memtables();
      const std::shared_ptr<const Version> version = keyspace.version();
      target.has_large_memtable = keyspace.active_bytes() > kSmallMemtableBytes;
      is_crowded =
          CrowdsLevel0(keyspace, *version, std::ssize(version->level(0)));
      CompactionScheduler& compactions = keyspace.compactions();
      target.levels = ChooseLevels(
          *version, compactions.AllClaims(),
          ComputeLevelTargets(*version, keyspace.current_options()).base_level,
          tables);
      compactions.SetIngestionClaims(
          ClaimsOfTables(keyspace.order(), tables, target.levels));
    }
    const auto in_level0 =
        static_cast<size_t>(std::ranges::count(target.levels, 0));
    target.needs_compaction =
        target.may_compact && in_level0 > kMaxIngestedInLevel0;
    std::erase_if(memtables, [](const auto& it) { return it->empty(); });
    target.unflushed = in_level0 > 0 && !memtables.empty()
                           ? memtables.back()->largest_sequence()
                           : 0;
    target.needs_flush =
        (target.unflushed != 0 && target.wants_empty_memtables) ||
        std::ranges::any_of(memtables, [&](const auto& it) {
          return MayOverlap(keyspace.order(), *it, tables);
        });
    target.needs_room =
        may_await_room && is_crowded && (in_level0 > 0 || target.needs_flush);
  }

  // Compactions may have waited for the claims, or for the sequences to become
  // visible. Throws no exception.
  void EndClaims() {
    MutexLock lock(deps_.mu);
    for (const Target& target : targets_) {
      target.keyspace->compactions().SetIngestionClaims({});
      deps_.compactions.LookAgainAt(target.keyspace->family());
    }
    deps_.compactions.NoteShape();
    deps_.state.SignalAll();
  }

  // While writes go on, a small memtable would only be replaced by another. And
  // if the leader waited for an earlier flush, all writes would.
  absl::Status SealInTheWay(bool holds_writes) {
    Keyspaces changed;
    {
      MutexLock lock(deps_.mu);
      for (Target& target : targets_) {
        if (!target.needs_flush || target.keyspace->active_is_empty()) continue;
        const bool is_long =
            target.has_large_memtable || target.needs_compaction;
        if ((holds_writes || is_long) && target.keyspace->MaySeal()) {
          changed.push_back(target.keyspace);
          target.wants_empty_memtables = false;
        }
      }
    }
    if (changed.empty()) return absl::OkStatus();
    LISSOM_SYNC_POINT("Ingester:BeforeSeal");
    // LeadWithoutPins has waited for the manifest, so an edit that is in the
    // way has just begun. A stall for it would refuse writes to other keys.
    return deps_.writes.WithoutManifestStalls(
        [&] { return backpressure_.Seal(changed); });
  }

  // Tables that come meanwhile do not count, so writes cannot prolong the wait.
  void AwaitRoom(Keyspace& keyspace) {
    MutexLock lock(deps_.mu);
    std::set<uint64_t> earlier;
    for (const auto version = keyspace.version();
         const auto& table : version->level(0)) {
      earlier.insert(table->meta().number);
    }
    deps_.flushes.PokeWithCompactions();
    deps_.state.Await([&]() LISSOM_DB_LOCKED {
      const auto version = deps_.versions.current(keyspace.family());
      if (version == nullptr) return true;  // The family was dropped.
      int64_t left = 0;
      for (const auto& table : version->level(0)) {
        if (earlier.contains(table->meta().number)) ++left;
      }
      return !CrowdsLevel0(keyspace, *version, left) || deps_.state.closing() ||
             !deps_.writes.latched().ok() ||
             !keyspace.compactions().error().ok() ||
             !deps_.compactions.WritesWaitFor(
                 keyspace, deps_.compactions.CurrentConditions());
    });
  }

  // Requires: SealInTheWay was called after Place.
  absl::Status ClearWay() {
    for (Target& target : targets_) {
      Family& family = *target.part->family;
      if (target.needs_flush) {
        LISSOM_RETURN_IF_ERROR(deps_.flushes.WaitForFlush(&family));
      }
      if (target.needs_room) {
        AwaitRoom(*target.keyspace);
        target.has_awaited_room = true;
      }
      if (!target.needs_compaction) continue;
      KeySpan span = SpanOf(target.part->tables.front());
      for (const TableMetadata& table : target.part->tables) {
        Extend(target.keyspace->order(), table, &span);
      }
      LISSOM_RETURN_IF_ERROR(deps_.compactions.Compact(
          family,
          {.begin = std::string(span.begin), .end = std::string(span.end)}));
    }
    return absl::OkStatus();
  }

  absl::Status Install() {
    LISSOM_SYNC_POINT("Ingester:Placed");
    const SequenceNumber last = deps_.writes.last_sequence();
    VersionEdit edit = EditAfter(last);
    edit.last_sequence = last + sequences_;
    for (const Target& target : targets_) {
      if (target.unflushed == 0) continue;
      MutexLock lock(deps_.mu);
      target.keyspace->compactions().ExpectFlushThrough(target.unflushed);
    }
    LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
    LISSOM_RETURN_IF_ERROR(deps_.writes.LogIngestion(sequences_));
    absl::Status status = Guarded([&]() -> absl::Status {
      LISSOM_SYNC_POINT("Ingester:BeforeEdit");
      // Even if the edit fails, it may be durable. The VersionSet knows when
      // its tables are obsolete.
      if (!edit.added.empty()) staged_.Release();
      LISSOM_RETURN_IF_ERROR(deps_.output.Apply(edit));
      LISSOM_SYNC_POINT("Ingester:BeforeViews");
      MutexLock lock(deps_.mu);
      for (const Target& target : targets_) target.keyspace->PublishView();
      return absl::OkStatus();
    });
    // Only Resume or Open can settle a step that has failed in the middle.
    LISSOM_RETURN_IF_ERROR(deps_.LatchIfFailed(status));
    LISSOM_SYNC_POINT("Ingester:BeforeVisible");
    deps_.writes.PublishSequence();
    is_visible_ = true;
    Quietly([this] { Confirm(); });
    Quietly([&] { Report(edit); });
    return absl::OkStatus();
  }

  // Lets a later Open know that the edit was durable. Even if this fails, the
  // ingestion is durable and visible.
  void Confirm() {
    if (deps_.writes.LogIngestion(/*sequences=*/0).ok()) return;
    VersionEdit empty;
    empty.needs_proof = true;
    deps_.output.Apply(empty).IgnoreError();
  }

  // `last`: the last sequence before those of the tables.
  VersionEdit EditAfter(SequenceNumber last) const {
    VersionEdit edit;
    for (const Target& target : targets_) {
      for (size_t i = 0; i < target.levels.size(); ++i) {
        TableMetadata table = target.part->tables[i];
        AssignSequence(last + target.sequences[target.part->file_of_table[i]],
                       &table);
        for (Cover& cover : table.covers) {
          cover.oldest = cover.newest = table.smallest_sequence;
        }
        edit.added.push_back(
            {.level = target.levels[i], .table = std::move(table)});
      }
    }
    return edit;
  }

  void Report(const VersionEdit& edit) {
    deps_.metrics.Add(Counter::kIngestions);
    const uint64_t job = deps_.events.NewJob();
    auto added = edit.added.begin();  // In the order of EditAfter.
    for (const Target& target : targets_) {
      const IngestPart& part = *target.part;
      const size_t without_path = part.files.size() - part.paths.size();
      for (size_t i = 0; i < target.levels.size(); ++i, ++added) {
        deps_.metrics.Add(Counter::kIngestedTables);
        deps_.metrics.Add(Counter::kIngestedBytes, added->table.size);
        const size_t file = part.file_of_table[i];
        deps_.output.TellOfTable(*added, job, *part.family,
                                 file < without_path
                                     ? std::string_view()
                                     : part.paths[file - without_path]);
      }
    }
    LogQuietly(*deps_.options.info_log, LogLevel::kInfo, "ingested ",
               edit.added.size(), " tables, last sequence number ",
               *edit.last_sequence);
    for (const Target& target : targets_) WarnOfLastingValues(*target.part);
  }

  void WarnOfLastingValues(const IngestPart& part) const {
    uint64_t values = 0;
    for (const TableMetadata& table : part.tables) {
      values += table.entries - table.tombstones;
    }
    if (values == 0 || part.expiry != 0 ||
        part.family->keyspace().options().expire_after ==
            absl::ZeroDuration()) {
      return;
    }
    LogQuietly(*deps_.options.info_log, LogLevel::kWarning, values,
               " ingested values never expire, although column family ",
               Escape(part.family->name),
               " has expire_after: see IngestOptions::apply_expire_after");
  }

  const DbDeps& deps_;
  Backpressure& backpressure_;
  StagedTables staged_;
  const IngestOptions& options_;
  const IngestRules& rules_;
  const SequenceNumber began_after_;  // The last write before the call.
  std::vector<Target> targets_;
  uint64_t put_bytes_ = 0;  // Of the files that contain puts.
  uint32_t sequences_ = 0;  // How many the ingestion takes.
  absl::Status space_;      // Why the last attempt had no space.
  bool is_visible_ = false;
};

}  // namespace

absl::Status IngestFiles(
    const DbDeps& deps, const DbCore& core, Backpressure& backpressure,
    const IngestOptions& options,
    std::span<const std::pair<ColumnFamily, std::string>> files,
    const IngestRules& rules) {
  if (deps.families.closed()) return ClosedError();
  LISSOM_ASSIGN_OR_RETURN(std::vector<IngestPart> parts,
                          PartsOf(core, options, files));
  for (IngestPart& part : parts) part.uses_write_times = rules.uses_write_times;
  LISSOM_RETURN_IF_ERROR(deps.writes.latched());
  if (parts.empty()) {
    return deps.writes.RunIfWritable([&] { return deps.writes.SyncLogs(); });
  }
  // While this thread waits, the executor may call a listener on it. If that
  // closed the database, it would wait for this call. So it is postponed.
  QueueScope queue_scope;
  queue_scope.Begin(&deps);
  if (!deps.state.BeginFileWork()) return ClosedError();
  const absl::Cleanup end = [&] { deps.state.EndFileWork(); };
  return Guarded([&] {
    return Ingestion(deps, backpressure, parts, options, rules).Run();
  });
}

}  // namespace lissom
