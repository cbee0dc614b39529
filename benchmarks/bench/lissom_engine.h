// lissom behind the interface that the workloads run on.
#ifndef LISSOM_BENCHMARKS_BENCH_LISSOM_ENGINE_H_
#define LISSOM_BENCHMARKS_BENCH_LISSOM_ENGINE_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "benchmarks/bench/engine.h"
#include "lissom/db.h"

namespace lissom::bench {

struct LissomSettings {
  Options options;
  // Each key is in one of them. Those that are missing are created.
  size_t column_families = 1;
  bool disable_wal = false;      // Of every write.
  bool verify_checksums = true;  // Of every read.
};

// Returns a merge operator that keeps the newest operand, like RocksDB's "put".
std::shared_ptr<const MergeOperator> NewPutOperator();

// Errors are those of DB::Open.
absl::StatusOr<std::unique_ptr<Engine>> OpenLissom(
    const LissomSettings& settings, const std::string& path);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_BENCH_LISSOM_ENGINE_H_
