// RocksDB as an Engine: librocksdb 7.8 or later, driven as its own db_bench
// drives it (batches through DB::Write, one pinned value, the batched
// MultiGet).
#ifndef LISSOM_BENCHMARKS_COMPARE_ROCKSDB_ENGINE_H_
#define LISSOM_BENCHMARKS_COMPARE_ROCKSDB_ENGINE_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "benchmarks/bench/engine.h"
#include "benchmarks/compare/engine_settings.h"

namespace lissom::bench {

absl::StatusOr<std::unique_ptr<Engine>> OpenRocksDb(
    const EngineSettings& settings);

// Of the library that is loaded: "11.8.1, assertions off".
std::string RocksDbVersion();

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_ROCKSDB_ENGINE_H_
