// The summary of the part `latency` in the terminal, the page and the Markdown.
//
// Pure functions.
#ifndef LISSOM_BENCHMARKS_COMPARE_VOLUME_SUMMARY_H_
#define LISSOM_BENCHMARKS_COMPARE_VOLUME_SUMMARY_H_

#include <string>
#include <vector>

#include "benchmarks/compare/result.h"

namespace lissom::bench {

inline constexpr char kVolumeTitle[] = "Latency on an emulated cloud volume";

// Returns the header, and then a row for each figure that was measured: its
// name, the values of lissom and RocksDB, and their ratio in paired runs. Each
// field has the median and the range. Empty if the part was not measured.
std::vector<std::vector<std::string>> VolumeRows(const Result& result);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_VOLUME_SUMMARY_H_
