// The shapes (shapes.h) whose values have a fixed size and are cut from a pool,
// so that making them takes no time.
#ifndef LISSOM_BENCHMARKS_COMPARE_VALUE_SHAPES_H_
#define LISSOM_BENCHMARKS_COMPARE_VALUE_SHAPES_H_

#include <vector>

#include "benchmarks/compare/shapes.h"

namespace lissom::bench {

// The shapes of the parts `sized`, `text`, `library` and `huge`.
const std::vector<Shape>& ValueShapes();

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_VALUE_SHAPES_H_
