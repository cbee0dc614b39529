// The two runs of the part `latency`, in the process of an engine. In both, one
// thread overwrites random keys, and several threads get random keys at a fixed
// rate, while the files of the process are on the emulated volume.
//
// Both require that request.keys keys were loaded. They set the operations (the
// puts), the seconds and the latencies of the reply, except for the engine and
// the round of each latency. kInternal: a key is missing, or the engine's
// writes have bypassed the volume.
#ifndef LISSOM_BENCHMARKS_COMPARE_VOLUME_LOAD_H_
#define LISSOM_BENCHMARKS_COMPARE_VOLUME_LOAD_H_

#include <cstdint>
#include <span>

#include "absl/status/status.h"
#include "benchmarks/bench/engine.h"
#include "benchmarks/compare/protocol.h"

namespace lissom::bench {

inline constexpr uint64_t kVolumeGetsPerSecond = 2000;

// Puts at full speed for request.seconds. The latencies are those of the puts
// after the first stall that the engine reports; without a stall, there are
// none. The series has the rate in each request.interval_seconds.
absl::Status SaturateVolume(Engine& engine, const Request& request,
                            Reply* reply);

// Puts at request.rate: undisturbed for request.seconds, then during several
// checkpoints, and then during a compaction of all keys. Each call is timed
// from when it was due. The checkpoints are created in the new directory
// request.path, and the caller removes them.
absl::Status OfferOnVolume(Engine& engine, const Request& request,
                           Reply* reply);

// Returns the lowest number of `times` in any one second between `begin` and
// `end`, or their mean rate if less than a second lies between the two.
// Requires: begin < end, and the times are sorted and lie between them.
double WorstSecond(std::span<const double> times, double begin, double end);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_VOLUME_LOAD_H_
