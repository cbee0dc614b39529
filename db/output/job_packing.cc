#include "db/output/job_packing.h"

#include <algorithm>
#include <string>
#include <vector>

#include "table/block_fetcher.h"
#include "table/table_iterator.h"
#include "util/hash.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

std::optional<Packing> PackingOfLevel(const OutputDeps& deps,
                                      const ColumnFamilyOptions& options,
                                      int level) {
  if (!CompressionOf(options, level).packs_values()) return std::nullopt;
  FamilyDictionaries& family = DictionariesOf(deps.source);
  Packing packing = {.known = family.Known(),
                     .pool = {deps.source.dictionaries, &family.pool()},
                     .cache = deps.source.cache,
                     .order = deps.source.order};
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

// Extends `keys` so that they include those from `first` to `last`.
void Include(const KeyOrder& order, std::string_view first,
             std::string_view last, std::optional<ClosedKeyRange>& keys) {
  if (!keys.has_value()) keys = {std::string(first), std::string(last)};
  if (order.CompareUser(first, keys->first) < 0) keys->first = first;
  if (order.CompareUser(last, keys->last) > 0) keys->last = last;
}

// Chooses by a hash of the key, because values may repeat with any period.
std::vector<ValueSample> SampleMemtables(
    std::span<const Ref<const Memtable>> memtables, size_t bytes) {
  std::vector<ValueSample> samples;
  size_t sampled = 0;
  uint64_t mask = 0;
  for (const Ref<const Memtable>& memtable : memtables) {
    const auto it = memtable->NewBorrowingIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      const InternalKeyView key = it->key();
      const std::string_view value = it->value();
      if ((key.kind() != EntryKind::kPut &&
           key.kind() != EntryKind::kPutWithExpiry) ||
          value.size() < kMinPackedValueBytes ||
          value.size() > kMaxFrameBytes || (Hash64(key.user_key) & mask) != 0 ||
          (!samples.empty() && samples.back().key == key.user_key)) {
        continue;
      }
      samples.push_back({.value = value, .key = key.user_key});
      if ((sampled += value.size()) <= 2 * bytes) continue;
      mask = 2 * mask + 1;
      std::erase_if(samples, [&](const ValueSample& one) {
        const bool is_dropped = (Hash64(one.key) & mask) != 0;
        if (is_dropped) sampled -= one.value.size();
        return is_dropped;
      });
    }
  }
  return samples;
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

void ShowMemtables(std::span<const Ref<const Memtable>> memtables,
                   Packing& packing) {
  for (const Ref<const Memtable>& memtable : memtables) {
    const auto it = memtable->NewBorrowingIterator();
    it->SeekToFirst();
    if (!it->Valid()) continue;
    const std::string_view first = it->key().user_key;
    it->SeekToLast();
    Include(packing.order, first, it->key().user_key, packing.keys);
  }
  packing.sample_table = [memtables](size_t bytes) {
    return SampleMemtables(memtables, bytes);
  };
}

std::optional<Packing> PackingOfCompaction(const OutputDeps& deps,
                                           const ColumnFamilyOptions& options,
                                           int output_level,
                                           CompactionAim aim) {
  std::optional<FamilyDictionaries::Retirement> retirement;
  if (aim == CompactionAim::kNoRemains)
    retirement.emplace(DictionariesOf(deps.source));
  std::optional<Packing> packing = PackingOfLevel(deps, options, output_level);
  if (!packing.has_value()) return packing;
  packing->saves_space = aim >= CompactionAim::kNoGrowth;
  if (packing->known == nullptr) return packing;
  packing->known =
      aim == CompactionAim::kSmallTables ? nullptr : packing->known->Copy();
  return packing;
}

absl::StatusOr<std::set<uint64_t>> TablesWithPhrasesOf(
    const Version& version, std::optional<std::string_view> begin,
    std::optional<std::string_view> end,
    absl::FunctionRef<absl::Status()> check_cancelled) {
  const KeyOrder& order = version.order();
  const auto is_in_range = [&](std::string_view key) {
    return (!begin.has_value() || order.CompareUser(*begin, key) <= 0) &&
           (!end.has_value() || order.CompareUser(key, *end) <= 0);
  };
  // One boundary is enough, because it is a key or the common prefix of two
  // keys, with a short ending. If it lies outside the range, so does one of
  // these keys.
  const auto may_have_phrases = [&](const SharedDictionary& dictionary) {
    return std::ranges::any_of(dictionary->origins(), [&](const auto& origin) {
      return is_in_range(origin.first) || is_in_range(origin.last);
    });
  };
  std::set<uint64_t> tables;
  for (int level = 0; level < Version::kLevels; ++level) {
    for (const auto& table : version.level(level)) {
      const TableMetadata& meta = table->meta();
      if (!meta.has_value_dictionaries) continue;
      if (table->Peek() == nullptr) LISSOM_RETURN_IF_ERROR(check_cancelled());
      const absl::StatusOr<TablePin> pin = table->Pin();
      if (absl::IsDataLoss(pin.status())) continue;
      if (!pin.ok()) return pin.status();
      if (std::ranges::any_of(pin->get()->index().fetcher->value_dictionaries(),
                              may_have_phrases)) {
        tables.insert(meta.number);
      }
    }
  }
  return tables;
}

}  // namespace lissom
