#include "db/compaction/plan_parts.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "db/compaction/plan_maker.h"
#include "db/version/level_iterator.h"
#include "table/merging_iterator.h"
#include "table/table_range_deletes.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// A source for RangeDeleteStream: the blocks of a sorted run, from the one with
// the key `begin` on.
struct RangeDeleteBlocks {
  absl::StatusOr<const RangeDeletes*> operator()() {
    for (; !tables.empty(); tables = tables.subspan(1), next = 0) {
      const TableFile& table = *tables.front();
      if (table.meta().range_deletes == 0 ||
          (begin.has_value() && table.meta().EndsBefore(order, *begin))) {
        continue;
      }
      LISSOM_ASSIGN_OR_RETURN(pin, table.Pin(kCompactionReads));
      const TableRangeDeletes& all = pin->range_deletes();
      if (next == 0 && begin.has_value()) next = all.BlockFor(*begin);
      if (next == all.blocks()) continue;
      LISSOM_ASSIGN_OR_RETURN(block, all.Fetch(next++, kCompactionReads));
      return &block->set;
    }
    block = nullptr;
    pin = {};
    return nullptr;
  }

  const KeyOrder& order;
  Version::Tables tables;  // The current one and those after it.
  std::optional<std::string_view> begin;
  size_t next = 0;  // The block after the current one.
  TablePin pin = {};
  Ref<const RangeDeleteBlock> block = nullptr;
};

// Will a Get find an entry with a lower sequence number in this table? True if
// the table cannot be read.
bool HasOlderEntry(const TableFile& table, const InternalKeyView& key) {
  if (table.meta().smallest_sequence >= key.sequence()) return false;
  constexpr TableReadOptions kReads = {.io = kCompactionReads.io};
  const absl::StatusOr<TablePin> pin = table.Pin(kReads);
  if (!pin.ok()) return true;
  PointResult entry;
  const absl::StatusOr<bool> found =
      (*pin)->Get(LookupKey(key.user_key, kMaxSequence), kReads, &entry);
  return !found.ok() || (*found && entry.sequence < key.sequence());
}

}  // namespace

std::vector<std::string> CutPlan(const CompactionPlan& plan, size_t most_parts,
                                 uint64_t least_bytes, uint64_t most_bytes) {
  const uint64_t total = TotalBytes(plan.tables());
  const size_t parts = std::min<uint64_t>(
      most_parts, total / std::max<uint64_t>(least_bytes, 1));
  if (parts < 2 || plan.output_level == 0 || plan.end.has_value()) return {};
  const Version::Level tables = plan.tables();
  const auto less = [&plan](std::string_view a, std::string_view b) {
    return plan.version->order().CompareUser(a, b) < 0;
  };
  // The bytes from each key at which a table begins to the next one. The bytes
  // of a table are divided equally among the pieces that it overlaps, because
  // their real distribution is not known.
  std::map<std::string_view, double, decltype(less)> pieces(less);
  for (const auto& table : tables) pieces[table->meta().smallest.user_key] = 0;
  for (const auto& table : tables) {
    const TableMetadata& meta = table->meta();
    const auto first = pieces.find(meta.smallest.user_key);
    const auto end = pieces.upper_bound(meta.largest.user_key);
    const auto count = static_cast<double>(std::distance(first, end));
    for (auto piece = first; piece != end; ++piece)
      piece->second += static_cast<double>(meta.size) / count;
  }
  const double share =
      std::min(static_cast<double>(total) / static_cast<double>(parts),
               static_cast<double>(most_bytes));
  std::vector<std::string> taken;
  double before = 0;      // Bytes before the next piece.
  double wanted = share;  // Bytes before the next ideal cut.
  for (const auto& [key, bytes] : pieces) {
    const double here = std::exchange(before, before + bytes);
    // Skip this cut if the next one is closer to the ideal one.
    if (here == 0 || taken.size() + 1 == parts ||
        std::abs(before - wanted) < std::abs(here - wanted))
      continue;
    taken.emplace_back(key);
    // A large piece may contain several ideal cuts.
    while (here + share / 2 > wanted) wanted += share;
  }
  return taken;
}

std::unique_ptr<InternalIterator> NewInputIterator(const CompactionPlan& plan,
                                                   bool keeps_compressed) {
  const TableReadOptions options = {.verify_checksums = true,
                                    .fill_cache = false,
                                    .readahead_bytes = plan.readahead_bytes,
                                    .large_values_later = true,
                                    .keeps_compressed = keeps_compressed,
                                    .io = kCompactionReads.io};
  const KeyOrder& order = plan.version->order();
  std::vector<std::unique_ptr<InternalIterator>> sources;
  for (const auto& [level, run] : plan.runs())
    sources.push_back(NewLevelIterator(order, run, options));
  return NewMergingIterator(order, std::move(sources));
}

std::unique_ptr<RangeDeleteStream> NewInputRangeDeletes(
    const CompactionPlan& plan, RangeDeleteStream::Options options) {
  const KeyOrder& order = plan.version->order();
  std::vector<RangeDeleteStream::Source> sources;
  for (const auto& [level, run] : plan.runs()) {
    if (SumOf(run, &TableMetadata::range_deletes) > 0)
      sources.emplace_back(RangeDeleteBlocks{order, run, options.begin});
  }
  if (sources.empty()) return nullptr;
  return std::make_unique<RangeDeleteStream>(order, std::move(sources),
                                             std::move(options));
}

bool MayHaveCopy(const CompactionPlan& plan, const InternalKeyView& key) {
  const Version& version = *plan.version;
  const Version::Target target = version.TargetOf(key.user_key);
  for (size_t i = 0; plan.output_level > 0 && i < version.level(0).size();
       ++i) {
    const TablePtr& table = version.level(0)[i];
    if (version.Covers(0, i, target) &&
        std::ranges::count(plan.inputs, table) == 0 &&
        HasOlderEntry(*table, key))
      return true;
  }
  for (int n = 1; n < Version::kLevels; ++n) {
    if (n >= plan.start_level && n <= plan.output_level) continue;
    const TableFile* const table = version.TableFor(n, target);
    if (table != nullptr &&
        (n < plan.start_level
             ? HasOlderEntry(*table, key)
             : key.sequence() <= table->meta().largest_sequence))
      return true;
  }
  return false;
}

}  // namespace lissom
