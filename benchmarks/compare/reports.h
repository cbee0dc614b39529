// The reports of a result. The Python program in the folder `report` lays out
// the page, the Markdown and the pictures. It computes no statistics: these
// reach it in the summary, from the functions that the terminal's tables use.
#ifndef LISSOM_BENCHMARKS_COMPARE_REPORTS_H_
#define LISSOM_BENCHMARKS_COMPARE_REPORTS_H_

#include <string>

#include "absl/status/statusor.h"
#include "benchmarks/compare/result.h"

namespace lissom::bench {

// Returns the tables for the terminal.
std::string ToText(const Result& result);

// Returns the JSON of the result, with medians, ranges and ratios instead of
// the raw samples. reports.cc describes its members.
std::string ToSummaryJson(const Result& result);

// Runs the Python program from the source tree, and returns what it prints.
// `output` is "html", "markdown", "headline", "latency" or "growth". The last
// two are empty if their parts were not measured. kFailedPrecondition: the
// program failed, and has written the reason to stderr.
absl::StatusOr<std::string> Draw(const Result& result,
                                 const std::string& output);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_REPORTS_H_
