#include "db/output/job_packing.h"

#include "db/output/table_output.h"
#include "table/block_fetcher.h"
#include "table/table_iterator.h"

namespace lissom {
namespace {

std::optional<Packing> PackingOfLevel(const TableSource& source,
                                      const ColumnFamilyOptions& options,
                                      int level) {
  if (!CompressionOf(options, level).packs_values()) return std::nullopt;
  // `ttl` promises that deleted data leave the disk. Without a filter it never
  // rewrites the last level, where a dictionary would keep pieces of them.
  if (options.ttl > absl::ZeroDuration() &&
      options.compaction_filter_factory == nullptr)
    return Packing();
  return Packing{.known = source.dictionaries->Known(),
                 .pool = {source.dictionaries, &source.dictionaries->pool()},
                 .cache = source.cache};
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

std::optional<Packing> PackingOfFlush(const TableSource& source,
                                      const ColumnFamilyOptions& options,
                                      const Version* version) {
  std::optional<Packing> packing = PackingOfLevel(source, options, 0);
  if (packing.has_value() && packing->known != nullptr && version != nullptr &&
      source.dictionaries->ShouldRecall()) {
    RecallDictionaries(*version, *packing->known);
  }
  return packing;
}

std::optional<Packing> PackingOfCompaction(const TableSource& source,
                                           const ColumnFamilyOptions& options,
                                           int output_level,
                                           CompactionAim aim) {
  std::optional<FamilyDictionaries::Retirement> retirement;
  if (aim == CompactionAim::kNoRemains)
    retirement.emplace(*source.dictionaries);
  std::optional<Packing> packing =
      PackingOfLevel(source, options, output_level);
  if (!packing.has_value() || packing->known == nullptr) return packing;
  packing->known =
      aim == CompactionAim::kSmallTables ? nullptr : packing->known->Copy();
  packing->saves_space = aim == CompactionAim::kNoGrowth;
  return packing;
}

}  // namespace lissom
