// The commands, and the parts of commands, that several types of collection
// share. A function that returns false or nullopt has written the error.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_COLLECTION_COMMANDS_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_COLLECTION_COMMANDS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "src/distributed/types/collection.h"
#include "src/distributed/types/command.h"
#include "util/random.h"

namespace lissom::commands {

// HLEN, LLEN, SCARD and ZCARD.
void CountEntries(Collection& collection, Arguments args, Writer& out);
// HEXISTS and SISMEMBER.
void HasName(Collection& collection, Arguments args, Writer& out);
// HGET and ZSCORE.
void GetValue(Collection& collection, Arguments args, Writer& out);
// HMGET, ZMSCORE and SMISMEMBER.
void GetValues(Collection& collection, Arguments args, Writer& out);
// HDEL, SREM and ZREM.
void RemoveNames(Collection& collection, Arguments args, Writer& out);
// HSCAN, SSCAN and ZSCAN. The first page has all entries, because each page
// would have to read the whole value.
void ScanEntries(Collection& collection, Arguments args, Writer& out);
// HRANDFIELD, SRANDMEMBER and ZRANDMEMBER.
void ChooseEntries(Collection& collection, Arguments args, Writer& out);

inline void WriteCount(size_t count, Writer& out) {
  out.Integer(static_cast<int64_t>(count));
}
// Writes the head of an array of `count` entries, with or without their values.
// Then call BeginEntry before each, because RESP3 has an array for each pair.
void BeginEntries(size_t count, bool with_values, Writer& out);
inline void BeginEntry(bool with_values, Writer& out) {
  if (with_values && out.is_resp3()) out.Array(2);
}
void WriteEntries(Collection& collection, Ranks ranks, Direction direction,
                  bool with_values, Writer& out);
// Whether the reply that began at `start` is within kMaxCommandReplyBytes. If
// not, the error replaces it.
bool CheckReplySize(size_t start, Writer& out);

inline constexpr std::string_view kNotPositive =
    "ERR value is out of range, must be positive";
// `error` is for all that is not a number of at least `min`.
std::optional<size_t> ReadAtLeast(std::string_view argument, int64_t min,
                                  std::string_view error, Writer& out);
// Reads an integer whose sign is a direction or a mode.
std::optional<int64_t> ReadSignedCount(std::string_view argument, Writer& out);
inline size_t MagnitudeOf(int64_t number) {
  const auto bits = static_cast<size_t>(number);
  return number < 0 ? 0 - bits : bits;
}
// Reads one of two words, for the start of a collection and for its end.
std::optional<Direction> ReadEnd(std::string_view argument,
                                 std::string_view front, std::string_view back,
                                 Writer& out);

// The indexes of LRANGE: both are included, and -1 is the last entry.
struct IndexRange {
  int64_t start = 0;
  int64_t stop = 0;

  Ranks Within(size_t size) const;
};
std::optional<IndexRange> ReadIndexRange(Arguments two, Writer& out);

// The arguments of LMPOP and ZMPOP.
struct MultiPop {
  Direction direction = Direction::kForward;
  size_t count = 1;
};
std::optional<MultiPop> ReadMultiPop(Arguments args, std::string_view front,
                                     std::string_view back, Writer& out);

// Chooses `count` of `size` things as they pass, each subset equally often.
class Sampler {
 public:
  Sampler(size_t count, size_t size, uint64_t seed)
      : random_(seed), wanted_(count), left_(size) {}

  // Requires: it is called at most `size` times.
  bool TakesNext() {
    const bool takes = random_.Uniform(left_--) < wanted_;
    wanted_ -= takes ? 1 : 0;
    return takes;
  }

 private:
  Random random_;
  size_t wanted_;
  size_t left_;
};

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_COLLECTION_COMMANDS_H_
