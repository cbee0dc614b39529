#include "benchmarks/compare/merge.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "benchmarks/compare/summary.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

// Appends `later`, and removes the older rows that have one of its keys.
template <typename Row, typename Key>
void ReplaceRows(const std::vector<Row>& later, Key key,
                 std::vector<Row>& rows) {
  for (const Row& row : later) {
    std::erase_if(rows, [&](const Row& old) {
      return std::invoke(key, old) == std::invoke(key, row);
    });
  }
  rows.insert(rows.end(), later.begin(), later.end());
}

void AppendIfNew(const std::string& later, const char* separator,
                 std::string& text) {
  const std::vector<std::string> known = absl::StrSplit(text, separator);
  if (std::find(known.begin(), known.end(), later) == known.end()) {
    text += separator + later;
  }
}

std::string CommitOrUnknown(const Result& result) {
  return result.lissom_commit.empty() ? "unknown" : result.lissom_commit;
}

void MergeConditions(const Result& later, Result& result) {
  if (IsPublishable(result) && !IsPublishable(later)) result.mode = later.mode;
  if (result.machine.cores != later.machine.cores) result.mode = "custom";
  result.checks_on = result.checks_on || later.checks_on;
  result.date = std::max(result.date, later.date);
  result.seconds += later.seconds;
  if (!CellsOf(later, "read").empty()) result.read_keys = later.read_keys;
  if (FindCell(later, "fillrandom") != nullptr)
    result.write_keys = later.write_keys;
  result.lissom_commit = CommitOrUnknown(result);
  AppendIfNew(CommitOrUnknown(later), " and ", result.lissom_commit);
  AppendIfNew(later.machine.cpu, " and ", result.machine.cpu);
  AppendIfNew(later.label, "\n", result.label);
  AppendIfNew(later.command, "; ", result.command);
  for (const EngineFacts& facts : later.engines) {
    const auto known =
        std::find_if(result.engines.begin(), result.engines.end(),
                     [&facts](const EngineFacts& old) {
                       return old.engine == facts.engine;
                     });
    if (known == result.engines.end()) {
      result.engines.push_back(facts);
    } else {
      AppendIfNew(facts.version, " and ", known->version);
    }
  }
}

// Reads the end of "processor seconds ... 2.20 (1.90 to 2.30) times as fast".
bool ReadJobRatios(const std::vector<std::string>& words, JavaJob& job) {
  const size_t end = words.size();
  return end >= 7 && absl::SimpleAtod(words[end - 7], &job.median) &&
         absl::SimpleAtod(words[end - 6], &job.min) &&
         absl::SimpleAtod(words[end - 4], &job.max) && job.min > 0 &&
         job.min <= job.median && job.median <= job.max &&
         std::isfinite(job.max);
}

}  // namespace

void MergeInto(const Result& later, Result& result) {
  MergeConditions(later, result);
  ReplaceRows(later.cells, &Cell::id, result.cells);
  ReplaceRows(later.series, &Series::cell, result.series);
  ReplaceRows(later.latencies, &LatencyRun::operation, result.latencies);
  ReplaceRows(later.amplifications, &Amplification::cell,
              result.amplifications);
  ReplaceRows(later.table_sizes, &TableSize::data, result.table_sizes);
  ReplaceRows(later.memory, &Memory::phase, result.memory);
  ReplaceRows(later.shape_bytes, &ShapeBytes::shape, result.shape_bytes);
  ReplaceRows(later.size_bytes, &ShapeBytes::shape, result.size_bytes);
  ReplaceRows(later.server_bytes, &ShapeBytes::shape, result.server_bytes);
  ReplaceRows(later.java_jobs, &JavaJob::workload, result.java_jobs);
  ReplaceRows(later.notes, std::identity(), result.notes);
}

absl::Status AddJavaJobs(std::string_view text, Result& result) {
  JavaJob job;
  bool has_job = false;
  const std::vector<std::string> lines = absl::StrSplit(ToAbsl(text), '\n');
  for (const std::string& line : lines) {
    const std::vector<std::string> words =
        absl::StrSplit(line, absl::ByAnyChar(" ,;()"), absl::SkipEmpty());
    if (words.size() > 7 && words[4] == "pairs:") {
      if (!absl::SimpleAtoi(words[5], &job.pairs)) job.pairs = 0;
      if (words[7] != "1.") result.mode = "custom";
    } else if (line.ends_with(".jar")) {  // The heading of a job.
      job.workload = words[0];
    } else if (line.ends_with(" times as fast")) {
      if (job.pairs == 0 || job.workload.empty() ||
          !ReadJobRatios(words, job)) {
        return absl::InvalidArgumentError("cannot read the line '" + line +
                                          "'");
      }
      ReplaceRows({job}, &JavaJob::workload, result.java_jobs);
      has_job = true;
    }
  }
  if (has_job) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "this has no job of benchmarks/java/compare.sh");
}

}  // namespace lissom::bench
