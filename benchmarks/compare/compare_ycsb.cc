// The part `ycsb`. As with YCSB's own client, each phase has a new process, so
// it begins with an empty block cache.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/shapes.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"

namespace lissom::bench {
namespace {

constexpr char kYcsbDatabase[] = "ycsb";
constexpr char kYcsbLoad[] = "ycsbload";
constexpr uint64_t kYcsbRecords = 1'000'000;  // At scale 1.

struct YcsbPhase {
  const char* workload;
  const char* title;  // Null: the phase is not reported.
  uint64_t threads = 2;
  uint64_t operations = kYcsbRecords;  // Of all threads, at scale 1.
};
constexpr YcsbPhase kYcsbPhases[] = {
    {kYcsbLoad, "YCSB load", 1},
    {"ycsba", "YCSB A: half updates"},
    {"ycsbb", "YCSB B: 5 % updates"},
    {"ycsbc", "YCSB C: reads"},
    {"ycsbf", "YCSB F: read, modify, write"},
    {"ycsbd", "YCSB D: reads of the latest"},
    // E gets a new database, because D has added the records that E would add.
    {kYcsbLoad, nullptr, 1},
    // A scan reads 50 records on average.
    {"ycsbe", "YCSB E: short scans", 2, kYcsbRecords / 10}};

// `common` has the settings that all phases share.
absl::Status AllYcsbPhases(Bench& bench, std::unique_ptr<Child>& child,
                           const Request& common, uint64_t round,
                           Result& result) {
  Request request = common;
  for (const YcsbPhase& phase : kYcsbPhases) {
    LISSOM_RETURN_IF_ERROR(bench.Restart(child));
    const bool is_load = phase.workload == std::string(kYcsbLoad);
    LISSOM_RETURN_IF_ERROR(
        bench.Open(*child, kYcsbDatabase, /*fresh=*/is_load, common));
    request.workload = phase.workload;
    request.threads = phase.threads;
    request.operations =
        ScaledCount(phase.operations / phase.threads, bench.plan().shape_scale);
    ++request.seed;  // Otherwise all phases would choose the same keys.
    LISSOM_ASSIGN_OR_RETURN(const Measured measured,
                            bench.MeasureUntilSettled(*child, request));
    if (phase.title == nullptr) continue;
    CellNamed(result, phase.workload, phase.title, "ycsb", phase.threads)
        .samples.push_back(SampleOf(child->engine(), round, measured));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CompareYcsb(Bench& bench, Voice& voice, Result* result) {
  const Plan& plan = bench.plan();
  Request request;
  request.what = "run";
  request.shape = YcsbShape().name;
  request.cache_size = YcsbShape().cache_size;
  request.keys = ScaledCount(kYcsbRecords, plan.shape_scale);
  request.ycsb_values = true;
  result->notes.push_back(absl::StrCat(
      "YCSB: ", tools::WithCommas(request.keys),
      " records of ten fields, with the settings of the shapes. Each phase has "
      "a new process, and includes the flush and the compactions after it."));
  voice.Part("YCSB", plan.shape_rounds * plan.ycsb_engines.size());
  for (uint64_t round = 0; round < plan.shape_rounds; ++round) {
    request.seed = 100 * round;
    for (const std::string& engine : RoundOrder(plan.ycsb_engines, round)) {
      voice.Step(absl::StrCat("round ", round + 1, ": ", engine));
      LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                              bench.Start(engine, kYcsbDatabase, request));
      const absl::Status status =
          AllYcsbPhases(bench, child, request, round, *result);
      bench.End(std::move(child), kYcsbDatabase);
      LISSOM_RETURN_IF_ERROR(status);
    }
  }
  return absl::OkStatus();
}

}  // namespace lissom::bench
