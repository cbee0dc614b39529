#include "db/ingest/table_removal.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "db/ingest/placement.h"
#include "db/write/queue_scope.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Returns the levels of the tables that may be removed, by their numbers.
std::map<uint64_t, int> Removable(
    const Family& family, const std::set<uint64_t>& numbers) LISSOM_DB_LOCKED {
  Keyspace& keyspace = family.keyspace();
  const std::shared_ptr<const Version> version = keyspace.version();
  const bool has_operands = family.operator_is_named.load();
  const std::vector<Ref<const Memtable>> memtables = keyspace.Memtables();
  Claims claims = keyspace.compactions().AllClaims();
  // The claims do not list the tables that earlier steps have written.
  for (const Claims::Output& its : claims.outputs) {
    for (const auto& table : version->Overlapping(
             its.level, KeySpan{its.begin, its.end, its.end_exclusive})) {
      claims.tables.insert(table->meta().number);
    }
  }
  std::map<uint64_t, int> removable;
  std::vector<std::pair<int, KeySpan>> staying;
  for (int level = 0; level < Version::kLevels; ++level) {
    for (const auto& table : version->level(level)) {
      const TableMetadata& meta = table->meta();
      const auto overlaps = [&](const Ref<const Memtable>& memtable) {
        return MayOverlap(keyspace.order(), *memtable, {&meta, 1});
      };
      if ((level == 0 && table != version->level(0).back()) ||
          !numbers.contains(meta.number) ||
          claims.tables.contains(meta.number) ||
          (has_operands && std::ranges::any_of(memtables, overlaps))) {
        staying.emplace_back(level, SpanOf(meta));
      } else {
        removable[meta.number] = level;
      }
    }
  }
  while (!staying.empty() && !removable.empty()) {
    const auto [level, span] = staying.back();
    staying.pop_back();
    for (int n = 0; n < (has_operands ? Version::kLevels : level); ++n) {
      for (const auto& table : version->Overlapping(n, span)) {
        if (removable.erase(table->meta().number) != 0) {
          staying.emplace_back(n, SpanOf(table->meta()));
        }
      }
    }
  }
  return removable;
}

// Requires: this thread leads the writes, so that no ingestion has claims.
absl::Status RemoveAsLeader(const DbDeps& deps, const Family& family,
                            const std::set<uint64_t>& numbers) {
  LISSOM_RETURN_IF_ERROR(deps.writes.latched());
  if (family.leaving.load()) return DroppedFamilyError();
  Keyspace& keyspace = family.keyspace();
  const uint64_t now = SecondsOf(deps.options.clock->Now());
  VersionEdit edit;
  {
    MutexLock lock(deps.mu);
    Claims claims;
    for (const auto& [number, level] : Removable(family, numbers)) {
      claims.tables.insert(number);
      edit.removed.push_back(
          {.level = level, .number = number, .family = family.id});
    }
    if (edit.removed.empty()) return absl::OkStatus();
    const std::shared_ptr<const Version> version = keyspace.version();
    const KeyOrder& order = keyspace.order();
    BlobRemains deleted;
    uint64_t oldest = std::max<uint64_t>(now, 1);  // See BlobDeletions.
    for (const auto& level : version->summaries()) {
      for (const auto& table : level->tables) {
        const TableMetadata& meta = table->meta();
        if (!claims.tables.contains(meta.number)) continue;
        AddRemainsOf(order, meta, edit.blob_remains);
        deleted.Add(order, meta.smallest.user_key, meta.largest.user_key);
        oldest = std::min(oldest, meta.DeletionTime());
      }
    }
    for (auto& [file, remains] : edit.blob_remains) remains.time = now;
    // The removal deletes these keys, so their values are erased in time.
    for (const BlobSet::Entry& file : version->blobs().files()) {
      if (oldest < file.deletion_time &&
          (edit.blob_remains.contains(file.number) ||
           (file.remains && file.remains->Overlaps(order, deleted)))) {
        edit.blob_deletions[file.number] = oldest;
      }
    }
    claims.leaving = claims.tables;
    keyspace.compactions().SetIngestionClaims(std::move(claims));
  }
  absl::Status status = Guarded([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(deps.output.Apply(edit));
    MutexLock lock(deps.mu);
    keyspace.PublishView();
    keyspace.reader().DeleteAfterIterators();
    return absl::OkStatus();
  });
  // Only Resume or Open can find out whether a failed edit is durable.
  if (!status.ok()) deps.writes.Latch(status);
  MutexLock lock(deps.mu);
  keyspace.compactions().SetIngestionClaims({});
  deps.compactions.LookAgainAt(family.id);
  deps.compactions.NoteShape();
  deps.state.SignalAll();
  return status;
}

}  // namespace

absl::Status RemoveTablesOf(const DbDeps& deps, const Family& family,
                            const std::set<uint64_t>& numbers) {
  // A listener that closed the database on this thread would wait for itself.
  QueueScope queue_scope;
  queue_scope.Begin(&deps);
  if (!deps.state.BeginFileWork()) return ClosedError();
  const absl::Cleanup end = [&] { deps.state.EndFileWork(); };
  LISSOM_RETURN_IF_ERROR(deps.owner.LeadWithoutPins([&] {
    return Guarded([&] { return RemoveAsLeader(deps, family, numbers); });
  }));
  deps.cleaner.DeleteObsoleteFiles();
  return absl::OkStatus();
}

}  // namespace lissom
