// What lissom_compare is told to do.
#ifndef LISSOM_BENCHMARKS_COMPARE_COMPARE_FLAGS_H_
#define LISSOM_BENCHMARKS_COMPARE_COMPARE_FLAGS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "benchmarks/compare/plan.h"

namespace lissom::bench {

struct CompareFlags {
  Mode mode = Mode::kStandard;
  std::string dir;   // Empty: where temporary files go.
  std::string json;  // Outputs; empty: none.
  std::string summary;
  std::string html;
  std::string svg;
  std::string markdown;
  std::string latency_svg;
  std::string growth_svg;
  std::vector<std::string> render;  // JSON files to draw, instead of measuring.
  std::string
      java_jobs;  // A file with the output of benchmarks/java/compare.sh.
  std::string commit;
  bool quiet = false;
  bool help = false;
  bool serve = false;
  bool calibrate = false;
  uint64_t pairs = 10;
  std::string db_bench = "/usr/bin/db_bench";

  // What is changed of the mode's plan; 0 and empty: nothing.
  std::vector<std::string> engines;
  std::vector<std::string> parts;  // "write", "read", "latency".
  uint64_t read_keys = 0;
  uint64_t write_keys = 0;
  uint64_t real_megabytes = 0;
  uint64_t rounds = 0;
  bool every_round = false;
  uint64_t slice_seconds = 0;
  uint64_t tails_rate = 0;
  std::vector<std::string> shapes;
  double shape_scale = 0;
  std::string contents;
};

// kInvalidArgument: an unknown flag, a bad value, or flags that exclude each
// other.
absl::StatusOr<CompareFlags> ParseCompareFlags(
    const std::vector<std::string>& arguments);

std::string CompareHelp();

// The mode's plan with what the flags change.
Plan PlanOf(const CompareFlags& flags);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_COMPARE_FLAGS_H_
