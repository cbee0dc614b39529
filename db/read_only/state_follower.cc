#include "db/read_only/state_follower.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/data_files.h"
#include "db/open/log_replay.h"
#include "db/version/version_builder.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

bool HaveSameFamilies(const ManifestState& a, const ManifestState& b) {
  return a.last_family == b.last_family && a.families == b.families;
}

absl::Status RecordError(const LogReader& tail, std::string_view what) {
  return CorruptionError(tail.path(), tail.offset(), what);
}

}  // namespace

StateFollower::StateFollower(ReadOnlyDeps deps, ReadOnlyState state,
                             std::function<bool()> cancelled)
    : deps_(std::move(deps)),
      cancelled_(std::move(cancelled)),
      files_(state.files),
      keeper_(state.keeper),
      manifest_(
          std::make_shared<const ManifestState>(std::move(state.manifest))),
      unreadable_(std::move(state.unreadable)),
      position_(state.position),
      log_bytes_(std::move(state.log_bytes)),
      is_torn_(state.is_torn),
      logged_(state.last_sequence) {
  const auto add = [this](ReadOnlyTree& tree) {
    const uint32_t id = tree.source->family;
    trees_[id].memtables = FollowedMemtables(std::exchange(tree.memtables, {}),
                                             FlushedSequence(*manifest_, id));
    trees_[id].tables = std::move(tree);
  };
  add(state);
  for (ReadOnlyTree& tree : state.families) add(tree);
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
  state->logs = {.least = manifest_->min_log_number,
                 .files = log_bytes_.size()};
  for (const auto& [number, bytes] : log_bytes_) state->logs.bytes += bytes;
  return state;
}

void StateFollower::LeaveOut(UnreadableFamily unreadable) {
  const uint32_t id = unreadable.family.id;
  if (!trees_.contains(id)) return;
  unreadable_.push_back(std::move(unreadable));
  trees_.erase(id);
  shown_ = nullptr;
}

absl::Status StateFollower::Advance() {
  constexpr int kRounds = 20;
  absl::Status failure;
  std::string last_failure;
  for (int i = 0; i < kRounds; ++i) {
    failure = RunRound();
    if (!absl::IsDataLoss(failure) && !absl::IsUnavailable(failure) &&
        !absl::IsFailedPrecondition(failure)) {
      return failure;
    }
    // The writer makes an edit before it removes a file. So if the next round
    // fails in the same way at the same place, the writer is not the cause.
    std::string this_failure = absl::StrCat(Progress(), failure.message());
    if (this_failure == last_failure) {
      if (!IsMissingFile(failure) || absl::IsDataLoss(failure)) return failure;
      return GoneFileError(DetailOf(failure).value_or(ErrorDetail{}).file);
    }
    last_failure = std::move(this_failure);
  }
  return absl::UnavailableError(absl::StrCat(
      "the writer was faster than CatchUp; try again: ", failure.message()));
}

std::string StateFollower::Progress() const {
  return absl::StrCat(manifest_->manifest_number, " ",
                      manifest_->manifest_bytes, " ", logged_, " ");
}

absl::Status StateFollower::RunRound() {
  if (cancelled_()) return ClosedError();
  LISSOM_ASSIGN_OR_RETURN(
      std::optional<ManifestNews> news,
      ReadManifestNews(deps_.file_system, deps_.directory, *manifest_));
  LISSOM_SYNC_POINT("StateFollower:ManifestRead");
  if (news.has_value()) LISSOM_RETURN_IF_ERROR(Adopt(*std::move(news)));
  LISSOM_SYNC_POINT("StateFollower:TablesOpened");
  const SequenceNumber before = logged_;
  LISSOM_RETURN_IF_ERROR(ReadLogs());
  if (logged_ == before) return absl::OkStatus();
  // The new records may have come after a change of the families. Together with
  // the old families they would be a state that never existed.
  LISSOM_ASSIGN_OR_RETURN(
      const std::optional<ManifestNews> later,
      ReadManifestNews(deps_.file_system, deps_.directory, *manifest_));
  // Likewise, their values would seem to have expired without a new step.
  if (later.has_value() && HasClockGoneBack(*manifest_, later->state)) {
    return absl::UnavailableError("the writer's clock has gone back");
  }
  if (!later.has_value() || HaveSameFamilies(later->state, *manifest_)) {
    return absl::OkStatus();
  }
  return absl::UnavailableError("the column families have changed");
}

// --- The manifest -----------------------------------------------------------

// Changes nothing unless it succeeds.
absl::Status StateFollower::Adopt(ManifestNews news) {
  const ManifestState& now = news.state;
  // The tables have all changes of the log that was being read.
  const bool leaves_log = now.min_log_number > position_.number;
  if (leaves_log && now.flushed_sequence < logged_) {
    return ReplacedDatabaseError(deps_.directory);
  }
  FamilyChanges changes = ChangesByFamily(news.removed, news.added);
  Trees changed;
  LISSOM_RETURN_IF_ERROR(Prepare(news, {}, std::move(changes[0]), &changed));
  std::vector<uint32_t> ids = {0};
  std::vector<UnreadableFamily> unreadable;
  for (const VersionEdit::Family& family : now.families) {
    if (family.id == 0) continue;
    if (absl::Status status = CheckReadable(family); !status.ok()) {
      unreadable.push_back({family, std::move(status)});
      continue;
    }
    ids.push_back(family.id);
    LISSOM_RETURN_IF_ERROR(
        Prepare(news, family, std::move(changes[family.id]), &changed));
  }
  std::vector<ReadOnlyTree*> to_open;
  for (auto& [id, tree] : changed) to_open.push_back(&tree.tables);
  LISSOM_RETURN_IF_ERROR(keeper_->Keep(to_open));
  // A merge operator that is named takes no sequence.
  const bool other_families = now.last_family != manifest_->last_family ||
                              ids.size() != trees_.size() ||
                              unreadable.size() != unreadable_.size();
  manifest_ = std::make_shared<const ManifestState>(std::move(news.state));

  // Nothing can fail from here on.
  std::erase_if(trees_, [&](const auto& tree) {
    return changed.contains(tree.first) ||
           !std::binary_search(ids.begin(), ids.end(), tree.first);
  });
  if (other_families) families_sequence_ = manifest_->last_sequence;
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

absl::Status StateFollower::CheckReadable(
    const VersionEdit::Family& family) const {
  for (const auto& [known, reason] : unreadable_) {
    // After a creation that has failed, another family gets the same id.
    if (known.id == family.id && known.name == family.name &&
        known.comparator == family.comparator) {
      return reason;
    }
  }
  return deps_.order_of == nullptr ? absl::OkStatus()
                                   : deps_.order_of(family).status();
}

// Adds the next state of the family to *changed, unless it stays as it is.
absl::Status StateFollower::Prepare(const ManifestNews& news,
                                    const VersionEdit::Family& family,
                                    TableChanges changes,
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
    const TableSource& first = *trees_.begin()->second.tables.source;
    absl::StatusOr<KeyOrder> order = first.order;
    if (deps_.order_of != nullptr) order = deps_.order_of(family);
    LISSOM_RETURN_IF_ERROR(order.status());
    tree.tables.source =
        SourceForFamily(first, family.id, family.name, *std::move(order));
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
                      WalFileName(deps_.directory, log->number), LogKind::kWal,
                      log->number));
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
        LISSOM_RETURN_IF_ERROR(tail->CheckRest(LogReader::Proof::kAsInRecovery));
        continue;
      }
    }
    tails.push_back(std::move(tail));
  }
  return tails;
}

absl::Status StateFollower::ReadLogs() {
  LISSOM_ASSIGN_OR_RETURN(std::vector<std::unique_ptr<LogReader>> tails,
                          OpenLogs());
  LISSOM_SYNC_POINT("StateFollower:LogsOpened");
  for (; !tails.empty(); tails.pop_back()) {
    LISSOM_ASSIGN_OR_RETURN(const bool goes_on, ReadLog(*tails.back()));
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

absl::StatusOr<bool> StateFollower::ReadLog(LogReader& tail) {
  const LogHeader& header = tail.header();
  uint64_t& bytes = log_bytes_[header.number];
  for (LogRecord record;;) {
    if (cancelled_()) return ClosedError();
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
    const absl::Status status = AddBatch(record, header.number);
    if (absl::IsInvalidArgument(status)) {
      return RecordError(tail, ToStd(status.message()));
    }
    LISSOM_RETURN_IF_ERROR(status);
    logged_ = record.ordinal + CountInBatch(record.payload) - 1;
    tail.Advance();
    bytes = tail.offset();
    position_ = {.number = header.number, .id = header.id, .offset = bytes};
  }
  LISSOM_RETURN_IF_ERROR(tail.CheckRest(LogReader::Proof::kAsInRecovery));
  return true;
}

// kInvalidArgument: the batch is malformed, or its family is not known yet.
absl::Status StateFollower::AddBatch(const LogRecord& record, uint64_t log) {
  LISSOM_ASSIGN_OR_RETURN(BatchReader reader,
                          BatchReader::Open(record.payload));
  if (record.ordinal - 1 > kMaxSequence - reader.count()) {
    return absl::InvalidArgumentError(
        "a record's sequence numbers are too large");
  }
  BatchEntry change;
  for (SequenceNumber next = record.ordinal; !reader.AtEnd();) {
    LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&change));
    if (!more) break;
    if (change.kind == EntryKind::kLogData) continue;
    const SequenceNumber sequence = next++;
    if (change.family > manifest_->last_family) {
      return absl::InvalidArgumentError(
          "write batch: it changes a column family that never existed");
    }
    const auto found = trees_.find(change.family);
    if (change.kind == EntryKind::kIngestMarker || found == trees_.end() ||
        sequence <= FlushedSequence(*manifest_, change.family)) {
      continue;
    }
    Tree& tree = found->second;
    if (tree.memtables.MakeRoom(*tree.tables.source, log,
                                deps_.memtable_bytes)) {
      tree.shown = nullptr;
      shown_ = nullptr;
    }
    tree.memtables.Add(change, sequence);
  }
  return absl::OkStatus();
}

}  // namespace lissom
