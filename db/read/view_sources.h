// What an iterator over a View merges: SourcesOf lists it, and NewViewIterator
// merges it.
#ifndef LISSOM_DB_READ_VIEW_SOURCES_H_
#define LISSOM_DB_READ_VIEW_SOURCES_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "db/memtable/memtable.h"
#include "db/metrics/metrics_recorder.h"
#include "db/read/view.h"
#include "db/version/version.h"
#include "lissom/options.h"
#include "table/format/internal_key.h"
#include "table/internal_iterator.h"
#include "table/table_reader.h"

namespace lissom {

// The keys k with lower <= k < upper. nullopt: there is no limit.
struct KeyBounds {
  std::optional<std::string> lower = std::nullopt;
  std::optional<std::string> upper = std::nullopt;
  // The keys must begin with it, too. Empty: all do.
  std::string prefix = {};

  // May the table have such a key?
  bool MayHold(const KeyOrder& order, const TableMetadata& table) const {
    return (!lower.has_value() || !table.EndsBefore(order, *lower)) &&
           (!upper.has_value() ||
            order.CompareUser(table.smallest.user_key, *upper) < 0);
  }
};

// Returns the bounds of an iterator, narrowed to the prefix of `options`. In
// the reverse order no bounds enclose a prefix exactly. Then some other keys
// lie between `lower` and `upper`, next to them.
KeyBounds KeyBoundsOf(const KeyOrder& order, const ReadOptions& options);

// A memtable, or tables that do not overlap, in the order of their keys.
struct ViewSource {
  const Memtable* memtable = nullptr;
  Version::Tables tables = {};

  // Returns the index of the first table that does not end before `key`.
  size_t FindTable(const KeyOrder& order, std::string_view key) const;
};

// Returns the memtables, each table of level 0, and each deeper level, newest
// first. Tables and levels without a key in the bounds are left out. The result
// lives as long as `view`.
std::vector<ViewSource> SourcesOf(const View& view, const KeyBounds& bounds);

// Returns an iterator that merges the memtables and tables of `view`. Tables
// without a key in the bounds are left out and never opened. The iterator uses
// the tables in *pins, so *pins and `bounds` must outlive it. After an error it
// is null, and *status has the error. The children are those of SourcesOf, from
// `first_source` on. Requires: the sources before that one are memtables.
// With a prefix it has only keys that begin with it, and reads no data of
// tables whose filters rule it out. kInvalidArgument: the order is not a
// built-in one.
std::unique_ptr<InternalIterator> NewViewIterator(
    const KeyOrder& order, const View& view, const KeyBounds& bounds,
    size_t first_source, const TableReadOptions& options,
    std::vector<TablePin>* pins, absl::Status* status,
    MetricsRecorder* metrics = nullptr);

// `source` is an index into SourcesOf. Returns the table from which this source
// takes the entry of `user_key`, or null if the source is a memtable.
const TableFile* TableOfSource(const View& view, const KeyBounds& bounds,
                               size_t source, std::string_view user_key);

}  // namespace lissom

#endif  // LISSOM_DB_READ_VIEW_SOURCES_H_
