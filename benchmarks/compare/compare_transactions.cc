// The part `transactions`: transfers between accounts, with locks and
// optimistic, with and without contention. Each run has its own process.
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "benchmarks/compare/compare.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"

namespace lissom::bench {
namespace {

struct TransferCell {
  const char* id;
  const char* title;
  const char* workload;
  uint64_t accounts;
};

constexpr TransferCell kTransferCells[] = {
    {"locks_contended", "Transfers with locks", "locktransaction", 20},
    {"locks_uncontended", "Transfers with locks", "locktransaction", 100'000},
    {"optimistic_contended", "Optimistic transfers", "optimistictransaction",
     20},
    {"optimistic_uncontended", "Optimistic transfers", "optimistictransaction",
     100'000}};
constexpr uint64_t kTransferThreads = 32;

absl::StatusOr<Measured> MeasureTransfers(Bench& bench, Child& child,
                                          Request request) {
  request.what = "open_accounts";
  LISSOM_RETURN_IF_ERROR(child.Call(request).status());
  request.what = "transfer";
  LISSOM_ASSIGN_OR_RETURN(Measured measured, bench.Measure(child, request));
  request.what = "audit";
  request.operations = measured.reply.operations;
  LISSOM_RETURN_IF_ERROR(child.Call(request).status());
  return measured;
}

absl::Status TransferRound(Bench& bench, const TransferCell& cell,
                           uint64_t round, Voice& voice, Result& result) {
  constexpr char kDatabase[] = "transactions";
  const Plan& plan = bench.plan();
  const std::string title =
      absl::StrCat(cell.title, ", ", tools::WithCommas(cell.accounts),
                   " keys, ", kTransferThreads, " threads");
  Request request;
  request.workload = cell.workload;
  request.keys = cell.accounts;
  request.threads = kTransferThreads;
  request.seconds = plan.slice_seconds;
  request.operations = plan.slice_operations / 10 / kTransferThreads;
  request.seed = 71 + round;
  for (const std::string& engine : RoundOrder(plan.paired_engines, round)) {
    voice.Step(absl::StrCat(title, ", round ", round + 1, ": ", engine));
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Child> child,
                            bench.Start(engine, kDatabase, request));
    const absl::StatusOr<Measured> measured =
        MeasureTransfers(bench, *child, request);
    bench.End(std::move(child), kDatabase);
    LISSOM_RETURN_IF_ERROR(measured.status());
    CellNamed(result, cell.id, title, "transactions", kTransferThreads)
        .samples.push_back(SampleOf(engine, round, *measured));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CompareTransactions(Bench& bench, Voice& voice, Result* result) {
  const Plan& plan = bench.plan();
  if (plan.paired_engines.empty()) {
    result->notes.emplace_back(
        "The transactions were left out: they run only on lissom and rocksdb.");
    return absl::OkStatus();
  }
  voice.Part("Transactions", std::size(kTransferCells) * plan.rounds *
                                 plan.paired_engines.size());
  for (const TransferCell& cell : kTransferCells) {
    for (uint64_t round = 0; round < plan.rounds; ++round) {
      LISSOM_RETURN_IF_ERROR(TransferRound(bench, cell, round, voice, *result));
    }
  }
  return absl::OkStatus();
}

}  // namespace lissom::bench
