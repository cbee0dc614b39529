// Makes one Result of several runs, so that long parts can be measured apart.
//
// Pure functions.
#ifndef LISSOM_BENCHMARKS_COMPARE_MERGE_H_
#define LISSOM_BENCHMARKS_COMPARE_MERGE_H_

#include <string_view>

#include "absl/status/status.h"
#include "benchmarks/compare/result.h"

namespace lissom::bench {

// Adds the figures of `later` to `result`. A row that both have is replaced,
// because samples of two runs are no pairs. If they differ in commit, processor
// or an engine's version, the result names both. It may be published only if
// both may.
void MergeInto(const Result& later, Result& result);

// Adds the jobs in `text`, which is the output of one or more runs of
// benchmarks/java/compare.sh. A later job replaces one of the same name. A
// scale other than 1 makes the result "custom".
// kInvalidArgument: it has no job, or a job's line cannot be read.
absl::Status AddJavaJobs(std::string_view text, Result& result);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_MERGE_H_
