#include "db/control/flush_triggers.h"

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "db/compaction/dead_tables.h"
#include "db/compaction/hidden_bytes.h"
#include "db/family/batch_checker.h"
#include "db/jobs/flush_manager.h"
#include "util/guarded.h"

namespace lissom {
namespace {

// The tables of a column family that the range deletes of a batch hide.
struct TablesToFree {
  std::shared_ptr<const Version> version;  // Null: there is nothing to do.
  uint64_t memtable_id = 0;  // Of the memtable with the range deletes.
  // So each of these flushes frees at least as much as usual ones write.
  uint64_t worth_a_flush = 0;
  uint64_t bytes = 0;
  std::set<uint64_t> numbers;           // Of those that were looked at.
  std::optional<VersionCovers> covers;  // Made when they are first needed.

  bool is_enough() const { return bytes >= worth_a_flush; }
  // Adds those whose keys are all in the range. Tables under a cover wait for a
  // snapshot, and another flush would not help.
  void Add(const KeyRange& keys);
};

void TablesToFree::Add(const KeyRange& keys) {
  const KeyOrder& order = version->order();
  const KeySpan span = {
      .begin = keys.begin, .end = keys.end, .end_exclusive = true};
  for (int n = 0; n < Version::kLevels; ++n) {
    for (const auto& table : version->Overlapping(n, span)) {
      if (is_enough()) return;
      const TableMetadata& meta = table->meta();
      const bool is_within =
          order.CompareUser(keys.begin, meta.smallest.user_key) <= 0 &&
          meta.EndsBefore(order, keys.end);
      if (!is_within || !numbers.insert(meta.number).second) continue;
      if (!covers.has_value()) covers.emplace(*version);
      if (covers->Over(meta) == nullptr) bytes += meta.size + meta.blob_bytes;
    }
  }
}

}  // namespace

void FlushTriggers::FlushIfTablesAreHidden(const WriteBatch& batch) {
  std::map<uint32_t, TablesToFree> all;  // By column family.
  ForEachRange(batch, [&](uint32_t family, const KeyRange& keys) {
    const auto [at, is_new] = all.try_emplace(family);
    TablesToFree& tables = at->second;
    if (is_new) {
      // Nothing else is done under the lock: there may be many range deletes.
      MutexLock lock(deps_.mu);
      const Keyspace* const keyspace = deps_.families.KeyspaceOf(family);
      // Perhaps the family was dropped, or a flush has begun already.
      if (keyspace != nullptr && keyspace->active()) {
        tables.version = keyspace->version();
        tables.memtable_id = keyspace->active()->id();
        tables.worth_a_flush = keyspace->write_buffer_size();
      }
    }
    if (tables.version != nullptr && !tables.is_enough()) tables.Add(keys);
    return absl::OkStatus();
  }).IgnoreError();  // The batch was read before.
  for (auto& [family, tables] : all) {
    // The version would keep the files of the tables.
    if (std::exchange(tables.version, nullptr) == nullptr) continue;
    MutexLock lock(deps_.mu);
    if (tables.is_enough()) {
      budget_.RequestSeal(family, tables.memtable_id);
    } else {
      unmeasured_.insert(family);
      MeasureLater();
    }
  }
}

// The delay limits how often a memtable is measured, however many range deletes
// are written.
void FlushTriggers::MeasureLater() {
  constexpr absl::Duration kDelay = absl::Seconds(2);
  if (unmeasured_.empty() || has_timer_) return;
  has_timer_ = deps_.state.CallLater(kDelay, Executor::Priority::kLow, [this] {
    {
      MutexLock lock(deps_.mu);
      has_timer_ = false;
    }
    MeasureRangeDeletes();
  });
}

void FlushTriggers::MeasureRangeDeletes() {
  Quietly([this] {
    std::set<uint32_t> families;
    {
      MutexLock lock(deps_.mu);
      families.swap(unmeasured_);
    }
    for (const uint32_t family : families) Measure(family);
    MutexLock lock(deps_.mu);
    MeasureLater();
  });
}

void FlushTriggers::Measure(uint32_t family) {
  // These keep what they refer to, even if the family is dropped meanwhile.
  Ref<const Memtable> memtable;
  std::shared_ptr<const Version> version;
  uint64_t worth_a_flush = 0;
  {
    MutexLock lock(deps_.mu);
    const Keyspace* const keyspace = deps_.families.KeyspaceOf(family);
    // If writes are refused, Resume flushes all memtables.
    if (deps_.state.closing() || !deps_.writes.latched().ok() ||
        keyspace == nullptr || keyspace->active_is_empty()) {
      return;
    }
    // The range deletes may also hide what is being flushed.
    if (!keyspace->sealed().empty()) unmeasured_.insert(family);
    memtable = keyspace->active();
    version = keyspace->version();
    worth_a_flush = keyspace->write_buffer_size() / 4;
  }
  const uint64_t hidden = HiddenBytes(
      *memtable, deps_.writes.visible().load(std::memory_order_acquire),
      *version, [this] { return deps_.families.closed(); });
  MutexLock lock(deps_.mu);
  if (hidden >= worth_a_flush) budget_.RequestSeal(family, memtable->id());
}

void FlushTriggers::OnSlowReads(uint32_t family, uint64_t memtable_id) {
  Quietly([&] {
    deps_.state.Schedule(Executor::Priority::kLow, [this, family, memtable_id] {
      if (memtable_id == 0) return CompactSlowTables(family);
      FlushSkippedTombstones(family, memtable_id);
    });
  });
}

void FlushTriggers::CompactSlowTables(uint32_t id) {
  std::shared_ptr<Family> family;  // Destroyed without the lock.
  MutexLock lock(deps_.mu);
  family = deps_.families.FindShared(id);
  if (family == nullptr || deps_.state.closing()) return;
  // A new View tells short iterators from long ones (view_ages.h). While Resume
  // runs, the current version may have a table of an active memtable.
  if (deps_.writes.latched().ok()) family->keyspace().PublishView();
  {
    MutexUnlock unlock(deps_.mu);
    FreeOldViews(deps_.state, family);
  }
  if (deps_.state.closing()) return;
  deps_.compactions.LookAgainAt(id);
  deps_.compactions.NoteShape();
}

void FlushTriggers::FlushSkippedTombstones(uint32_t family,
                                           uint64_t memtable_id) {
  MutexLock lock(deps_.mu);
  const Keyspace* const keyspace = deps_.families.KeyspaceOf(family);
  // A snapshot that is older than the memtable's first entry keeps all its
  // tombstones.
  if (keyspace != nullptr && keyspace->sealed().empty() &&
      deps_.snapshots.ForJob().front() > keyspace->sealed_sequence()) {
    budget_.RequestSeal(family, memtable_id);
  }
}

}  // namespace lissom
