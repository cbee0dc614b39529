// RangeDeletesBuilder makes sets of range deletes from their edges, which it
// gets in the order of their keys. It can cut off a set at any time. The range
// deletes that are open then end in that set, and begin again in the next one.
//
// Edges at the same key may be in any order, and cancel each other. So range
// deletes that were cut are joined again, and empty ones are left out.
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_RANGE_DELETE_RANGE_DELETES_BUILDER_H_
#define LISSOM_TABLE_RANGE_DELETE_RANGE_DELETES_BUILDER_H_

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "table/format/internal_key.h"
#include "table/range_delete/range_deletes.h"
#include "util/memory/block_memory.h"

namespace lissom {

class RangeDeletesBuilder {
 public:
  // The sets are allocated from `memory`, if that is not null.
  explicit RangeDeletesBuilder(KeyOrder order, BlockMemory* memory = nullptr)
      : order_(std::move(order)), memory_(memory) {}

  // Returns false, and changes nothing, if the edge begins a sequence that is
  // open or ends one that is not. Requires: `key` is not before the last key.
  bool Add(std::string_view key, RangeEdge edge);
  // Adds the edges of boundary `i` of a set.
  void AddBoundary(const RangeDeletes& set, size_t i);

  // Has a range delete begun and not ended?
  bool HasOpen() const { return open_count_ > 0; }
  // Should the set be cut, if it may have `max_bytes` of keys and sequences? It
  // gets more while very many range deletes are open. Otherwise each set could
  // consist of those alone, and the size of all sets would not be linear.
  bool IsFull(size_t max_bytes) const;

  // Returns the set of the keys before `key`, and goes on with those from `key`
  // on. Requires: as for Add.
  RangeDeletes Cut(std::string_view key);
  // Returns the rest, and frees the memory of the builder. Open range deletes
  // end at the last key.
  RangeDeletes Finish();

 private:
  // A range delete that is open, or has an edge at the last key.
  struct Recent {
    size_t begin = 0;  // The boundary.
    bool is_open = false;
  };
  // A range delete that has ended, with its boundaries.
  struct Ended {
    size_t begin = 0;
    size_t end = 0;
    SequenceNumber sequence = 0;
  };
  // The set so far, without the edges at the last key.
  struct Settled {
    std::vector<RangeDeletes::Boundary> boundaries;
    std::string keys;
    std::vector<RangeEdge> edges;
    std::vector<RangeDeletes::Summary> summaries;
    std::vector<Ended> ended;
    size_t begun = 0;
    size_t count = 0;  // RangeDeletes::count.
  };

  void MoveTo(std::string_view key);
  void Settle();
  void Summarise();
  static void BuildTree(std::vector<Ended>& ranges, RangeDeletes& set);

  const KeyOrder order_;
  BlockMemory* const memory_;
  Settled settled_;
  std::string key_;                      // The last key.
  std::vector<SequenceNumber> changed_;  // They have edges at the last key.
  std::map<SequenceNumber, Recent> recent_;
  size_t open_count_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_RANGE_DELETE_RANGE_DELETES_BUILDER_H_
