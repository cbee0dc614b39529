// A Result as something to look at: one HTML page that needs nothing beside
// itself, pictures and tables for the README and the manual, and a table for
// the terminal. Drawing is apart from measuring: all come from the JSON alone.
//
// Pure functions.
#ifndef LISSOM_BENCHMARKS_COMPARE_PAGE_H_
#define LISSOM_BENCHMARKS_COMPARE_PAGE_H_

#include <string>

#include "benchmarks/compare/result.h"

namespace lissom::bench {

std::string ToHtml(const Result& result);

// These pictures stand alone, on light and dark backgrounds, and fit a phone.
// The most telling ratios to the better RocksDB, and those of the Java jobs.
std::string ToHeadlineSvg(const Result& result);
// The part `tails` over time or, without it, the part `latency`. Empty if
// neither was measured.
std::string ToLatencySvg(const Result& result);
// Speed and bytes written in the part `sizes`. Empty if it was not measured.
std::string ToGrowthSvg(const Result& result);

// The tables of README.md and docs/performance.md, under headings that name
// these files. What was not measured has no row.
std::string ToMarkdown(const Result& result);

// Medians of each cell, and lissom's ratio to each other engine.
std::string ToText(const Result& result);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_PAGE_H_
