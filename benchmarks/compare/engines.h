// The engines that can be compared, by name.
#ifndef LISSOM_BENCHMARKS_COMPARE_ENGINES_H_
#define LISSOM_BENCHMARKS_COMPARE_ENGINES_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "benchmarks/bench/engine.h"
#include "benchmarks/compare/engine_settings.h"
#include "benchmarks/compare/result.h"

namespace lissom::bench {

// "lissom", "rocksdb", "leveldb", "lmdb" and "null"; "-defaults" behind one of
// the first three: with the settings that it has by itself; "-blobs" behind one
// of the first two: with values in files of their own; "rocksdb-tuned": with
// its options for fast reads; "lissom-mapped": with a mapped log; "-mmap"
// behind one of the first two: with mapped tables. With Codec::kFast,
// "lissom-old" has the compression of 0.3.0, and "rocksdb-zstd" has zstd with
// a dictionary.
const std::vector<std::string>& EngineNames();

// Those of `engines` that have settings for compression: lissom, RocksDB and
// their variants.
std::vector<std::string> EnginesThatCompress(std::vector<std::string> engines);

// For a variant that only reads in another way, the engine that writes the same
// files; else `name`.
std::string_view EngineWithSameFiles(std::string_view name);

// kInvalidArgument: there is no such engine.
absl::StatusOr<std::unique_ptr<Engine>> OpenEngine(std::string_view name,
                                                   EngineSettings settings);

// The databases of one program. Most programs have one.
using Partitions = std::vector<std::unique_ptr<Engine>>;

// Opens `count` databases, each with an equal part of the cache size. A single
// one is at settings.path, and several are in its subdirectories.
absl::StatusOr<Partitions> OpenPartitions(std::string_view name,
                                          const EngineSettings& settings,
                                          size_t count);

// Its version, and what the settings come to in its own words.
EngineFacts FactsOf(std::string_view name, const EngineSettings& settings);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_ENGINES_H_
