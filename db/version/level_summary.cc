#include "db/version/level_summary.h"

#include <algorithm>
#include <utility>

#include "util/search.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

void AddToSummary(const std::shared_ptr<const TableFile>& table,
                  LevelSummary& level) {
  LISSOM_SYNC_POINT("LevelSummary:LookAtTable");  // Tests count the looks.
  const TableMetadata& meta = table->meta();
  if (meta.range_deletes != 0) level.with_range_deletes.push_back(table);
  if ((meta.tombstones | meta.range_deletes | meta.first_expiry |
       meta.last_expiry | meta.old_version_bytes | meta.unfiltered_sequence) !=
      0) {
    level.with_removable.push_back(table);
  }
  level.ends.push_back(level.bytes += meta.size);
  level.numbers.push_back(meta.number);
  for (const InternalKey* end : {&meta.smallest, &meta.largest}) {
    level.prefix =
        level.prefix.substr(0, SharedPrefix(level.prefix, end->user_key));
  }
  if (meta.is_partial()) level.partial.push_back(table);
  level.compacted_bytes += meta.compacted_bytes;
  level.weight += meta.weight();
  level.blob_bytes += meta.blob_bytes;
  level.raw_bytes += meta.raw_key_bytes + meta.raw_value_bytes;
  level.entries += meta.entries;
  level.tombstones += meta.tombstones;
  level.range_deletes += meta.range_deletes;
  level.merge_operands += meta.merge_operands;
  if (table->slows_reads()) level.slows_reads = true;
  level.max_bytes = std::max(level.max_bytes, meta.size);
  if (meta.creation_time != 0 &&
      (level.oldest == nullptr ||
       meta.creation_time < level.oldest->creation_time)) {
    level.oldest = &meta;
  }
}

// It is never destroyed, because a database may be closed after main has ended.
union EmptyLevel {
  constexpr EmptyLevel() : summary() {}
  ~EmptyLevel() {}  // With "= default" it would be deleted.
  LevelSummary summary;
};
constinit const EmptyLevel kEmptyLevel;

}  // namespace

std::shared_ptr<const LevelSummary> LevelSummary::Of(Tables tables) {
  if (tables.empty()) return {std::shared_ptr<void>(), &kEmptyLevel.summary};
  const auto level = std::make_shared<LevelSummary>();
  level->ends.reserve(tables.size());
  level->numbers.reserve(tables.size());
  level->prefix = tables.front()->meta().smallest.user_key;
  uint64_t before_run = 0;  // The weight of the tables before the last few.
  for (size_t i = 0; i < tables.size(); ++i) {
    AddToSummary(tables[i], *level);
    if (i + 1 < kRunTables) continue;
    level->min_run_weight =
        std::min(level->min_run_weight, level->weight - before_run);
    before_run += tables[i + 1 - kRunTables]->meta().weight();
  }
  std::sort(level->numbers.begin(), level->numbers.end());
  level->tables = std::move(tables);
  return level;
}

}  // namespace lissom
