// Host does the requests of protocol.h: it opens an engine, has it work, and
// measures the process that it is in. Thread-compatible; one a process.
#ifndef LISSOM_BENCHMARKS_COMPARE_HOST_H_
#define LISSOM_BENCHMARKS_COMPARE_HOST_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "benchmarks/bench/engine.h"
#include "benchmarks/compare/engines.h"
#include "benchmarks/compare/protocol.h"
#include "benchmarks/compare/real_data.h"

namespace lissom::bench {

class Host {
 public:
  Host() = default;
  ~Host();

  // Never fails: what went wrong is in Reply::error.
  Reply Handle(const Request& request);

 private:
  absl::Status Do(const Request& request, Reply* reply);
  absl::Status Open(const Request& request);
  absl::Status Load(const Request& request, Reply* reply);
  absl::Status WriteTables(const Request& request);
  absl::Status Run(const Request& request, Reply* reply);
  absl::Status Settle(bool flush);
  absl::Status Close();
  uint64_t WrittenBytes() const;  // Since the last open.
  Engine& engine() { return *partitions_.front(); }

  Partitions partitions_;  // Empty: closed. Only a shape has several.
  std::optional<RealData> real_data_;  // That the last open has named.
  Request opened_;                     // How the engine was opened last.
  uint64_t written_before_open_ = 0;   // By the write calls of the process.
  uint64_t memory_before_open_ = 0;
};

// Handles what comes over `socket` until the other side has gone.
absl::Status Serve(int socket);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_HOST_H_
