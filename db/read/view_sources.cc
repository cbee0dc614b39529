#include "db/read/view_sources.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "db/version/level_iterator.h"
#include "table/key_prefix.h"
#include "table/merging_iterator.h"
#include "util/binding_comparator.h"

namespace lissom {
namespace {

// Returns a string that is before `prefix` in byte order, and near it.
// Requires: `prefix` is not empty.
std::string JustBelow(std::string prefix) {
  if (prefix.back() == '\0') {
    prefix.pop_back();
    return prefix;
  }
  prefix.back() = static_cast<char>(static_cast<uint8_t>(prefix.back()) - 1);
  return prefix.append(sizeof(uint64_t), '\xff');
}

[[gnu::noinline]] void NarrowToPrefix(const KeyOrder& order,
                                      KeyBounds* bounds) {
  const std::string& prefix = bounds->prefix;
  std::optional<std::string> lower = prefix;
  std::optional<std::string> upper = PrefixSuccessor(prefix);
  if (IsReverseOrder(order)) lower = std::exchange(upper, JustBelow(prefix));
  if (lower.has_value() && (!bounds->lower.has_value() ||
                            order.CompareUser(*lower, *bounds->lower) > 0)) {
    bounds->lower = std::move(lower);
  }
  if (upper.has_value() && (!bounds->upper.has_value() ||
                            order.CompareUser(*upper, *bounds->upper) < 0)) {
    bounds->upper = std::move(upper);
  }
}

// Returns the lower bound if both bounds have the same stem, or else nothing.
std::string_view StartOfStem(const KeyOrder& order, const KeyBounds& bounds) {
  if (!bounds.lower.has_value() || !bounds.upper.has_value()) return {};
  const std::string_view lower = *bounds.lower;
  const size_t version = VersionBytesOf(order.comparator());
  const bool has_one_stem =
      version != 0 && version <= lower.size() &&
      lower.size() == bounds.upper->size() &&
      bounds.upper->starts_with(lower.substr(0, lower.size() - version));
  return has_one_stem ? lower : std::string_view();
}

// Asks the filters of tables for the prefix or the stem of an iterator.
struct PrefixFilters {
  std::string_view prefix;
  const TableReadOptions& options;
  MetricsRecorder* metrics = nullptr;
  Counter counter;

  bool RuleOut(const TableReader& table) const {
    if (prefix.empty() || MayHavePrefix(table, prefix, options)) return false;
    if (metrics != nullptr) metrics->Add(counter);
    return true;
  }

  // If the table cannot be opened, the move that needs it has the error.
  bool RuleOut(const TableFile& table) const {
    const absl::StatusOr<TablePin> pin = table.Pin(options);
    return pin.ok() && RuleOut(*pin->get());
  }

  // Leaves out the tables of a level that are ruled out. If there are more than
  // two, those in the middle have the prefix, and the filters would save
  // little.
  [[gnu::noinline]] Version::Tables Trim(Version::Tables tables) const {
    if (tables.size() > 2) return tables;
    if (tables.size() == 2 && RuleOut(*tables[1])) tables = tables.first(1);
    return RuleOut(*tables[0]) ? tables.subspan(1) : tables;
  }
};

}  // namespace

KeyBounds KeyBoundsOf(const KeyOrder& order, const ReadOptions& options) {
  KeyBounds bounds = {.lower = options.iterate_lower_bound,
                      .upper = options.iterate_upper_bound};
  if (!options.prefix.has_value() || options.prefix->empty()) return bounds;
  bounds.prefix = *options.prefix;
  if (order.is_stock()) NarrowToPrefix(order, &bounds);
  return bounds;
}

size_t ViewSource::FindTable(const KeyOrder& order,
                             std::string_view key) const {
  const auto first = std::partition_point(
      tables.begin(), tables.end(),
      [&](const auto& table) { return table->meta().EndsBefore(order, key); });
  return static_cast<size_t>(first - tables.begin());
}

std::vector<ViewSource> SourcesOf(const View& view, const KeyBounds& bounds) {
  std::vector<ViewSource> sources;
  for (const Ref<const Memtable>& memtable : view.memtables()) {
    sources.push_back({.memtable = memtable.get()});
  }
  const Version& version = view.version();
  for (const auto& table : version.level(0)) {
    if (!bounds.MayHold(version.order(), table->meta())) continue;
    sources.push_back({.tables = Version::Tables(&table, 1)});
  }
  for (int level = 1; level < Version::kLevels; ++level) {
    const Version::Tables tables =
        version.TablesIn(level, bounds.lower, bounds.upper);
    if (!tables.empty()) sources.push_back({.tables = tables});
  }
  return sources;
}

std::unique_ptr<InternalIterator> NewViewIterator(
    const KeyOrder& order, const View& view, const KeyBounds& bounds,
    size_t first_source, const TableReadOptions& options,
    std::vector<TablePin>* pins, absl::Status* status,
    MetricsRecorder* metrics) {
  const bool has_prefix = !bounds.prefix.empty();
  if (has_prefix && !order.is_stock()) {
    *status = absl::InvalidArgumentError(
        "ReadOptions::prefix needs one of the two built-in comparators");
    return nullptr;
  }
  const PrefixFilters filters = {
      order.is_stock() ? std::string_view(bounds.prefix)
                       : StartOfStem(order, bounds),
      options, metrics,
      has_prefix ? Counter::kPrefixFilterUseful : Counter::kFilterUseful};
  std::vector<std::unique_ptr<InternalIterator>> children;
  const size_t level0 = view.version().level(0).size();
  pins->reserve(level0);
  children.reserve(view.memtables().size() + level0 + Version::kLevels - 1);
  for (size_t i = first_source; i < view.memtables().size(); ++i) {
    children.push_back(view.memtables()[i]->NewBorrowingIterator());
  }
  for (const auto& table : view.version().level(0)) {
    if (!bounds.MayHold(order, table->meta())) continue;
    absl::StatusOr<TablePin> open = table->PinForIterator(options);
    if (!open.ok()) {
      *status = std::move(open).status();
      return nullptr;
    }
    if (filters.RuleOut(*open->get())) {
      // The source keeps its place, because its range deletes still count.
      children.push_back(NewLevelIterator(order, {}, options));
      continue;
    }
    pins->push_back(*std::move(open));
    children.push_back(pins->back()->NewIterator(options));
  }
  for (int level = 1; level < Version::kLevels; ++level) {
    if ((view.version().used_levels() >> level & 1) == 0) continue;
    const Version::Tables tables =
        view.version().TablesIn(level, bounds.lower, bounds.upper);
    if (tables.empty()) continue;
    children.push_back(NewLevelIterator(
        order, filters.prefix.empty() ? tables : filters.Trim(tables),
        options));
  }
  if (has_prefix && IsReverseOrder(order)) {
    for (auto& child : children) {
      child = KeepToReversePrefix(std::move(child), bounds.prefix);
    }
  }
  return NewMergingIterator(order, std::move(children));
}

const TableFile* TableOfSource(const View& view, const KeyBounds& bounds,
                               size_t source, std::string_view user_key) {
  if (source < view.memtables().size()) return nullptr;
  const ViewSource its = SourcesOf(view, bounds)[source];
  // If the manifest is damaged, a table may have keys that are not in the range
  // that the manifest names.
  const size_t i = its.FindTable(view.version().order(), user_key);
  return i == its.tables.size() ? nullptr : its.tables[i].get();
}

}  // namespace lissom
