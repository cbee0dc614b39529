// PhaseContext is all that a phase of a shape (shapes.h) works with. Phases
// state their counts for scale 1.
#ifndef LISSOM_BENCHMARKS_COMPARE_PHASE_CONTEXT_H_
#define LISSOM_BENCHMARKS_COMPARE_PHASE_CONTEXT_H_

#include <cmath>
#include <cstdint>

#include "benchmarks/compare/byte_builder.h"
#include "benchmarks/compare/real_data.h"
#include "benchmarks/compare/shape_client.h"
#include "benchmarks/compare/shapes.h"
#include "util/random.h"

namespace lissom::bench {

struct PhaseContext {
  uint64_t Scaled(uint64_t count) const { return ScaledCount(count, scale); }
  uint64_t AnyOf(uint64_t count) { return random.Uniform(Scaled(count)); }
  // From 1 to the scaled count. Its logarithm is uniform, so a few ranks are
  // most of the results.
  uint64_t SkewedRank(uint64_t count) {
    const double fraction = static_cast<double>(random.Next()) * 0x1p-64;
    return static_cast<uint64_t>(
        std::pow(static_cast<double>(Scaled(count)), fraction));
  }
  uint64_t AnyRecord() { return random.Uniform(records->records()); }
  void Put() { db.Put(key.view(), value.view()); }

  ShapeClient db;
  double scale;
  const RealData* records;
  Random random;
  ByteBuilder key = {};
  ByteBuilder value = {};
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_PHASE_CONTEXT_H_
