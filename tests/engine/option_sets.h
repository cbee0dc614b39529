// Sets of options that must not change any answer of a database. Tests run the
// same history under each of them, or open what is left of a database with
// another one than it was written with.
#ifndef LISSOM_TESTS_ENGINE_OPTION_SETS_H_
#define LISSOM_TESTS_ENGINE_OPTION_SETS_H_

#include <cstddef>
#include <cstdint>

#include "lissom/options.h"
#include "util/random.h"

namespace lissom {

enum class OptionSet : uint8_t {
  kDrawn,  // Random sizes.
  kSmall,  // Small memtables and levels, one job; no cache, filters, zstd.
  // Large memtables with skip lists, large levels, several jobs, zstd
  // dictionaries.
  kLarge,
  kPacked,  // Tables that are large enough for packed values.
};

inline const char* ToString(OptionSet set) {
  return set == OptionSet::kDrawn    ? "Drawn"
         : set == OptionSet::kSmall  ? "Small"
         : set == OptionSet::kPacked ? "Packed"
                                     : "Large";
}

inline void SetDrawnSizes(Random& random, Options* options) {
  options->write_buffer_size = size_t{64} << (10 + random.Uniform(4));
  options->max_write_buffer_number = 2 + static_cast<int>(random.Uniform(3));
  options->block_cache_size =
      random.OneIn(4) ? 0 : size_t{16} << (10 + random.Uniform(8));
  options->block_size = size_t{512} << random.Uniform(6);
  options->compression = {
      random.OneIn(2) ? Compression::None() : Compression::Zstd(1),
      random.OneIn(2) ? Compression::None() : Compression::Zstd(-3),
      random.OneIn(2) ? Compression::Zstd(1, 1024 << random.Uniform(3))
                      : Compression::Zstd(-1)};
  options->filter_policy =
      random.OneIn(4)
          ? FilterPolicy::None()
          : FilterPolicy::Bloom(2 + static_cast<double>(random.Uniform(14)));
  options->target_file_size_base = size_t{16} << (10 + random.Uniform(5));
  options->max_bytes_for_level_base = uint64_t{32} << (10 + random.Uniform(5));
  options->max_bytes_for_level_multiplier =
      2 + static_cast<double>(random.Uniform(9));
  options->level0_file_num_compaction_trigger =
      1 + static_cast<int>(random.Uniform(5));
  options->level0_slowdown_writes_trigger =
      1 + static_cast<int>(random.Uniform(40));
  if (random.OneIn(2)) {
    options->max_total_wal_size = uint64_t{64} << (10 + random.Uniform(5));
  }
  if (random.OneIn(2)) options->min_blob_size = size_t{16} << random.Uniform(6);
}

inline void SetSmallSizes(Options* options) {
  options->write_buffer_size = size_t{64} << 10;
  options->max_write_buffer_number = 2;
  options->block_cache_size = 0;
  options->block_size = 512;
  options->compression = {Compression::None()};
  options->filter_policy = FilterPolicy::None();
  options->target_file_size_base = size_t{16} << 10;
  options->max_bytes_for_level_base = uint64_t{32} << 10;
  options->max_bytes_for_level_multiplier = 2;
  options->level0_file_num_compaction_trigger = 1;
  options->max_background_jobs = 1;
}

inline void SetLargeSizes(Options* options) {
  options->memtable_rep = MemtableRep::kSkipList;
  options->write_buffer_size = size_t{1} << 20;
  options->max_write_buffer_number = 4;
  options->block_cache_size = size_t{8} << 20;
  options->block_size = size_t{16} << 10;
  // A dictionary takes milliseconds: only for tables of compactions.
  options->compression = {Compression::Zstd(1), Compression::Zstd(1, 4096)};
  options->target_file_size_base = size_t{1} << 20;
  options->max_bytes_for_level_base = uint64_t{4} << 20;
  options->max_background_jobs = 4;
  options->max_subcompactions = 3;
}

inline void SetPackedSizes(Random& random, Options* options) {
  options->write_buffer_size = size_t{4} << 20;
  options->block_cache_size = size_t{128} << (10 + 3 * random.Uniform(3));
  options->block_size = size_t{1024} << random.Uniform(5);
  options->target_file_size_base = size_t{1} << 20;
  options->level0_file_num_compaction_trigger = 2;
  options->max_subcompactions = 1 + static_cast<int>(random.Uniform(2));
  if (random.OneIn(2)) options->min_blob_size = 4096;
}

// Sets all sizes, and nothing that the files of a database depend on.
inline void SetSizes(OptionSet set, Random& random, Options* options) {
  switch (set) {
    case OptionSet::kDrawn:
      return SetDrawnSizes(random, options);
    case OptionSet::kSmall:
      return SetSmallSizes(options);
    case OptionSet::kLarge:
      return SetLargeSizes(options);
    case OptionSet::kPacked:
      return SetPackedSizes(random, options);
  }
}

}  // namespace lissom

#endif  // LISSOM_TESTS_ENGINE_OPTION_SETS_H_
