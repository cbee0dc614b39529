// The flags with which a verb is given a range of keys.
#ifndef LISSOM_SRC_TOOLS_CLI_RANGE_FLAGS_H_
#define LISSOM_SRC_TOOLS_CLI_RANGE_FLAGS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "lissom/options.h"
#include "src/tools/cli/verb.h"

namespace lissom::tools {

// --from, --to, --prefix and --limit: which keys a verb works on.
struct RangeFlags {
  std::optional<std::string> from = std::nullopt;    // Inclusive.
  std::optional<std::string> to = std::nullopt;      // Exclusive.
  std::optional<std::string> prefix = std::nullopt;  // Keys begin with it.
  std::optional<uint64_t> limit = std::nullopt;      // Entries.
};
void AddRange(Arguments verb, RangeFlags& flags);
void AddLimit(Arguments verb, RangeFlags& flags);

// Returns the bounds in iterate_lower_bound and iterate_upper_bound. If several
// flags are given, all of them apply. UsageError: --from comes after --to in
// the order of the keys.
absl::StatusOr<ReadOptions> BoundsOf(const Cli& cli, const RangeFlags& flags);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_RANGE_FLAGS_H_
