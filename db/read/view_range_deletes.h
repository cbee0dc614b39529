// ViewRangeDeletes answers questions about the range deletes of a View, as a
// reader at one sequence sees them.
//
// Idea: in a View the newer changes of a key come first. So the first source
//   that has a range delete over a key has the newest one, and all older
//   sources have only older entries of the key.
//
// Cost: a question is a search in each source up to that one. Therefore the
//   answer also says for which other keys it is right.
// Threads: thread-compatible.
#ifndef LISSOM_DB_READ_VIEW_RANGE_DELETES_H_
#define LISSOM_DB_READ_VIEW_RANGE_DELETES_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "db/read/view_sources.h"
#include "table/range_delete/range_deletes.h"
#include "table/table_range_deletes.h"
#include "table/table_reader.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class ViewRangeDeletes {
 public:
  // Does `view` have range deletes? Get the sequence of the read first: a newer
  // range delete may be missing.
  static bool Exist(const View& view);

  // `order` and `view` outlive the object. `sources` are some of the view's,
  // newest first.
  ViewRangeDeletes(const KeyOrder& order, std::vector<ViewSource> sources,
                   SequenceNumber sequence, const TableReadOptions& options)
      : order_(order),
        sources_(std::move(sources)),
        sequence_(sequence),
        options_(options),
        blocks_(sources_.size()) {}

  // Keys with the same answer: from `begin` on and before `end`. nullopt: there
  // is no limit.
  struct Stretch {
    std::optional<std::string> begin = std::nullopt;
    std::optional<std::string> end = std::nullopt;
    SequenceNumber newest = 0;  // The newest range delete over them; 0: none.
    size_t source = 0;          // That has it.

    bool Contains(const KeyOrder& order, std::string_view key) const {
      return (!begin.has_value() || order.CompareUser(*begin, key) <= 0) &&
             (!end.has_value() || order.CompareUser(key, *end) < 0);
    }
  };
  // Returns the stretch around `key`. Errors: those of reading a table.
  absl::StatusOr<Stretch> Find(std::string_view key) const;

  // A range that is covered without a gap.
  struct Covered {
    std::string begin;
    std::string end;
    // A block of range deletes ends there, so the range may go on in the next.
    bool begin_is_cut = false;
    bool end_is_cut = false;
  };
  // Returns the largest range around `key` that range deletes of the source
  // cover, if each of them is newer than `above`; nullopt: they do not cover
  // `key`. In all older sources, every entry in the range is removed. In a
  // table the range ends with the block of range deletes.
  absl::StatusOr<std::optional<Covered>> CoveredAround(
      std::string_view key, size_t source, SequenceNumber above) const;
  // Returns a sequence that no change of the source near `key` exceeds, as far
  // as the reader sees them. A range delete with this sequence is newer than
  // all entries, because no entry has the sequence of a range delete.
  SequenceNumber NewestChange(std::string_view key, size_t source) const;

  const KeyOrder& order() const { return order_; }

 private:
  absl::Status NarrowToTable(size_t source, std::string_view key,
                             Stretch* stretch) const;
  absl::StatusOr<const RangeDeletes*> BlockOf(size_t source,
                                              const TableFile& table,
                                              const TableRangeDeletes& ranges,
                                              size_t index) const;
  void Narrow(const RangeDeletePiece& piece, Stretch* stretch) const;

  const KeyOrder& order_;
  const std::vector<ViewSource> sources_;
  const SequenceNumber sequence_;
  const TableReadOptions options_;
  // The last block of each source. A scan asks about each of its pieces, and
  // the cache may not keep it.
  struct LastBlock {
    const TableFile* table = nullptr;
    size_t index = 0;
    Ref<const RangeDeleteBlock> block = nullptr;
  };
  mutable std::vector<LastBlock> blocks_;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_VIEW_RANGE_DELETES_H_
