// What the program that compares says to the processes that run the engines,
// and what they answer: one line of JSON each way. A process does one request
// after the other and measures itself.
#ifndef LISSOM_BENCHMARKS_COMPARE_PROTOCOL_H_
#define LISSOM_BENCHMARKS_COMPARE_PROTOCOL_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "benchmarks/compare/result.h"

namespace lissom::bench {

struct Request {
  // "open": the engine, with the settings below.
  // "load": puts all keys, each once, in a random order, in batches.
  // "run": the workload below, once, or again and again for some seconds.
  // "phase": of a shape; then it waits for background work, without a flush.
  // "offer": gets or puts at a fixed load.
  // "tails_load", "tails_mixed": the two steps of the part `tails`.
  // "saturate_volume", "offer_on_volume": the two runs of the part `latency`.
  // "open_accounts", "transfer", "audit": the steps of the part `transactions`.
  // "settle": flushes, and waits until flushes and compactions are done.
  // "idle": waits like "settle", but does not flush.
  // "compact": all tables, into the last level.
  // "check": that the database has all its real data, byte for byte.
  // "write_tables": all keys, into files in the directory `path`.
  // "copy_tables", "move_tables": ingests these files.
  // "backup": into the directory `path`.
  // "close": the database; a process may then open another.
  std::string what;

  // --- open
  std::string engine;
  std::string path;
  bool fresh = true;
  uint64_t cache_size = 0;
  uint64_t write_buffer_size = 0;
  uint64_t table_size = 0;
  std::string codec;  // "fast" or "zstd" (engine_settings.h); empty: none.
  bool empty_level0 = false;  // A single table there starts a compaction.
  // A file of RealData, which "load" and "run" then use; empty: db_bench's
  // data.
  std::string real_data;
  std::string shape;  // Also of "phase". The engine gets its settings.

  // --- load, run, offer, phase
  // Of offer: "get" or "put". Of open: the transactions that will run, if any.
  // Of phase: its name.
  std::string workload;
  uint64_t keys = 0;
  uint64_t operations = 0;  // Of each thread; 0: as many as keys.
  double seconds = 0;       // 0: the operations say when it ends.
  uint64_t threads = 1;
  uint64_t batch_size = 1;
  uint64_t seek_nexts = 0;
  uint64_t value_size = 100;
  bool ycsb_values =
      false;  // Of run: YCSB's records, which have their own size.
  uint64_t write_rate_limit = 0;  // Bytes a second of a writer beside.
  uint64_t seed = 0;
  double rate = 0;              // Operations a second, of offer.
  double interval_seconds = 0;  // Of the series; 0: none is wanted.
  double scale = 1;             // Of the counts of a phase.
};

struct Reply {
  std::string error;  // Empty: it was done.
  uint64_t operations = 0;
  double seconds = 0;
  double cpu_seconds = 0;  // Of the process, during the request.
  uint64_t found = 0;
  uint64_t beside_operations = 0;  // Of a writer beside, during `seconds`.
  uint64_t written_bytes = 0;  // During the request, unless it opens or closes.
  uint64_t disk_bytes = 0;     // That the database takes at the end.
  uint64_t table_bytes = 0;    // The part of them that is in tables.
  uint64_t peak_memory = 0;    // Of the process, since the last open.
  std::vector<double> series;  // Operations a second.
  std::vector<Percentile> percentiles;
  uint64_t put_bytes = 0;  // Of the keys and values that a phase has put.
  // The bytes that were read from the device during the request, and not from
  // the kernel's page cache.
  uint64_t device_read_bytes = 0;
  uint64_t memory_before_open = 0;    // The program and its real data.
  uint64_t digest = 0;                // Of all that a phase has read.
  std::vector<LatencyRun> latencies;  // Of the parts `tails` and `latency`.
};

std::string Encode(const Request& request);
std::string Encode(const Reply& reply);
absl::StatusOr<Request> DecodeRequest(std::string_view line);
absl::StatusOr<Reply> DecodeReply(std::string_view line);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_PROTOCOL_H_
