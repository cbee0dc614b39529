// What the terminal, the page and the Markdown say of the parts that run shapes
// (shapes.h), and of `writers` and `ycsb`, beside the speed of each phase,
// which is a cell like any other.
//
// Pure functions.
#ifndef LISSOM_BENCHMARKS_COMPARE_SHAPE_SUMMARY_H_
#define LISSOM_BENCHMARKS_COMPARE_SHAPE_SUMMARY_H_

#include <string>
#include <vector>

#include "benchmarks/compare/result.h"
#include "benchmarks/compare/summary.h"

namespace lissom::bench {

// The title of a phase's cell ends with this.
inline constexpr char kByProcessorTime[] = " (processor time)";

struct ShapeTable {
  std::string title;
  std::vector<std::vector<std::string>> rows;  // The first is the header.
};

// Returns a table with the wall time and the CPU time of each phase, a table
// for each member of ShapeBytes, and last one with the geometric means and the
// worst of the median ratios. Only the part `shapes` counts in these, so that
// all modes have the same means. Tables without rows are left out.
std::vector<ShapeTable> ShapeTables(const Result& result);

// Returns the geometric means of the medians, minima and maxima, and the lowest
// count. Requires: there is a row.
Spread GeometricMean(const std::vector<RatioRow>& rows);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_SHAPE_SUMMARY_H_
