#include "db/family/keyspace.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace lissom {
namespace {

uint64_t LastTableOf(const Version& version) {
  uint64_t last = 0;
  for (const auto& level : version.summaries()) {
    if (!level->numbers.empty()) last = std::max(last, level->numbers.back());
  }
  return last;
}

}  // namespace

Keyspace::Keyspace(KeyspaceDeps deps, Ref<const Memtable> memtable)
    : options_(deps.options),
      source_(*deps.reads.source),
      order_(source_.order),
      versions_(deps.versions),
      mu_(deps.mu),
      metrics_(deps.reads.metrics),
      before_new_view_(std::move(deps.before_new_view)),
      active_(std::move(memtable)),
      current_options_(deps.options),
      write_buffer_size_(*deps.options.write_buffer_size),
      compactions_(current_options_),
      reader_(std::move(deps.reads)) {
  MutexLock lock(mu_);
  // The previous process may have postponed more than this one does at first.
  NotePostponed(*version());
  Show(versions_.flushed(family()));
}

std::shared_ptr<const Version> Keyspace::version() const {
  std::shared_ptr<const Version> version = versions_.current(family());
  if (version != nullptr) return version;
  return std::make_shared<const Version>(
      order_, std::array<Version::Level, Version::kLevels>());
}

ColumnFamilyOptions Keyspace::CopyOfOptions() const {
  MutexLock lock(mu_);
  return current_options_;
}

void Keyspace::SetOptions(ColumnFamilyOptions options) {
  write_buffer_size_.store(*options.write_buffer_size,
                           std::memory_order_relaxed);
  current_options_ = std::move(options);
}

void Keyspace::SetCompressionSteps(std::vector<CompressionStep> steps) {
  steps_ = std::move(steps);
  TakeCompressionSteps(*version());
}

void Keyspace::TakeCompressionSteps(const Version& version) {
  while (!steps_.empty() && version.TableBytes() >= steps_[0].table_bytes) {
    current_options_.compression = std::move(steps_[0].compression);
    steps_.erase(steps_.begin());
  }
}

// --- Limits of the tree -----------------------------------------------------

bool Keyspace::Level0IsFull(const Version& version) const {
  const ColumnFamilyOptions& options = current_options();
  return !options.disable_auto_compactions &&
         std::ssize(version.level(0)) >= options.level0_stop_writes_trigger;
}

std::optional<StallCause> Keyspace::LimitReached(const Version& version) const {
  if (current_options_.disable_auto_compactions) return std::nullopt;
  if (Level0IsFull(version)) return StallCause::kLevel0Files;
  if (compactions_.PendingBytes(version) >=
      current_options_.hard_pending_compaction_bytes_limit) {
    return StallCause::kPendingCompaction;
  }
  return std::nullopt;
}

// Level 0 and the pending compactions each count from the limit at which writes
// are slowed down to the limit at which they stop.
Keyspace::Pressure Keyspace::PressureOf(const Version& version,
                                        bool low_pri) const {
  const ColumnFamilyOptions& options = current_options_;
  if (options.disable_auto_compactions) return {};
  const int postponed = PostponedTables(version);
  const int slowdown = options.level0_slowdown_writes_trigger;
  int level0 = slowdown + postponed;
  if (low_pri) {
    level0 = std::min(
        level0, std::max(slowdown / 2 + postponed,
                         compactions_.Targets(version).level0_tables + 1));
  }
  const uint64_t pending =
      options.soft_pending_compaction_bytes_limit / (low_pri ? 2 : 1);
  Pressure pressure = {
      .level0 = WriteThrottle::Pressure(
          static_cast<double>(version.level(0).size()), level0 - 1,
          options.level0_stop_writes_trigger),
      .pending = WriteThrottle::Pressure(
          static_cast<double>(compactions_.PendingBytes(version)),
          static_cast<double>(pending),
          static_cast<double>(options.hard_pending_compaction_bytes_limit))};
  // Waiting does not help if a corrupt file may block the collection.
  if (!version.blobs().empty() && !compactions_.has_quarantine()) {
    pressure.garbage = BlobGarbagePressure(
        version, compactions_.Targets(version), write_buffer_size());
    pressure.pending = std::max(pressure.pending, pressure.garbage);
  }
  pressure.is_catching_up =
      pressure.level0 <= 0 && throttle_ != nullptr && throttle_->is_catching_up;
  if (pressure.is_catching_up) pressure.level0 = WriteThrottle::kMinPressure;
  return pressure;
}

void Keyspace::NoteWritten(uint64_t bytes) {
  collection_rate_.NoteWritten(metrics_.Now(), bytes);
}

void Keyspace::NoteProgress(const Version& version) {
  if (!version.blobs().empty())
    collection_rate_.NotePressure(metrics_.Now(), PressureOf(version).garbage);
  const bool is_behind = compactions_.PendingBytes(version) > 0;
  if (!is_behind) NotePostponed(version);
  const auto tables = std::ssize(version.level(0));
  const int urgent = UrgentLevel0Tables(current_options_);
  const bool is_urgent =
      !current_options_.disable_auto_compactions && tables >= urgent;
  const bool is_due = is_urgent || compactions_.compacts_level0();
  if (!is_due && throttle_ == nullptr) return;
  throttle().level0.Note(metrics_.Now(), version.level(0).size(), is_due);
  throttle_->is_catching_up =
      (is_urgent && tables - PostponedTables(version) >= urgent) ||
      (throttle_->is_catching_up && is_behind);
}

void Keyspace::NotePostponed(const Version& version) {
  const int trigger = current_options_.level0_file_num_compaction_trigger;
  if (std::ssize(version.level(0)) >= trigger &&
      compactions_.Targets(version).level0_tables > trigger) {
    throttle().postponed_before =
        version.level(0).front()->meta().largest_sequence + 1;
  }
}

int Keyspace::PostponedTables(const Version& version) const {
  if (throttle_ == nullptr) return 0;
  // So many tables may also wait with fixed targets.
  int tables = 1 - current_options_.level0_file_num_compaction_trigger;
  for (const auto& table : version.level(0)) {
    if (table->meta().largest_sequence < throttle_->postponed_before) ++tables;
  }
  return std::clamp(tables, 0, MaxPostponedTables(current_options_));
}

FamilyThrottle& Keyspace::throttle() {
  if (throttle_ == nullptr) throttle_ = std::make_unique<FamilyThrottle>();
  return *throttle_;
}

// --- Memtables --------------------------------------------------------------

size_t Keyspace::active_bytes() const {
  return active_ ? active_->memory_bytes() : 0;
}

bool Keyspace::active_is_empty() const { return !active_ || active_->empty(); }

uint64_t Keyspace::OldestLogAfter(SequenceNumber flushed) const {
  for (auto it = sealed_.rbegin(); it != sealed_.rend(); ++it) {
    if (it->last_sequence > flushed) return it->memtable->log_number();
  }
  return active_is_empty() ? kNoLog : active_->log_number();
}

std::vector<Ref<const Memtable>> Keyspace::Memtables() const {
  std::vector<Ref<const Memtable>> memtables;
  for (auto it = sealed_.rbegin(); it != sealed_.rend(); ++it) {
    memtables.push_back(it->memtable);
  }
  if (active_) memtables.push_back(active_);
  return memtables;
}

bool Keyspace::IsFlushedThrough(SequenceNumber sequence) const {
  return sealed_.empty() || sealed_.back().last_sequence > sequence;
}

bool Keyspace::MaySeal() const {
  return static_cast<int>(sealed_.size()) + 1 <
         *current_options_.max_write_buffer_number;
}

void Keyspace::Seal(SequenceNumber last_sequence, bool has_unlogged,
                    uint64_t next_log_number, Ref<const Memtable> next,
                    std::shared_ptr<const LoggedValues> logged_values) {
  size_t& usual = throttle().table_bytes;
  usual = usual == 0 ? active_bytes() : (usual + active_bytes()) / 2;
  sealed_.insert(sealed_.begin(),
                 Sealed{.memtable = active_,
                        .next_log_number = next_log_number,
                        .last_sequence = last_sequence,
                        .has_unlogged = has_unlogged,
                        .logged_values = std::move(logged_values)});
  active_ = std::move(next);
  PublishView();
  sealed_sequence_ = last_sequence;
}

void Keyspace::Begin(Ref<const Memtable> memtable) {
  active_ = std::move(memtable);
  PublishView();
}

void Keyspace::DropFlushed() {
  sealed_.pop_back();
  PublishView();
}

void Keyspace::DropAllSealed() {
  sealed_.clear();
  PublishView();
}

void Keyspace::RestartWith(Ref<const Memtable> memtable) {
  sealed_.clear();
  active_ = std::move(memtable);
}

void Keyspace::Drop() {
  reader_.Drop();  // First: see there.
  RestartWith(nullptr);
  PublishView();
}

void Keyspace::PublishView() {
  VersionSet::Flushed current = versions_.flushed(family());
  // The family is being dropped: its tables are gone, but reads do not know it
  // yet. Until Drop is called they continue with the old View.
  if (current.version == nullptr && !reader_.dropped()) return;
  if (before_new_view_ != nullptr) before_new_view_();
  Show(std::move(current));
}

void Keyspace::Show(VersionSet::Flushed current) {
  compactions_.NoteFlushedThrough(current.sequence);
  // The family does not exist yet, or was dropped.
  if (current.version == nullptr) current.version = version();
  TakeCompressionSteps(*current.version);
  NoteProgress(*current.version);
  std::vector<Ref<const Memtable>> memtables;
  if (active_) memtables.push_back(active_);
  for (const Sealed& sealed : sealed_) {
    // A flush may have installed its table, but not dropped it yet.
    if (sealed.last_sequence <= current.sequence) break;
    memtables.push_back(sealed.memtable);
  }
  std::shared_ptr<const Version> shown = std::move(current.version);
  if (const uint64_t last_table = LastTableOf(*shown); last_table != 0) {
    // Only the View and its copies own `held`, so it ends with their last
    // reader.
    const auto held = std::make_shared<std::shared_ptr<const Version>>(shown);
    source().view_ages->Add(held, last_table,
                            reader_.deps().clock->Monotonic());
    shown = std::shared_ptr<const Version>(held, held->get());
  }
  reader_.Publish(
      Ref<const View>(new View(std::move(memtables), std::move(shown))));
}

}  // namespace lissom
