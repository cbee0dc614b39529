// A load that comes whether or not the engine keeps up: each operation has a
// moment at which it is due, and its latency counts from there. A stall then
// costs all who would have come meanwhile, as it would cost a service's users,
// and not only the one that was caught in it (coordinated omission).
#ifndef LISSOM_BENCHMARKS_COMPARE_OFFERED_LOAD_H_
#define LISSOM_BENCHMARKS_COMPARE_OFFERED_LOAD_H_

#include <cstdint>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "benchmarks/bench/engine.h"
#include "benchmarks/compare/protocol.h"
#include "benchmarks/compare/real_data.h"
#include "benchmarks/compare/result.h"
#include "benchmarks/compare/summary.h"

namespace lissom::bench {

enum class OfferedOperation { kGet, kPut };

struct Offer {
  OfferedOperation operation = OfferedOperation::kGet;
  double rate = 0;     // Operations a second, above 0.
  double seconds = 0;  // For which they come.
  uint64_t keys = 0;
  uint64_t value_size = 100;
  uint64_t seed = 0;
};

struct Offered {
  uint64_t operations = 0;
  double seconds = 0;  // Until the last was done.
  uint64_t found = 0;
  std::vector<Percentile> percentiles;  // Rising; the last is 100.
};

// One thread, which spins while it waits. What is still due after twice the
// time is left out: the engine cannot carry the load, and the latencies say so.
absl::StatusOr<Offered> OfferLoad(Engine& engine, const Offer& offer);

// The two steps of the part `tails`. Each value is a random one of `records`.
// They set the operations, the seconds and the latencies of the reply, but not
// the engine and the round of these.
//
// Puts request.keys keys one by one, in random order and at full speed.
absl::Status LoadTails(Session& session, const RealData& records,
                       const Request& request, Reply* reply);
// Gets and replaces random ones of these keys in turn, each at request.rate for
// request.seconds. It waits and gives up as OfferLoad does.
absl::Status OfferTails(Session& session, const RealData& records,
                        const Request& request, Reply* reply);

// `nanos` are the latencies of the calls of `seconds`, in the order in which
// the calls were due. A rate of 0 means full speed.
LatencyRun LatencyRunOf(const LatencyOperation& operation, double rate,
                        double seconds, std::vector<uint64_t> nanos);

// Of latencies in nanoseconds; sorts them. 0 if there are none.
std::vector<Percentile> PercentilesOf(std::span<uint64_t> nanos);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_OFFERED_LOAD_H_
