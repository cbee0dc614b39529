#include "db/read/view_sources.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "db/version/level_iterator.h"
#include "table/merging_iterator.h"

namespace lissom {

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
    std::vector<TablePin>* pins, absl::Status* status) {
  std::vector<std::unique_ptr<InternalIterator>> children;
  const size_t level0 = view.version().level(0).size();
  pins->reserve(level0);
  children.reserve(view.memtables().size() + level0 + Version::kLevels - 1);
  for (size_t i = first_source; i < view.memtables().size(); ++i) {
    children.push_back(view.memtables()[i]->NewIterator());
  }
  for (const auto& table : view.version().level(0)) {
    if (!bounds.MayHold(order, table->meta())) continue;
    absl::StatusOr<TablePin> open = table->Pin(options);
    if (!open.ok()) {
      *status = std::move(open).status();
      return nullptr;
    }
    pins->push_back(*std::move(open));
    children.push_back(pins->back()->NewIterator(options));
  }
  for (int level = 1; level < Version::kLevels; ++level) {
    const Version::Tables tables =
        view.version().TablesIn(level, bounds.lower, bounds.upper);
    if (tables.empty()) continue;
    children.push_back(NewLevelIterator(order, tables, options));
  }
  return NewMergingIterator(order, std::move(children));
}

const TableFile* TableOfSource(const View& view, const KeyBounds& bounds,
                               size_t source, std::string_view user_key) {
  if (source < view.memtables().size()) return nullptr;
  const Version::Tables tables = SourcesOf(view, bounds)[source].tables;
  // If the manifest is damaged, a table may have keys that are not in the range
  // that the manifest names.
  const auto table =
      std::partition_point(tables.begin(), tables.end(), [&](const auto& each) {
        return each->meta().EndsBefore(view.version().order(), user_key);
      });
  return table == tables.end() ? nullptr : table->get();
}

}  // namespace lissom
