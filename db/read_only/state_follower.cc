#include "db/read_only/state_follower.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/beside_writer.h"
#include "db/open/recovery.h"
#include "db/version/version_builder.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

absl::Status RecordError(const LogReader& tail, std::string_view what) {
  return CorruptionError(tail.path(), tail.offset(), what);
}

}  // namespace

StateFollower::StateFollower(const ReadOnlyDeps& deps)
    : deps_(deps),
      files_(std::make_shared<BesideWriterFiles>(deps.file_system)),
      source_(std::make_shared<const TableSource>(TableSource{
          .file_system = files_,
          .directory = deps.directory,
          .order = deps.order,
          .cache = deps.cache,
          .open_tables = std::make_shared<OpenTables>(deps.limits, deps.cache),
          .family_caches = deps.family_caches})),
      keeper_(deps.open_tables, deps.limits) {}

absl::StatusOr<std::unique_ptr<StateFollower>> StateFollower::Open(
    const ReadOnlyDeps& deps) {
  LISSOM_RETURN_IF_ERROR(CheckHasDatabase(*deps.file_system, deps.directory));
  std::unique_ptr<StateFollower> follower;
  LISSOM_RETURN_IF_ERROR(RetryBesideWriter([&] {
    // ReplayLogs cannot continue, so each attempt starts from nothing.
    follower.reset(new StateFollower(deps));
    return follower->RunRound([] { return false; });
  }));
  return follower;
}

absl::Status StateFollower::Advance(Cancelled cancelled) {
  return RetryBesideWriter([&] { return RunRound(cancelled); });
}

Ref<FollowerState> StateFollower::Show() {
  if (shown_ == nullptr) {
    auto all = std::make_shared<ShownTrees>();
    for (auto& [id, tree] : trees_) {
      if (tree.shown == nullptr) {
        auto shown = std::make_shared<ShownTree>(ShownTree{tree.tables});
        shown->memtables = tree.memtables.NewestFirst();
        if (tree.folds == nullptr && !shown->merge_operator.empty() &&
            deps_.cache != nullptr) {
          tree.folds = std::make_shared<FoldCache>(deps_.cache);
        }
        shown->view =
            MakeRef<const View>(shown->memtables, shown->version, tree.folds);
        shown->is_growing = tree.memtables.is_growing();
        tree.shown = std::move(shown);
      }
      all->push_back(tree.shown);
    }
    shown_ = std::move(all);
  }
  Ref<FollowerState> state = MakeRef<FollowerState>();
  state->last_sequence = std::max(logged_, families_sequence_);
  state->trees = shown_;
  state->unreadable = unreadable_;
  state->manifest = manifest_;
  state->files = files_;
  state->wal_files = log_bytes_.size();
  for (const auto& [number, bytes] : log_bytes_) state->wal_bytes += bytes;
  return state;
}

void StateFollower::LeaveOut(UnreadableFamily unreadable) {
  const uint32_t id = unreadable.family.id;
  if (!trees_.contains(id)) return;
  unreadable_.push_back(std::move(unreadable));
  trees_.erase(id);
  shown_ = nullptr;
}

absl::Status StateFollower::RunRound(Cancelled cancelled) {
  if (cancelled()) return ClosedError();
  const bool is_first = trees_.empty();
  LISSOM_ASSIGN_OR_RETURN(
      std::optional<ManifestNews> news,
      ReadManifestNews(deps_.file_system, deps_.directory, *manifest_));
  LISSOM_SYNC_POINT("ReadOnly:ManifestRead");
  if (news.has_value()) {
    LISSOM_RETURN_IF_ERROR(
        Adopt(*std::move(news), is_first ? deps_.threads : 1));
  }
  LISSOM_SYNC_POINT("ReadOnly:TablesOpened");
  if (is_first) return ReplayAllLogs();
  const SequenceNumber before = logged_;
  LISSOM_RETURN_IF_ERROR(ReadNewRecords(cancelled));
  return logged_ == before ? absl::OkStatus() : RereadManifest().status();
}

// --- The manifest -----------------------------------------------------------

// Call this once the last record of a round has been written. Returns the
// present manifest, without adopting it. kUnavailable: the records may depend
// on its new edits. Together with the old families or merge operators, they
// would be a state that never existed. If the writer's clock has gone back,
// their values would seem to have expired.
absl::StatusOr<std::shared_ptr<const ManifestState>>
StateFollower::RereadManifest() const {
  LISSOM_ASSIGN_OR_RETURN(
      std::optional<ManifestNews> later,
      ReadManifestNews(deps_.file_system, deps_.directory, *manifest_));
  if (!later.has_value()) return manifest_;
  ManifestState& now = later->state;
  // The settings of a family do not affect how its records are read.
  const auto identity = [](const VersionEdit::Family& family) {
    return std::tie(family.id, family.name, family.comparator,
                    family.merge_operator);
  };
  if (now.last_family == manifest_->last_family &&
      std::ranges::equal(now.families, manifest_->families, {}, identity,
                         identity) &&
      ExpiredTimesOf(now).newest() >= ExpiredTimesOf(*manifest_).newest()) {
    return std::make_shared<const ManifestState>(std::move(now));
  }
  const std::string path =
      ManifestFileName(deps_.directory, now.manifest_number);
  return WithDetail(
      absl::UnavailableError(absl::StrCat(
          path, ": the column families have changed, or the writer's clock ",
          "has gone back")),
      {.file = path, .offset = now.manifest_bytes});
}

// Changes nothing unless it succeeds.
absl::Status StateFollower::Adopt(ManifestNews news, size_t threads) {
  const ManifestState& now = news.state;
  LISSOM_RETURN_IF_ERROR(CheckComparator(now, deps_.order, deps_.directory));
  // The tables have all changes of the log that was being read.
  const bool leaves_log =
      position_.number == 0 || now.min_log_number > position_.number;
  if (leaves_log && now.flushed_sequence < logged_) {
    return ReplacedDatabaseError(deps_.directory);
  }
  FamilyChanges changes = ChangesByFamily(news.removed, news.added);
  Trees changed;
  LISSOM_RETURN_IF_ERROR(
      Prepare(news, {}, deps_.order, std::move(changes[0]), &changed));
  std::vector<uint32_t> ids = {0};
  std::vector<UnreadableFamily> unreadable;
  for (const VersionEdit::Family& family : now.families) {
    if (family.id == 0) continue;
    const absl::StatusOr<KeyOrder> order = OrderOf(family);
    if (!order.ok()) {
      unreadable.push_back({family, order.status()});
      continue;
    }
    ids.push_back(family.id);
    LISSOM_RETURN_IF_ERROR(
        Prepare(news, family, *order, std::move(changes[family.id]), &changed));
  }
  std::vector<ReadOnlyTree*> to_open;
  for (auto& [id, tree] : changed) to_open.push_back(&tree.tables);
  LISSOM_RETURN_IF_ERROR(keeper_.Keep(to_open, threads));
  // A merge operator that is named takes no sequence.
  const bool other_families = now.last_family != manifest_->last_family ||
                              ids.size() != trees_.size() ||
                              unreadable.size() != unreadable_.size();
  const bool is_first = trees_.empty();
  manifest_ = std::make_shared<const ManifestState>(std::move(news.state));

  // Nothing can fail from here on.
  std::erase_if(trees_, [&](const auto& tree) {
    return changed.contains(tree.first) ||
           !std::binary_search(ids.begin(), ids.end(), tree.first);
  });
  if (other_families && !is_first) {
    families_sequence_ = manifest_->last_sequence;
  }
  if (other_families || !changed.empty()) shown_ = nullptr;
  trees_.merge(changed);
  unreadable_ = std::move(unreadable);
  if (leaves_log) {
    position_ = {};
    logged_ = manifest_->flushed_sequence;
  }
  log_bytes_.erase(log_bytes_.begin(),
                   log_bytes_.lower_bound(manifest_->min_log_number));
  is_torn_ = false;
  return absl::OkStatus();
}

absl::StatusOr<KeyOrder> StateFollower::OrderOf(
    const VersionEdit::Family& family) const {
  for (const auto& [known, reason] : unreadable_) {
    // After a creation that has failed, another family gets the same id.
    if (known.id == family.id && known.name == family.name &&
        known.comparator == family.comparator) {
      return reason;
    }
  }
  return deps_.order_of(family);
}

// Adds the next state of the family to *changed, unless it stays as it is.
absl::Status StateFollower::Prepare(const ManifestNews& news,
                                    const VersionEdit::Family& family,
                                    const KeyOrder& order, TableChanges changes,
                                    Trees* changed) const {
  const auto found = trees_.find(family.id);
  // After a creation that has failed, another family gets the same id.
  const bool is_known =
      found != trees_.end() &&
      found->second.tables.source->family_name == family.name &&
      (family.id == 0 ||
       found->second.tables.source->order.comparator().Name() ==
           family.comparator);
  const SequenceNumber flushed = FlushedSequence(news.state, family.id);
  std::string merge_operator = MergeOperatorOf(news.state, family.id);
  const bool new_tables = !is_known || news.is_whole ||
                          !changes.added.empty() || !changes.removed.empty();
  if (!new_tables && !found->second.memtables.HasChangesUpTo(flushed) &&
      found->second.tables.merge_operator == merge_operator) {
    return absl::OkStatus();
  }
  Tree& tree = (*changed)[family.id];
  if (is_known) {
    tree.tables = found->second.tables;
    tree.memtables = found->second.memtables;
    tree.memtables.DropUpTo(*tree.tables.source, flushed);
  } else {
    tree.tables.source = family.id == 0 ? source_
                                        : SourceForFamily(*source_, family.id,
                                                          family.name, order);
  }
  tree.tables.merge_operator = std::move(merge_operator);
  return new_tables ? BuildVersion(news, std::move(changes), tree.tables)
                    : absl::OkStatus();
}

absl::Status StateFollower::BuildVersion(const ManifestNews& news,
                                         TableChanges changes,
                                         ReadOnlyTree& tree) const {
  // A table that is removed and added again stays open, with its cached blocks.
  std::vector<VersionEdit::RemovedTable> all;
  if (news.is_whole && tree.version != nullptr) {
    for (int level = 0; level < Version::kLevels; ++level) {
      for (const auto& table : tree.version->level(level)) {
        all.push_back({.level = level, .number = table->meta().number});
      }
    }
    for (const auto& table : all) changes.removed.push_back(&table);
    changes.may_undo_steps = true;
  }
  VersionBuilder builder(tree.source, tree.version.get());
  const absl::Status applied = builder.Apply(changes);
  // The same number stands for another table now.
  if (!applied.ok() && news.is_whole) {
    return ReplacedDatabaseError(deps_.directory);
  }
  absl::StatusOr<std::shared_ptr<const Version>> version =
      applied.ok() ? builder.Finish() : applied;
  if (!version.ok()) {
    return CorruptionError(
        ManifestFileName(deps_.directory, news.state.manifest_number), 0,
        ToStd(version.status().message()));
  }
  tree.version = *std::move(version);
  return absl::OkStatus();
}

// --- The logs ---------------------------------------------------------------

// Reads the WALs from their start, as recovery does.
absl::Status StateFollower::ReplayAllLogs() {
  BesideWriterFiles frozen(deps_.file_system);
  // The end of a WAL that is being written looks torn. If a writer starts after
  // this check, the next attempt notices it.
  WalRecoveryMode mode = deps_.recovery_mode;
  if (mode != WalRecoveryMode::kPointInTime &&
      frozen.MayBeLocked(LockFileName(deps_.directory))) {
    mode = WalRecoveryMode::kPointInTime;
  }
  LISSOM_ASSIGN_OR_RETURN(
      const std::vector<uint64_t> logs,
      FreezeNeededLogs(frozen, deps_.directory, *manifest_, log_bytes_));
  LISSOM_SYNC_POINT("ReadOnly:LogsFrozen");
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<const ManifestState> now,
                          RereadManifest());
  LogPosition position;
  // Before the first ingestion whose edit is missing.
  std::optional<LogPosition> stop;
  const auto add = [&](std::string_view batch, SequenceNumber first) {
    if (!stop && WaitsForTables(*manifest_, batch, first)) stop = position;
    return stop ? absl::OkStatus()
                : AddBatch(batch, first, /*log=*/0,
                           LastFamilyInLogs(*manifest_));
  };
  LISSOM_ASSIGN_OR_RETURN(
      const LogReplayResult replay,
      WithRepairAdvice(ReplayLogs({.file_system = frozen,
                                   .directory = deps_.directory,
                                   .mode = mode,
                                   .manifest = *manifest_,
                                   .present = logs,
                                   .position = &position},
                                  add)));
  position_ = stop.value_or(position);
  is_torn_ = replay.torn;
  // A checkpoint or backup would have to copy memtables that may still grow.
  for (auto& [id, tree] : trees_) tree.memtables.Seal();
  return CheckHasIngestions(*now, replay, deps_.directory);
}

// Returns the logs that may have new records, newest first. Those after the
// first one have ended, because a later one had a record before they were
// opened. So the writer cannot open a gap, and the work is limited.
absl::StatusOr<std::vector<std::unique_ptr<LogReader>>>
StateFollower::OpenLogs() {
  std::vector<VersionEdit::LogCreated> logs;
  if (position_.number != 0) logs.push_back({position_.number, position_.id});
  for (const VersionEdit::LogCreated& log : manifest_->logs) {
    if (log.number > position_.number) logs.push_back(log);
  }
  std::vector<std::unique_ptr<LogReader>> tails;
  for (auto log = logs.rbegin(); log != logs.rend(); ++log) {
    LISSOM_ASSIGN_OR_RETURN(
        std::unique_ptr<LogReader> tail,
        LogReader::Open(*deps_.file_system,
                        WalFileName(deps_.directory, log->number),
                        LogKind::kWal, log->number));
    const bool is_current = log->number == position_.number;
    if (tail->header().id != log->id) {
      return RecordError(*tail,
                         "this is a different WAL file with the same name");
    }
    // A power cut has taken back records that were read here.
    if (is_current && !tail->MoveTo(position_.offset)) {
      return ReplacedDatabaseError(deps_.directory);
    }
    log_bytes_.emplace(log->number, tail->offset());
    if (!is_current && tails.empty()) {
      LogRecord record;
      LISSOM_ASSIGN_OR_RETURN(const bool has_record, tail->Peek(&record));
      if (!has_record) {
        LISSOM_RETURN_IF_ERROR(
            tail->CheckRest(LogReader::Proof::kAsInRecovery));
        continue;
      }
    }
    tails.push_back(std::move(tail));
  }
  return tails;
}

absl::Status StateFollower::ReadNewRecords(Cancelled cancelled) {
  LISSOM_ASSIGN_OR_RETURN(std::vector<std::unique_ptr<LogReader>> tails,
                          OpenLogs());
  for (; !tails.empty(); tails.pop_back()) {
    LISSOM_ASSIGN_OR_RETURN(const bool goes_on,
                            ReadLog(*tails.back(), cancelled));
    if (!goes_on) break;
  }
  for (const auto& flushed : manifest_->flushed_families) {
    if (flushed.sequence <= logged_) continue;
    return CorruptionError(
        WalFileName(deps_.directory,
                    std::max(position_.number, manifest_->min_log_number)),
        position_.offset,
        absl::StrCat(
            "the WAL is corrupt: tables have changes up to sequence number ",
            flushed.sequence, ", but the WAL only up to ", logged_));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> StateFollower::ReadLog(LogReader& tail,
                                            Cancelled cancelled) {
  const LogHeader& header = tail.header();
  uint64_t& bytes = log_bytes_[header.number];
  for (LogRecord record;;) {
    if (cancelled()) return ClosedError();
    LISSOM_ASSIGN_OR_RETURN(const bool more, tail.Peek(&record));
    if (!more) break;
    const bool is_first =
        position_.number == 0 && header.number == manifest_->min_log_number;
    if (record.ordinal != logged_ + record.skipped + 1 &&
        !(is_first && record.Skips(logged_))) {
      if (is_torn_ && header.number != position_.number) return false;
      return RecordError(
          tail, absl::StrCat("a record has sequence number ", record.ordinal,
                             ", but the WAL before it ends at ", logged_));
    }
    if (WaitsForTables(*manifest_, record.payload, record.ordinal))
      return false;
    const absl::Status status = AddBatch(record.payload, record.ordinal,
                                         header.number, manifest_->last_family);
    if (absl::IsInvalidArgument(status)) {
      return RecordError(tail, ToStd(status.message()));
    }
    LISSOM_RETURN_IF_ERROR(status);
    tail.Advance();
    bytes = tail.offset();
    position_ = {.number = header.number, .id = header.id, .offset = bytes};
  }
  LISSOM_RETURN_IF_ERROR(tail.CheckRest(LogReader::Proof::kAsInRecovery));
  return true;
}

// kInvalidArgument: the batch is malformed, or its family is not known yet.
absl::Status StateFollower::AddBatch(std::string_view batch,
                                     SequenceNumber first, uint64_t log,
                                     uint32_t last_family) {
  LISSOM_ASSIGN_OR_RETURN(const BatchReader reader, BatchReader::Open(batch));
  if (first - 1 > kMaxSequence - reader.count()) {
    return absl::InvalidArgumentError(
        "a record's sequence numbers are too large");
  }
  const auto add = [&](const BatchEntry& change, SequenceNumber sequence) {
    const auto found = trees_.find(change.family);
    if (found == trees_.end() ||
        sequence <= FlushedSequence(*manifest_, change.family)) {
      return;
    }
    Tree& tree = found->second;
    if (tree.memtables.MakeRoom(*tree.tables.source, log,
                                deps_.memtable_bytes)) {
      tree.shown = nullptr;
      shown_ = nullptr;
    }
    tree.memtables.Add(change, sequence);
  };
  LISSOM_RETURN_IF_ERROR(ForEachReplayedChange(batch, first, last_family, add));
  logged_ = first + reader.count() - 1;
  return absl::OkStatus();
}

}  // namespace lissom
