// The command LCS, which finds the longest common subsequence of two strings.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_LCS_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_LCS_H_

#include <span>

#include "src/distributed/types/command.h"

namespace lissom::commands {

void Lcs(std::span<Key* const> keys, Arguments args, Writer& out);

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_LCS_H_
