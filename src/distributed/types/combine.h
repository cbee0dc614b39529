// Unions, intersections and differences of sets and of sorted sets. They sort
// the members of all inputs together, so N members cost O(N log N).
//
// Each function is a whole command, and `keys` are those of its inputs.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_COMBINE_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_COMBINE_H_

#include <cstdint>
#include <span>

#include "src/distributed/types/command.h"

namespace lissom::commands {

enum class Combination : uint8_t { kUnion, kIntersection, kDifference };

// SUNION, SINTER and SDIFF.
void ReadCombinedSets(Combination combination, std::span<Key* const> keys,
                      Arguments args, Writer& out);
// Their STORE forms, where all inputs and the destination are `key`.
void StoreCombinedSets(Combination combination, Key& key, Arguments args,
                       Writer& out);
void SInterCard(std::span<Key* const> keys, Arguments args, Writer& out);

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_COMBINE_H_
