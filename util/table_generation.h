// A release refuses a database with tables of a later generation than its own.
// The compression decides which generation is written. These functions are for
// programs that must keep a database readable by an older release.
#ifndef LISSOM_UTIL_TABLE_GENERATION_H_
#define LISSOM_UTIL_TABLE_GENERATION_H_

#include <algorithm>
#include <cstdint>
#include <vector>

#include "lissom/compression.h"
#include "lissom/options.h"

namespace lissom {

enum class TableGeneration : uint8_t {
  kBlocks,  // All releases read it.
  kFrames,  // From 0.4.0 on.
  kPacked,  // From 0.6.0 on.
};

// The latest generation that this compression may write.
inline TableGeneration GenerationOf(const std::vector<Compression>& levels) {
  TableGeneration latest = TableGeneration::kBlocks;
  for (const Compression level : levels) {
    if (level.packs_values()) return TableGeneration::kPacked;
    if (level.automatic()) latest = TableGeneration::kFrames;
  }
  return latest;
}

inline constexpr uint64_t kFeatureLevelWithFrames = 3;
inline constexpr uint64_t kFeatureLevelWithPackedValues = 5;

// The latest generation that a server may write at a cluster's feature level.
inline TableGeneration GenerationAtFeatureLevel(uint64_t level) {
  if (level >= kFeatureLevelWithPackedValues) return TableGeneration::kPacked;
  return level >= kFeatureLevelWithFrames ? TableGeneration::kFrames
                                          : TableGeneration::kBlocks;
}

// The default of the last release that wrote no later generation.
inline std::vector<Compression> DefaultCompressionOf(TableGeneration latest) {
  if (latest == TableGeneration::kPacked) {
    return ColumnFamilyOptions().compression;
  }
  if (latest == TableGeneration::kFrames) {
    return {Compression::Frames(), Compression::Frames(),
            Compression::Frames()};
  }
  return {Compression::None(), Compression::None(), Compression::Zstd(-1)};
}

inline bool IsDefaultOfItsGeneration(const std::vector<Compression>& levels) {
  return levels == DefaultCompressionOf(GenerationOf(levels));
}

// Returns the nearest compression that writes no later generation.
inline std::vector<Compression> LimitedTo(TableGeneration latest,
                                          std::vector<Compression> levels) {
  if (GenerationOf(levels) <= latest) return levels;
  std::vector<Compression> usual = DefaultCompressionOf(latest);
  if (IsDefaultOfItsGeneration(levels)) return usual;
  std::replace_if(
      levels.begin(), levels.end(),
      [](Compression level) { return level.automatic(); }, usual.back());
  return levels;
}

// The same for all column families.
inline Options LimitedTo(TableGeneration latest, Options options) {
  options.compression = LimitedTo(latest, options.compression);
  for (auto& [name, family] : options.column_families) {
    family.compression = LimitedTo(latest, family.compression);
  }
  return options;
}

}  // namespace lissom

#endif  // LISSOM_UTIL_TABLE_GENERATION_H_
