// A result as tables for the terminal.
#ifndef LISSOM_BENCHMARKS_COMPARE_TERMINAL_REPORT_H_
#define LISSOM_BENCHMARKS_COMPARE_TERMINAL_REPORT_H_

#include <string>

#include "benchmarks/compare/result.h"

namespace lissom::bench {

// Returns the medians of each cell, and lissom's ratio to each other engine.
std::string ToText(const Result& result);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_TERMINAL_REPORT_H_
