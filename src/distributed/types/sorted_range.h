// SortedRange is the part of a sorted set that the arguments of ZRANGE and its
// relatives select: by rank, by score or by name.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_SORTED_RANGE_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_SORTED_RANGE_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "src/distributed/types/collection.h"
#include "src/distributed/types/collection_commands.h"
#include "src/distributed/types/command.h"

namespace lissom::commands {

enum class RangeBy : uint8_t { kRank, kScore, kName };

class SortedRange {
 public:
  // What the name of a command decides. Its options decide the rest.
  struct Form {
    std::optional<RangeBy> by = std::nullopt;
    std::optional<Direction> direction = std::nullopt;
    bool allows_scores = true;
  };

  // `args` are the two bounds and the options, and outlive the result. Returns
  // nullopt after it has written an error.
  static std::optional<SortedRange> Read(Arguments args, Form form,
                                         Writer& out);

  Direction direction() const { return direction_; }
  bool with_scores() const { return with_scores_; }
  // Requires: `set` is open.
  Ranks In(Collection& set) const;

 private:
  struct Bound {
    double score = 0;  // By name: 0, or -1 for "-" and 1 for "+".
    std::string_view name = {};
    bool is_excluded = false;
  };

  bool ReadOptions(Arguments options, Form form, Writer& out);
  bool ReadBounds(Arguments args, Writer& out);
  bool ParseBound(std::string_view text, Bound* bound) const;
  // Negative, zero or positive, as `entry` is before, at or after the bound.
  int Compare(const Entry& entry, const Bound& bound) const;

  RangeBy by_ = RangeBy::kRank;
  Direction direction_ = Direction::kForward;
  bool with_scores_ = false;
  int64_t offset_ = 0;
  int64_t limit_ = -1;
  IndexRange indexes_;
  Bound min_;
  Bound max_;
};

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_SORTED_RANGE_H_
