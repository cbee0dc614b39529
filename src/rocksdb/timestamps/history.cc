#include "src/rocksdb/timestamps/history.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "lissom/repair.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/options/call_options.h"
#include "src/rocksdb/timestamps/pruning.h"
#include "src/rocksdb/written.h"
#include "util/strings.h"

namespace lissom::rocksdb_c {
namespace {

constexpr char kNoTimestamps[] =
    "the call needs a column family with timestamps, and this one has none";

constexpr char kLostCutoff[] =
    "Corruption: a repair may have lost full_history_ts_low; open the database "
    "for writing, and set it again with rocksdb_increase_full_history_ts_low";

std::string RepairMarkerIn(const std::string& path) {
  return path + "/rocksdb-repaired";
}

// The keys of the state have one byte, and come first.
bool MayIncludeState(const HurtRange& range) {
  return !range.first.has_value() || range.first->size() <= 1;
}

// These writes are small, and the disk space that they free depends on them.
constexpr WriteOptions kStateWrite = {.sync = true, .frees_space = true};

std::string HexOf(std::string_view timestamp) {
  return "0x" + absl::BytesToHexString(ToAbsl(timestamp));
}

// Calls `visit` with the stored key of each version that is newer than
// `timestamp`, until it returns false. Returns whether it has reached the end.
template <typename Visit>
bool VisitNewer(const History& history, std::string_view timestamp,
                Visit visit) {
  const VersionOrder& order = history.order();
  const std::unique_ptr<Iterator> it = history.NewIterator(
      {.fill_cache = false, .allow_unprepared_value = true});
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    const std::optional<StampedKey> version = order.Parse(it->key());
    if (version.has_value() &&
        order.CompareTimestamps(version->timestamp, timestamp) > 0 &&
        !visit(it->key())) {
      return false;
    }
  }
  Check(it->status());
  return true;
}

}  // namespace

History::History(const rocksdb_t& database, const Family& family)
    : db_(*database.db),
      copies_(database.copies),
      is_read_only_(database.is_read_only),
      family_(family.handle),
      order_(std::static_pointer_cast<const VersionOrder>(family.comparator)),
      cutoff_may_be_lost_(!Load(kLostCutoffKey).empty()),
      cutoff_(Load(kCutoffKey)) {}

// A recovery writes the WAL to tables, so the cutoff that is loaded here is
// durable even if the process crashed before it could sync it.
std::shared_ptr<History> History::Open(const rocksdb_t& database,
                                       const Family& family) {
  auto history = std::make_shared<History>(database, family);
  if (Exists(*database.files, RepairMarkerIn(database.path))) {
    if (database.is_read_only) throw Error(kLostCutoff);
    history->DistrustState();
  }
  const std::string trim = history->Load(kTrimKey);
  if (database.is_read_only) {
    if (history->cutoff_may_be_lost_) throw Error(kLostCutoff);
    if (trim.empty()) return history;
    throw Error(
        "Invalid argument: a trim of the history is not finished; opening the "
        "database for writing completes it");
  }
  if (!trim.empty()) history->FinishTrim(trim);
  StartPruning(Check(database.db->GetOptions(family.handle)), history);
  return history;
}

std::string History::Load(std::string_view key) const {
  absl::StatusOr<std::string> found = db_.Get(family_, key);
  if (absl::IsNotFound(found.status())) return "";
  std::string timestamp = Check(std::move(found));
  if (timestamp.size() != order_->timestamp_bytes()) {
    throw Error("Corruption: a stored timestamp has the wrong size");
  }
  return timestamp;
}

void History::Store(std::string_view key, std::string_view timestamp) {
  Check(timestamp.empty() ? db_.Delete(kStateWrite, family_, key)
                          : db_.Put(kStateWrite, family_, key, timestamp));
}

std::unique_ptr<Iterator> History::NewIterator(
    const ReadOptions& options) const {
  return db_.NewIterator(options, family_);
}

// The iterator keeps the tables that it has now. The check comes second,
// because the cutoff could otherwise rise, and a compaction end, in between.
std::unique_ptr<Iterator> History::NewIteratorAt(
    const ReadOptions& options, std::string_view timestamp) const {
  std::unique_ptr<Iterator> iterator = NewIterator(options);
  iterator->status().IgnoreError();  // In case the next line throws.
  CheckNotBelowCutoff(timestamp);
  return iterator;
}

std::string History::Cutoff() const {
  if (cutoff_may_be_lost_) throw Error(kLostCutoff);
  return StoredCutoff();
}

std::string History::StoredCutoff() const {
  // The cutoff of a follower changes whenever any thread lets it catch up.
  if (is_read_only_) return Load(kCutoffKey);
  const MutexLock lock(mu_);
  return cutoff_;
}

void History::CheckNotBelowCutoff(std::string_view timestamp) const {
  CheckNotBelow(timestamp, Cutoff());
}

void History::CheckNotBelow(std::string_view timestamp,
                            std::string_view cutoff) const {
  CheckTimestampSize(timestamp, order_->timestamp_bytes());
  if (cutoff.empty() || order_->CompareTimestamps(timestamp, cutoff) >= 0) {
    return;
  }
  Reject(absl::StrCat("the timestamp ", HexOf(timestamp),
                      " is smaller than full_history_ts_low: ", HexOf(cutoff)));
}

void History::RaiseCutoff(std::string_view timestamp) {
  const MutexLock raising(raise_mu_);
  CheckNotBelow(timestamp, StoredCutoff());
  if (std::string cutoff(timestamp); cutoff != StoredCutoff()) {
    Store(kCutoffKey, cutoff);
    const MutexLock lock(mu_);
    cutoff_ = std::move(cutoff);
  }
  if (!cutoff_may_be_lost_) return;
  Store(kLostCutoffKey, "");
  cutoff_may_be_lost_ = false;
}

// A checkpoint contains the writes up to its beginning, but the tables of a
// slightly later moment. A cutoff that was raised in between is not part of it,
// so that cutoff must not affect any table yet.
std::string History::CutoffForPruning() {
  const MutexLock lock(mu_);
  if (copies_.is_zero()) cutoff_for_pruning_ = cutoff_;
  return cutoff_for_pruning_;
}

void History::Trim(std::string_view timestamp) {
  if (VisitNewer(*this, timestamp, [](std::string_view) { return false; })) {
    return;
  }
  Store(kTrimKey, timestamp);
  FinishTrim(timestamp);
}

// The compaction is not only for the disk space. Until it has run, a deeper
// table may still have a removed version. With a higher cutoff, pruning would
// take that version for the successor of the older ones, and drop them.
void History::FinishTrim(std::string_view timestamp) {
  constexpr size_t kBatchBytes = size_t{1} << 20;
  WriteBatch batch;
  VisitNewer(*this, timestamp, [&](std::string_view stored) {
    batch.Delete(family_, stored);
    if (batch.ByteSize() >= kBatchBytes) Check(db_.WriteAndClear({}, batch));
    return true;
  });
  Check(db_.WriteAndClear({}, batch));
  Check(db_.CompactRange({}, family_, nullptr, nullptr));
  Store(kTrimKey, "");
}

// The repair may have brought back the entry of a trim that finished long ago,
// and finishing it again would remove all later writes. So a trim is abandoned.
// It still needs its compaction, in case it was really interrupted.
void History::DistrustState() {
  Store(kLostCutoffKey, std::string(order_->timestamp_bytes(), '\0'));
  cutoff_may_be_lost_ = true;
  if (Load(kTrimKey).empty()) return;
  Check(db_.CompactRange({}, family_, nullptr, nullptr));
  Store(kTrimKey, "");
}

// The marker comes first, because a crash or an I/O error would lose the
// report.
void RepairWithHistories(const Options& options, const std::string& path) {
  FileSystem& files = *options.file_system;
  const bool adds_marker =
      !LacksDatabase(options, path) && !Exists(files, RepairMarkerIn(path));
  if (adds_marker) {
    Check(Check(files.Create(RepairMarkerIn(path), {}))->Close());
    Check(files.SyncDirectory(path));
  }
  const absl::StatusOr<RepairReport> report = DB::Repair(options, path);
  const bool is_state_intact =
      report.ok() ? std::ranges::none_of(report->hurt, MayIncludeState)
                  : absl::IsInvalidArgument(report.status()) ||
                        absl::IsFailedPrecondition(report.status());
  if (adds_marker && is_state_intact) RemoveRepairMarker(files, path);
  Check(report.status());
}

void RemoveRepairMarker(FileSystem& files, const std::string& path) {
  if (!Exists(files, RepairMarkerIn(path))) return;
  Check(files.RemoveFile(RepairMarkerIn(path), {}));
  Check(files.SyncDirectory(path));
}

History& HistoryOf(const Family& family) {
  if (family.history == nullptr) Reject(kNoTimestamps);
  return *family.history;
}

void CheckTimestampSize(std::string_view timestamp, size_t expected) {
  if (expected == 0) Reject(kNoTimestamps);
  if (timestamp.size() == expected) return;
  Reject(absl::StrCat("the timestamp has ", timestamp.size(),
                      " bytes, but the comparator's timestamps have ",
                      expected));
}

void IncreaseFullHistoryTsLow(rocksdb_t* handle,
                              rocksdb_column_family_handle_t* family,
                              std::string_view timestamp) {
  handle->CheckRefusal();
  HistoryOf(*handle->FamilyOf(family)).RaiseCutoff(timestamp);
}

char* GetFullHistoryTsLow(rocksdb_t* handle,
                          rocksdb_column_family_handle_t* family,
                          size_t* size) {
  *size = 0;
  return Copy(HistoryOf(*handle->FamilyOf(family)).Cutoff(), size);
}

// Unlike RocksDB, this copies the bytes. grocksdb does not keep them alive, and
// a wrong cutoff would destroy history.
void CompactoptionsSetFullHistoryTsLow(rocksdb_compactoptions_t* options,
                                       char* timestamp, size_t size) {
  options->cutoff.clear();
  if (timestamp != nullptr) options->cutoff.assign(timestamp, size);
}

}  // namespace lissom::rocksdb_c
