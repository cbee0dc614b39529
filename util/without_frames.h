// Releases up to 0.3.0 refuse a database that has had a table with frames, and
// only Compression::Auto() writes such tables. These functions are for programs
// that must keep a database readable by those releases.
#ifndef LISSOM_UTIL_WITHOUT_FRAMES_H_
#define LISSOM_UTIL_WITHOUT_FRAMES_H_

#include <algorithm>
#include <vector>

#include "lissom/compression.h"
#include "lissom/options.h"

namespace lissom {

inline bool MayWriteFrames(const std::vector<Compression>& levels) {
  return std::any_of(levels.begin(), levels.end(),
                     [](Compression level) { return level.automatic(); });
}

// Replaces Auto() by Zstd(-1), and the default by that of 0.3.0.
inline std::vector<Compression> WithoutFrames(std::vector<Compression> levels) {
  if (levels == ColumnFamilyOptions().compression) {
    return {Compression::None(), Compression::None(), Compression::Zstd(-1)};
  }
  std::replace(levels.begin(), levels.end(), Compression::Auto(),
               Compression::Zstd(-1));
  return levels;
}

// The same for all column families.
inline Options WithoutFrames(Options options) {
  options.compression = WithoutFrames(options.compression);
  for (auto& [name, family] : options.column_families) {
    family.compression = WithoutFrames(family.compression);
  }
  return options;
}

}  // namespace lissom

#endif  // LISSOM_UTIL_WITHOUT_FRAMES_H_
