// DeeperLevels says whether any table below a level may contain a key. The keys
// must be in ascending order. There is a cursor for each level. So a whole
// compaction goes through the tables once, and does not search for each key.
// Threads: thread-compatible.
#ifndef LISSOM_DB_OUTPUT_DEEPER_LEVELS_H_
#define LISSOM_DB_OUTPUT_DEEPER_LEVELS_H_

#include <array>
#include <cstddef>
#include <memory>
#include <string_view>

#include "db/version/version.h"

namespace lissom {

class DeeperLevels {
 public:
  // Looks at the levels of `version` below `level`, which is at least 0.
  DeeperLevels(std::shared_ptr<const Version> version, int level);

  // Requires: `user_key` is not before the key of the last call.
  bool MayHold(std::string_view user_key);

 private:
  const std::shared_ptr<const Version> version_;
  const int level_;
  // For each level, the first table that does not end before the last key.
  std::array<size_t, Version::kLevels> cursors_{};
};

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_DEEPER_LEVELS_H_
