#include "db/read/range_size.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/history/visibility.h"
#include "db/read/view_range_deletes.h"
#include "db/read/view_sources.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

// Do newer range deletes cover all keys of the range that the table may have?
absl::StatusOr<bool> IsRemoved(const ViewRangeDeletes& range_deletes,
                               const KeyRange& range,
                               const TableMetadata& table) {
  const KeyOrder& order = range_deletes.order();
  std::string key(range.begin);
  if (order.CompareUser(key, table.smallest.user_key) < 0) {
    key = table.smallest.user_key;
  }
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const ViewRangeDeletes::Stretch stretch,
                            range_deletes.Find(key));
    if (stretch.newest <= table.largest_sequence) return false;
    LISSOM_ASSIGN_OR_RETURN(std::optional<ViewRangeDeletes::Covered> covered,
                            range_deletes.CoveredAround(
                                key, stretch.source, table.largest_sequence));
    if (!covered.has_value()) return false;
    key = std::move(covered->end);
    if (table.EndsBefore(order, key) ||
        order.CompareUser(key, range.end) >= 0) {
      return true;
    }
  }
}

// Estimates how many bytes of the table's own file are in the range.
absl::StatusOr<uint64_t> SizeIn(const KeyOrder& order, const TableFile& table,
                                const KeyRange& range,
                                const TableReadOptions& options) {
  const TableMetadata& meta = table.meta();
  LISSOM_ASSIGN_OR_RETURN(const TablePin reader, table.Pin(options));
  uint64_t begin = 0;
  uint64_t end = meta.size;
  if (order.CompareUser(range.begin, meta.smallest.user_key) > 0) {
    LISSOM_ASSIGN_OR_RETURN(
        begin,
        reader->ApproximateOffset({range.begin, kBeforeAllVersions}, options));
  }
  if (!meta.EndsBefore(order, range.end)) {
    LISSOM_ASSIGN_OR_RETURN(end, reader->ApproximateOffset(
                                     {range.end, kBeforeAllVersions}, options));
  }
  return std::max(begin, end) - begin;
}

// Adds up the sizes of the values in blob files to which the table refers in
// the range. The index cannot tell, because all references are equally small.
absl::StatusOr<uint64_t> BlobBytesInRange(const KeyOrder& order,
                                          const TableFile& table,
                                          const KeyRange& range,
                                          TableReadOptions options) {
  const std::string end(range.end);
  options.auto_readahead = true;
  options.upper_bound = &end;
  LISSOM_ASSIGN_OR_RETURN(const TablePin reader, table.Pin(options));
  const std::unique_ptr<InternalIterator> it = reader->NewIterator(options);
  uint64_t bytes = 0;
  for (it->Seek({range.begin, kBeforeAllVersions});
       it->Valid() && order.CompareUser(it->key().user_key, end) < 0;
       it->Next()) {
    BlobReference reference;
    if (IsApart(it->key().kind()) && reference.Decode(it->value()))
      bytes += reference.record_bytes();
  }
  LISSOM_RETURN_IF_ERROR(it->status());
  return bytes;
}

}  // namespace

absl::StatusOr<uint64_t> RangeSize(const View& view, SequenceNumber sequence,
                                   const KeyRange& range,
                                   const TableReadOptions& options) {
  const KeyOrder& order = view.version().order();
  const int c = order.CompareUser(range.begin, range.end);
  if (c > 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("the range [", ToAbsl(Escape(range.begin)), ", ",
                     ToAbsl(Escape(range.end)), ") ends before it begins"));
  }
  if (c == 0) return 0;
  std::optional<ViewRangeDeletes> range_deletes;
  if (ViewRangeDeletes::Exist(view))
    range_deletes.emplace(order, SourcesOf(view, {}), sequence, options);
  const KeySpan span = {range.begin, range.end, /*end_exclusive=*/true};
  uint64_t sum = 0;
  // The tables that are partly in the range, with the size of that part.
  std::vector<std::pair<const TableFile*, uint64_t>> with_blobs;
  for (int level = 0; level < Version::kLevels; ++level) {
    for (const auto& table : view.version().Overlapping(level, span)) {
      const TableMetadata& meta = table->meta();
      // In level 0 other tables may have led to this one.
      if (meta.EndsBefore(order, range.begin) ||
          order.CompareUser(meta.smallest.user_key, range.end) >= 0) {
        continue;
      }
      if (range_deletes.has_value()) {
        LISSOM_ASSIGN_OR_RETURN(const bool is_removed,
                                IsRemoved(*range_deletes, range, meta));
        if (is_removed) continue;
      }
      if (order.CompareUser(range.begin, meta.smallest.user_key) <= 0 &&
          meta.EndsBefore(order, range.end)) {
        sum += meta.size + meta.blob_bytes;
        continue;
      }
      LISSOM_ASSIGN_OR_RETURN(const uint64_t bytes,
                              SizeIn(order, *table, range, options));
      sum += bytes;
      if (meta.blob_bytes > 0) with_blobs.emplace_back(table.get(), bytes);
    }
  }
  // A table is not read if any guess about its values changes the sum little.
  uint64_t tolerance = sum / 4;
  for (const auto& [table, bytes] : with_blobs) {
    const TableMetadata& meta = table->meta();
    if (meta.blob_bytes <= tolerance) {
      tolerance -= meta.blob_bytes;
      sum += static_cast<uint64_t>(static_cast<double>(bytes) /
                                   static_cast<double>(meta.size) *
                                   static_cast<double>(meta.blob_bytes));
    } else {
      LISSOM_ASSIGN_OR_RETURN(const uint64_t values,
                              BlobBytesInRange(order, *table, range, options));
      sum += values;
    }
  }
  return sum;
}

absl::StatusOr<bool> RangeDeletesCover(const View& view,
                                       SequenceNumber sequence,
                                       const TableMetadata& table) {
  if (!ViewRangeDeletes::Exist(view)) return false;
  const ViewRangeDeletes range_deletes(view.version().order(),
                                       SourcesOf(view, {}), sequence, {});
  return IsRemoved(range_deletes,
                   {table.smallest.user_key, table.largest.user_key}, table);
}

}  // namespace lissom
