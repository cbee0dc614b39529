#include "db/output/job_packing.h"

#include <algorithm>

#include "table/block_fetcher.h"
#include "table/table_iterator.h"

namespace lissom {
namespace {

std::optional<Packing> PackingOfLevel(const OutputDeps& deps,
                                      const ColumnFamilyOptions& options,
                                      int level) {
  if (!CompressionOf(options, level).packs_values()) return std::nullopt;
  FamilyDictionaries& family = DictionariesOf(deps.source);
  Packing packing = {.known = family.Known(),
                     .pool = {deps.source.dictionaries, &family.pool()},
                     .cache = deps.source.cache};
  if (options.ttl <= absl::ZeroDuration()) return packing;
  // `ttl` promises that deleted data leave the disk. Without a filter it never
  // rewrites the last level, where a dictionary would keep pieces of them.
  if (options.compaction_filter_factory == nullptr || deps.now == nullptr)
    return Packing();
  packing.now = static_cast<uint64_t>(
      std::max<int64_t>(absl::ToUnixSeconds(deps.now()), 0));
  packing.max_age = static_cast<uint64_t>(
      std::max<int64_t>(absl::ToInt64Seconds(options.ttl), 1));
  return packing;
}

void RecallDictionaries(const Version& version, KnownDictionaries& known) {
  const TableFile* newest = nullptr;
  for (int level = 0; level < Version::kLevels && newest == nullptr; ++level) {
    for (const auto& table : version.level(level)) {
      const TableMetadata& meta = table->meta();
      if (static_cast<Codec>(meta.codec) == Codec::kPacked &&
          (newest == nullptr ||
           meta.largest_sequence > newest->meta().largest_sequence)) {
        newest = table.get();
      }
    }
  }
  if (newest == nullptr) return;
  const absl::StatusOr<TablePin> pin =
      newest->Pin({.io = {.kind = IoContext::Kind::kTable,
                          .priority = IoContext::Priority::kFlush}});
  if (!pin.ok()) return;  // The flush trains another dictionary.
  for (const SharedDictionary& one :
       pin->get()->index().fetcher->value_dictionaries()) {
    known.Use({.dictionary = one});
  }
}

}  // namespace

std::optional<Packing> PackingOfFlush(const OutputDeps& deps,
                                      const ColumnFamilyOptions& options,
                                      const Version* version) {
  std::optional<Packing> packing = PackingOfLevel(deps, options, 0);
  if (!packing.has_value() || packing->known == nullptr) return packing;
  FamilyDictionaries& family = DictionariesOf(deps.source);
  if (version != nullptr && family.ShouldRecall())
    RecallDictionaries(*version, *packing->known);
  if (!deps.source.open_tables->HasRoomForDictionaries()) family.Forget();
  return packing;
}

std::optional<Packing> PackingOfCompaction(const OutputDeps& deps,
                                           const ColumnFamilyOptions& options,
                                           int output_level,
                                           CompactionAim aim) {
  std::optional<FamilyDictionaries::Retirement> retirement;
  if (aim == CompactionAim::kNoRemains)
    retirement.emplace(DictionariesOf(deps.source));
  std::optional<Packing> packing = PackingOfLevel(deps, options, output_level);
  if (!packing.has_value() || packing->known == nullptr) return packing;
  packing->known =
      aim == CompactionAim::kSmallTables ? nullptr : packing->known->Copy();
  packing->saves_space = aim == CompactionAim::kNoGrowth;
  return packing;
}

}  // namespace lissom
