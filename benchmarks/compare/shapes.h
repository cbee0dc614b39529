// A Shape imitates one kind of program: its keys, values, settings and calls.
// Its phases run one after the other, nearly all in one thread. The same scale
// and records always give the same calls. README.md describes each shape.
#ifndef LISSOM_BENCHMARKS_COMPARE_SHAPES_H_
#define LISSOM_BENCHMARKS_COMPARE_SHAPES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "benchmarks/compare/engine_settings.h"
#include "benchmarks/compare/engines.h"
#include "benchmarks/compare/protocol.h"
#include "benchmarks/compare/real_data.h"

namespace lissom::bench {

struct PhaseContext;

struct Shape {
  enum class Source { kNone, kPaths, kDocuments, kPackages };
  struct Phase {
    std::string name;
    void (*run)(PhaseContext& context);
    // The files are dropped from the kernel's page cache before it.
    bool is_cold = false;
  };

  std::string name;
  std::vector<Phase> phases;
  uint64_t batch_size = 500;
  Source source = Source::kNone;  // The real records that it needs.
  ShapeSettings settings = {};
  size_t partitions = 1;                      // The number of its databases.
  uint64_t cache_size = uint64_t{128} << 20;  // Of all block caches together.
  // How many records it loads at scale 1. Only the shapes whose disk space is
  // checked beforehand have this.
  uint64_t loaded_records = 0;
  // Of a key and its value. 0: they are those of the source.
  uint64_t record_bytes = 0;
};

// The shapes of the part `shapes`.
const std::vector<Shape>& Shapes();
std::vector<std::string> ShapeNames();

// The shape of the part `sizes`.
const Shape& ProfilesShape();

// The shapes of the part `deep`, `cold`, `sized`, `text`, `library` or `huge`.
// A shape's name is that of its part, possibly with `_` and a suffix.
std::vector<const Shape*> ShapesOfPart(std::string_view part);

// The settings of the part `ycsb`. Its phases are workloads of lissom_bench.
const Shape& YcsbShape();

// Returns about how many bytes of keys and values the shape loads.
// Requires: shape.loaded_records is set, and `records` is null only if
// shape.record_bytes is set too.
uint64_t LoadedBytes(const Shape& shape, const RealData* records, double scale);

// Also finds `profiles`, `ycsb`, and the shapes of ShapesOfPart.
// kInvalidArgument: there is no such shape.
absl::StatusOr<const Shape*> FindShape(std::string_view name);

// Returns count * scale, but at least 1.
uint64_t ScaledCount(uint64_t count, double scale);

// Does the request "phase" (protocol.h). `records` is null if there are none.
// kInvalidArgument: there is no such shape or phase, or it needs records or
// another number of partitions.
absl::Status RunPhase(const Partitions& partitions, const RealData* records,
                      const Request& request, Reply* reply);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_SHAPES_H_
