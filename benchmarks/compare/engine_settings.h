// EngineSettings are what every engine is told alike, so that stores are
// compared and not their defaults: the reference workload, in one place. An
// adapter says in its own words what it makes of them.
#ifndef LISSOM_BENCHMARKS_COMPARE_ENGINE_SETTINGS_H_
#define LISSOM_BENCHMARKS_COMPARE_ENGINE_SETTINGS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "benchmarks/bench/engine.h"

namespace lissom::bench {

enum class Codec {
  kNone,
  kFast,  // lissom's default compression; LZ4 for RocksDB.
  kZstd,  // zstd level 1 for all tables.
};

// Orders keys whose last 8 bytes are a version: by the rest, and then with the
// highest version first.
inline int CompareVersionedKeys(std::string_view a, std::string_view b) {
  const size_t a_row = a.size() - std::min<size_t>(a.size(), 8);
  const size_t b_row = b.size() - std::min<size_t>(b.size(), 8);
  const int order = a.substr(0, a_row).compare(b.substr(0, b_row));
  return order != 0 ? order : b.substr(b_row).compare(a.substr(a_row));
}
inline constexpr char kVersionedKeysName[] = "bench.VersionedKeys";

// What the program of a shape (shapes.h) sets.
struct ShapeSettings {
  size_t prefix_bytes = 0;  // Of the prefixes in filters; 0: there are none.
  bool versioned_keys = false;  // The order is that of CompareVersionedKeys.
  bool disable_wal = false;
  size_t write_buffer_size = 0;  // 0: the engine's default.
  // Level 1 holds four such tables. 0: both sizes are the engine's defaults.
  uint64_t table_size = 0;
  // With several, the database must be fresh. See Session::UseFamily.
  size_t column_families = 1;
};

struct EngineSettings {
  std::string path;   // A directory of the engine's own; its parent is there.
  bool fresh = true;  // What is there is destroyed first.
  uint64_t write_buffer_size = uint64_t{64} << 20;
  uint64_t write_buffers = 4;
  // Level 1 holds four such tables. Only lissom and RocksDB use it.
  uint64_t table_size = uint64_t{64} << 20;
  uint64_t cache_size = uint64_t{4} << 30;  // Index and filters included.
  uint64_t block_size = 4096;
  uint64_t bloom_bits = 10;
  uint64_t background_jobs = 2;
  uint64_t writers = 1;        // Threads that will write at once.
  bool defaults = false;       // Only path, fresh and cache_size count.
  bool blob_files = false;     // Values apart from keys, where there is such.
  bool mapped_log = false;     // lissom's map_wal.
  bool tuned = false;          // What its experts would set besides.
  Codec codec = Codec::kNone;  // Only lissom and RocksDB use it.
  bool mapped_tables = false;  // map_tables, or allow_mmap_reads.
  bool dictionary = false;     // With kFast: RocksDB's last level has zstd.
  bool old_format = false;     // With kFast: lissom compresses as 0.3.0 did.
  int level0_trigger = 4;      // The tables in level 0 that start a compaction.
  // RocksDB must be opened for one kind.
  std::optional<Transactions> transactions = std::nullopt;
  // Implies `defaults`, but RocksDB gets LZ4 and filters, as in most programs.
  // For LevelDB it only turns on the default compression. LMDB ignores it.
  std::optional<ShapeSettings> shape = std::nullopt;
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_ENGINE_SETTINGS_H_
