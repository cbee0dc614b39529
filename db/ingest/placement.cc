#include "db/ingest/placement.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "db/data_files/table_check.h"
#include "db/ingest/span_union.h"

namespace lissom {
namespace {

// Places each table in level 0, or in a level from `top` on.
std::vector<int> SinkTables(const Version& version, const Claims& running,
                            int top, std::span<const TableMetadata> tables) {
  const KeyOrder& order = version.order();
  // What is in the way, besides the sorted levels of the version.
  std::vector<SpanUnion> taken(Version::kLevels, SpanUnion(order));
  for (const auto& table : version.level(0)) {
    taken[0].Add(SpanOf(table->meta()));
  }
  for (const Claims::Output& output : running.outputs) {
    taken[static_cast<size_t>(output.level)].Add(
        {.begin = output.begin,
         .end = output.end,
         .end_exclusive = output.end_exclusive});
  }
  const auto is_free = [&](int level, const KeySpan& span) {
    if (taken[static_cast<size_t>(level)].Overlaps(span)) return false;
    if (level == 0) return true;
    const size_t next = version.FindTable(level, span.begin);
    return next == version.level(level).size() ||
           EndsBeforeKey(order, span,
                         version.level(level)[next]->meta().smallest.user_key);
  };
  std::vector<int> levels;
  levels.reserve(tables.size());
  for (const TableMetadata& table : tables) {
    const KeySpan span = SpanOf(table);
    int level = 0;
    for (int n = 0; n < Version::kLevels && is_free(n, span); ++n) {
      if (n >= top) level = n;
    }
    taken[static_cast<size_t>(level)].Add(span);
    levels.push_back(level);
  }
  return levels;
}

}  // namespace

absl::StatusOr<std::vector<uint32_t>> OrderTables(
    const KeyOrder& order, std::span<const TableMetadata> tables,
    bool has_replace) {
  const size_t first_file = has_replace ? 1 : 0;
  // A file with entries and range deletes takes two sequences.
  uint32_t step = 1;
  for (const TableMetadata& table : tables) {
    step = std::max(step, static_cast<uint32_t>(SequencesOf(table)));
  }
  const uint32_t shared = step + static_cast<uint32_t>(first_file);
  std::vector<uint32_t> sequences(first_file, 1);
  SpanUnion earlier(order);
  uint32_t overlapping = 0;
  for (const TableMetadata& table : tables.subspan(first_file)) {
    const KeySpan span = SpanOf(table);
    sequences.push_back(earlier.Overlaps(span) ? shared + step * ++overlapping
                                               : shared);
    if (overlapping > kMaxIngestedInLevel0) {
      return absl::InvalidArgumentError(absl::StrCat(
          "more than ", kMaxIngestedInLevel0,
          " files overlap earlier files of their column family; ingest them "
          "with several calls"));
    }
    earlier.Add(span);
  }
  return sequences;
}

std::vector<int> ChooseLevels(const Version& version, const Claims& running,
                              int base_level,
                              std::span<const TableMetadata> tables) {
  std::vector<int> levels = SinkTables(version, running, base_level, tables);
  if (static_cast<size_t>(std::count(levels.begin(), levels.end(), 0)) >
      kMaxIngestedInLevel0) {
    levels = SinkTables(version, running, 1, tables);
  }
  return levels;
}

Claims ClaimsOfTables(const KeyOrder& order,
                      std::span<const TableMetadata> tables,
                      std::span<const int> levels) {
  // One range for each level, because each pick looks at all claims.
  std::array<std::optional<KeySpan>, Version::kLevels> spans;
  for (size_t i = 0; i < tables.size(); ++i) {
    std::optional<KeySpan>& span = spans[static_cast<size_t>(levels[i])];
    if (!span.has_value()) span = SpanOf(tables[i]);
    Extend(order, tables[i], &*span);
  }
  Claims claims;
  for (int level = 1; level < Version::kLevels; ++level) {
    const std::optional<KeySpan>& span = spans[static_cast<size_t>(level)];
    if (!span.has_value()) continue;
    claims.outputs.push_back({.level = level,
                              .begin = std::string(span->begin),
                              .end = std::string(span->end),
                              .end_exclusive = span->end_exclusive});
  }
  return claims;
}

bool MayOverlap(const KeyOrder& order, const Memtable& memtable,
                std::span<const TableMetadata> tables) {
  const std::unique_ptr<InternalIterator> entries = memtable.NewIterator();
  const RangeDeleteTree& ranges = memtable.range_deletes();
  for (const TableMetadata& table : tables) {
    const KeySpan span = SpanOf(table);
    entries->Seek({span.begin, SeekTrailer(kMaxSequence)});
    if (entries->Valid() &&
        !EndsBeforeKey(order, span, entries->key().user_key)) {
      return true;
    }
    if (ranges.empty()) continue;
    // If the first key is not covered, a range delete begins where its piece
    // ends.
    const RangeDeletePiece piece = ranges.PieceAt(span.begin, kMaxSequence);
    if (piece.newest != 0 ||
        (piece.end.has_value() && !EndsBeforeKey(order, span, *piece.end))) {
      return true;
    }
  }
  return false;
}

}  // namespace lissom
