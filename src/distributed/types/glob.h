// The patterns of KEYS, SCAN and their relatives: * ? [a-c] [^a] and \x.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_GLOB_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_GLOB_H_

#include <cstdint>
#include <optional>
#include <string_view>

namespace lissom::commands {

inline constexpr std::string_view kPatternTooCostly =
    "ERR the pattern takes too long to match";

// Matches one pattern against many texts, with a limit on all that work.
// Thread-compatible.
class Glob {
 public:
  // `pattern` outlives it.
  explicit Glob(std::string_view pattern) : pattern_(pattern) {}

  // nullopt: the limit is reached; answer with kPatternTooCostly. Each text
  // raises the limit in proportion to its size, so plain patterns never reach
  // it.
  std::optional<bool> Matches(std::string_view text);

 private:
  const std::string_view pattern_;
  int64_t steps_left_ = 20'000'000;
};

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_GLOB_H_
