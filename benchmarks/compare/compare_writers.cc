// The part `writers`: 1 to 64 threads share a fixed number of puts. Each run
// has its own process and an empty directory.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "benchmarks/compare/shapes.h"
#include "util/status_macros.h"

namespace lissom::bench {
namespace {

struct WritersCell {
  const char* id;
  const char* title;
  const char* workload;
  uint64_t threads;
  uint64_t puts;  // Of all threads together, at scale 1.
  uint64_t batch_size = 1;
};

std::vector<WritersCell> WritersCells() {
  std::vector<WritersCell> cells;
  for (const uint64_t threads : {1, 2, 4, 16, 64}) {
    cells.push_back({"puts", "Puts", "fillrandom", threads, 600'000});
  }
  for (const uint64_t threads : {1, 2, 16}) {
    cells.push_back(
        {"batches", "Batches of 10", "fillrandom", threads, 1'000'000, 10});
  }
  for (const uint64_t threads : {1, 16, 64}) {
    const uint64_t puts = threads == 1 ? 2'000 : 20'000;
    cells.push_back({"synced", "Synced puts", "fillsync", threads, puts});
  }
  for (const uint64_t threads : {2, 16}) {
    cells.push_back(
        {"updates", "A Get and a put", "updaterandom", threads, 400'000});
  }
  return cells;
}

absl::StatusOr<Measured> WriteUntilSettled(Bench& bench, Child& child,
                                           const Request& request) {
  LISSOM_ASSIGN_OR_RETURN(const Measured run, bench.Measure(child, request));
  LISSOM_ASSIGN_OR_RETURN(const Measured drain, bench.Settle(child));
  return bench.Together(run, drain);
}

absl::Status WritersRound(Bench& bench, const WritersCell& cell, uint64_t round,
                          Voice& voice, Result& result) {
  constexpr char kDatabase[] = "writers";
  const Plan& plan = bench.plan();
  const std::string id = absl::StrCat("writers_", cell.id, cell.threads);
  const std::string title =
      absl::StrCat(cell.title, ", ", cell.threads,
                   cell.threads == 1 ? " thread" : " threads");
  const uint64_t puts = ScaledCount(cell.puts, plan.shape_scale);
  Request with;
  with.threads = cell.threads;
  Request request = with;
  request.what = "run";
  request.workload = cell.workload;
  // "fillsync" uses only one key in a thousand.
  request.keys = request.workload == "fillsync" ? 1000 * puts : puts;
  request.operations = std::max<uint64_t>(puts / cell.threads, 1);
  request.batch_size = cell.batch_size;
  request.seed = 81 + 1000 * round;
  for (const std::string& engine : RoundOrder(plan.paired_engines, round)) {
    voice.Step(absl::StrCat(title, ", round ", round + 1, ": ", engine));
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                            bench.Start(engine, kDatabase, with));
    const absl::StatusOr<Measured> measured =
        WriteUntilSettled(bench, *child, request);
    bench.End(std::move(child), kDatabase);
    LISSOM_RETURN_IF_ERROR(measured.status());
    CellNamed(result, id, title, "writers", cell.threads)
        .samples.push_back(SampleOf(engine, round, *measured));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CompareWriters(Bench& bench, Voice& voice, Result* result) {
  const Plan& plan = bench.plan();
  if (plan.paired_engines.empty()) {
    result->notes.emplace_back(
        "The writers were left out: they run only on lissom and rocksdb.");
    return absl::OkStatus();
  }
  const std::vector<WritersCell> cells = WritersCells();
  voice.Part("Writers",
             cells.size() * plan.shape_rounds * plan.paired_engines.size());
  for (const WritersCell& cell : cells) {
    for (uint64_t round = 0; round < plan.shape_rounds; ++round) {
      LISSOM_RETURN_IF_ERROR(WritersRound(bench, cell, round, voice, *result));
    }
  }
  return absl::OkStatus();
}

}  // namespace lissom::bench
