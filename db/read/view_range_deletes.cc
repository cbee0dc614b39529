#include "db/read/view_range_deletes.h"

#include <algorithm>

#include "util/status_macros.h"

namespace lissom {

bool ViewRangeDeletes::Exist(const View& view) {
  const auto& memtables = view.memtables();
  return view.version().has_range_deletes() ||
         std::any_of(memtables.begin(), memtables.end(),
                     [](const auto& memtable) {
                       return !memtable->range_deletes().empty();
                     });
}

absl::StatusOr<ViewRangeDeletes::Stretch> ViewRangeDeletes::Find(
    std::string_view key) const {
  Stretch stretch;
  for (size_t i = 0; i < sources_.size() && stretch.newest == 0; ++i) {
    const ViewSource& source = sources_[i];
    stretch.source = i;
    if (source.memtable == nullptr) {
      LISSOM_RETURN_IF_ERROR(NarrowToTable(i, key, &stretch));
    } else if (!source.memtable->range_deletes().empty()) {
      Narrow(source.memtable->range_deletes().PieceAt(key, sequence_),
             &stretch);
    }
  }
  return stretch;
}

// Returns a block of `ranges`, which are those of `table`. It is valid until
// the next call.
absl::StatusOr<const RangeDeletes*> ViewRangeDeletes::BlockOf(
    size_t source, const TableFile& table, const TableRangeDeletes& ranges,
    size_t index) const {
  LastBlock& last = blocks_[source];
  if (last.table != &table || last.index != index) {
    LISSOM_ASSIGN_OR_RETURN(last.block, ranges.Fetch(index, options_));
    last.table = &table;
    last.index = index;
  }
  return &last.block->set;
}

absl::Status ViewRangeDeletes::NarrowToTable(size_t source,
                                             std::string_view key,
                                             Stretch* stretch) const {
  const Version::Tables tables = sources_[source].tables;
  const size_t i = sources_[source].FindTable(order_, key);
  const bool is_inside =
      i < tables.size() &&
      order_.CompareUser(tables[i]->meta().smallest.user_key, key) <= 0;
  // Between the range deletes of two tables, no key is covered. The largest key
  // of a table is not covered either.
  RangeDeletePiece piece;
  if (i > 0) piece.begin = tables[i - 1]->meta().largest.user_key;
  const size_t next = is_inside ? i + 1 : i;
  if (next < tables.size()) piece.end = tables[next]->meta().smallest.user_key;
  Narrow(piece, stretch);
  if (!is_inside || tables[i]->meta().range_deletes == 0) {
    return absl::OkStatus();
  }
  LISSOM_ASSIGN_OR_RETURN(const TablePin table, tables[i]->Pin(options_));
  const TableRangeDeletes& ranges = table->range_deletes();
  if (ranges.blocks() == 0) return absl::OkStatus();
  const size_t index = ranges.BlockFor(key);
  LISSOM_ASSIGN_OR_RETURN(const RangeDeletes* const block,
                          BlockOf(source, *tables[i], ranges, index));
  Narrow(ranges.KeysOf(index), stretch);
  Narrow(block->PieceAt(key, sequence_), stretch);
  return absl::OkStatus();
}

void ViewRangeDeletes::Narrow(const RangeDeletePiece& piece,
                              Stretch* stretch) const {
  if (piece.begin.has_value() &&
      (!stretch->begin.has_value() ||
       order_.CompareUser(*piece.begin, *stretch->begin) > 0)) {
    stretch->begin = std::string(*piece.begin);
  }
  if (piece.end.has_value() &&
      (!stretch->end.has_value() ||
       order_.CompareUser(*piece.end, *stretch->end) < 0)) {
    stretch->end = std::string(*piece.end);
  }
  stretch->newest = piece.newest;
}

absl::StatusOr<std::optional<ViewRangeDeletes::Covered>>
ViewRangeDeletes::CoveredAround(std::string_view key, size_t source,
                                SequenceNumber above) const {
  const SequenceWindow window = {.above = above, .up_to = sequence_};
  const auto owned = [](const std::optional<KeyRange>& range) {
    return range.has_value()
               ? std::optional<Covered>(
                     {std::string(range->begin), std::string(range->end)})
               : std::nullopt;
  };
  if (const Memtable* const memtable = sources_[source].memtable) {
    return owned(memtable->range_deletes().CoveredAround(key, window));
  }
  const Version::Tables tables = sources_[source].tables;
  const size_t i = sources_[source].FindTable(order_, key);
  if (i == tables.size()) return std::nullopt;
  LISSOM_ASSIGN_OR_RETURN(const TablePin table, tables[i]->Pin(options_));
  const TableRangeDeletes& ranges = table->range_deletes();
  if (ranges.blocks() == 0) return std::nullopt;
  const size_t index = ranges.BlockFor(key);
  LISSOM_ASSIGN_OR_RETURN(const RangeDeletes* const block,
                          BlockOf(source, *tables[i], ranges, index));
  std::optional<Covered> covered = owned(block->CoveredAround(key, window));
  if (covered.has_value()) {
    const RangeDeletePiece keys = ranges.KeysOf(index);
    covered->begin_is_cut =
        keys.begin && order_.IsSameKey(*keys.begin, covered->begin);
    covered->end_is_cut = keys.end && order_.IsSameKey(*keys.end, covered->end);
  }
  return covered;
}

SequenceNumber ViewRangeDeletes::NewestChange(std::string_view key,
                                              size_t source) const {
  if (const Memtable* const memtable = sources_[source].memtable) {
    return std::min(sequence_, memtable->largest_sequence());
  }
  const Version::Tables tables = sources_[source].tables;
  const size_t i = sources_[source].FindTable(order_, key);
  if (i == tables.size()) return sequence_;
  return std::min(sequence_, tables[i]->meta().largest_sequence);
}

}  // namespace lissom
