// RangeDeleteStream merges range deletes from several sources, and goes through
// them once, in the order of their keys. Flushes and compactions use it: it
// holds one set of each source, and the sequences over the current key.
//
// It stands before a boundary, where range deletes begin or end. Next passes
// the boundary, and gives a builder the edges that readers still need. Newest
// passes boundaries to answer a question. Use a stream for only one of the two.
//
// Errors: after a source has failed, the stream is not valid, its answers are
//   wrong, and status() has the error.
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_RANGE_DELETE_RANGE_DELETE_STREAM_H_
#define LISSOM_TABLE_RANGE_DELETE_RANGE_DELETE_STREAM_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/options.h"
#include "table/format/internal_key.h"
#include "table/range_delete/range_deletes.h"
#include "table/range_delete/range_deletes_builder.h"

namespace lissom {

// The sequences of the range deletes over a key, while the key ascends. Of
// those between two snapshots, readers need only the newest.
class OpenRangeDeletes {
 public:
  // `snapshots`: as for RangeDeletes::Build. They outlive the object.
  explicit OpenRangeDeletes(std::span<const SequenceNumber> snapshots)
      : snapshots_(snapshots) {}

  // Passes an edge at `key`. If that changes which range deletes readers need,
  // it tells `needed`, which may be null. Cost: O(log n).
  void Pass(std::string_view key, RangeEdge edge, RangeDeletesBuilder* needed);
  // Returns the newest one that a reader at `sequence` sees; 0: there is none.
  SequenceNumber Newest(SequenceNumber sequence) const;

 private:
  const std::span<const SequenceNumber> snapshots_;
  // A sequence can be there twice: the parts of one range delete in several
  // tables may touch or overlap.
  std::multiset<SequenceNumber, std::greater<>> open_;
};

class RangeDeleteStream {
 public:
  // Returns the next set, which is valid until the next call. Null: there are
  // no more. A set does not begin before the end of the one before it.
  using Source = std::function<absl::StatusOr<const RangeDeletes*>()>;

  // Everything that these refer to must outlive the stream.
  struct Options {
    // As for RangeDeletes::Build.
    std::span<const SequenceNumber> snapshots = {};
    // The range deletes are cut to the keys from `begin` on that are before
    // `end`. nullopt: there is no limit. Requires: there is such a key.
    std::optional<std::string_view> begin = std::nullopt;
    std::optional<std::string_view> end = std::nullopt;
    // Returns whether a table that is not an input of the compaction may
    // contain older entries of these keys. A range delete that all snapshots
    // see hides only such entries, and entries that the compaction drops. So
    // Next leaves it out where there are none. It is called with ascending
    // ranges that do not overlap. Null: always. Otherwise there must be a
    // snapshot.
    std::function<bool(const KeyRange& keys)> may_lie_deeper = nullptr;
  };

  // Reads the first set of each source.
  RangeDeleteStream(KeyOrder order, std::vector<Source> sources,
                    Options options);
  // A stream of one set, which outlives it.
  explicit RangeDeleteStream(const RangeDeletes& set);
  RangeDeleteStream(const RangeDeleteStream&) = delete;
  RangeDeleteStream& operator=(const RangeDeleteStream&) = delete;

  // Is there another boundary? Its key is valid until the stream moves.
  bool Valid() const { return next_.has_value(); }
  std::string_view key() const { return next_.value_or(std::string_view()); }
  // Passes the boundary. `needed` may be null. Requires: Valid().
  void Next(RangeDeletesBuilder* needed);

  // Returns the same as RangeDeletes::Newest. Requires: `key` is within the
  // limits, and not before the key of the last call.
  SequenceNumber Newest(std::string_view key, SequenceNumber sequence);

  const absl::Status& status() const { return status_; }

 private:
  struct Cursor {
    Source source;
    const RangeDeletes* set = nullptr;
    size_t boundary = 0;
    std::string_view key() const { return set->boundary(boundary); }
  };

  struct IsLater;

  void Enqueue(Cursor& cursor);
  void FindNext();
  void PassFirstCursor(RangeDeletesBuilder* needed);
  void Pass(RangeEdge edge, RangeDeletesBuilder* needed);
  void KeepOldestIfNeeded(RangeDeletesBuilder& needed);

  const KeyOrder order_;
  const Options options_;
  std::vector<Cursor> cursors_;
  std::vector<Cursor*> heap_;  // Those that have a boundary, the first on top.
  OpenRangeDeletes open_;
  std::string passed_;  // The key of the last boundary.
  std::optional<std::string_view> next_;
  // With may_lie_deeper: the range delete that all snapshots see and that is
  // open in the builder; 0: none.
  SequenceNumber kept_oldest_ = 0;
  absl::Status status_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_RANGE_DELETE_RANGE_DELETE_STREAM_H_
